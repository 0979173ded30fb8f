// Handles GET /v1/peer: a replica that syncs over a WebSocket, as a device of this daemon.
#include "service/api/call.h"

namespace syncline::service {
namespace {

// If the daemon needs tokens, the peer first sends its token, as it does over TCP. Frames follow.
class WebPeer final : public Stream {
 public:
  explicit WebPeer(Daemon& daemon)
      : daemon_(daemon), dead_at_(now() + daemon.options.node.handshake_timeout) {}

  void start(std::function<void()> wake) override {
    wake_ = std::move(wake);
    if (!daemon_.gate.needs_tokens()) connect({});
  }

  milliseconds handle_bytes(std::string_view bytes) override {
    if (!link_) take_token(bytes);
    if (!link_ || !is_allowed_()) return {};
    static_cast<void>(link_->receive(bytes));  // On error, poll() sends the reason and ends.
    while (link_->poll_event()) continue;
    if (link_->established()) dead_at_ = now() + daemon_.options.node.dead_after;
    return name_.empty() ? milliseconds(0) : daemon_.quotas.take_bytes(name_, bytes.size(), now());
  }

  std::optional<std::string> poll() override {
    if (now() >= dead_at_ || (link_ && !is_allowed_())) return std::nullopt;
    if (!link_) return "";
    if (now() >= link_->deadline()) link_->run();
    if (auto frame = link_->send()) return frame;
    return link_->error() ? std::nullopt : std::optional<std::string>("");
  }

  milliseconds patience() const override {
    const bool is_greeted = link_ && link_->established();
    return std::max((is_greeted ? std::min(link_->deadline(), dead_at_) : dead_at_) - now(), milliseconds(1));
  }

 private:
  milliseconds now() const { return daemon_.replica.now().monotonic; }

  void take_token(std::string_view& bytes) {
    const std::string_view part = bytes.substr(0, token_bytes - token_.size());
    token_ += part;
    bytes.remove_prefix(part.size());
    if (part.empty() || token_.size() < token_bytes) return;
    try {
      connect(daemon_.gate.identify_token(token_));
    } catch (const Refusal&) {
      dead_at_ = now();
    }
  }

  void connect(const Caller& caller) {
    const NodeOptions& node = daemon_.options.node;
    SessionOptions session = node.session;
    session.cluster = node.cluster;
    session.keyspaces = node.keyspaces;
    session.tick_interval = node.tick_interval;
    session.has_hubs = !daemon_.replica.addresses().empty();
    name_ = caller.proof.name;
    is_allowed_ = daemon_.gate.watch(caller);
    link_ = daemon_.replica.connect(std::move(session), wake_);
    link_->limit_peer(caller.proof.rules);
    link_->name_peer(name_);
    daemon_.census.add_web_peer(name_.empty() ? "a WebSocket" : name_, link_);
  }

  Daemon& daemon_;
  milliseconds dead_at_;  // The stream ends then, unless the peer says something before.
  std::function<void()> wake_;
  std::string token_;  // What has arrived of it.
  std::string name_;
  std::function<bool()> is_allowed_;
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
  return {.status = Response::websocket,
          .headers = {{"Sec-WebSocket-Protocol", "syncline"}},
          .stream = std::make_shared<WebPeer>(call.daemon)};
}

}  // namespace syncline::service
