// The commands that show the state of delivery, and the work that was set aside.
#include <set>
#include <string>

#include "service/cli/output.h"

namespace syncline::service {
namespace {

std::string cell_or_dash(const Json& text) { return text.is_null() ? "-" : text.get<std::string>(); }

std::string first_sync_cell(const Json& row) {
  if (row.at("loaded")) return "done";
  const Json& progress = row.at("progress");
  return progress.is_null() ? "not yet"
                            : fmt::format("{} kB", progress.at("bytes").get<std::uint64_t>() / 1000);
}

}  // namespace

int run_delivery(const CommandLine& line) {
  Fields query = with_options({}, line, {"prefix"});
  if (!line.arguments().empty()) query["keyspace"] = line.argument(0);
  const Json answer = Client(line).ask({Client::Method::get, "/v1/delivery", query});
  std::set<std::string> causes;
  const auto cause_cell = [&](const Json& row) {
    if (!row.at("cause").is_null())
      causes.insert(fmt::format("{}: {}. Remedy: {}.", row.value("cause", ""), row.value("reason", ""),
                                row.value("remedy", "")));
    return cell_or_dash(row["cause"]);
  };
  Table own = {{"KEYSPACE", "STATE", "FIRST SYNC", "ACCESS", "WAITING", "CAUSE"}};
  for (const Json& row : answer.at("keyspaces"))
    own.push_back({row.at("keyspace"), row.at("state"), first_sync_cell(row), cell_or_dash(row.at("access")),
                   row.at("waiting").dump(), cause_cell(row)});
  Table of_devices = {{"DEVICE", "STORE", "KEYSPACE", "CAUSE"}};
  for (const Json& row : answer.at("refused"))
    of_devices.push_back(
        {row.at("device"), row.at("store"), cell_or_dash(row.at("keyspace")), cause_cell(row)});
  std::string text = own.size() > 1 ? table_text(own) : "";
  if (of_devices.size() > 1) text += table_text(of_devices);
  for (const std::string& cause : causes) text += printable(cause) + "\n";
  show(line, answer, causes.empty() ? text + "No changes are refused.\n" : text);
  return causes.empty() ? done : answer_is_no;
}

int run_load(const CommandLine& line) {
  const Fields query = with_options({{"keyspace", line.argument(0)}}, line, {"timeout"});
  const Json answer = Client(line).ask({Client::Method::post, "/v1/load", query});
  return show(line, answer, "The first sync of this keyspace has come.\n");
}

int run_set_aside(const CommandLine& line) {
  Fields query;
  if (!line.arguments().empty()) query["keyspace"] = line.argument(0);
  const Json answer = Client(line).ask({Client::Method::get, "/v1/set-aside", query, {}, whole_key_patience});
  std::string text;
  for (const Json& item : answer.at("items"))
    text += fmt::format("{}: {} ({}){}\n{}\n", item.at("id").dump(), printable(item.value("keyspace", "")),
                        printable(item.value("reason", "")),
                        !item.value("restorable", false) ? ", values only"
                        : item.value("uncertain", false) ? ", may still arrive"
                                                         : "",
                        shown_json(item.at("values")));
  return show(line, answer, text.empty() ? "No changes are set aside.\n" : text);
}

int run_restore_work(const CommandLine& line) {
  Fields query{{"id", line.argument(0)}};
  if (line.has("skip-forbidden")) query["skip_forbidden"] = "";
  if (line.has("even-if-uncertain")) query["even_if_uncertain"] = "";
  const Json answer =
      Client(line).ask({Client::Method::post, "/v1/set-aside", query, {}, whole_key_patience});
  return show(line, answer, line.has("skip-forbidden") ? "Restored what the rules allow.\n" : "Restored.\n");
}

int run_dismiss(const CommandLine& line) {
  const Json answer = Client(line).ask({Client::Method::remove, "/v1/set-aside", {{"id", line.argument(0)}}});
  return show(line, answer, "Dismissed.\n");
}

}  // namespace syncline::service
