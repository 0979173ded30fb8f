// The commands that read and write keys.
#include <ctime>
#include <future>

#include "crdt/document/json_scalars.h"
#include "service/cli/pages.h"
#include "service/cli/updates.h"
#include "service/data/exact_json.h"

namespace syncline::service {
namespace {

// Returns the request for the keys that the command line names.
Client::Ask keys_request(const CommandLine& line, Fields query) {
  query.merge(with_options({{"keyspace", line.argument(0)}, {"prefix", line.argument(1)}}, line, {"fresh"}));
  return {Client::Method::get, "/v1/data", std::move(query), {}, whole_key_patience};
}

std::string fetch_page(Client& client, const Client::Ask& ask) {
  std::string body;
  client.stream(ask, [&](std::string_view bytes) { body += bytes; });
  return body;
}

// Returns the key after which the following page starts. Parses only the end of the page, where `next` is.
std::optional<std::string> next_of_page(std::string_view body) {
  const std::size_t at = body.rfind(R"("next":)");
  const auto end = document::JsonTree::parse('{' + std::string(body.substr(std::min(at, body.size()))));
  const document::JsonNode* const next = end ? end->root().member("next") : nullptr;
  if (next == nullptr || next->kind() != document::JsonKind::string) return std::nullopt;
  return std::string(next->string());
}

// Prints the keys of all pages, one in each line, and counts them in `printed`.
void print_exported_keys(const CommandLine& line, std::size_t& printed) {
  Client client(line);
  Client::Ask ask = keys_request(line, {{"types", ""}, {"formats", ""}});
  if (line.has("force") && !line.has("from-backup") && held_data_of(line) != "cluster")
    ask.query.emplace("force", "");
  std::string member;
  for (std::string body = fetch_page(client, ask);;) {
    // The daemon reads the following page while this one is parsed and printed.
    std::future<std::string> following;
    if (const auto after = next_of_page(body)) {
      ask.query["after"] = *after;
      following = std::async(std::launch::async, fetch_page, std::ref(client), ask);
    }
    const document::JsonTree page = parse_answer(body);
    const document::JsonNode* const keys = page.root().member("keys");
    const document::JsonNode* const next = page.root().member("next");
    if (keys == nullptr || next == nullptr ||
        following.valid() != (next->kind() == document::JsonKind::string))
      throw Failure(failed, "unknown", "the answer isn't a page of keys: check --url");
    for (const document::JsonNode& form : keys->children()) {
      member.clear();
      document::append_string(member, form.name());
      member.append(":").append(form.text());
      fmt::print("{}\n{}", printed++ == 0 ? '{' : ',', printable(member, {.kept = kept_separators}));
    }
    if (page.root().member("overwritten") != nullptr)
      throw Failure(failed, "damaged",
                    "the store was overwritten, so this export may mix two states: run syncline doctor");
    if (!following.valid()) return;
    body = following.get();
  }
}

std::string time_text(const Json& write) {
  const std::time_t seconds = write.value("time", std::time_t{0}) / 1000;
  std::tm parts{};
  char text[40] = "-";
  if (seconds != 0 && ::gmtime_r(&seconds, &parts) != nullptr)
    std::strftime(text, sizeof text, "%F %T", &parts);
  return text;
}

std::string writes_text(const Json& form) {
  Table table = {{"PART", "WRITER", "TIME (UTC)", "CONCURRENT", "VALUE"}};
  for (const Json& write : form.at("writes")) {
    std::string part, values;
    for (const Json& name : write.at("path")) part += "/" + name.get<std::string>();
    for (const Json& value : write.at("values")) append_item(values, shown_json(value));
    const std::string writer =
        write.at("local") ? "this daemon" : write.value("name", write.value("writer", "").substr(0, 8));
    table.push_back({part.empty() ? "/" : part, writer, time_text(write),
                     !write.at("concurrent") ? "-"
                     : write.at("lost")      ? "lost"
                                             : "won",
                     values});
  }
  return table_text(table);
}

// An export also rescues the data of a daemon that isn't ready for another cause, such as a failed disk.
void check_has_data(const CommandLine& line) {
  const std::string held = held_data_of(line);
  if (held == "own") tell("warning: this export has the daemon's own writes, but not yet its cluster's data");
  if (held != "none") return;
  throw Failure(
      failed, name(Errc::no_peer),
      "this new daemon hasn't received its cluster's data yet: wait until it is ready, or add --force");
}

}  // namespace

int run_get(const CommandLine& line) {
  const Fields query =
      with_options({{"keyspace", line.argument(0)}, {"key", line.argument(1)}}, line, {"writes", "fresh"});
  const Json form = Client(line).ask({Client::Method::get, "/v1/data", query});
  return show(line, form, line.has("writes") ? writes_text(form) : json_text(form.at("value")) + "\n");
}

int run_list(const CommandLine& line) {
  return show_pages(line, keys_request(line, {}), "keys", [](const Json& keys) {
    Table table = {{"KEY", "TYPE", "VALUE"}};
    for (const auto& [key, form] : keys.items())
      table.push_back({key, form.value("type", ""), shown_json(form.at("value"))});
    return table;
  });
}

int run_put(const CommandLine& line) {
  if (!Json::accept(line.argument(2)))
    throw invalid(fmt::format("{} isn't JSON: text needs quotes, like '\"Ada\"'", line.argument(2)));
  if (line.has("if-absent") && line.option("type") == "document") return run_doc_put(line);
  return write_one(line, "put", {{"value", parse_exact(line.argument(2))}});
}

int run_add(const CommandLine& line) {
  const Json number = Json::parse(line.argument(2), nullptr, false);
  if (!number.is_number_integer()) throw invalid("a counter takes integers, not " + line.argument(2));
  return write_one(line, "counter", {{"add", number}});
}

int run_erase(const CommandLine& line) {
  const Fields query = with_options({{"keyspace", line.argument(0)}, {"key", line.argument(1)}}, line,
                                    {"once", "confirm", "timeout"});
  return show_write(line, Client(line).ask({Client::Method::remove, "/v1/data", query}));
}

int run_update(const CommandLine& line) {
  Client client(line);
  return show_write(line, send_update(client, line, json_text(read_json_input())));
}

int run_export(const CommandLine& line) {
  if (!line.has("force") && !line.has("from-backup")) check_has_data(line);
  std::size_t keys = 0;
  try {
    print_exported_keys(line, keys);
  } catch (const std::exception&) {
    if (keys == 0 || !line.has("json")) throw;
    // No key has this name, so `import` refuses the document.
    const Failure failure = current_failure();
    fmt::print(",\n\"$error\":{}\n}}\n", shown_json(failure_json(failure)));
    tell(failure.what());
    return failure.exit;
  }
  fmt::print("{}}}\n", keys == 0 ? '{' : '\n');
  return done;
}

}  // namespace syncline::service
