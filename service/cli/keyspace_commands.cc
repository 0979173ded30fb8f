// The commands that list keyspaces, fetch them, and give up their data.
#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <string>
#include <utility>

#include "service/cli/output.h"

namespace syncline::service {
namespace {

constexpr std::chrono::hours removal_patience{24};

std::string keyspace_of(const Json& row) {
  const std::string name = row.at("name");
  return name_of(name).value_or(name);
}

std::string keys_cell(const Json& row) {
  return row.contains("keys") ? row["keys"].dump() + (row.at("more_keys") ? "+" : "") : "-";
}

std::string counted(const Json& number, std::string_view thing) {
  return fmt::format("{} {}{}", number.dump(), thing, number == 1 ? "" : "s");
}

// Returns the table, and says how many keyspaces it leaves out.
std::string keyspaces_table(const Table& table, const Json& answer) {
  const std::size_t rest = answer.at("keyspaces_total").get<std::size_t>() - (table.size() - 1);
  return table_text(table) + (rest > 0 ? fmt::format("...and {} more.\n", rest) : "");
}

std::string quoted_for_shell(const std::string& word) {
  const auto is_plain = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '/' || c == '-' || c == '.';
  };
  if (std::all_of(word.begin(), word.end(), is_plain)) return word;
  return "'" + absl::StrReplaceAll(word, {{"'", R"('\'')"}}) + "'";
}

// Sends a request that gives up data. Without --really, it is a dry run.
Json ask_to_remove(const CommandLine& line, const char* path, Fields query) {
  query = with_options(std::move(query), line, {"really"});
  if (!line.has("really")) query["dry_run"] = "";
  return Client(line).ask({Client::Method::post, path, std::move(query), {}, removal_patience});
}

// Prints the answer. After a dry run, adds the options that would carry it out.
int show_removal(const CommandLine& line, const Json& answer, const std::string& text,
                 const std::string& subject, std::string_view more_options = {}) {
  if (answer.at("done")) return show(line, answer, text);
  show(line, answer,
       fmt::format("{}Nothing has changed. To do this, add: --really {}{}\n", text,
                   printable(quoted_for_shell(subject)), more_options));
  return answer_is_no;
}

std::string lag_cell(const Json& standing) {
  const auto since = standing.find("since_ms");
  if (standing.value("lacks", std::uint64_t{0}) == 0) return "-";
  return counted(standing["lacks"], "change") +
         (since == standing.end() ? "" : " since " + duration_text(milliseconds(since->get<std::int64_t>())));
}

constexpr const char* fate_of_copies =
    "A hub that still has these values brings them back, even outdated ones.\n"
    "A device with a role or other limits loses its copy when it connects. A writer sends plain values\n"
    "back, but no counters, texts or lists. A reader sends nothing back.\n";
constexpr const char* advice_before_loss =
    "Connect such devices first, with write access. That may repair all.\n"
    "So may a backup: start a second daemon from it, with --join to this one.\n";
constexpr const char* advice_after_loss = "Export the data on such a device before it connects again.\n";

std::string loss_text(const Json& answer) {
  std::string text = answer.at("done") ? "Gave up" : "This would give up";
  text += " the damaged data at or after these keys:\n";
  const Json ranges = answer.value("ranges", Json::array());
  for (const Json& key : answer.at("keys"))
    if (std::ranges::none_of(ranges, [&](const Json& range) { return range.at("key") == key; }))
      text += "  " + shown_json(key) + "\n";
  for (const Json& range : ranges)
    text += fmt::format("  all documents after {}, up to {}\n", shown_json(range.at("key")),
                        range.at("last").is_null() ? "the end" : shown_json(range["last"]));
  if (answer.at("unsound")) text += "  unknown keys, which are missing or outdated\n";
  for (const Json& key : answer.value("outdated", Json::array()))
    text += "  " + shown_json(key) + " is outdated: write it again\n";
  text += fmt::format("That is {} of {}. Each field of a document counts as one.\n",
                      answer.at("values_lost").dump(), counted(answer["values"], "value"));
  if (!answer.at("unsound"))
    text += "Without them, the digest can't show whether the disk has also lost a write of other keys.\n";
  if (answer.contains("from_peers"))
    text +=
        "These keys get older values from a peer, such as a second daemon with a backup. Check them,\n"
        "because later edits may be undone, and erased data may be back:\n";
  for (const Json& key : answer.value("from_peers", Json::array())) text += "  " + shown_json(key) + "\n";
  return text;
}

}  // namespace

int run_keyspaces(const CommandLine& line) {
  Fields query = with_options({{"prefix", line.argument(0)}, {"limit", "1000"}}, line, {"offered"});
  Json all = Json::array();
  for (Client client(line);;) {
    Json page = client.ask({Client::Method::get, "/v1/keyspaces", query, {}, whole_key_patience});
    for (Json& row : page.at("keyspaces")) all.push_back(std::move(row));
    if (page.at("next").is_null()) break;
    query["after"] = page["next"];
  }
  Table table = {{"KEYSPACE", "KEYS", "DIGEST"}};
  for (const Json& row : all)
    table.push_back({keyspace_of(row), keys_cell(row), row.value("digest", "-").substr(0, 8)});
  return show(line, {{"keyspaces", std::move(all)}}, table_text(table));
}

int run_fetch(const CommandLine& line) {
  const Json answer = Client(line).ask({Client::Method::post, "/v1/fetch", {{"keyspace", line.argument(0)}}});
  return show(line, answer,
              "The daemon replicates this keyspace now; syncline status shows when it is equal.\n");
}

int run_drop(const CommandLine& line) {
  if (line.arguments().empty() != line.has("prefix"))
    throw invalid("drop takes either a keyspace or --prefix");
  const std::string subject = line.option("prefix", line.argument(0));
  Fields query = {{line.has("prefix") ? "prefix" : "keyspace", subject}};
  if (line.has("last-copy")) query["last_copy"] = "";
  const Json answer = ask_to_remove(line, "/v1/drop", std::move(query));
  Table table = {{"KEYSPACE", "KEYS", "HUBS WITH A COPY"}};
  for (const Json& row : answer.at("keyspaces"))
    table.push_back(
        {keyspace_of(row),
         keys_cell(row) + (row.contains("files") ? ", and " + counted(row["files"], "file") : ""),
         row.at("copies").dump() + (row.at("last_copy") ? ", and none can replace this one" : "")});
  const bool is_done = answer.at("done");
  const bool loses_data = answer.at("last_copies") != 0;
  std::string text = keyspaces_table(table, answer);
  text += fmt::format(
      "{} {} from this daemon. Peers keep their copies, and may bring them back after a restart.\n",
      is_done ? "Dropped" : "This would drop", counted(answer.at("keyspaces_total"), "keyspace"));
  if (loses_data && !is_done)
    text += fmt::format("The data of {} may be lost for good.\n", counted(answer["last_copies"], "keyspace"));
  return show_removal(line, answer, text, subject, loses_data ? " --last-copy" : "");
}

int run_erase_by(const CommandLine& line) {
  Fields query = {{"name", line.argument(0)}};
  if (line.arguments().size() > 1) query["keyspace"] = line.argument(1);
  const Json answer = ask_to_remove(line, "/v1/erase-by", std::move(query));
  std::string warning =
      "Writes over HTTP bear the daemon's name, so this command can't find them: erase their keys.\n";
  if (answer.at("connected"))
    warning += "This name is still connected. Take its right to write away, and reload all hubs.\n";
  if (answer.at("values") == 0) {
    show(line, answer, "No keyspace that you may write to here has a value of this name.\n" + warning);
    return answer_is_no;
  }
  Table table = {{"KEYSPACE", "VALUES"}};
  for (const Json& row : answer.at("keyspaces")) table.push_back({keyspace_of(row), row.at("values").dump()});
  const std::string text =
      fmt::format("{} {} on all replicas. What this name removed or overwrote doesn't come back.\n",
                  answer.at("done") ? "Erased" : "This would erase", counted(answer["values"], "value"));
  return show_removal(line, answer, keyspaces_table(table, answer) + text + warning, line.argument(0));
}

int run_give_up(const CommandLine& line) {
  if (line.has("commits") != line.arguments().empty())
    throw invalid("give-up takes either a keyspace or --commits");
  if (line.has("commits")) {
    const Json answer = Client(line).ask({Client::Method::post, "/v1/give-up", {{"commits", ""}}});
    return show(line, answer,
                answer.at("lost_commits") ? "The daemon no longer reports the lost commits.\n"
                                          : "No commits are lost.\n");
  }
  const Json answer = ask_to_remove(line, "/v1/give-up", {{"keyspace", line.argument(0)}});
  if (answer.at("keys").empty() && !answer.at("unsound"))
    return show(line, answer, "No damage is known in this keyspace; syncline scrub looks for it.\n");
  const std::string text =
      loss_text(answer) + fate_of_copies + (answer.at("done") ? advice_after_loss : advice_before_loss);
  return show_removal(line, answer, text, line.argument(0));
}

int run_start_over(const CommandLine& line) {
  const Json answer =
      ask_to_remove(line, "/v1/start-over", with_options({{"keyspace", line.argument(0)}}, line, {"force"}));
  const std::string text =
      answer.at("done")
          ? "The daemon gets the keyspace from its hub again. syncline set-aside keeps this data:\n"
          : "This would replace the keyspace by the hub's copy, and set this data aside:\n";
  return show_removal(line, answer, text + shown_json(answer.at("given_up")) + "\n", line.argument(0));
}

std::string trouble_text(const CommandLine& line) {
  Client client(line);
  const Fields query = with_options({{"limit", "20"}}, line, {"prefix"});
  const Json peers = client.ask({Client::Method::get, "/v1/peers", query});
  Table of_peers = {{"PEER", "ROLE", "STATE", "LACKS", "LAST ERROR"}};
  for (const Json& peer : peers.at("peers"))
    of_peers.push_back(
        {peer.at("peer"), peer.at("role"), peer.at("state"), lag_cell(peer), peer.at("last_error")});
  Fields by_trouble = query;
  by_trouble["trouble_first"] = "";
  const Json keyspaces = client.ask({Client::Method::get, "/v1/keyspaces", std::move(by_trouble)});
  Table of_keyspaces = {{"KEYSPACE", "KEYS", "TROUBLE", "PEERS", "LACKS"}};
  for (const Json& row : keyspaces.at("keyspaces")) {
    if (!row.contains("trouble")) continue;
    const Json& trouble = row["trouble"];
    of_keyspaces.push_back({keyspace_of(row), keys_cell(row), trouble.at("state"), trouble.at("peers").dump(),
                            lag_cell(trouble)});
  }
  return fmt::format(
      "{}These are {} of {}, the worst first.\n\n{}{} of {} {} trouble; --prefix shows each copy.\n",
      table_text(of_peers), of_peers.size() - 1, counted(peers.at("total"), "peer"),
      of_keyspaces.size() > 1 ? table_text(of_keyspaces) : "", keyspaces.at("troubled").dump(),
      counted(keyspaces.at("total"), "keyspace"), keyspaces["troubled"] == 1 ? "has" : "have");
}

}  // namespace syncline::service
