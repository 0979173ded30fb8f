// Handles GET /v1/peer: a replica that syncs over a WebSocket, as a device of this daemon.
#include <absl/strings/escaping.h>

#include "crdt/document/json_tree.h"
#include "net/mesh/guest_link.h"
#include "net/names/users.h"
#include "service/api/call.h"

namespace syncline::service {
namespace {

// Binary messages are frames. Text messages are logins and their answers; see net/login/format.md. Instead of
// a login, the peer may send a listed token before its frames, as it does over TCP.
class WebPeer final : public Stream {
 public:
  // With a `denial`, the stream only tells the peer of it.
  WebPeer(Daemon& daemon, std::optional<Denial> denial) : daemon_(daemon), denial_(std::move(denial)) {}

  void start(std::function<void()> wake) override {
    link_.emplace(daemon_.replica, *daemon_.node, std::move(wake));
    begin_step();
    if (denial_) return link_->deny(*denial_);
    if (!daemon_.gate.needs_tokens()) link_->open();
  }

  milliseconds handle_bytes(std::string_view bytes) override {
    if (!link_->is_open() && link_->goes_on()) take_token(bytes);
    const milliseconds pause = link_->receive(bytes);
    note_alive();
    return pace(bytes.size(), pause);
  }

  milliseconds handle_text(std::string_view part, bool is_last) override {
    if (text_ == Text::none && !part.empty()) text_ = part.starts_with('{') ? Text::login : Text::bytes;
    const Text kind = text_;
    if (is_last) text_ = Text::none;
    if (kind != Text::login) return handle_bytes(part);
    note_alive();
    if (login_.size() + part.size() > login_bytes_max) link_->refuse_long_token();
    if (!link_->goes_on()) return {};
    login_ += part;
    if (!is_last) return {};
    take_login(std::exchange(login_, {}));
    return link_->receive({});  // The login counts against the quota.
  }

  std::optional<std::string> poll() override {
    if (link_->is_quiet()) note_alive();
    if (now() >= dead_at_ && !link_->is_open()) refuse_token("no token came in time");
    if (now() >= dead_at_) link_->end(Error{Errc::timeout, "the peer was silent for too long"});
    sends_answer_ = answers_owed_ > 0 && link_->goes_on();
    if (sends_answer_) {
      --answers_owed_;
      return answer();
    }
    if (auto frame = link_->send()) return frame;
    return link_->goes_on() ? std::optional<std::string>("") : std::nullopt;
  }

  bool is_text() const override { return sends_answer_; }

  // A peer that was turned away gets a close code of 4000 and the status of HTTP.
  Closing closing() const override {
    const std::optional<Denial>& denial = link_->denial();
    return denial ? Closing{4000 + Gate::refusal_of(*denial).status, denial->reason} : Closing();
  }

  milliseconds patience() const override {
    const milliseconds due = link_->is_quiet() ? link_->deadline() : std::min(link_->deadline(), dead_at_);
    return std::max(due - now(), milliseconds(1));
  }

 private:
  // What the text message is that has begun. A listed token may come as text, too.
  enum class Text { none, login, bytes };
  static constexpr std::size_t login_bytes_max = login_token_bytes_max + 1024;
  static constexpr std::size_t turn_bytes_max = std::size_t{64} * 1024;
  static constexpr milliseconds turn_time_max{100};

  milliseconds now() const { return daemon_.replica.now().monotonic; }
  void refuse_token(std::string why) { link_->deny({Denial::Kind::bad_token, std::move(why)}); }

  // Starts the time for the token, or for the greeting.
  void begin_step() {
    const milliseconds step = 2 * daemon_.options.node.handshake_timeout;
    dead_at_ = now() + step;
    step_ends_ = dead_at_ + step;
  }

  // Each byte is a sign of life, but a stranger can't stretch a step for ever. The times are doubled, because
  // TLS shows nothing of a record before its end.
  void note_alive() {
    const NodeOptions& node = daemon_.options.node;
    dead_at_ = link_->peer().admitted ? now() + 2 * node.dead_after
                                      : std::min(now() + 2 * node.handshake_timeout, step_ends_);
  }

  // After a pause, one read of TCP takes all messages that have queued up. A WebSocket yields them one by
  // one, so they share a turn, and only its end brings the next pause.
  milliseconds pace(std::size_t bytes, milliseconds pause) {
    turn_bytes_ += bytes;
    if (pause.count() == 0 || (turn_bytes_ < turn_bytes_max && now() < turn_ends_)) return {};
    turn_bytes_ = 0;
    turn_ends_ = now() + pause + turn_time_max;
    return pause;
  }

  void take_token(std::string_view& bytes) {
    const std::string_view part = bytes.substr(0, token_bytes - token_.size());
    token_ += part;
    bytes.remove_prefix(part.size());
    if (!token_.starts_with(token_prefix.substr(0, token_.size())))
      return refuse_token(R"(the first message must be the text {"token":"..."})");
    if (token_.size() == token_bytes) log_in(token_, false);
  }

  void take_login(const std::string& message) {
    ++answers_owed_;
    if (!daemon_.gate.needs_tokens()) return;
    const auto login = document::JsonTree::parse(message, {.levels_max = 16});
    const document::JsonNode* const token = login ? login->root().member("token") : nullptr;
    if (token == nullptr || token->kind() != document::JsonKind::string)
      return refuse_token("this daemon needs a token");
    log_in(token->string(), login->root().member("greets") != nullptr);
  }

  void log_in(std::string_view token, bool greets) {
    if (!link_->is_open()) begin_step();
    link_->log_in(token, greets);
  }

  std::string answer() const {
    Json json = {{"cluster", daemon_.options.node.cluster}};
    if (const std::optional<Proof>& proof = link_->peer().proof) {
      const auto& prefix = proof->rules.writer().bytes;
      const auto expires = std::chrono::duration_cast<milliseconds>(proof->expires->time_since_epoch());
      json["name"] = proof->name;
      json["writes_as"] = absl::BytesToHexString(std::string(prefix.begin(), prefix.end()));
      json["expires_in_ms"] = std::max(expires - daemon_.replica.now().wall, milliseconds(0)).count();
    }
    return json_text(json);
  }

  Daemon& daemon_;
  const std::optional<Denial> denial_;
  std::optional<GuestLink> link_;  // Set by start().
  milliseconds dead_at_{0};        // The stream ends then, unless the peer says something before.
  milliseconds step_ends_{0};      // The latest time for the token, or for the greeting.
  milliseconds turn_ends_{0};      // See pace().
  std::size_t turn_bytes_ = 0;
  std::string token_;  // What has arrived of a listed token.
  Text text_ = Text::none;
  std::string login_;  // What has arrived of a login.
  std::size_t answers_owed_ = 0;
  bool sends_answer_ = false;  // The last part from poll() was the answer to a login.
};

}  // namespace

Response get_peer(Call& call) {
  // A peer without a token may do what a hub may. That would get around the secret or the certificates.
  if (call.daemon.options.node.security.enabled() && !call.daemon.gate.needs_tokens() &&
      !call.request.is_local)
    throw Refusal(Errc::denied,
                  "the peers of this cluster must prove who they are: start the daemon with --tokens");
  if (!call.daemon.gate.needs_tokens()) call.caller = call.daemon.gate.identify(call.request);
  if (call.request.header("sec-websocket-protocol").find("syncline") == std::string_view::npos)
    throw invalid("open a WebSocket with the subprotocol syncline");
  std::optional<Denial> denial;
  try {
    call.daemon.gate.check_origin(call.request);
  } catch (const Refusal& refusal) {
    denial = Denial{Denial::Kind::no_access, refusal.what()};
  }
  const auto peer = std::make_shared<WebPeer>(call.daemon, std::move(denial));
  return {.status = Response::websocket, .headers = {{"Sec-WebSocket-Protocol", "syncline"}}, .stream = peer};
}

}  // namespace syncline::service
