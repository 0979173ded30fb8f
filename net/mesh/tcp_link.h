// Connects one peer: moves bytes between a socket and a Replica::Link, and encrypts them if the node has
// Security.
//
// Creates frames only while the socket has room. So data for a slow peer waits in the log, not in memory
// here. Use this class on the loop's thread only.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "net/admission/admission.h"
#include "net/login/login_records.h"
#include "net/node.h"
#include "net/peers/link_peer.h"
#include "net/peers/liveness.h"
#include "net/peers/quota.h"
#include "net/tcp/link_error.h"
#include "net/tcp/mailbox.h"
#include "net/tcp/socket.h"
#include "net/tls/tls_stream.h"
#include "net/web/web_tunnel.h"
#include "store/replica.h"
#include "sync/link/relay_link.h"
#include "sync/link/relay_message.h"
#include "sync/session.h"
#include "sync/tuning.h"

namespace syncline {

class TcpLink final : private Socket::User {
 public:
  // Decides about links. The link calls it on the loop's thread. Each function may close the link, but only
  // finish_event() may destroy it.
  class Owner {
   public:
    // The peer's greeting arrived, so link.peer() is complete.
    virtual void handle_greeted(TcpLink& link) = 0;
    // Everything else that the peer says to this node, and not to its replica.
    virtual void handle_event(TcpLink& link, const SessionEvent& event) = 0;
    // The peer, a hub, has told its part in the choice of relays.
    virtual void handle_note(TcpLink& link, RelayNote note) = 0;
    // The link has ended, but not because the owner closed it.
    virtual void handle_ended(TcpLink& link, const LinkError& reason) = 0;
    // The last call after each event. It may destroy ended links.
    virtual void finish_event() = 0;

   protected:
    ~Owner() = default;
  };

  // What all links of a node share.
  struct Shared {
    Replica& replica;
    const NodeOptions& options;
    uv_loop_t* loop;
    std::shared_ptr<Mailbox> mailbox;       // Rings when a link has frames to send.
    std::shared_ptr<std::size_t> closing;   // Counts sockets that linger; see Socket::linger().
    std::shared_ptr<const TlsContext> tls;  // For new links. Null if they aren't encrypted.
    std::shared_ptr<PeerAdmission> admission;
    std::set<std::uint64_t> to_check{};  // All links but those that have been quiet since their last check().
    std::size_t links = 0;               // How many are open.
    std::string login_token;             // The newest one, if this node is the device of a user.
    bool chooses_relays = false;         // See RelayTalk::takes_part().
    std::vector<char> read_buffer = std::vector<char>(std::size_t{64} * 1024);
    std::vector<char> decrypted = std::vector<char>(std::size_t{16} * 1024);
  };

  // `peer` says whom the socket reaches. `route` counts if that is a URL. `owner` and `shared` must outlive
  // the link.
  TcpLink(Owner& owner, Shared& shared, Socket socket, SessionSetup session, LinkPeer peer,
          const WebRoute& route);
  ~TcpLink();
  TcpLink(const TcpLink&) = delete;
  TcpLink& operator=(const TcpLink&) = delete;

  // Starts to read and write. May end the link at once.
  void start();
  // Calls send_frames() if another thread woke this link.
  void handle_wake();
  // Sends frames while the socket has room, up to the limit of one turn.
  void send_frames();
  // Sends Shared::login_token to the hub, unless the handshake is still to send it.
  void renew_login();
  // Records that the first list of the peer, a hub, has arrived.
  void note_listed(const HeldPrefixes& prefixes) {
    peer_.listed = now();
    if (prefixes) peer_.prefixes.emplace(*prefixes);
  }
  // Sets what the peer is to this node, a device, and tells it what to push.
  void take_role(PeerState::Role role);
  // Ends the link if the peer is dead; see Liveness::check().
  void check(std::chrono::milliseconds stalled);
  // Ends the link when the session has no more frames to send. The kernel then gets time until `until` to
  // deliver them.
  void finish(std::chrono::milliseconds until);
  // Says goodbye for good when finish() ends the link.
  void leave() { leaves_ = true; }
  // Closes the link without telling the owner. Queued bytes are still delivered, for at most `linger`.
  void close(std::chrono::milliseconds linger = linger_max);
  // See TlsStream::is_trusted_by().
  bool is_trusted_by(const TlsContext& newer) const {
    return tunnel_ ? tunnel_->is_trusted_by(newer) : !tls_ || tls_->is_trusted_by(newer);
  }
  bool is_quiet() const { return pace_ == Pace::quiet; }
  bool ended() const { return !socket_; }
  // Returns the pause for which a web server has asked when it refused the link, or 0.
  std::chrono::seconds retry_after() const {
    return tunnel_ ? tunnel_->retry_after(wall()) : std::chrono::seconds(0);
  }

  // ---- a link between hubs, if this one takes part in the choice of relays ----
  // A link in reserve ticks so many times less often, and its peer may be silent so many times longer.
  static constexpr int reserve_factor = 5;
  // Returns whether the peer takes part, too. Call it after its first list.
  bool serves_relays() const;
  // Hands the peer's notes to the owner from now on. May end the link.
  void begin_notes();
  bool takes_notes() const { return takes_notes_; }
  // Call send_frames() after these two. The second returns whether anything has changed.
  void send_note(const RelayNote& note);
  bool set_pace(Feed::Kind feed, const LinkPace& pace);
  bool is_overdue() const { return liveness_.is_overdue(now()); }

  const LinkPeer& peer() const { return peer_; }
  Replica::Link& replication() { return *link_; }
  PeerAdmission::Visit& visit() { return visit_; }
  LinkView view() const { return {peer_, link_, gauges_}; }
  const std::shared_ptr<LinkGauges>& gauges() const { return gauges_; }

  static constexpr std::chrono::milliseconds linger_max{1'000};

 private:
  using Milliseconds = std::chrono::milliseconds;

  std::span<char> read_buffer() override { return shared_.read_buffer; }
  void handle_bytes(std::string_view bytes) override;
  void handle_written() override;
  void handle_end(const Error& reason) override;

  // Closes the link and tells the owner.
  void end(const LinkError& reason, Milliseconds linger = linger_max);
  // Returns whether the session may have frames to send now.
  bool receive_encrypted(std::string_view bytes);
  bool receive_tunnelled(std::string_view bytes);
  bool receive_records(std::string_view bytes);
  bool receive_plain(std::string_view bytes);
  // Continues the handshake of TLS with bytes from the peer, and removes those that it used.
  void shake_hands(std::string_view& bytes);
  // Collects the token of a peer without a certificate. Removes the bytes that it used.
  void receive_token(std::string_view& bytes);
  // Takes the first token of a user, or a later one.
  void handle_login(std::string_view name, std::string_view token);
  void handle_proof();
  bool receive(std::string_view bytes);
  // Ends the link if the roles of its user have changed. Returns false if it has ended.
  bool keeps_roles();
  void receive_greeting(std::string_view& bytes);
  void drain_events();
  void take_note();
  void handle_greeting(const PeerGreeted& greeting);
  // Returns true if the socket is full, and false once the session has no more frames.
  bool send_what_fits();
  // Wraps frames as the link needs it, and writes them.
  bool send(std::vector<std::string> frames);
  bool send_encrypted(const std::vector<std::string>& frames);
  bool write(std::string bytes);
  bool write(std::vector<std::string> bytes);
  // Reads nothing for a moment if the device sends too fast.
  void slow_down(std::size_t bytes);
  void note_verdict();
  void arm_timer();
  void run_session();
  std::chrono::system_clock::time_point wall() const {
    return std::chrono::system_clock::time_point(shared_.replica.now().wall);
  }
  Milliseconds now() const { return Milliseconds(uv_now(shared_.loop)); }

  Owner& owner_;
  Shared& shared_;
  std::optional<Socket> socket_;           // Nothing once the link has ended.
  std::unique_ptr<TlsStream> tls_;         // Null if the link isn't encrypted.
  std::unique_ptr<WebTunnel> tunnel_;      // Takes the place of `tls_` if the peer has a URL.
  std::unique_ptr<LoginRecords> records_;  // Null unless the peer is the device of a user.
  Handle<uv_timer_t> timer_;               // Runs the session when it is due.
  const std::shared_ptr<std::atomic<bool>> woken_;
  const std::shared_ptr<LinkGauges> gauges_;
  std::shared_ptr<Replica::Link> link_;
  LinkPeer peer_;
  PeerAdmission::Visit visit_;
  Liveness liveness_;
  Milliseconds reported_{0};        // When the session last heard that bytes have arrived.
  std::size_t greeting_bytes_ = 0;  // Read for the handshake of TLS, and then for the greeting.
  std::string token_;               // What has arrived of the peer's token.
  std::optional<PeerClosed> bye_;   // Set once the peer has said why it ends the link.
  bool in_sync_ = false;
  Pace pace_ = Pace::steady;
  bool takes_notes_ = false;
  Feed::Kind feed_ = Feed::Kind::below;  // These two are what set_pace() got last.
  LinkPace relay_pace_;
  bool owes_commit_ = false;                  // See Replica::Link::hand_in().
  std::optional<Milliseconds> finish_until_;  // Set by finish().
  std::optional<Milliseconds> paused_until_;  // Set by slow_down().
  bool leaves_ = false;                       // Set by leave().
  bool has_sent_all_ = false;  // At the last send_frames(). New work then comes with a wake-up.
};

}  // namespace syncline
