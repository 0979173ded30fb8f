// The commands for roles, invitations and deletions.
#include <fmt/chrono.h>

#include <algorithm>
#include <cstdio>
#include <exception>
#include <string>

#include "service/cli/output.h"

namespace syncline::service {
namespace {

// Returns whether the keyspace's members are known, and the user isn't among them.
bool is_known_outsider(const CommandLine& line, const std::string& keyspace, const std::string& user) {
  try {
    const Json users = Client(line).ask({Client::Method::get, "/v1/grants", {{"keyspace", keyspace}}});
    const auto names_user = [&](const Json& rows) {
      return std::any_of(rows.begin(), rows.end(), [&](const Json& row) { return row.at("user") == user; });
    };
    // Without roles, a keyspace has only writers.
    return !names_user(users.at(users.at("members").empty() ? "former" : "members"));
  } catch (const std::exception&) {
    return false;  // The change of the role reports its own errors.
  }
}

}  // namespace

int run_grant(const CommandLine& line) {
  const bool removes_nobody =
      line.argument(2) == "none" && is_known_outsider(line, line.argument(0), line.argument(1));
  const Fields query = {
      {"keyspace", line.argument(0)}, {"user", line.argument(1)}, {"role", line.argument(2)}};
  const Json answer =
      Client(line).ask({Client::Method::put, "/v1/grants", with_options(query, line, {"timeout"})});
  if (removes_nobody)
    fmt::print(stderr,
               "warning: {} had no role there before. Check the name with: syncline grants KEYSPACE\n",
               printable(line.argument(1)));
  const std::string role = answer.at("role").is_null() ? "no role" : "the role " + line.argument(2);
  return show(line, answer,
              printable(fmt::format("{} has {} in {}.", line.argument(1), role, line.argument(0))) + "\n");
}

int run_grants(const CommandLine& line) {
  Fields query;
  if (!line.arguments().empty()) query["keyspace"] = line.argument(0);
  if (line.has("of")) query["user"] = line.option("of");
  const Json answer = Client(line).ask({Client::Method::get, "/v1/grants", query});
  Table table = {{"KEYSPACE", "ROLE", "ACCESS"}};
  for (const Json& row : answer.value("grants", Json::array()))
    table.push_back(
        {row.at("keyspace"), row.at("role"), row.at("manages") ? "manage" : row.value("access", "")});
  if (answer.contains("members")) {
    table = {{"USER", "ROLE", "WRITES AS"}};
    for (const Json& row : answer.at("members"))
      table.push_back({row.at("user"), row.at("role"), row.at("writes_as")});
    for (const Json& row : answer.at("former"))
      table.push_back({row.at("user"), "none", row.at("writes_as")});
  }
  return show(line, answer, table.size() > 1 ? table_text(table) : "There are no roles.\n");
}

int run_invite(const CommandLine& line) {
  const Fields query =
      with_options({{"keyspace", line.argument(0)}, {"role", line.argument(1)}}, line, {"ttl", "timeout"});
  const Json answer = Client(line).ask({Client::Method::post, "/v1/grants/invite", query});
  return show(line, answer, printable(answer.value("code", "")) + "\n");
}

int run_accept(const CommandLine& line) {
  const Json answer =
      Client(line).ask({Client::Method::post, "/v1/grants/accept", with_options({}, line, {"timeout"}),
                        dump_json({{"code", line.argument(0)}})});
  return show(line, answer,
              printable(fmt::format("You have the role {} in {}.", answer.value("role", ""),
                                    answer.value("keyspace", ""))) +
                  "\n");
}

int run_invitations(const CommandLine& line) {
  const Json answer =
      Client(line).ask({Client::Method::get, "/v1/grants/invitations", {{"keyspace", line.argument(0)}}});
  Table table = {{"ID", "ROLE", "MAKER", "ENDS"}};
  for (const Json& row : answer.at("invitations")) {
    const std::tm end =
        fmt::gmtime(static_cast<std::time_t>(row.at("expires_ms").get<std::int64_t>() / 1'000));
    table.push_back({row.at("id"), row.at("role"),
                     row.at("maker").is_null() ? "an operator" : row.value("maker", ""),
                     fmt::format("{:%Y-%m-%d %H:%M} UTC", end)});
  }
  return show(line, answer, table.size() > 1 ? table_text(table) : "There are no open invitations.\n");
}

int run_revoke_invitation(const CommandLine& line) {
  const Fields query =
      with_options({{"keyspace", line.argument(0)}, {"id", line.argument(1)}}, line, {"timeout"});
  return show(line, Client(line).ask({Client::Method::remove, "/v1/grants/invitations", query}),
              "The invitation is revoked.\n");
}

int run_delete_keyspace(const CommandLine& line) {
  if (line.option("really") != line.argument(0))
    throw invalid(
        "this deletes the keyspace on all hubs and devices, for ever: repeat its name after --really");
  const Fields query = with_options({{"keyspace", line.argument(0)}}, line, {"timeout"});
  return show(line, Client(line).ask({Client::Method::remove, "/v1/grants/keyspace", query}),
              "Deleted. Run syncline purge on each hub to remove the data from its files.\n");
}

int run_delete_user(const CommandLine& line) {
  Fields query = with_options({{"user", line.argument(0)}}, line, {"really", "timeout"});
  if (line.has("dry-run") || !line.has("really")) query["dry_run"] = "";
  const Json answer =
      Client(line).ask({Client::Method::remove, "/v1/grants/user", query, {}, whole_key_patience});
  Table table = {{"KEYSPACE", "OUTCOME"}};
  const auto add_rows = [&](const char* list, const std::string& outcome) {
    for (const Json& name : answer.at(list)) table.push_back({name.get<std::string>(), outcome});
  };
  add_rows("needs_owner", "needs a new owner first");
  add_rows("deleted", "deleted");
  add_rows("left", "stays, without this user");
  const std::string rows = table.size() > 1 ? table_text(table) : "No keyspace belongs to this id.\n";
  if (line.has("really")) {
    std::string text =
        rows +
        "The user is shut out. Run syncline purge on each hub to remove deleted data from its files.\n";
    for (const Json& name : answer.value("without_roles", Json::array()))
      text += fmt::format("{} has this user's id, but others may use it. Erase the user's data there.\n",
                          printable(name.get<std::string>()));
    show(line, answer, text);
    return answer.contains("without_roles") ? answer_is_no : done;
  }
  show(line, answer,
       rows + "Nothing has changed. To shut this user out for ever, repeat the name after --really.\n");
  return line.has("dry-run") && answer.at("needs_owner").empty() ? done : answer_is_no;
}

}  // namespace syncline::service
