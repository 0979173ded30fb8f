// Handles GET /v1/peer: a replica that syncs over a WebSocket, as a device of this daemon.
#include <absl/strings/escaping.h>

#include "crdt/document/json_tree.h"
#include "net/login/users.h"
#include "service/api/call.h"

namespace syncline::service {
namespace {

// Binary messages are frames. Text messages are logins and their answers; see docs/login.md. Instead of a
// login, the peer may send a listed token before its frames, as it does over TCP.
class WebPeer final : public Stream {
 public:
  explicit WebPeer(Daemon& daemon)
      : daemon_(daemon), dead_at_(now() + daemon.options.node.handshake_timeout) {}

  // Ends the stream with a close code of 4000 and the status.
  void refuse(const Refusal& refusal) {
    if (!closing_) closing_ = Closing{4000 + refusal.status, refusal.what()};
  }

  void start(std::function<void()> wake) override {
    wake_ = std::move(wake);
    if (!daemon_.gate.needs_tokens()) connect({});
  }

  milliseconds handle_bytes(std::string_view bytes) override {
    if (!link_ && !closing_) take_token(bytes);
    if (!link_ || !goes_on()) return {};
    static_cast<void>(link_->receive(bytes));  // On error, poll() sends the reason and ends.
    while (link_->poll_event()) continue;
    if (link_->established()) dead_at_ = now() + daemon_.options.node.dead_after;
    return charge(bytes.size());
  }

  milliseconds handle_text(std::string_view part, bool is_last) override {
    if (text_ == Text::none && !part.empty()) text_ = part.starts_with('{') ? Text::login : Text::bytes;
    const Text kind = text_;
    if (is_last) text_ = Text::none;
    if (kind != Text::login) return handle_bytes(part);
    if (login_.size() + part.size() > login_bytes_max)
      refuse(Gate::bad_token("the token has more than 8 KiB"));
    if (!goes_on()) return {};
    login_ += part;
    if (!is_last) return {};
    try {
      log_in(std::exchange(login_, {}));
    } catch (const Refusal& refusal) {
      refuse(refusal);
    }
    return charge(login_cost_bytes);
  }

  std::optional<std::string> poll() override {
    if (now() >= dead_at_ && !link_) refuse(Gate::bad_token("no token came in time"));
    if (!goes_on() || now() >= dead_at_) return std::nullopt;
    sends_answer_ = answers_owed_ > 0;
    if (sends_answer_) {
      --answers_owed_;
      return answer();
    }
    if (!link_) return "";
    if (now() >= link_->deadline()) link_->run();
    if (auto frame = link_->send()) return frame;
    return link_->error() ? std::nullopt : std::optional<std::string>("");
  }

  bool is_text() const override { return sends_answer_; }
  Closing closing() const override { return closing_.value_or(Closing()); }

  milliseconds patience() const override {
    const bool is_greeted = link_ && link_->established();
    return std::max((is_greeted ? std::min(link_->deadline(), dead_at_) : dead_at_) - now(), milliseconds(1));
  }

 private:
  // What the text message is that has begun. A listed token may come as text, too.
  enum class Text { none, login, bytes };
  static constexpr std::size_t login_bytes_max = login_token_bytes_max + 1024;

  milliseconds now() const { return daemon_.replica.now().monotonic; }

  // Returns false once the peer was refused, or its token or access no longer holds.
  bool goes_on() {
    if (!closing_ && link_ && !is_allowed_()) refuse(daemon_.gate.why_lapsed(caller_));
    return !closing_;
  }

  milliseconds charge(std::size_t bytes) {
    const std::string& name = caller_.proof.name;
    return name.empty() ? milliseconds(0) : daemon_.quotas.take_bytes(name, bytes, now());
  }

  void take_token(std::string_view& bytes) {
    const std::string_view part = bytes.substr(0, token_bytes - token_.size());
    token_ += part;
    bytes.remove_prefix(part.size());
    if (!token_.starts_with(token_prefix.substr(0, token_.size())))
      return refuse(Gate::bad_token(R"(the first message must be the text {"token":"..."})"));
    if (token_.size() < token_bytes) return;
    try {
      connect(daemon_.gate.identify_token(token_));
    } catch (const Refusal& refusal) {
      refuse(refusal);
    }
  }

  void log_in(const std::string& message) {
    ++answers_owed_;
    if (!daemon_.gate.needs_tokens()) return;
    const auto login = document::JsonTree::parse(message, {.levels_max = 16});
    const document::JsonNode* const token = login ? login->root().member("token") : nullptr;
    if (token == nullptr || token->kind() != document::JsonKind::string)
      throw Gate::bad_token("this daemon needs a token");
    Caller caller = daemon_.gate.identify_token(token->string());
    if (!link_) return connect(std::move(caller));
    if (caller.proof.name != caller_.proof.name)
      throw Refusal(Errc::denied, "the new token is that of another user");
    if (caller.proof.rules != caller_.proof.rules) throw Gate::access_changed();
    accept(std::move(caller));
  }

  std::string answer() const {
    Json json = {{"cluster", daemon_.options.node.cluster}};
    if (const Proof& proof = caller_.proof; proof.expires) {
      const auto& prefix = proof.rules.writer().bytes;
      const auto expires = std::chrono::duration_cast<milliseconds>(proof.expires->time_since_epoch());
      json["name"] = proof.name;
      json["writes_as"] = absl::BytesToHexString(std::string(prefix.begin(), prefix.end()));
      json["expires_in_ms"] = std::max(expires - daemon_.replica.now().wall, milliseconds(0)).count();
    }
    return json_text(json);
  }

  void accept(Caller caller) {
    caller_ = std::move(caller);
    is_allowed_ = daemon_.gate.watch(caller_);
  }

  void connect(Caller caller) {
    accept(std::move(caller));
    const NodeOptions& node = daemon_.options.node;
    SessionOptions session = node.session;
    session.cluster = node.cluster;
    session.keyspaces = node.keyspaces;
    session.tick_interval = node.tick_interval;
    session.has_hubs = !daemon_.replica.addresses().empty();
    link_ = daemon_.replica.connect(std::move(session), wake_);
    link_->limit_peer(caller_.proof.rules);
    const std::string& name = caller_.proof.name;
    link_->name_peer(name);
    daemon_.census.add_web_peer(name.empty() ? "a WebSocket" : name, link_);
  }

  Daemon& daemon_;
  milliseconds dead_at_;  // The stream ends then, unless the peer says something before.
  std::function<void()> wake_;
  std::string token_;  // What has arrived of a listed token.
  Text text_ = Text::none;
  std::string login_;  // What has arrived of a login.
  std::size_t answers_owed_ = 0;
  bool sends_answer_ = false;  // The last part from poll() was the answer to a login.
  Caller caller_;
  std::function<bool()> is_allowed_;
  std::optional<Closing> closing_;       // Set once the peer is refused.
  std::shared_ptr<Replica::Link> link_;  // Null until the peer has proved its name.
};

}  // namespace

Response get_peer(Call& call) {
  // A peer without a token may do what a hub may. That would get around the secret or the certificates.
  if (call.daemon.options.node.security.enabled() && !call.daemon.gate.needs_tokens() &&
      !call.request.is_local)
    throw Refusal(Errc::denied,
                  "the peers of this cluster must prove who they are: start the daemon with --tokens");
  if (call.request.header("sec-websocket-protocol").find("syncline") == std::string_view::npos)
    throw invalid("open a WebSocket with the subprotocol syncline");
  const auto peer = std::make_shared<WebPeer>(call.daemon);
  try {
    call.daemon.gate.check_origin(call.request);
  } catch (const Refusal& refusal) {
    peer->refuse(refusal);
  }
  return {.status = Response::websocket, .headers = {{"Sec-WebSocket-Protocol", "syncline"}}, .stream = peer};
}

}  // namespace syncline::service
