// The commands that read and write keys.
#include <ctime>
#include <exception>
#include <future>
#include <map>
#include <set>

#include "crdt/document/json_scalars.h"
#include "service/cli/key_pieces.h"
#include "service/cli/pages.h"
#include "service/cli/spool.h"
#include "service/cli/updates.h"
#include "service/data/exact_json.h"
#include "sync/attachments/references.h"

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

// Erases a key that is larger than a change, as an import would.
void erase_in_pieces(Client& client, const std::string& keyspace, const std::string& key) {
  const Fields query = {{"keyspace", keyspace}, {"key", key}, {"types", ""}};
  const Json present = client.ask({Client::Method::get, "/v1/data", query, {}, whole_key_patience});
  bool has_begun = false;
  try {
    for (std::string& update : erasure_updates(member_name(key), present)) {
      client.ask({Client::Method::post,
                  "/v1/update",
                  {{"keyspace", keyspace}},
                  std::move(update),
                  whole_key_patience});
      has_begun = true;
    }
  } catch (const Failure& failure) {
    if (!has_begun) throw;
    throw Failure(failure.exit, failure.error,
                  std::string(failure.what()) + "; a part of the key is erased, so repeat the command");
  }
}

// Returns the key after which the following page starts. Parses only the end of the page, where `next` is.
std::optional<std::string> next_of_page(std::string_view body) {
  const std::size_t at = body.rfind(R"("next":)");
  const auto end = document::JsonTree::parse('{' + std::string(body.substr(std::min(at, body.size()))));
  const document::JsonNode* const next = end ? end->root().member("next") : nullptr;
  if (next == nullptr || next->kind() != document::JsonKind::string) return std::nullopt;
  return std::string(next->string());
}

// Returns the members of an answer's "keys". They borrow from `answer`.
std::span<const document::JsonNode> keys_in(const document::JsonTree& answer) {
  const document::JsonNode* const keys = answer.root().member("keys");
  if (keys == nullptr) throw Failure(failed, "unknown", "the answer isn't a page of keys: check --url");
  return keys->children();
}

// Prints the keys of an export, one in each line.
class ExportPrinter {
 public:
  std::size_t printed() const { return printed_; }
  // Returns how many attached files the printed keys refer to.
  std::size_t files() const { return files_.size(); }

  // Takes the answer of /v1/changes. Its keys take the place of those in the pages.
  void replace_keys(const document::JsonTree& changes) {
    for (const document::JsonNode& form : keys_in(changes)) newer_.emplace(form.name(), form.text());
    unprinted_ = newer_.begin();
  }
  void print_page(const std::string& body) {
    const document::JsonTree page = parse_answer(body);
    for (const document::JsonNode& form : keys_in(page)) {
      for (; unprinted_ != newer_.end() && unprinted_->first <= form.name(); ++unprinted_)
        print(unprinted_->first, unprinted_->second);
      if (!newer_.contains(form.name())) print(form.name(), form.text());
    }
    if (page.root().member("next") == nullptr)
      throw Failure(failed, "unknown", "the answer isn't a page of keys: check --url");
    if (page.root().member("overwritten") != nullptr)
      throw Failure(failed, "damaged",
                    "the store was overwritten, so this export may mix two states: run syncline doctor");
  }
  void print_rest() {
    for (; unprinted_ != newer_.end(); ++unprinted_) print(unprinted_->first, unprinted_->second);
  }

 private:
  using Forms = std::map<std::string, std::string, std::less<>>;

  void print(std::string_view key, std::string_view form) {
    if (form == "null") return;  // The key was erased meanwhile.
    member_.clear();
    document::append_string(member_, key);
    member_.append(":").append(form);
    std::vector<FileId> found;
    find_references({}, member_, found);
    files_.insert(found.begin(), found.end());
    fmt::print("{}\n{}", printed_++ == 0 ? '{' : ',', printable(member_, {.kept = kept_separators}));
  }

  Forms newer_;
  Forms::const_iterator unprinted_ = newer_.end();
  std::string member_;
  std::size_t printed_ = 0;
  std::set<FileId> files_;
};

// Calls `take` with the body of each page, from `first` on.
void follow_pages(Client& client, Client::Ask ask, std::string first,
                  absl::FunctionRef<void(std::string)> take) {
  for (std::string body = std::move(first);;) {
    // The daemon reads the following page while the caller takes this one.
    std::future<std::string> following;
    if (const auto after = next_of_page(body)) {
      ask.query["after"] = *after;
      following = std::async(std::launch::async, fetch_page, std::ref(client), ask);
    }
    take(std::move(body));
    if (!following.valid()) return;
    body = following.get();
  }
}

// Pages show different moments. So this reads, at one last moment, all keys that have changed since the
// first.
void print_exported_keys(const CommandLine& line, ExportPrinter& printer) {
  Client client(line);
  Client::Ask ask = keys_request(line, {{"types", ""}, {"formats", ""}});
  if (line.has("force") && !line.has("from-backup") && held_data_of(line) != "cluster")
    ask.query.emplace("force", "");
  std::string first = fetch_page(client, ask);
  const auto print = [&printer](const std::string& body) { printer.print_page(body); };
  std::string state;
  if (!line.has("from-backup") && next_of_page(first)) {
    const document::JsonTree page = parse_answer(first);
    if (const document::JsonNode* const member = page.root().member("state")) state = member->text();
  }
  if (state.empty()) return follow_pages(client, ask, std::move(first), print);
  Spool pages;
  std::exception_ptr failure;
  try {
    follow_pages(client, ask, std::move(first), [&pages](std::string body) { pages.add(std::move(body)); });
    for (const char* const name : {"types", "formats", "fresh"}) ask.query.erase(name);
    printer.replace_keys(
        parse_answer(fetch_page(client, {Client::Method::post, "/v1/changes", ask.query,
                                         R"({"since":)" + state + "}", whole_key_patience})));
  } catch (const Failure&) {
    failure = std::current_exception();  // The pages before it may still rescue some data.
  }
  pages.read(print);
  if (failure) std::rethrow_exception(failure);
  printer.print_rest();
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
  Client client(line);
  const Client::Ask erasure{Client::Method::remove, "/v1/data", query, {}, whole_key_patience};
  try {
    return show_write(line, client.ask(erasure));
  } catch (const Failure& failure) {
    if (failure.error != "too_large") throw;
  }
  erase_in_pieces(client, line.argument(0), line.argument(1));
  return show_write(line, client.ask(erasure));  // Takes the token, and waits for the confirmation.
}

int run_update(const CommandLine& line) {
  Client client(line);
  return show_write(line, send_update(client, line, json_text(read_json_input())));
}

int run_export(const CommandLine& line) {
  if (!line.has("force") && !line.has("from-backup")) check_has_data(line);
  ExportPrinter printer;
  try {
    print_exported_keys(line, printer);
  } catch (const std::exception&) {
    if (printer.printed() == 0 || !line.has("json")) throw;
    // No key has this name, so `import` refuses the document.
    const Failure failure = current_failure();
    fmt::print(",\n\"$error\":{}\n}}\n", shown_json(failure_json(failure)));
    tell(failure.what());
    return failure.exit;
  }
  fmt::print("{}}}\n", printer.printed() == 0 ? '{' : '\n');
  if (printer.files() == 0 || line.has("without-files")) return done;
  tell(fmt::format(
      "this export omits the attached files that it refers to ({}): save them with syncline backup "
      "--files DIR, or add --without-files",
      printer.files()));
  return answer_is_no;
}

}  // namespace syncline::service
