#include "bridges/etcd/etcd_gateway.h"

#include <algorithm>

#include "bridges/etcd/etcd_json.h"

namespace syncline::etcd {
namespace {

using bridges::Http;
using std::chrono::milliseconds;

// After this time without an answer, an order asks the next server.
constexpr std::chrono::seconds answer_time_max{5};
// A token also expires whenever a user or a role changes, so a new one may be refused, too.
constexpr int logins_max = 3;

bool has(std::string_view text, std::string_view part) { return text.find(part) != std::string_view::npos; }

std::string json_text(const Json& json) { return json.dump(-1, ' ', false, Json::error_handler_t::replace); }

// Returns why etcd refused a request or ended a watch, or else the whole text.
std::string reason_in(std::string_view text) {
  const Json json = Json::parse(text, nullptr, false);
  // etcd 3.6 has only `message`.
  for (const std::string& reason :
       {text_in(json, "message"), text_in(json, "error"), text_in(object_in(json, "error"), "message"),
        text_in(object_in(json, "result"), "cancel_reason")})
    if (!reason.empty()) return reason;
  return std::string(text);
}

// Cuts the endless answer of a watch into lines.
class Lines {
 public:
  // Returns false if `take` does, or if a line is too long.
  bool add(std::string_view data, absl::FunctionRef<bool(std::string_view)> take) {
    for (auto end = data.find('\n'); end != std::string_view::npos; end = data.find('\n')) {
      begun_.append(data.substr(0, end));
      if (!take(std::exchange(begun_, {}))) return false;
      data.remove_prefix(end + 1);
    }
    begun_.append(data);
    return begun_.size() <= Gateway::answer_bytes_max;
  }
  const std::string& begun() const { return begun_; }

 private:
  std::string begun_;
};

}  // namespace

struct Gateway::Reply {
  Result<Json> json;
  bool may_have_effect = false;  // Whether the request may have been carried out despite an error.
  bool needs_login = false;      // Whether a new token may help.
  bool has_no_logins = false;    // Whether etcd says that it has no authentication.
};

Result<void> check_login(const EtcdOptions& options) {
  if (options.user.empty() && !options.password.empty())
    return failure(Errc::invalid_argument, "a `password` for etcd needs a `user`");
  return {};
}

Gateway::Gateway(const EtcdOptions& options, std::function<bool()> stopping)
    : servers_(options.servers.begin(), options.servers.end()),
      user_(options.user),
      password_(options.password),
      timeout_(options.timeout),
      calls_({options.authority, options.certificate, options.key}, stopping),
      watches_({options.authority, options.certificate, options.key}, std::move(stopping)) {}

// ---- choosing a server ----

Result<Json> Gateway::call(Kind kind, const std::string& path, const Json& body) {
  std::string reasons;
  bool may_have_effect = false;
  Errc refused = Errc::no_peer;
  for (std::size_t i = 0; i < servers_.size(); ++i) {
    Reply reply = with_login([&] { return post(path, body); });
    if (reply.json) return std::move(reply.json);
    const Error& why = reply.json.error();
    const bool concerns_request = why.code == Errc::version_too_old || why.code == Errc::limit;
    if (why.code == Errc::closed || (kind == Kind::read && concerns_request))
      return failure(why.code, "etcd: " + why.detail);
    if (why.code == Errc::denied || why.code == Errc::too_large) refused = why.code;
    may_have_effect = may_have_effect || reply.may_have_effect;
    reasons += (reasons.empty() ? "" : "; ") + why.detail;
    turn_to_next_server();
    if (kind == Kind::write && may_have_effect) {
      reasons += "; the write may have taken effect";
      break;
    }
  }
  const bool is_certain =
      kind == Kind::order ? !may_have_effect : kind == Kind::read && refused == Errc::denied;
  return failure(is_certain ? refused : Errc::network, "etcd: " + reasons);
}

Result<void> Gateway::watch(const Json& body, milliseconds time, TakeResult take) {
  Result<void> taken;
  const Reply reply = with_login(
      [&] { return stream(body, time, [&](const Json& result) { return taken = take(result); }); });
  if (!taken || reply.json) return taken;
  return failure(reply.json.error().code, "etcd: " + reply.json.error().detail);
}

Error Gateway::reject(const std::string& what_was_sent) {
  Error why{Errc::network, "etcd: " + server().shown() + " sent " + what_was_sent};
  turn_to_next_server();
  return why;
}

void Gateway::turn_to_next_server() {
  ++server_;
  // A server that was restored makes a request wait if its token is from later.
  token_.reset();
}

void Gateway::limit_time(milliseconds time) {
  const auto share = time / static_cast<std::int64_t>(servers_.size());
  timeout_ = std::clamp<milliseconds>(share, milliseconds(1), answer_time_max);
}

milliseconds Gateway::time_left() const {
  if (timeout_.count() <= 0) return milliseconds(0);  // No limit.
  const auto used = std::chrono::duration_cast<milliseconds>(std::chrono::steady_clock::now() - asked_at_);
  return std::max(timeout_ - used, milliseconds(1));
}

// ---- logging in ----

Gateway::Reply Gateway::with_login(absl::FunctionRef<Reply()> send) {
  asked_at_ = std::chrono::steady_clock::now();
  bool may_have_effect = false;
  for (int logins = 0;;) {
    if (!user_.empty() && !token_) {
      ++logins;
      if (const auto done = log_in(); !done) return {tl::unexpected(done.error()), may_have_effect};
    }
    Reply reply = send();
    may_have_effect = may_have_effect || reply.may_have_effect;
    reply.may_have_effect = may_have_effect;
    if (!reply.needs_login || user_.empty() || logins == logins_max) return reply;
    token_.reset();
  }
}

Result<void> Gateway::log_in() {
  const Reply reply = post("/v3/auth/authenticate", {{"name", user_}, {"password", password_}});
  if (reply.has_no_logins) {
    token_.emplace();
    return {};
  }
  if (!reply.json) return tl::unexpected(reply.json.error());
  std::string token = text_in(*reply.json, "token");
  if (token.empty() || !std::all_of(token.begin(), token.end(), [](char c) { return c > ' ' && c <= '~'; }))
    return failure(Errc::network, server().shown() + " answered a login without a token");
  token_ = std::move(token);
  return {};
}

// ---- one request ----

Http::Request Gateway::request(const std::string& path, const Json& body, milliseconds time) const {
  const std::string header = token_ && !token_->empty() ? "Authorization: " + *token_ : "";
  return {Http::Method::post, server().url(path), json_text(body), header, time};
}

Gateway::Reply Gateway::post(const std::string& path, const Json& body) {
  std::string text;
  const auto answer = calls_.send(request(path, body, time_left()), [&text](std::string_view data) {
    text.append(data);
    return text.size() <= answer_bytes_max;
  });
  has_reconnected_ = has_reconnected_ || !answer || answer->is_new_connection;
  if (!answer) return {tl::unexpected(answer.error()), answer.error().code != Errc::no_peer};
  const std::string shown = server().shown(path);
  if (answer->end == Http::End::timeout)
    return {failure(Errc::limit, shown + ": no whole answer in time"), true};
  if (answer->end == Http::End::refused)
    return {failure(Errc::limit,
                    shown + ": the answer has more than " + std::to_string(answer_bytes_max) + " bytes"),
            true};
  if (answer->status != 200) {
    Reply reply = refusal(shown + ": status " + std::to_string(answer->status), answer->status, text);
    reply.may_have_effect = reply.may_have_effect || answer->may_be_repeated;
    return reply;
  }
  Json json = Json::parse(text, nullptr, false);
  const Json& header = object_in(json, "header");
  if (text_in(header, "cluster_id").empty() || number_in(header, "revision") <= 0)
    return {failure(Errc::network, shown + ": the answer isn't etcd's, so check the address"), true};
  return {Result<Json>(tl::in_place, std::move(json))};
}

Gateway::Reply Gateway::stream(const Json& body, milliseconds time, TakeResult take) {
  const std::string path = "/v3/watch";
  const std::string ended = server().shown(path) + " ended";
  Lines lines;
  std::optional<Reply> end;
  bool is_first = true;
  const auto take_line = [&](std::string_view line) {
    const Json json = Json::parse(line, nullptr, false);
    const Json& result = object_in(json, "result");
    if (number_in(result, "compact_revision") != 0) {
      end = Reply{failure(Errc::version_too_old, ended + ": the history is compacted")};
    } else if (result.empty() || is_true(result, "canceled")) {
      end = refusal(ended, 0, line);
      // A watch may call an expired token a lack of permission. After results, it must not be repeated.
      end->needs_login = is_first && end->json.error().code == Errc::denied;
    } else if (const auto taken = take(result); !taken) {
      end = Reply{tl::unexpected(taken.error())};
    }
    is_first = false;
    return !end;
  };
  const auto answer = watches_.send(request(path, body, time),
                                    [&](std::string_view data) { return lines.add(data, take_line); });
  if (end) return std::move(*end);
  if (!answer) return {tl::unexpected(answer.error())};
  if (answer->status != 200)
    return refusal(ended + " with status " + std::to_string(answer->status), answer->status, lines.begun());
  if (answer->end == Http::End::timeout) return {Result<Json>(tl::in_place)};
  if (answer->end == Http::End::refused) return {failure(Errc::limit, ended + ": too many changes at once")};
  return {failure(Errc::network, ended + ": the server closed it")};
}

Gateway::Reply Gateway::refusal(const std::string& what, long status, std::string_view text) const {
  const std::string reason = reason_in(text);
  bridges::Secrets secrets = server().secrets();
  const std::string escaped = json_text(password_);
  secrets.add(password_);
  secrets.add(escaped.substr(1, escaped.size() - 2));
  secrets.add(token_.value_or(""));
  const std::string detail = what + ", " + secrets.quote(reason);

  // etcd's versions differ in the codes and statuses of these errors, but not in their texts.
  if (has(reason, "invalid auth token") || has(reason, "revision of auth store is old") ||
      has(reason, "revision in header is old") || has(reason, "user name is empty"))
    return {.json = failure(Errc::denied, detail + (user_.empty() ? ": set `user` and `password`" : "")),
            .needs_login = true};
  if (has(reason, "authentication is not enabled"))
    return {.json = failure(Errc::network, detail), .has_no_logins = true};
  if (has(reason, "CommonName of client"))
    return {failure(Errc::denied, detail + ": use a certificate without a Common Name, and set `user`")};
  if (has(reason, "permission denied") || has(reason, "authentication failed") || status == 401 ||
      status == 403)
    return {failure(Errc::denied, detail)};
  if (has(reason, "required revision has been compacted")) return {failure(Errc::version_too_old, detail)};
  if (has(reason, "request is too large") || status == 413) return {failure(Errc::too_large, detail)};
  // Before etcd 3.4.17, the gateway takes only 4 MiB from its own server. Smaller reads get through.
  if (has(reason, "received message larger than max") && has(reason, "vs. 4194304"))
    return {failure(Errc::limit, detail + ": upgrade to etcd 3.4.17 or later"), true};
  // etcd 3.4 leaves its gateway off if it starts from a configuration file.
  if (status == 404)
    return {failure(Errc::no_peer,
                    detail + ": check the address, and that etcd has enable-grpc-gateway set to true")};
  if (bridges::is_wrong_address(status)) return {failure(Errc::no_peer, detail + ": check the address")};
  return {failure(Errc::network, detail), true};
}

}  // namespace syncline::etcd
