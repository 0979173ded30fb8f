#include "net/mesh/tcp_link.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "net/peers/tuning.h"
#include "store/health/health_admin.h"
#include "store/open/peer_link.h"
#include "sync/link/relay_link.h"
#include "sync/session.h"

namespace syncline {
namespace {

// The largest greeting, which is all that an unknown peer can make us keep. A real one is far smaller. With a
// shared secret, the handshake of TLS may have as much before it.
constexpr std::size_t greeting_bytes_max = 4096;
// A handshake with certificates has the longest chain, and also keys and a signature.
constexpr std::size_t certified_handshake_bytes_max = 16 * 1024;
// How much one link may write before other links get their turn.
constexpr std::size_t turn_bytes = 256 * 1024;

// Returns whether bytes begin like TLS. No greeting does, because it would be longer than greeting_bytes_max.
bool begins_like_tls(std::string_view bytes) {
  return bytes.starts_with("\x16\x03\x01") || bytes.starts_with("\x16\x03\x03") ||
         bytes.starts_with("\x15\x03\x03");
}

// Says whose token a reason is about, because this node may have one, too.
std::string about_peer(std::string reason) {
  if (reason.starts_with("the token")) reason.insert(reason.find("token"), "peer's ");
  return reason;
}

// A session ends with `closed` when the peer says goodbye, whatever the peer's own code is. A hub that gives
// a device no access says `denied` before its list.
LinkFault fault_of_session(const Error& error, std::optional<PeerClosed> bye, const LinkPeer& peer,
                           const NodeOptions& options) {
  if (error.code != Errc::closed) return LinkFault::none;
  const auto says = [&](Errc code) { return bye && bye->code == static_cast<std::uint16_t>(code); };
  if (says(Errc::unsupported)) return LinkFault::other_protocol;
  return says(Errc::denied) && !options.attach.empty() && !peer.listed ? LinkFault::no_access
                                                                       : LinkFault::ended;
}

}  // namespace

TcpLink::TcpLink(Owner& owner, Shared& shared, Socket socket, SessionSetup session, LinkPeer peer,
                 const WebRoute& route)
    : owner_(owner),
      shared_(shared),
      socket_(std::move(socket)),
      timer_(make_timer(shared.loop, this)),
      woken_(std::make_shared<std::atomic<bool>>(false)),
      gauges_(std::make_shared<LinkGauges>()),
      link_(PeerLink::open(shared.replica, std::move(session),
                           [woken = woken_, mailbox = shared.mailbox, number = peer.link] {
                             // Rings only once until the loop has run, however many writes there are.
                             if (!woken->exchange(true)) mailbox->wake(number);
                           })),
      peer_(std::move(peer)),
      visit_(*shared.admission, peer_, *link_),
      liveness_({.greeting = shared.options.handshake_timeout,
                 .silence = shared.options.dead_after,
                 .read_bytes_per_second = shared.options.read_bytes_per_second_min},
                now()) {
  if (shared.chooses_relays) with_session(*link_, &Session::announce_relays);
  if (is_url(peer_.dialled)) {
    const std::string& listed = shared.tls->identity().token;
    tunnel_ = std::make_unique<WebTunnel>(shared.tls, *parse_hub_url(peer_.dialled), route.proxy,
                                          listed.empty() ? shared.login_token : listed, route.check);
  } else if (shared.tls) {
    tls_ = std::make_unique<TlsStream>(
        shared.tls, peer_.outbound() ? TlsStream::Side::dialled : TlsStream::Side::accepted);
  }
}

TcpLink::~TcpLink() = default;

void TcpLink::start() {
  if (const auto started = socket_->start(*this); !started) return end(started.error());
  if (tunnel_) return static_cast<void>(write(tunnel_->take_output()));
  if (!tls_) return send_frames();
  // The side that dialled speaks first. If the other one began as well, OpenSSL would take 50 KiB for each
  // silent stranger.
  std::string_view nothing;
  if (peer_.outbound()) shake_hands(nothing);
}

void TcpLink::handle_wake() {
  if (!woken_->exchange(false)) return;
  if (std::exchange(owes_commit_, false) && !ended()) link_->run();
  send_frames();
}

void TcpLink::handle_bytes(std::string_view bytes) {
  peer_.heard = now();
  liveness_.handle_received(peer_.heard);
  // TLS shows nothing of a record before its end, which can take seconds on a slow link.
  const bool must_report =
      (tls_ || tunnel_) && peer_.node &&
      now() - reported_ >= 2 * std::min(shared_.options.tick_interval, Milliseconds(1'000));
  if (must_report && !receive({})) return owner_.finish_event();
  const bool goes_on = tunnel_ ? receive_tunnelled(bytes)
                       : tls_  ? receive_encrypted(bytes)
                               : receive_plain(bytes);
  // After the commit, one packet carries all answers.
  if (goes_on && (!owes_commit_ || pace_ == Pace::steady)) send_frames();
  slow_down(bytes.size());
  owner_.finish_event();
}

void TcpLink::slow_down(std::size_t bytes) {
  if (ended() || !peer_.node) return;
  const Milliseconds pause = visit_.charge(bytes);
  if (pause.count() == 0) return;
  socket_->pause();
  paused_until_ = now() + pause;
  arm_timer();
}

bool TcpLink::receive_plain(std::string_view bytes) {
  if (!peer_.node) receive_greeting(bytes);
  return !ended() && (bytes.empty() || receive(bytes));
}

bool TcpLink::receive_encrypted(std::string_view bytes) {
  while (!ended() && tls_->state() == TlsStream::State::shaking && !bytes.empty()) shake_hands(bytes);
  while (!ended() && tls_->state() != TlsStream::State::shaking) {
    auto plain = tls_->decrypt(bytes, shared_.decrypted);
    // The peer may have asked for a new key, or must learn why the link ends.
    if (!write(tls_->take_output())) return false;
    if (!plain) {
      end({plain.error(), tls_->fault()});
    } else if (plain->empty()) {
      return true;
    } else {
      const bool may_log_in =
          !peer_.proof && !records_ && token_.empty() && tls_->context().logins() != nullptr;
      if (may_log_in && plain->front() == LoginRecords::token_letter)
        records_ = std::make_unique<LoginRecords>();
      if (!peer_.proof && !records_) receive_token(*plain);
      if (ended() || (!plain->empty() && !(records_ ? receive_records(*plain) : receive_plain(*plain))))
        return false;
    }
  }
  return false;
}

bool TcpLink::receive_tunnelled(std::string_view bytes) {
  std::string frames;
  const auto received = tunnel_->receive(bytes, frames);
  if (!write(tunnel_->take_output())) return false;
  if (!peer_.proof && tunnel_->is_open() && tunnel_->is_encrypted()) peer_.proof.emplace();
  // The last frame before the end may give its reason.
  if (!frames.empty() && !receive_plain(frames)) return false;
  if (!received) end({received.error(), tunnel_->fault()});
  return !ended();
}

bool TcpLink::receive_records(std::string_view bytes) {
  while (!ended() && !bytes.empty()) {
    const auto piece = records_->read(bytes);
    if (!piece) {
      end(piece.error());
    } else if (piece->has_token) {
      handle_login(piece->name, piece->token);
    } else if (!piece->frames.empty()) {
      receive_plain(piece->frames);
    }
  }
  return !ended();
}

void TcpLink::handle_login(std::string_view name, std::string_view token) {
  if (!peer_.proof) {
    const auto taken = tls_->take_token(token, wall(), name);
    if (!write(tls_->take_output())) return;
    return taken ? handle_proof() : end({taken.error(), tls_->fault()});
  }
  if (const auto denial = visit_.renew(token)) end({denial->error(), denial->fault()});
}

void TcpLink::renew_login() {
  if (ended()) return;
  if (tunnel_) {
    tunnel_->log_in(shared_.login_token);
    write(tunnel_->take_output());
  } else if (peer_.proof) {
    send_encrypted({LoginRecords::token_record(tls_->context().identity().name, shared_.login_token)});
  }
}

void TcpLink::receive_token(std::string_view& bytes) {
  const std::string_view part = bytes.substr(0, token_bytes - token_.size());
  token_ += part;
  bytes.remove_prefix(part.size());
  const bool begins_right =
      token_prefix.substr(0, token_.size()) == std::string_view(token_).substr(0, token_prefix.size());
  if (begins_right && token_.size() < token_bytes) return;
  const auto taken = tls_->take_token(std::exchange(token_, {}), wall());
  if (!write(tls_->take_output())) return;
  if (!taken) return end({taken.error(), tls_->fault()});
  handle_proof();
}

void TcpLink::handle_proof() {
  visit_.prove(*tls_->proof());
  greeting_bytes_ = 0;
}

void TcpLink::shake_hands(std::string_view& bytes) {
  const std::size_t bytes_max =
      tls_->context().secrets().empty() ? certified_handshake_bytes_max : greeting_bytes_max;
  if (greeting_bytes_ >= bytes_max) {
    return end(Error{Errc::limit, fmt::format("no proof within {} bytes", bytes_max)});
  }
  std::string_view step = bytes.substr(0, bytes_max - greeting_bytes_);
  const std::size_t size = step.size();
  const auto shaken = tls_->shake_hands(step);
  greeting_bytes_ += size - step.size();
  bytes.remove_prefix(size - step.size());
  if (!write(tls_->take_output())) return;
  if (!shaken) return end({shaken.error(), tls_->fault()});
  if (tls_->state() != TlsStream::State::open) return;
  handle_proof();
  const std::string& token = tls_->context().identity().token;
  if (!token.empty()) send_encrypted({token});
  if (tls_->context().identity().is_user()) renew_login();
}

void TcpLink::receive_greeting(std::string_view& bytes) {
  while (!ended() && !peer_.node && !bytes.empty()) {
    if (greeting_bytes_ >= greeting_bytes_max) {
      return end({Errc::limit, fmt::format("no greeting within {} bytes", greeting_bytes_max),
                  LinkFault::no_greeting});
    }
    if (greeting_bytes_ == 0 && !tls_ && begins_like_tls(bytes)) {
      return end({Errc::network, "the peer encrypts: set NodeOptions::security here, too",
                  LinkFault::one_side_encrypts});
    }
    // Like TLS, these would announce a greeting that is too long.
    if (greeting_bytes_ == 0 && bytes.starts_with("HTTP/"))
      return end({Errc::malformed, answers_with_http, LinkFault::answers_http});
    if (greeting_bytes_ == 0 && (bytes.starts_with("GET ") || bytes.starts_with("POST ")))
      return end(
          {Errc::malformed, "the peer asks for HTTP, but this is the port for nodes", LinkFault::asks_http});
    const std::string_view step = bytes.substr(0, greeting_step_bytes);
    bytes.remove_prefix(step.size());
    greeting_bytes_ += step.size();
    receive(step);
  }
}

bool TcpLink::keeps_roles() {
  if (const auto denial = visit_.check_roles()) end({Errc::network, denial->reason, denial->fault()});
  return !ended();
}

bool TcpLink::receive(std::string_view bytes) {
  if (!keeps_roles()) return false;
  reported_ = now();
  const auto received = PeerLink::of(*link_).hand_in(bytes);
  // The loop first reads the other sockets, so that their changes share the commit.
  if (received && *received) {
    owes_commit_ = true;
    if (!woken_->exchange(true)) shared_.mailbox->wake(peer_.link);
  }
  visit_.answer_questions();
  visit_.start_adoptions();
  if (takes_notes_) take_note();
  drain_events();
  if (ended()) return false;
  if (link_->in_sync()) gauges_->last_synced_ms = shared_.replica.now().monotonic.count();
  if (!received) {
    send_what_fits();  // Tells the peer the reason.
    if (!ended()) end({received.error(), fault_of_session(received.error(), bye_, peer_, shared_.options)});
    return false;
  }
  return true;
}

void TcpLink::handle_written() {
  if (has_sent_all_ && !ended()) {
    gauges_->write_queue_bytes = socket_->queue_bytes();
    return;
  }
  send_frames();
  owner_.finish_event();
}

void TcpLink::handle_end(const Error& reason) {
  end({reason, LinkFault::ended}, Milliseconds(0));
  owner_.finish_event();
}

void TcpLink::send_frames() {
  if (ended() || (tls_ && !peer_.proof) || (tunnel_ && !tunnel_->is_open())) return;
  drain_events();
  if (ended() || !keeps_roles()) return;
  const bool full = send_what_fits();
  if (ended() || !keeps_roles()) return;
  if (const auto error = link_->error()) return end(*error);
  if (finish_until_ && !full) {
    if (std::exchange(leaves_, false)) {
      with_session(*link_, &Session::leave);
      send_what_fits();
    }
    return end(Error{Errc::closed, "stopped"}, std::max(*finish_until_ - now(), Milliseconds(0)));
  }
  if (std::exchange(pace_, with_session(*link_, &Session::pace)) == Pace::quiet)
    shared_.to_check.insert(peer_.link);
  liveness_.set_quiet(is_quiet(), now());
  note_verdict();
  if (!ended()) arm_timer();
}

void TcpLink::note_verdict() {
  const bool was_in_sync = std::exchange(in_sync_, link_->in_sync());
  if (in_sync_ && !was_in_sync) gauges_->last_synced_ms = shared_.replica.now().monotonic.count();
}

void TcpLink::drain_events() {
  while (!ended()) {
    const auto event = with_session(*link_, &Session::poll_event);
    if (!event) return;
    if (const auto* greeted = std::get_if<PeerGreeted>(&*event)) {
      if (!peer_.node) handle_greeting(*greeted);
    } else if (const auto* closed = std::get_if<PeerClosed>(&*event)) {
      bye_ = *closed;
    } else {
      owner_.handle_event(*this, *event);
    }
  }
}

void TcpLink::handle_greeting(const PeerGreeted& greeting) {
  peer_.node = greeting.node;
  peer_.greeted = now();
  peer_.is_ephemeral = greeting.ephemeral;
  const auto told = parse_address(greeting.address);
  if (told && told->port != 0) peer_.address = to_string(reachable(*told, peer_.remote));
  if (tunnel_) peer_.address = peer_.dialled;
  // A peer with the certificate of a device is one, whatever it says.
  if (greeting.attached || (peer_.proof && !peer_.proof->is_hub)) peer_.role = PeerState::Role::device;
  liveness_.handle_greeting();
  owner_.handle_greeted(*this);
}

bool TcpLink::send_what_fits() {
  std::vector<std::string> frames;
  std::size_t bytes = 0;
  const std::size_t queued = socket_->queue_bytes();
  const std::size_t queued_max =
      write_queue_share(tuning_of(shared_.options).write_queue_bytes_max, shared_.links);
  bool full = true;
  while (bytes < turn_bytes && queued + bytes < queued_max) {
    auto frame = link_->send();
    if (!frame && visit_.answer_questions()) continue;
    if (!frame) {
      full = false;
      break;
    }
    bytes += frame->size();
    frames.push_back(std::move(*frame));
  }
  has_sent_all_ = !full;
  if (!frames.empty() && !send(std::move(frames))) return false;
  gauges_->write_queue_bytes = socket_->queue_bytes();
  return full;
}

bool TcpLink::send(std::vector<std::string> frames) {
  if (tunnel_) {
    tunnel_->send(frames);
    return write(tunnel_->take_output());
  }
  if (!tls_) return write(std::move(frames));
  if (tls_->context().identity().is_user()) {
    std::size_t bytes = 0;
    for (const std::string& frame : frames) bytes += frame.size();
    frames.insert(frames.begin(), LoginRecords::frames_head(bytes));
  }
  return send_encrypted(frames);
}

bool TcpLink::send_encrypted(const std::vector<std::string>& frames) {
  auto encrypted = tls_->encrypt(frames);
  if (encrypted) return write(std::move(*encrypted));
  end(encrypted.error());
  return false;
}

bool TcpLink::write(std::string bytes) {
  if (bytes.empty()) return true;
  std::vector<std::string> one;
  one.push_back(std::move(bytes));  // A list in braces would copy them.
  return write(std::move(one));
}

bool TcpLink::write(std::vector<std::string> bytes) {
  std::size_t size = 0;
  for (const std::string& each : bytes) size += each.size();
  if (size == 0) return true;
  liveness_.handle_written(size);
  if (tls_ || tunnel_) liveness_.handle_step(now());  // Plain peers greet without waiting for each other.
  const auto written =
      has_sent_all_ ? socket_->write_last(std::move(bytes)) : socket_->write(std::move(bytes));
  if (!written) {
    end({written.error(), LinkFault::ended}, Milliseconds(0));
    return false;
  }
  return true;
}

void TcpLink::arm_timer() {
  if (!peer_.node) return;  // Before the greeting, the session has nothing to do and check() limits the wait.
  Milliseconds wait = link_->deadline() - shared_.replica.now().monotonic;
  if (is_quiet()) wait = std::min(wait, std::max(visit_.time_left(), shared_.options.tick_interval));
  if (paused_until_) wait = std::min(wait, *paused_until_ - now());
  wait = std::clamp(wait, Milliseconds(1), Milliseconds(3'600'000));
  // Most events leave the deadline where it was. The loop's clock may be a moment behind.
  const Milliseconds late = Milliseconds(uv_timer_get_due_in(timer_.get())) - wait;
  if (!is_active(timer_.get()) || late < Milliseconds(0) || late > Milliseconds(1))
    start_timer<&TcpLink::run_session>(timer_, wait);
}

void TcpLink::run_session() {
  if (paused_until_ && *paused_until_ <= now()) {
    paused_until_.reset();
    if (const auto resumed = socket_->resume(); !resumed) return handle_end(resumed.error());
  }
  link_->run();
  send_frames();
  owner_.finish_event();
}

void TcpLink::take_role(PeerState::Role role) {
  peer_.role = role;
  with_session(*link_, &Session::choose_feed,
               role == PeerState::Role::reserve_hub ? Feed::Kind::none : Feed::Kind::all);
  send_frames();
}

bool TcpLink::serves_relays() const {
  bool serves = false;
  PeerLink::of(*link_).with_session([&](Session& session) { serves = session.relay_link() != nullptr; });
  return serves;
}

void TcpLink::begin_notes() {
  takes_notes_ = true;
  take_note();
}

void TcpLink::take_note() {
  std::string body;
  PeerLink::of(*link_).with_session([&](Session& session) {
    if (RelayLink* const peer = session.relay_link()) body = peer->take(RelayLink::Kind::note);
  });
  if (body.empty()) return;
  auto note = RelayNote::parse(body);
  note ? owner_.handle_note(*this, *std::move(note)) : end(note.error());
}

void TcpLink::send_note(const RelayNote& note) {
  PeerLink::of(*link_).with_session([&](Session& session) { session.send_relay_message(note.body()); });
}

bool TcpLink::set_pace(Feed::Kind feed, const LinkPace& pace) {
  if (feed == feed_ && pace == relay_pace_) return false;
  feed_ = feed;
  relay_pace_ = pace;
  const int patience = pace.peer == LinkPace::Peer::reserve ? reserve_factor : 1;
  liveness_.set_silence(patience * shared_.options.dead_after, now());
  PeerLink::of(*link_).with_session([&](Session& session) {
    session.set_pace(pace);
    session.choose_feed(feed);
  });
  return true;
}

void TcpLink::check(std::chrono::milliseconds stalled) {
  const std::size_t queued = socket_->queue_bytes();
  gauges_->write_queue_bytes = queued;
  const NodeOptions& options = shared_.options;
  const auto too_late = [](const char* what, Milliseconds limit, LinkFault fault) {
    return LinkError(Errc::timeout, fmt::format("{} {} ms", what, limit.count()), fault);
  };
  if (const auto denial = visit_.check()) {
    const bool is_of_certificate =
        denial->kind == Denial::Kind::bad_token && peer_.proof && peer_.proof->token.empty();
    return end({Errc::network, about_peer(denial->reason),
                is_of_certificate ? LinkFault::certificate_expired : denial->fault()});
  }
  switch (liveness_.check(now(), stalled, queued)) {
    case Liveness::State::alive:
      if (is_quiet() && queued == 0) shared_.to_check.erase(peer_.link);
      // On other links, the peer answers each tick.
      if (pace_ != Pace::steady || !liveness_.take_question(now())) return;
      PeerLink::of(*link_).begin_probe();
      return send_frames();
    case Liveness::State::never_greeted:
      return end(too_late("no greeting within", liveness_.step_limit(), LinkFault::no_greeting));
    case Liveness::State::silent:
      return end(too_late("silent for", options.dead_after, LinkFault::silent), Milliseconds(0));
    case Liveness::State::never_reads:
      return end(too_late("didn't read for", options.dead_after, LinkFault::silent), Milliseconds(0));
  }
}

void TcpLink::finish(std::chrono::milliseconds until) {
  finish_until_ = until;
  // Releases what waits for the next round.
  if (peer_.is_device() || relay_pace_.round.count() > 0) PeerLink::of(*link_).tick_now();
  send_frames();
}

void TcpLink::end(const LinkError& reason, Milliseconds linger) {
  if (ended()) return;
  close(linger);
  owner_.handle_ended(*this, reason);
}

void TcpLink::close(std::chrono::milliseconds linger) {
  if (ended()) return;
  Socket socket = std::move(*socket_);
  socket_.reset();
  timer_.reset();
  visit_.end();
  gauges_->write_queue_bytes = 0;
  if (tunnel_ && tunnel_->close()) static_cast<void>(socket.write({tunnel_->take_output()}));
  if (linger.count() > 0) Socket::linger(std::move(socket), linger, shared_.closing);
}

}  // namespace syncline
