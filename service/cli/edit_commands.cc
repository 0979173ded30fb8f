// The commands about the edits of judged keyspaces.
#include <string>

#include "service/cli/output.h"

namespace syncline::service {
namespace {

// Returns the keys of an edit's first rows.
std::string edited_keys_cell(const Json& edit) {
  constexpr std::size_t shown_max = 3;
  const Json& rows = edit.at("rows");
  std::string keys;
  for (std::size_t i = 0; i < std::min(rows.size(), shown_max); ++i)
    append_item(keys, rows[i].value("key", ""));
  return rows.size() > shown_max ? fmt::format("{} and {} more", keys, rows.size() - shown_max) : keys;
}

std::string edit_writer_cell(const Json& edit) {
  const std::string by = edit.at("by");
  return by.empty() ? "-" : by;
}

Json ask_about_edits(const CommandLine& line, const char* path) {
  return Client(line).ask(
      {Client::Method::get, path, {{"keyspace", line.argument(0)}}, {}, whole_key_patience});
}

}  // namespace

int run_edits(const CommandLine& line) {
  const Json answer = ask_about_edits(line, "/v1/edits");
  Table table = {{"VERSION", "BY", "KEYS"}};
  for (const Json& edit : answer.at("edits"))
    table.push_back({edit.at("version"), edit_writer_cell(edit), edited_keys_cell(edit)});
  return show(line, answer, table.size() > 1 ? table_text(table) : "No edit waits.\n");
}

int run_verdict(const CommandLine& line) {
  const Fields query =
      with_options({{"keyspace", line.argument(0)}, {"version", line.argument(1)}}, line, {"timeout"});
  const Json answer = Client(line).ask({Client::Method::get, "/v1/verdict", query});
  const Json& rejection = answer.at("rejection");
  if (rejection.is_null()) return show(line, answer, "Accepted.\n");
  show(line, answer,
       fmt::format("Rejected with {}: {}\n", shown_name(rejection.value("code", "")),
                   shown_name(rejection.value("reason", ""))));
  return answer_is_no;
}

int run_rejections(const CommandLine& line) {
  const Json answer = ask_about_edits(line, "/v1/rejections");
  Table table = {{"ID", "AT", "BY", "KEYS", "CODE", "REASON"}};
  for (const Json& each : answer.at("rejections"))
    table.push_back({each.at("id"), each.at("at"), edit_writer_cell(each), edited_keys_cell(each),
                     each.at("code"), each.at("reason")});
  return show(line, answer, table.size() > 1 ? table_text(table) : "No edit is rejected.\n");
}

int run_dismiss_rejection(const CommandLine& line) {
  const Fields query = {{"keyspace", line.argument(0)}, {"id", line.argument(1)}};
  return show(line, Client(line).ask({Client::Method::remove, "/v1/rejections", query}), "Dismissed.\n");
}

}  // namespace syncline::service
