// The commands that follow a restore.
#include <fmt/chrono.h>

#include <cstdint>
#include <cstdio>
#include <ctime>
#include <string>

#include "service/cli/commands.h"
#include "service/cli/output.h"

namespace syncline::service {
namespace {

std::string utc_text(const Json& time) {
  return fmt::format("{:%Y-%m-%d %H:%M:%S} UTC",
                     fmt::gmtime(static_cast<std::time_t>(time.get<std::int64_t>() / 1000)));
}

std::string first_rows_text(const Table& table, const Json& total) {
  const std::size_t rows = table.size() - 1;
  return table_text(table) + (total > rows ? fmt::format("These are {} of {}.\n", rows, total.dump()) : "");
}

std::string devices_with_more_text(const Json& answer) {
  if (answer.at("devices").empty())
    return "No device that has connected so far has more than this hub in the keyspaces that it may use.\n";
  Table table = {{"DEVICE", "STORE", "KEYSPACE", "LINK", "ACCESS"}};
  for (const Json& row : answer.at("devices"))
    table.push_back({row.at("device"), row.at("store"), row.at("keyspace"),
                     row.at("connected") ? "connected" : "offline", row.at("only_reads") ? "read" : "write"});
  return "These devices have changes that this hub has lost:\n" +
         first_rows_text(table, answer.at("devices_total")) +
         "Take them from the writers that you trust, with a star for many: syncline adopt NAMES KEYSPACE\n";
}

std::string hubs_to_ask_text(const Json& answer) {
  std::string hubs;
  for (const Json& address : answer.value("hubs_to_ask", Json::array()))
    hubs += (hubs.empty() ? "" : ", ") + printable(address.get<std::string>());
  if (hubs.empty()) return "";
  return "Each hub knows only its own devices. Run syncline restored on these hubs, too: " + hubs + "\n";
}

std::string undone_grants_text(const Json& grants) {
  const Json& last = grants.at("last_change");
  std::string text = fmt::format(
      "New roles, removals and deletions{} may be undone.\n"
      "Repeat new roles before you adopt. After a removal, the user's devices only set aside what this\n"
      "hub has lost, so adopt them first if the hub needs it.\n"
      "Until the restore is finished, delete-user shuts its user out, but deletes no keyspace.\n"
      "The hubs have logged each change as \"a grant has changed\".\n",
      last == 0 ? "" : " after " + utc_text(last));
  if (grants.at("roles").empty()) return text;
  Table table = {{"KEYSPACE", "USER", "ROLE"}};
  for (const Json& row : grants.at("roles"))
    table.push_back({row.at("keyspace"), row.at("user"), row.at("role")});
  return text + "Besides those of creators, these roles come from the older copy:\n" +
         first_rows_text(table, grants.at("roles_total"));
}

std::string old_invitations_text(const Json& grants) {
  if (grants.value("invitations_total", 0) == 0) return "";
  Table table = {{"KEYSPACE", "INVITATION", "ROLE"}};
  for (const Json& row : grants.at("invitations"))
    table.push_back({row.at("keyspace"), row.at("id"), row.at("role")});
  return "These invitations are open in the older copy, but may have been used or revoked since:\n" +
         first_rows_text(table, grants.at("invitations_total")) +
         "End them with: syncline uninvite KEYSPACE INVITATION\n";
}

std::string other_holds_text(const Json& answer) {
  std::string text;
  for (const Json& store : answer.value("other_hubs", Json::array()))
    text += fmt::format(
        "The hub with the store {} holds deletions back on all hubs. Finish there, or here if it is gone for "
        "good.\n",
        store.get<std::string>());
  return text;
}

Json ask_about_restore(const CommandLine& line) {
  return Client(line).ask({Client::Method::get, "/v1/restored", {}, {}, whole_key_patience});
}

int finish_restore(const CommandLine& line) {
  const Json before = ask_about_restore(line);
  const Json ended = Client(line).ask({Client::Method::remove, "/v1/restored"});
  if (!before.at("devices").empty())
    fmt::print(stderr, "warning: {}From now on, the hub names them only after they connect.\n",
               devices_with_more_text(before));
  if (before.at("restored") && before.contains("hubs_to_ask"))
    fmt::print(stderr, "note: {}", hubs_to_ask_text(before));
  const std::string others = other_holds_text(ask_about_restore(line));
  const std::size_t dismissed = ended.value("dismissed_users", std::size_t{0});
  if (dismissed > 0)
    fmt::print(stderr, "warning: The hub no longer reports that devices of {} user{} know newer grants.\n",
               dismissed, dismissed == 1 ? "" : "s");
  return show(line, ended,
              others.empty() ? "The restore is finished.\n" : "This hub holds nothing back.\n" + others);
}

int declare_restore(const CommandLine& line) {
  if (line.has("done") || line.has("confirm-roles"))
    throw invalid("pass either --declare, or --confirm-roles or --done");
  if (line.has("url") && !line.has("data"))
    throw invalid("--declare works on the folder of a stopped daemon: pass --data instead of --url");
  or_refuse(Replica::declare_restored(line.option("data", default_folder) + "/replica.db"));
  return show(line, {{"declared", true}},
              "At its next start, the daemon gives up its votes, and holds deletions back.\n"
              "Start it, and go on with: syncline restored\n");
}

std::string origin_text(const Json& answer) {
  if (!answer.contains("origin")) return "";
  return "At the daemon's start: " + answer["origin"].value("what", "") + ".\n";
}

}  // namespace

int run_restored(const CommandLine& line) {
  if (line.has("declare")) return declare_restore(line);
  if (line.has("confirm-roles")) {
    const Json confirmed = Client(line).ask({Client::Method::post, "/v1/restored/roles"});
    if (!line.has("done")) return show(line, confirmed, "The roles are confirmed.\n");
  }
  if (line.has("done")) return finish_restore(line);
  const Json answer = ask_about_restore(line);
  const bool is_open = answer.at("restored");
  std::string text = is_open ? "This hub was restored at " + utc_text(answer.at("time")) + ".\n"
                             : "This daemon knows of no unfinished restore.\n";
  text += origin_text(answer) + (is_open ? "\n" : "");
  if (answer.contains("grants"))
    text += undone_grants_text(answer["grants"]) + old_invitations_text(answer["grants"]) + "\n";
  const bool is_paused = answer.contains("roles_paused");
  if (is_paused)
    text +=
        "The roles and invitations from before the restore are paused. Repeat the removals since the "
        "backup.\n"
        "Then, before you adopt devices, run: syncline restored --confirm-roles\n\n";
  text += other_holds_text(answer) + devices_with_more_text(answer) + hubs_to_ask_text(answer);
  show(line, answer,
       is_open ? text + "\nThen check syncline doctor, and finish with: syncline restored --done\n" : text);
  return is_open || is_paused || !answer.at("devices").empty() ? answer_is_no : done;
}

int run_recover(const CommandLine& line) {
  const std::string keyspace = line.argument(0);
  Fields query = with_options({{"keyspace", keyspace}}, line, {"really", "timeout"});
  if (!line.has("really")) query["dry_run"] = "";
  const Json answer = Client(line).ask({Client::Method::post, "/v1/recover", query, {}, whole_key_patience});
  if (line.has("really"))
    return show(line, answer,
                fmt::format("This hub is now the only voter of {}. Name more with: syncline voters\n",
                            printable(answer.value("keyspace", ""))));
  show(
      line, answer,
      fmt::format("The voters don't decide. This would give all replicas the copy of this hub, undo the "
                  "decisions that it lacks, and end all leases.\nNothing has changed. If the voters are lost "
                  "for good, add: --really {}\n",
                  printable(keyspace)));
  return answer_is_no;
}

int run_recover_grants(const CommandLine& line) {
  Fields query = with_options({}, line, {"really", "timeout"});
  if (!line.has("really")) query["dry_run"] = "";
  const Json answer =
      Client(line).ask({Client::Method::post, "/v1/grants/recover", query, {}, whole_key_patience});
  if (line.has("really"))
    return show(
        line, answer,
        fmt::format(
            "The grants are now in {}, with this hub as the only voter. Go on with: syncline doctor\n",
            answer.value("keyspace", "")));
  show(line, answer,
       "The voters don't decide. This would give all hubs the grants of this one, without the changes that "
       "only absent "
       "hubs have.\nNothing has changed. If the voters are lost for good, add: --really grants\n");
  return answer_is_no;
}

}  // namespace syncline::service
