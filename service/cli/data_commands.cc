// The commands that read and write keys.
#include <ctime>

#include "service/cli/output.h"
#include "service/cli/updates.h"
#include "service/data/exact_json.h"

namespace syncline::service {
namespace {

// Calls `take` with each page of the keys that the command line asks for.
void for_each_page(const CommandLine& line, Fields query, absl::FunctionRef<void(const Json&)> take) {
  query.merge(with_options({{"keyspace", line.argument(0)}, {"prefix", line.argument(1)}}, line, {"fresh"}));
  for (Client client(line);;) {
    const Json page = client.ask({Client::Method::get, "/v1/data", query, {}, whole_key_patience});
    take(page);
    if (page.at("next").is_null()) return;
    query["after"] = page["next"];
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
    for (const Json& value : write.at("values")) append_item(values, json_text(value));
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

}  // namespace

int run_get(const CommandLine& line) {
  const Fields query =
      with_options({{"keyspace", line.argument(0)}, {"key", line.argument(1)}}, line, {"writes", "fresh"});
  const Json form = Client(line).ask({Client::Method::get, "/v1/data", query});
  return show(line, form, line.has("writes") ? writes_text(form) : json_text(form.at("value")) + "\n");
}

int run_list(const CommandLine& line) {
  for_each_page(line, {}, [&](const Json& page) {
    Table table = {{"KEY", "TYPE", "VALUE"}};
    for (const auto& [key, form] : page.at("keys").items())
      table.push_back({key, form.value("type", ""), json_text(form.at("value"))});
    show(line, page, table_text(table));
  });
  return done;
}

int run_put(const CommandLine& line) {
  if (!Json::accept(line.argument(2)))
    throw invalid(fmt::format("{} isn't JSON: text needs quotes, like '\"Ada\"'", line.argument(2)));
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
  std::size_t keys = 0;
  const auto print_page = [&](const Json& page) {
    for (const auto& [key, form] : page.at("keys").items())
      fmt::print("{}\n{}:{}", keys++ == 0 ? '{' : ',', json_text(key), json_text(form));
  };
  try {
    for_each_page(line, {{"types", ""}, {"formats", ""}}, print_page);
  } catch (const Failure& failure) {
    if (keys > 0 || !std::string_view(failure.what()).starts_with(R"(there is no parameter "formats")"))
      throw;
    fmt::print(stderr, "syncline: warning: this daemon is older, and exports no formats of texts\n");
    for_each_page(line, {{"types", ""}}, print_page);
  }
  fmt::print("{}}}\n", keys == 0 ? '{' : '\n');
  return done;
}

}  // namespace syncline::service
