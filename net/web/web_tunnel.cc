#include "net/web/web_tunnel.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <ctime>
#include <iomanip>
#include <locale>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "crdt/document/json_tree.h"
#include "net/names/users.h"

namespace syncline {
namespace {

// A wrong Retry-After (RFC 9110, 10.2.3) must not keep a device offline for long.
constexpr std::chrono::seconds retry_after_max = std::chrono::minutes(10);

// Reads a date like "Sun, 06 Nov 1994 08:49:37 GMT".
std::optional<std::chrono::sys_seconds> parse_http_date(std::string_view text) {
  std::istringstream stream{std::string(text)};
  stream.imbue(std::locale::classic());
  std::tm parts{};
  if (!text.ends_with(" GMT") || !(stream >> std::get_time(&parts, "%a, %d %b %Y %H:%M:%S GMT")))
    return std::nullopt;
  const auto day = std::chrono::year(parts.tm_year + 1900) / (parts.tm_mon + 1) / parts.tm_mday;
  if (!day.ok()) return std::nullopt;
  return std::chrono::sys_days(day) +
         std::chrono::seconds((parts.tm_hour * 60 + parts.tm_min) * 60 + parts.tm_sec);
}

// Returns the pause that `value` asks for, or 0 if it is neither a number of seconds nor a date after `now`.
std::chrono::seconds parse_retry_after(std::string_view value, std::chrono::sys_seconds now) {
  constexpr std::chrono::seconds none{0};
  if (const auto date = parse_http_date(value)) return std::clamp(*date - now, none, retry_after_max);
  std::chrono::seconds pause = none;
  for (const char digit : value) {
    if (digit < '0' || digit > '9') return none;
    pause = std::min(10 * pause + std::chrono::seconds(digit - '0'), retry_after_max);
  }
  return pause;
}

constexpr int upgrade_status = 101;
constexpr const char* login_refusal = "the hub refused the login";
constexpr unsigned closed_for_token = 4401;
constexpr unsigned closed_for_rights = 4403;

// Returns the value of a field in the header of a response. `name` is in lower case.
std::string_view http_field(const std::string& header, std::string_view name) {
  std::string lower = header;
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  const std::string start = fmt::format("\n{}:", name);
  const std::size_t at = lower.find(start);
  if (at == std::string::npos) return {};
  std::string_view value = std::string_view(header).substr(at + start.size());
  value.remove_prefix(std::min(value.find_first_not_of(" \t"), value.size()));
  value = value.substr(0, value.find_first_of("\r\n"));
  return value.substr(0, value.find_last_not_of(" \t") + 1);
}

const char* advice_about_status(int status) {
  if (status == 401 || status == 403) return "a daemon with encrypted links needs --tokens or --jwt-keys";
  if (status == 404 || status / 100 == 3 || status / 100 == 2) return "check the path in the URL";
  if (status == 429) return "the server there limits the rate of requests, so this device tries again later";
  if (status == 408) return "the request took too long, so this device tries again";
  if (status / 100 == 5) return "the server there can't reach the daemon";
  return "a proxy must pass on the headers Upgrade and Connection";
}

}  // namespace

WebTunnel::WebTunnel(std::shared_ptr<const TlsContext> context, HubUrl url, const std::string& proxy,
                     std::string token, WebTls::ChainCheck check)
    : context_(std::move(context)), url_(std::move(url)), token_(std::move(token)), check_(std::move(check)) {
  proxy.empty() ? reach_hub() : ask_proxy(*parse_proxy(proxy));
}

void WebTunnel::ask_proxy(const HttpProxy& proxy) { output_ = proxy.request_for(url_.address); }

void WebTunnel::reach_hub() {
  if (!url_.is_encrypted) return ask_for_upgrade();
  state_ = State::shaking;
  tls_ = std::make_unique<WebTls>(*context_, url_.address, check_);
  std::string nothing;
  static_cast<void>(tls_->receive({}, nothing));  // If it can't begin, the link times out.
}

void WebTunnel::ask_for_upgrade() {
  state_ = State::upgrading;
  std::array<char, 16> nonce{};
  fill_randomly(nonce);
  key_ = absl::Base64Escape({nonce.data(), nonce.size()});
  write(fmt::format(
      "GET {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: syncline\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
      "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {}\r\nSec-WebSocket-Protocol: syncline\r\n\r\n",
      url_.path(), url_.host(), key_));
}

Result<void> WebTunnel::receive(std::string_view bytes, std::string& frames) {
  if (state_ == State::ended) return failure(Errc::closed, "the WebSocket has ended");
  Result<void> received = state_ == State::asking_proxy ? receive_from_proxy(bytes) : Result<void>();
  if (received && !bytes.empty()) received = receive_from_hub(bytes, frames);
  if (!received) close();
  return received;
}

Result<std::optional<int>> WebTunnel::collect_header(std::string_view& bytes) {
  const auto not_http = [this] {
    fault_ = LinkFault::not_http;
    return failure(Errc::network, "the answer isn't HTTP: check the scheme and the port");
  };
  constexpr std::string_view version = "HTTP/1.";
  constexpr std::size_t status_at = version.size() + 2;
  for (; !header_.ends_with("\n\r\n") && !header_.ends_with("\n\n"); bytes.remove_prefix(1)) {
    if (bytes.empty()) return std::nullopt;
    if (header_.size() == opening_bytes_max)
      return failure(Errc::limit, "the answer's header exceeds 16 KiB");
    if (header_.size() < version.size() && bytes.front() != version[header_.size()]) return not_http();
    header_ += bytes.front();
  }
  int status = 0;
  if (header_.size() > status_at + 3) std::from_chars(&header_[status_at], &header_[status_at + 3], status);
  if (status < 100) return not_http();
  return status;
}

Result<std::optional<int>> WebTunnel::collect_final_header(std::string_view& bytes) {
  for (;; header_.clear()) {
    auto status = collect_header(bytes);
    if (!status || !*status || **status >= 200 || **status == upgrade_status) return status;
    if (++interim_responses_ > interim_responses_max)
      return failure(Errc::limit,
                     fmt::format("the answer has more than {} interim responses", interim_responses_max));
  }
}

// The server's own date counts, because the clock of a device may be wrong.
std::chrono::seconds WebTunnel::retry_after(std::chrono::system_clock::time_point now) const {
  const auto sent = parse_http_date(http_field(header_, "date"));
  return parse_retry_after(http_field(header_, "retry-after"),
                           sent.value_or(std::chrono::floor<std::chrono::seconds>(now)));
}

Result<void> WebTunnel::receive_from_proxy(std::string_view& bytes) {
  const auto status = collect_final_header(bytes);
  if (!status) return failure(status.error().code, "from the proxy, " + status.error().detail);
  if (!*status) return {};
  if (**status == 407) return failure(Errc::denied, "the proxy needs a valid user and password (HTTP 407)");
  if (**status / 100 != 2)
    return failure(Errc::network, fmt::format("the proxy doesn't connect to the hub (HTTP {})", **status));
  header_.clear();
  reach_hub();
  return {};
}

Result<void> WebTunnel::receive_from_hub(std::string_view bytes, std::string& frames) {
  std::string plain;
  Result<void> decrypted;
  if (tls_) {
    decrypted = tls_->receive(bytes, plain);
    bytes = plain;
    if (decrypted && state_ == State::shaking && tls_->is_open()) ask_for_upgrade();
  }
  Result<void> received = state_ == State::upgrading ? receive_upgrade(bytes) : Result<void>();
  if (received && state_ >= State::logging_in) received = receive_messages(bytes, frames);
  return received ? decrypted : received;
}

Result<void> WebTunnel::receive_upgrade(std::string_view& bytes) {
  const auto status = collect_final_header(bytes);
  if (!status) return tl::unexpected(status.error());
  if (!*status) return {};
  if (**status != upgrade_status) {
    return failure(Errc::network, fmt::format("the hub answers with HTTP {} instead of a WebSocket: {}",
                                              **status, advice_about_status(**status)));
  }
  if (http_field(header_, "sec-websocket-accept") != websocket_accept_of(key_) ||
      http_field(header_, "sec-websocket-protocol") != "syncline" ||
      !http_field(header_, "sec-websocket-extensions").empty())
    return failure(Errc::network, "the WebSocket at this URL isn't that of a Syncline daemon");
  std::string().swap(header_);
  state_ = State::logging_in;
  log_in(token_);
  return {};
}

Result<void> WebTunnel::receive_messages(std::string_view bytes, std::string& frames) {
  std::optional<std::string> ping;  // Only the last one needs an answer.
  while (!bytes.empty()) {
    const auto piece = reader_.read(bytes);
    if (!piece) return tl::unexpected(piece.error());
    if (piece->opcode == WebOpcode::close) return tl::unexpected(error_of_closing(piece->bytes));
    if (piece->opcode == WebOpcode::ping) ping = piece->bytes;
    if (piece->opcode == WebOpcode::binary) (is_open() ? frames : early_) += piece->bytes;
    if (early_.size() > opening_bytes_max) return failure(Errc::limit, "the hub doesn't answer the login");
    if (piece->opcode != WebOpcode::text) continue;
    if (auto good = check_answer(piece->bytes); !good) return good;
    state_ = State::open;
    frames += std::exchange(early_, {});
  }
  if (ping) send_message(WebOpcode::pong, *ping);
  return {};
}

// With the token of another user, the hub would send that user's data, and refuse all changes.
Result<void> WebTunnel::check_answer(std::string_view text) const {
  const auto answer = document::JsonTree::parse(text, {.levels_max = 16, .values_max = 1024});
  const auto member = [&](std::string_view key) {
    const document::JsonNode* const node = answer->root().member(key);
    return node != nullptr && node->kind() == document::JsonKind::string ? node->string() : std::string();
  };
  if (!answer || !answer->root().is_object())
    return failure(Errc::malformed, "the hub's answer to the login isn't JSON");
  const std::string proved = member("name");
  if (proved.empty() || proved == context_->identity().name) return {};
  return failure(Errc::denied, fmt::format("the token is that of '{}', but this device is '{}'",
                                           without_token(proved, token_), context_->identity().name));
}

Error WebTunnel::error_of_closing(std::string_view payload) {
  fault_ = LinkFault::ended;
  if (payload.size() < 2) return {Errc::closed, "closed by the peer"};
  const unsigned code =
      static_cast<unsigned char>(payload[0]) * 256U + static_cast<unsigned char>(payload[1]);
  const std::string reason = without_token(std::string(payload.substr(2)), token_);
  const bool is_refusal = code == closed_for_token || code == closed_for_rights;
  if (is_refusal) fault_ = code == closed_for_token ? LinkFault::bad_token : LinkFault::no_access;
  return {is_refusal ? Errc::denied : Errc::closed,
          fmt::format("{} ({}){}{}", is_refusal ? login_refusal : "closed by the peer", code,
                      reason.empty() ? "" : ": ", reason)};
}

void WebTunnel::send(const std::vector<std::string>& frames) {
  std::string messages;
  std::vector<std::array<char, 4>> masks(frames.size());
  fill_randomly({reinterpret_cast<char*>(masks.data()), 4 * masks.size()});
  for (std::size_t i = 0; i < frames.size(); ++i)
    append_web_message(messages, WebOpcode::binary, frames[i], masks[i]);
  write(messages);
}

void WebTunnel::log_in(std::string token) {
  token_ = std::move(token);
  if (state_ != State::logging_in && state_ != State::open) return;
  send_message(WebOpcode::text,
               token_.empty() ? "{}" : fmt::format(R"({{"token":"{}","greets":true}})", token_));
}

bool WebTunnel::close() {
  const State before = std::exchange(state_, State::ended);
  if (before != State::logging_in && before != State::open) return false;
  send_message(WebOpcode::close, "\x03\xe8");  // The code 1000.
  return true;
}

void WebTunnel::send_message(WebOpcode opcode, std::string_view payload) {
  std::array<char, 4> mask{};
  fill_randomly(mask);
  std::string message;
  append_web_message(message, opcode, payload, mask);
  write(message);
}

void WebTunnel::write(std::string_view plain) {
  if (tls_) return tls_->send(plain);
  output_ += plain;
}

std::string WebTunnel::take_output() {
  if (tls_) output_ += tls_->take_output();
  return std::exchange(output_, {});
}

}  // namespace syncline
