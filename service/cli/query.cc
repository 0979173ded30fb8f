// `syncline query`: prints the result of a query, once or whenever it changes.
#include <absl/strings/match.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <thread>

#include "net/text/saved_text.h"
#include "service/cli/event_parser.h"
#include "service/cli/output.h"
#include "service/cli/result_text.h"
#include "service/cli/updates.h"

namespace syncline::service {
namespace {

constexpr milliseconds retry_pause{250};

// Takes JSON as it is, and any other word as text. So `open` needs no quotes.
Json parameter_of(const std::string& word) {
  const auto tree = document::JsonTree::parse(word);
  return tree && !tree->root().is_object() ? parse_exact(word) : value_to_json(word);
}

// Returns the word if it may be meant as text although it is read as another value, like `10115` or `true`.
Json text_of_parameter(const std::string& word) {
  const auto tree = document::JsonTree::parse(word);
  return tree && word.find_first_of("\"[{") == std::string::npos ? Json(word) : Json();
}

Json parameters_of(const CommandLine& line, std::size_t first_value, Json (*read)(const std::string&)) {
  Json parameters;
  for (std::size_t i = first_value; i < line.arguments().size(); ++i)
    parameters.push_back(read(line.argument(i)));
  if (parameters.is_array() && line.has("parameter"))
    throw invalid("give the parameters either as arguments or with --parameter");
  for (const std::string& pair : line.values("parameter")) {
    const std::size_t equals = pair.find('=');
    if (equals == 0 || equals == std::string::npos)
      throw invalid(fmt::format("--parameter takes NAME=VALUE, like status=open, not \"{}\"", pair));
    parameters[pair.substr(0, equals)] = read(pair.substr(equals + 1));
  }
  return parameters;
}

Client::Ask query_request(const CommandLine& line) {
  if (line.has("csv") && (line.has("json") || line.has("explain")))
    throw invalid("--csv doesn't go with --json or --explain: choose one");
  if (line.has("guard-text") && !line.has("csv")) throw line.wrong("guard-text", "needs --csv");
  if (line.has("name") && line.has("file")) throw invalid("give either --name or --file");
  // Otherwise the command would wait for SQL on standard input.
  if (line.arguments().size() == 1 && absl::StartsWithIgnoreCase(line.argument(0), "select "))
    throw invalid(
        "a keyspace or the name of tables must come before the SQL: syncline query shop 'SELECT ...'");
  const bool has_argument = !line.has("name") && !line.has("file") && line.arguments().size() > 1;
  Json body = {{"parameters", parameters_of(line, has_argument ? 2 : 1, parameter_of)}};
  if (Json texts = parameters_of(line, has_argument ? 2 : 1, text_of_parameter);
      std::any_of(texts.begin(), texts.end(), [](const Json& each) { return each.is_string(); }))
    body["texts"] = std::move(texts);
  if (line.has("name")) {
    body["name"] = line.option("name");
  } else {
    const std::string sql = has_argument && line.argument(1) != "-"
                                ? line.argument(1)
                                : or_refuse(decode_saved_json(read_input("SQL", line.option("file", "-"))));
    if (sql.empty()) throw invalid("the SQL is missing: try 'SELECT key, value FROM keys LIMIT 10'");
    if (!value_to_json(sql).is_string()) throw invalid("the SQL must be text in UTF-8");
    body["sql"] = sql;
  }
  return {.method = Client::Method::post,
          .path = "/v1/query",
          .query = with_options({{"tables", line.argument(0)}}, line, {"keyspace", "live", "explain"}),
          .body = json_text(body),
          .patience = whole_key_patience};
}

void print_now(const std::string& text) {
  if (std::fwrite(text.data(), 1, text.size(), stdout) != text.size() || std::fflush(stdout) != 0)
    throw Refusal(Errc::storage, "the output can't be written");
}

bool prints_to_terminal() { return ::isatty(STDOUT_FILENO) != 0; }

CsvStyle csv_style_of(const CommandLine& line) { return {prints_to_terminal(), line.has("guard-text")}; }

// A result looks empty if it has no row, or if its first row has a NULL or a count of 0.
void warn_if_empty(const CommandLine& line, Client& client, const Json& answer) {
  if (!answer.contains("rows")) return;
  const Json& rows = answer["rows"];
  const auto is_nothing = [](const Json& value) { return value.is_null() || value == 0; };
  if (!rows.empty() && std::none_of(rows[0].begin(), rows[0].end(), is_nothing)) return;
  Json listing;
  try {
    listing = client.ask({.method = Client::Method::get, .path = "/v1/tables", .query = {}, .body = {}});
  } catch (const Failure&) {
    return;  // The query itself has succeeded.
  }
  for (const Json& warning : listing["declarations"][line.argument(0)]["warnings"])
    fmt::print(stderr, "syncline: warning: {}", plan_text(warning.get<std::string>()));
}

std::string result_as_asked(const CommandLine& line, const Json& answer) {
  if (line.has("json")) return result_json(answer);
  if (line.has("explain")) return plan_text(answer.at("plan").get<std::string>());
  return line.has("csv") ? result_csv(answer, csv_style_of(line)) : result_table(answer);
}

void stream_csv(Client& client, Client::Ask ask, CsvStyle style) {
  ask.query["lines"] = "";
  std::string row;
  client.stream(ask, [&](std::string_view bytes) {
    std::string text;
    for (std::size_t end = 0; (end = bytes.find('\n')) != std::string_view::npos; row.clear()) {
      text += csv_line(parse_exact(row.append(bytes.substr(0, end))), style);
      bytes.remove_prefix(end + 1);
    }
    row += bytes;
    print_now(text);
  });
  if (!row.empty()) throw Failure(failed, "unreachable", "the result is cut off: try again");
}

// Returns false if lines can't help with the failure of an ordinary query. That query comes first, because it
// also works for users, and on a full disk.
bool streams_csv_after(const Failure& first, Client& client, const Client::Ask& ask, CsvStyle style) {
  if (first.error != "too_large" && first.error != "timeout") return false;
  try {
    stream_csv(client, ask, style);
    return true;
  } catch (const Failure& failure) {
    if (failure.error == "denied" || absl::StrContains(failure.what(), "no parameter \"lines\""))
      return false;
    throw;
  }
}

void print_result(const CommandLine& line, Client& client, const Client::Ask& ask) {
  try {
    const Json answer = client.ask(ask);
    print_now(result_as_asked(line, answer));
    warn_if_empty(line, client, answer);
  } catch (const Failure& failure) {
    if (!line.has("csv") || !streams_csv_after(failure, client, ask, csv_style_of(line))) throw;
  }
}

// Returns the rows after a change: without those that left their place, and with those that took one.
Json rows_after(Json rows, const Json& change) {
  std::vector<bool> has_left(rows.size());
  std::map<std::size_t, Json> arrived;
  for (const char* const kind : {"removed", "added", "changed"}) {
    for (const Json& each : change.at(kind)) {
      if (each.contains("from")) has_left.at(each["from"]) = true;
      if (each.contains("to")) arrived[each["to"]] = each.at("row");
    }
  }
  Json after = Json::array();
  for (std::size_t i = 0; i <= rows.size(); ++i) {
    while (auto next = arrived.extract(after.size())) after.push_back(std::move(next.mapped()));
    if (i < rows.size() && !has_left[i]) after.push_back(std::move(rows[i]));
  }
  return after;
}

// Prints a live query: each event as JSON, or else the whole result after each event.
class LivePrinter {
 public:
  explicit LivePrinter(const CommandLine& line) : line_(line) {}

  // Throws a Failure for an error event.
  void take(const Json& event) {
    const Json& kind = event.at("event");
    if (kind == "heartbeat") return;
    // The next request shows whether the caller still has the right.
    if (kind == "error" && event.at("error") == "denied") return;
    if (kind == "error") throw Failure(failed, event.at("error"), event.at("detail"));
    const bool is_first = !has_printed();
    if (kind == "snapshot") result_ = event;
    if (kind == "change") result_["rows"] = rows_after(std::move(result_["rows"]), event);
    if (line_.has("json")) return print_now(result_json(event));
    constexpr const char* clear_screen = "\x1b[H\x1b[J";
    const bool redraws = prints_to_terminal() && !line_.has("csv");
    print_now((redraws ? clear_screen : is_first ? "" : "\n") + result_as_asked(line_, result_));
  }
  bool has_printed() const { return !result_.is_null(); }

 private:
  const CommandLine& line_;
  Json result_;
};

}  // namespace

int run_query(const CommandLine& line) {
  Client client(line);
  Client::Ask ask = query_request(line);
  LivePrinter printer(line);
  std::string awaited;  // What the command last said that it waits for.
  for (;; std::this_thread::sleep_for(retry_pause)) {
    try {
      if (!line.has("live")) {
        print_result(line, client, ask);
        return done;
      }
      EventParser parser;
      client.stream(ask, [&](std::string_view bytes) {
        ask.patience = silence_max;
        awaited.clear();
        parser.feed(bytes, [&](const Json& event) { printer.take(event); });
      });
    } catch (const Failure& failure) {
      // Before the first result, the address may be wrong. A query changes nothing, so no failure is
      // uncertain.
      const bool is_gone = failure.is_unreachable() && printer.has_printed();
      if (!is_gone && failure.error != "building")
        throw Failure(std::min(failure.exit, failed), failure.error, failure.what());
      if (std::exchange(awaited, failure.error) != failure.error)
        fmt::print(
            stderr, "syncline: {}\n",
            is_gone ? "the daemon is gone; waiting for it" : "the tables are being built; waiting for them");
    }
  }
}

}  // namespace syncline::service
