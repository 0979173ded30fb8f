#include "service/cli/client.h"

#include <unistd.h>

#include <cstdlib>

#include "net/crypto/pem_text.h"
#include "net/crypto/tokens.h"
#include "net/text/words.h"
#include "service/cli/output.h"
#include "service/data/exact_json.h"
#include "sync/names/names.h"

namespace syncline::service {
namespace {

using Clock = std::chrono::steady_clock;

std::string socket_of(const CommandLine& line) {
  if (line.has("url")) return {};
  const bool is_installed = ::access(default_folder, F_OK) != 0 && ::access(system_folder, F_OK) == 0;
  return line.option("data", is_installed ? system_folder : default_folder) + "/socket";
}

std::string authorization() {
  const char* const set = std::getenv("SYNCLINE_TOKEN");
  // The variable may have the whole of a token's file, without the zeros that a shell drops from UTF-16.
  for (LineReader lines(set == nullptr ? "" : set); lines.next();) {
    for (const std::string_view word : lines.words())
      if (const std::size_t at = word.find(token_prefix); at != std::string_view::npos)
        return "Authorization: Bearer " + std::string(word.substr(at, token_bytes));
  }
  // The daemon says what is wrong with any other token.
  LineReader lines(set == nullptr ? "" : set);
  return lines.next() ? "Authorization: Bearer " + std::string(lines.words().front()) : "";
}

// Returns the text of --authority. Only a URL with TLS needs it.
std::string authority_of(const CommandLine& line) {
  if (line.option("authority").empty() || !line.has("url") || line.option("url").starts_with("http:"))
    return {};
  return or_refuse(read_pem("authority", line.option("authority")));
}

Failure failure_of(long status, const std::string& body) {
  const Exit exit = status == 404 || status == 409 || status == 412 ? answer_is_no
                    : status < 500 || status == 503                 ? failed
                                                                    : uncertain;
  const Json json = Json::parse(body, nullptr, false);
  if (json.contains("error") && json.contains("detail")) {
    const std::string detail = json["detail"];
    const bool lacks_token = status == 401 && authorization().empty();
    return {exit, json["error"], lacks_token ? detail + "; this command sends SYNCLINE_TOKEN so" : detail};
  }
  return {std::max(exit, failed), "unreachable",
          fmt::format("the answer has the status {}, and isn't from a daemon", status)};
}

// Explains what libcurl says about the usual mistakes in --url.
const char* advice_for_url(const std::string& url, const std::string& reason) {
  if (reason.find("peer certificate") != std::string::npos)
    return "; pass its authority as --authority, and use a host name that its certificate lists";
  if (url.empty() || reason == "it took too long") return "";
  return "; check that --url has the port of its --http, and https:// if it has tokens";
}

std::unique_ptr<BackupApi> backup_of(const CommandLine& line) {
  if (!line.has("from-backup")) return nullptr;
  return std::make_unique<BackupApi>(line.option("from-backup"), line.has("force"),
                                     [](const std::string& text) { tell("warning: " + text); });
}

}  // namespace

Client::Client(const CommandLine& line)
    : url_(line.option("url")),
      socket_(socket_of(line)),
      http_({.socket = socket_, .authority_pem = authority_of(line)},
            [this] { return Clock::now() > give_up_; }),
      backup_(backup_of(line)) {}

std::string Client::url_of(const Ask& ask) const {
  std::string url =
      (url_.empty() ? "http://localhost" : url_.substr(0, url_.find_last_not_of('/') + 1)) + ask.path;
  char mark = '?';
  for (const auto& [name, value] : ask.query)
    url += std::exchange(mark, '&') + name + "=" + bridges::escaped_path(value);
  return url;
}

void Client::stream(const Ask& ask, absl::FunctionRef<void(std::string_view)> take) {
  if (backup_) {
    const Response response = backup_->answer({.method = ask.method == Method::get ? "GET" : "POST",
                                               .path = ask.path,
                                               .query = ask.query,
                                               .body = ask.body});
    if (response.status != 200) throw failure_of(response.status, response.body);
    return take(response.body);
  }
  give_up_ = Clock::now() + ask.patience;
  for (const auto& [name, value] : ask.query)
    if (name == "timeout" || name == "fresh") give_up_ += parse_duration(name, value);
  bool is_good = false;
  std::string refusal;
  std::exception_ptr thrown;  // Must not pass through libcurl.
  const auto take_body = [&](std::string_view bytes) {
    try {
      is_good ? take(bytes) : void(refusal += bytes);
    } catch (...) {
      thrown = std::current_exception();
    }
    give_up_ = Clock::now() + ask.patience;
    return !thrown;
  };
  const auto take_header = [&](std::string_view header) {
    if (ask.header) ask.header(header);
    if (header.starts_with("HTTP/")) is_good = header.find(" 200") != std::string_view::npos;
  };
  const auto give_body = [&](std::uint64_t offset, std::span<char> out) {
    std::optional<std::size_t> count;
    try {
      count = ask.source.read(offset, out);
    } catch (...) {
      thrown = std::current_exception();
    }
    give_up_ = Clock::now() + ask.patience;
    return count;
  };
  bridges::Http::Request request{ask.method, url_of(ask), ask.body, authorization()};
  request.more_headers = {"Prefer: exact-integers"};
  if (ask.source.read) request.source = {give_body, ask.source.size};
  const auto answer = http_.send(request, take_body, take_header);
  if (thrown) std::rethrow_exception(thrown);
  if (!answer) throw unreachable(answer.error(), ask.method);
  if (is_good) return;
  Failure failure = failure_of(answer->status, refusal);
  if (failure.error == name(Errc::timeout) && has_asked_only_hubs(ask)) failure.exit = failed;
  throw failure;
}

// Scripts expect `failed` from a fresh read without members, but `uncertain` if the members are silent.
bool Client::has_asked_only_hubs(const Ask& read) {
  if (!read.query.contains("fresh") || !read.query.contains("keyspace") ||
      is_agreed(read.query.at("keyspace")))
    return false;
  return ask({Client::Method::get, "/v1/members"}).at("members").empty();
}

Json Client::ask(const Ask& ask) {
  std::string body;
  stream(ask, [&](std::string_view bytes) { body += bytes; });
  return parse_exact(body);
}

void Client::while_open(const Ask& ask, absl::FunctionRef<void()> work) {
  struct Finished {};
  try {
    stream(ask, [&](std::string_view) {
      work();
      throw Finished();
    });
  } catch (const Finished&) {
    return;
  }
  throw Failure(failed, "unreachable", "the daemon's answer is empty: try again");
}

Failure Client::unreachable(const Error& error, Method method) const {
  const std::string& place = url_.empty() ? socket_ : url_;
  if (error.code == Errc::no_peer) {
    const bool is_denied = url_.empty() && ::access(socket_.c_str(), W_OK) != 0 && errno == EACCES;
    return {failed, "unreachable",
            is_denied ? "you may not use " + place + ": run this as the daemon's user, or join its group"
                      : "no daemon answers at " + place +
                            ": start one with syncline serve, or check --data and --url"};
  }
  const std::string reason =
      error.code == Errc::closed ? "it took too long" : error.detail.substr(error.detail.find(": ") + 2);
  return {method == Method::get ? failed : uncertain, "unreachable",
          fmt::format("the daemon at {} didn't answer: {}{}", place, reason, advice_for_url(url_, reason))};
}

std::string held_data_of(const CommandLine& line) {
  Client client(line);
  try {
    client.ask({Client::Method::get, "/readyz"});
  } catch (const Failure& failure) {
    if (failure.is_unreachable()) throw;
    if (failure.error == name(Errc::no_peer))
      return client.ask({Client::Method::get, "/v1/status"}).at("data").get<std::string>();
  }
  return "cluster";
}

Fields with_options(Fields query, const CommandLine& line, std::initializer_list<const char*> options) {
  for (const char* const option : options)
    if (line.has(option)) query[option] = line.option(option);
  return query;
}

}  // namespace syncline::service
