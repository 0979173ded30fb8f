// `syncline doc`: the commands that read and write documents.
#include <string>
#include <utility>

#include "service/cli/pages.h"
#include "service/cli/updates.h"
#include "service/data/exact_json.h"

namespace syncline::service {
namespace {

// Returns the JSON in the third argument, in --file, or on standard input.
Json given_json(const CommandLine& line) {
  const bool has_argument = line.arguments().size() > 2;
  if (has_argument && line.has("file")) throw invalid("give the JSON either as an argument or with --file");
  const std::string source = has_argument ? line.argument(2) : line.option("file", "-");
  if (source == "-" && line.option("base") == "-")
    throw invalid("standard input can't hold both the JSON and --base: put one of them into a file");
  if (!has_argument || source == "-") return read_json_input(source);
  try {
    return parse_exact(source);
  } catch (const Refusal& refusal) {
    throw Refusal(
        refusal.status, refusal.error,
        fmt::format("{}. Text needs quotes, like '\"Ada\"', and a file needs --file", refusal.what()));
  }
}

int write_document(const CommandLine& line, Json operation) {
  if (line.has("pointer")) {
    operation["pointer"] = value_to_json(line.option("pointer"));
    if (!operation["pointer"].is_string()) throw invalid("--pointer must be text in UTF-8");
  }
  if (line.has("identified-by")) operation["identified_by"] = value_to_json(line.option("identified-by"));
  for (const std::string& pointer : line.values("whole"))
    operation["whole"].push_back(value_to_json(pointer));
  if (line.has("ttl")) operation["ttl"] = line.option("ttl");
  return write_one(line, "document", std::move(operation));
}

std::string conflicts_text(const Json& conflicts) {
  Table table = {{"POINTER", "WRITER", "LOST VALUE"}};
  for (const Json& conflict : conflicts)
    table.push_back({shown_json(conflict.at("pointer")), conflict.value("writer", "").substr(0, 8),
                     shown_json(conflict.at("value"))});
  return table_text(table);
}

}  // namespace

int run_doc_get(const CommandLine& line) {
  Fields query = with_options({{"keyspace", line.argument(0)}, {"key", line.argument(1)}}, line,
                              {"pointer", "conflicts", "fresh"});
  const Json answer = Client(line).ask({Client::Method::get, "/v1/documents", std::move(query)});
  return show(line, answer,
              line.has("conflicts") ? conflicts_text(answer.at("conflicts")) : json_text(answer) + "\n");
}

int run_doc_put(const CommandLine& line) {
  if (line.has("replace")) {
    for (const char* const other : {"pointer", "base", "identified-by", "whole", "ttl"})
      if (line.has(other)) throw line.wrong("replace", fmt::format("can't stand beside --{}", other));
    if (!line.has("if-absent"))
      return write_one(line, "put", {{"type", "document"}, {"value", given_json(line)}});
  }
  // With a ttl, the write is a claim such as a lock, which must not yield like a default.
  const bool is_default = line.has("if-absent") && !line.has("base") && !line.has("ttl");
  Json operation;
  operation[is_default ? "put_if_absent" : "put"] = given_json(line);
  if (line.has("base"))
    operation["base"] = line.option("base") == "{}" ? Json::object() : read_json_input(line.option("base"));
  try {
    return write_document(line, std::move(operation));
  } catch (const Failure& failure) {
    if (failure.error != name(Errc::wrong_type) || line.has("pointer")) throw;
    throw Failure(failure.exit, failure.error,
                  fmt::format("{}. To overwrite it, add --replace", failure.what()));
  }
}

int run_doc_set(const CommandLine& line) {
  Json operation;
  operation["set"] = given_json(line);
  return write_document(line, std::move(operation));
}

int run_doc_seal(const CommandLine& line) {
  const Json operation = {{"seal", member_name(line.argument(1))}, {"value", given_json(line)}};
  Client client(line);
  const Json answer = send_update(client, line, json_text(Json::array({operation})));
  if (!answer.contains("sealed")) return show_write(line, answer);
  return show(line, answer, printable(answer.at("sealed").at(0).get<std::string>()) + "\n");
}

int run_doc_patch(const CommandLine& line) {
  Json patch = given_json(line);
  // As a merge patch, any other value would replace the document.
  if (!patch.is_array() && !patch.is_object())
    throw invalid(
        "a patch is an object to merge, or an array of JSON Patch operations: see syncline doc put");
  if (patch.is_array() && line.has("existing"))
    throw invalid("--existing is for an object to merge: in a JSON Patch, use a test");
  const char* const merge = line.has("existing") ? "merge_existing" : "merge";
  Json operation;
  Json& argument = operation[patch.is_array() ? "patch" : merge];
  argument = std::move(patch);
  return write_document(line, std::move(operation));
}

int run_doc_list(const CommandLine& line) {
  Fields query =
      with_options({{"keyspace", line.argument(0)}, {"prefix", line.argument(1)}}, line, {"fresh"});
  return show_pages(line, {Client::Method::get, "/v1/documents", std::move(query)}, "documents",
                    [](const Json& documents) {
                      Table table = {{"KEY", "DOCUMENT"}};
                      for (const auto& [key, json] : documents.items())
                        table.push_back({key, shown_json(json)});
                      return table;
                    });
}

int run_doc_conflicts(const CommandLine& line) {
  Fields query = with_options(
      {{"keyspace", line.argument(0)}, {"prefix", line.argument(1)}, {"conflicts", ""}}, line, {"fresh"});
  const Json answer = Client(line).ask({Client::Method::get, "/v1/documents", std::move(query)});
  Table table = {{"KEY"}};
  for (const Json& key : answer.at("keys")) table.push_back({key.get<std::string>()});
  return show(line, answer, table_text(table));
}

}  // namespace syncline::service
