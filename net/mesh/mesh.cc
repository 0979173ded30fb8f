#include "net/mesh/mesh.h"

#include <algorithm>
#include <utility>

#include "net/peers/check_options.h"
#include "store/health/departure.h"
#include "store/open/peer_link.h"

namespace syncline {
namespace {

// Returns the address that peers should dial. Empty if they can't.
std::string address_of(const NodeOptions& options, const Listener* listener) {
  if (!options.advertise.empty()) return to_string(*parse_address(options.advertise));
  return listener == nullptr ? std::string() : to_string(listener->address());
}

}  // namespace

Result<std::unique_ptr<Mesh>> Mesh::open(Replica& replica, NodeOptions options, uv_loop_t* loop,
                                         std::shared_ptr<Board> board) {
  auto tls = read_security(options);
  if (!tls) return tl::unexpected(std::move(tls.error()));
  std::unique_ptr<Listener> listener;
  if (!options.listen.empty()) {
    auto opened = Listener::open(loop, options.listen);
    if (!opened) return tl::unexpected(std::move(opened.error()));
    listener = std::move(*opened);
  }
  auto mailbox = Mailbox::open(loop);
  if (!mailbox) return tl::unexpected(std::move(mailbox.error()));
  return std::unique_ptr<Mesh>(new Mesh(replica, std::move(options), loop, std::move(board),
                                        std::move(listener), std::move(*mailbox), std::move(*tls)));
}

Mesh::Mesh(Replica& replica, NodeOptions options, uv_loop_t* loop, std::shared_ptr<Board> board,
           std::unique_ptr<Listener> listener, std::shared_ptr<Mailbox> mailbox,
           std::shared_ptr<const TlsContext> tls)
    : options_(std::move(options)),
      loop_(loop),
      listener_(std::move(listener)),
      mailbox_(std::move(mailbox)),
      topology_(draw_node_id(replica.member_id()), address_of(options_, listener_.get()), options_,
                listener_ ? listener_->address().port : 0),
      stored_{KeptAddresses(replica), HubList(replica, options_, topology_)},
      reporter_(replica, options_, topology_, std::move(board)),
      links_(*this, replica, options_, loop, mailbox_, topology_, std::move(tls)),
      roster_talk_(replica, options_, topology_, links_),
      groups_(replica, options_, topology_, links_),
      visits_(replica, options_, topology_, links_),
      switches_(replica, options_, topology_, links_),
      token_file_(identity().is_user() ? options_.security.token : "", identity().name),
      grants_(replica),
      dial_timer_(make_timer(loop, this)),
      watch_timer_(make_timer(loop, this)),
      roster_timer_(make_timer(loop, this)),
      drain_timer_(make_timer(loop, this)) {
  if (RelayTalk::takes_part(replica, options_, topology_)) {
    relays_.emplace(replica, options_, topology_, links_, roster_talk_);
    relay_timer_ = make_timer(loop, this);
    mark_timer_ = make_timer(loop, this);
    links_.choose_relays();
  }
  mailbox_->start([this] { answer_mailbox(); });
  if (listener_) {
    listener_->start([this](Connected connected) { handle_connection(std::move(connected)); });
  }
}

Mesh::~Mesh() {
  mailbox_->close();
  guests_.close();
  reporter_.close();
}

Entrance Mesh::entrance(std::shared_ptr<Board> board) {
  // The mailbox runs work only while the mesh exists.
  const auto post = [mailbox = mailbox_, guests = &guests_](std::function<void(Guests&)> work) {
    mailbox->post([guests, work = std::move(work)] { work(*guests); });
  };
  const auto visit = [mailbox = mailbox_, patience = (HubVisits::ticks_min - 1) * options_.tick_interval,
                      this] {
    const auto visited = std::make_shared<std::promise<void>>();
    const std::future<void> done = visited->get_future();
    mailbox->post([this, visited] {
      if (state_ != State::running) return visited->set_value();
      visit_hubs();
      visits_.add_waiter(visited);
    });
    done.wait_for(patience);
  };
  return {links_.admission(),
          std::move(board),
          roster(),
          links_.guest_session(),
          post,
          topology_.is_device(),
          visit};
}

void Mesh::start() {
  uv_update_time(loop_);
  if (options_.insecure_plaintext && !options_.security.enabled()) {
    reporter_.log(LogLevel::warning,
                  "plaintext: what is sent off this machine can be read and changed on the way", address());
  }
  for (const std::string& warning : file_warnings()) reporter_.log(LogLevel::warning, warning);
  if (listener_) reporter_.log(LogLevel::info, "listening", address());
  follow_files();
  if (!dials_urls(options_)) stored_.own.load(topology_.book(), now());
  stored_.shared.tend(links_.peers(), now());
  for (const std::string& address : options_.join) join(address);
  stored_.shared.recall_unlisted();
  if (topology_.is_device()) topology_.attach(options_.attach, now());
  if (!topology_.is_device()) inherit_doubts();
  links_.check();
  review_relays();
  start_timers();
  changed_ = true;
  finish_event();
}

void Mesh::start_timers() {
  start_timer<&Mesh::handle_watch_timer>(watch_timer_, links_.check_interval(), links_.check_interval());
  // Peers keep a device that has moved for only a few of their own ticks, so a slow hub must not tell later.
  const Milliseconds pause =
      topology_.is_device() ? options_.tick_interval : std::min(options_.tick_interval, Milliseconds(1'000));
  start_timer<&Mesh::handle_roster_timer>(roster_timer_, pause, pause);
}

void Mesh::set_resting(bool is_resting) {
  if (std::exchange(is_resting_, is_resting) == is_resting) return;
  links_.resume_checks();
  if (!is_resting) return start_timers();
  uv_timer_stop(roster_timer_.get());
  start_timer<&Mesh::handle_watch_timer>(watch_timer_, NetworkWatch::interval, NetworkWatch::interval);
}

void Mesh::answer_mailbox() {
  for (const auto& work : mailbox_->take()) work();
  for (const std::uint64_t number : mailbox_->take_woken())
    if (TcpLink* const link = links_.find(number)) link->handle_wake();
  finish_event();
}

void Mesh::join(const std::string& address) {
  topology_.join(*shortest_form(address), now());
  stored_.shared.handle_joined(*shortest_form(address));
  changed_ = true;
}

void Mesh::forget(const std::string& address) {
  cancel_dial(address);
  topology_.forget(address);
  stored_.shared.forget(address);
  keep_addresses();
  visit_hubs();  // They have the address, too.
}

void Mesh::keep_addresses() {
  if (dials_urls(options_)) return;  // It knows only the URLs in its options.
  if (stored_.shared.tend(links_.peers(), now())) changed_ = true;
  if (const auto kept = stored_.own.save(topology_.book()); !kept) {
    reporter_.log(LogLevel::warning, "the addresses of other nodes can't be kept", {},
                  to_string(kept.error()));
  }
}

void Mesh::follow_first_sync() {
  if (topology_.is_joining()) {
    const JoiningState state = reporter_.health().joining_state();
    if (state == JoiningState::settled) topology_.handle_settled();
    if (topology_.set_loading(state == JoiningState::loading)) changed_ = true;
  }
  inherit_doubts();
}

void Mesh::inherit_doubts() {
  for (HubDoubts& doubts : reporter_.health().take_inherited_doubts()) {
    std::erase_if(doubts.hubs,
                  [this](const MissedHub& hub) { return stored_.shared.is_forgotten(hub.address); });
    topology_.inherit(doubts, now());
    changed_ = true;
  }
}

void Mesh::sync_now() {
  for (TcpLink* link : links_.open()) {
    if (!link->peer().node) continue;
    PeerLink::of(link->replication()).tick_now();
    link->send_frames();
  }
}

void Mesh::tell_tags() {
  roster_talk_.tell_tags();
  guests_.wake();
}

void Mesh::reconnect() {
  if (!topology_.is_device() || state_ != State::running) return;
  probes_.clear();
  cancel_dials();
  topology_.book().retry_all(now());
  for (TcpLink* link : links_.open()) {
    if (link->peer().admitted) {
      probes_[link->peer().link] = PeerLink::of(link->replication()).begin_probe();
      dial(link->peer().dialled);
    } else {
      dismiss(*link, "the network has changed");
    }
  }
}

void Mesh::choose_survivor(TcpLink& newer) {
  for (TcpLink* older : links_.open()) {
    const auto probe = probes_.find(older->peer().link);
    if (probe == probes_.end() || !older->peer().admitted || older->peer().dialled != newer.peer().dialled)
      continue;
    if (PeerLink::of(older->replication()).probe(probe->second) >= probe->second)
      return dismiss(newer, "a second link to the same peer");
    dismiss(*older, "a new link was faster, after sleep or a change of network");
  }
}

void Mesh::check_access() {
  files_seen_ = links_.admission()->credentials()->files();
  guests_.wake();
  for (TcpLink* link : links_.open())
    if (const auto denial = link->visit().check_anew()) dismiss(*link, denial->reason);
}

void Mesh::set_tls(std::shared_ptr<const TlsContext> tls) {
  const bool trusts_less = !links_.tls() || tls->trusts_less_than(*links_.tls());
  links_.set_tls(std::move(tls));
  for (const std::string& warning : file_warnings()) reporter_.log(LogLevel::warning, warning);
  // A handshake that has begun would judge its peer by the old policy.
  for (TcpLink* link : links_.open())
    if (!link->peer().proof) dismiss(*link, "the node reloaded its keys and policy during the handshake");
  for (TcpLink* link : trusts_less ? links_.open() : std::vector<TcpLink*>()) {
    if (link->ended() || link->is_trusted_by(*links_.tls())) continue;
    const std::string reason = "the reload removed the secret or authority of this link";
    reporter_.log(LogLevel::info, reason, link->peer().shown());
    dismiss(*link, reason, Milliseconds(0));
  }
  check_access();
  topology_.book().retry_all(now());
  changed_ = true;
}

void Mesh::log_in(const std::string& token) {
  if (!links_.log_in(token)) return;
  reporter_.handle_token(token);
  topology_.book().retry_all(now());
  changed_ = true;
}

void Mesh::follow_files() {
  const auto token = token_file_.poll();
  if (!token) reporter_.log(LogLevel::warning, token.error().detail);
  if (token && !token->empty()) log_in(*token);
  const Credentials::Files files = links_.admission()->credentials()->files();
  if (files != files_seen_) check_access();
  if (!files || files->logins() == nullptr) return;
  LoginCheck& logins = *files->logins();
  for (const LoginStatus::Refusals& each : logins.refused().take_due(now())) reporter_.handle_refused(each);
  logins.follow_files();
  const LoginCheck::News news = logins.take_news();
  for (const std::string& warning : news.warnings) reporter_.log(LogLevel::warning, warning);
  for (const std::string& source : news.renewed)
    reporter_.log(LogLevel::info, "read the new keys in " + source);
  if (!news.renewed.empty()) check_access();
}

void Mesh::adopt(std::string names, std::string keyspace, Milliseconds duration) {
  reporter_.log(LogLevel::warning, "devices named " + names + " may each send all their data of " + keyspace);
  links_.admission()->adopt(std::move(names), std::move(keyspace), duration);
  guests_.wake();
  for (TcpLink* link : links_.open()) {
    if (!link->peer().admitted) continue;
    link->visit().start_adoptions();
    link->send_frames();
  }
}

void Mesh::pause() {
  if (state_ == State::running) state_ = State::paused;
  links_.admission()->set_open(false);
  guests_.wake();
  cancel_dials();
  for (TcpLink* link : links_.open()) dismiss(*link, "paused");
}

void Mesh::resume() {
  if (state_ != State::paused) return;
  links_.admission()->set_open(true);
  state_ = State::running;
  topology_.book().retry_all(now());
  changed_ = true;
}

void Mesh::block(std::set<std::string> addresses) {
  for (const std::string& address : addresses) cancel_dial(address);
  topology_.block(std::move(addresses), now());
  for (TcpLink* link : links_.open()) {
    if (topology_.is_blocked(link->peer())) dismiss(*link, "blocked");
  }
  changed_ = true;
}

void Mesh::hurry() {
  hurries_since_ = now();
  topology_.hurry();
  keep_addresses();  // The stop's result depends on whether a lasting hub was met.
  if (relays_) relays_->leave();
  changed_ = true;
}

// The oldest link stays, because its hub may only be busy with what this device has sent.
void Mesh::replace_silent_hub() {
  const std::vector<TcpLink*> open = links_.open();
  const auto is_silent = [this](const TcpLink* link) {
    return link->peer().admitted &&
           now() - std::max(link->peer().heard, *hurries_since_) >= Departure::silence_max;
  };
  if (open.size() < 2 || !std::ranges::all_of(open, is_silent)) return;
  TcpLink& newest =
      **std::ranges::max_element(open, {}, [](const TcpLink* link) { return link->peer().link; });
  const std::string reason = "the hub doesn't answer, and this device is about to stop";
  if (topology_.put_last(newest.peer(), reason, links_.peers(), now()))
    dismiss(newest, reason, Milliseconds(0));
}

void Mesh::leave() {
  for (TcpLink* link : links_.open()) link->leave();
}

void Mesh::drain(std::chrono::milliseconds limit) {
  keep_addresses();
  state_ = State::draining;
  links_.admission()->set_open(false);
  guests_.wake();
  stop_listening();
  cancel_dials();
  const Milliseconds until = now() + limit;
  for (TcpLink* link : links_.open()) {
    if (link->peer().node) {
      link->finish(until);
    } else {
      dismiss(*link, "stopped");
    }
  }
  start_timer<&Mesh::handle_drain_timer>(drain_timer_, limit);
  finish_event();
}

void Mesh::handle_drain_timer() {
  for (TcpLink* link : links_.open()) dismiss(*link, "stopped", Milliseconds(0));
  finish_event();
}

void Mesh::drain_now(std::chrono::milliseconds limit) {
  uv_update_time(loop_);
  drain(limit);
  for (TcpLink* link : links_.open()) {
    // Each round writes as much as the kernel takes at once.
    for (int turn = 0; turn < 64 && !link->ended(); ++turn) link->send_frames();
    dismiss(*link, "stopped", limit);
  }
  finish_event();
}

void Mesh::abandon() {
  links_.admission()->set_open(false);
  for (TcpLink* link : links_.open()) {
    link->close(Milliseconds(0));
    links_.handle_ended(*link);
    reporter_.handle_closed(link->view(), Error{Errc::closed, "stopped"});
  }
}

void Mesh::handle_watch_timer() {
  follow_files();
  links_.check();
  reporter_.sum_up_refusals();
  if (listener_) reporter_.check_descriptors();
  reporter_.check_expiry(identity());
  keep_addresses();
  if (!topology_.is_device()) follow_first_sync();
  if (topology_.forget_absent(links_.peers(), now())) changed_ = true;
  if (hurries_since_ && topology_.is_device() && state_ == State::running) replace_silent_hub();
  set_resting(topology_.is_device() && links_.are_quiet());
  if (is_resting_) review_peers();
  finish_event();
  reporter_.tend_health();
}

void Mesh::handle_roster_timer() {
  review_peers();
  finish_event();
}

void Mesh::review_peers() {
  if (topology_.is_device() && state_ == State::running) review_hubs();
  if (state_ == State::running) review_visits();
  if (relays_) relays_->answer_calls(now());
  review_relays();
  if (relays_ && !is_active(mark_timer_.get())) write_marks();
  roster_talk_.tell_all();
}

void Mesh::review_relays() {
  if (!relays_ || state_ != State::running) return;
  const RelayTalk::Review review = relays_->review(now());
  changed_ = changed_ || review.has_changed;
  for (TcpLink* link : review.needless) dismiss(*link, "neither hub needs this link");
}

void Mesh::handle_relay_timer() {
  review_relays();
  finish_event();
}

void Mesh::write_marks() {
  if (state_ != State::running) return;
  if (const auto wait = relays_->write_marks()) start_timer<&Mesh::write_marks>(mark_timer_, *wait);
}

void Mesh::review_visits() {
  if (visits_.review(now())) changed_ = true;
  for (TcpLink* link : visits_.finished(now())) dismiss(*link, "the hubs have no data to exchange");
}

void Mesh::visit_hubs() {
  visits_.visit_all(now());
  changed_ = true;
}

void Mesh::follow_groups() {
  while (TcpLink* const link = groups_.take_listed(now())) {
    changed_ = true;
    reporter_.handle_changed(*link);
    visits_.handle_listed(link->peer(), now());
    if (switches_.is_on_trial(link->peer())) review_switch();
    if (link->ended()) continue;
    if (!topology_.is_overfull(link->peer(), links_.peers())) {
      groups_.introduce(link->peer());
      if (relays_ && !link->ended()) relays_->handle_listed(*link, now());
      continue;
    }
    link->close();
    handle_ended(*link, Error{Errc::limit, "too many peers"});
  }
  if (topology_.is_device() && groups_.survey(now())) changed_ = true;
}

void Mesh::finish_event() {
  if (topology_.is_device() && network_.look()) reconnect();
  if (!switches_.is_dialling()) candidate_dial_.reset();
  if (is_resting_ && !links_.are_quiet()) set_resting(false);
  if (state_ == State::running) follow_groups();
  bool awaits_review = false;
  if (relays_ && state_ == State::running) {
    // A look at all addresses takes long in a large cluster, so the events until the next review share one.
    awaits_review = is_active(relay_timer_.get()) && topology_.fleet().plan().has_relays();
    if (roster_talk_.tell_topology(now())) changed_ = true;
    if (const auto wait = relays_->due_in(); wait && !is_active(relay_timer_.get()))
      start_timer<&Mesh::handle_relay_timer>(relay_timer_, *wait);
  }
  if (changed_ && !awaits_review) {
    if (state_ == State::running && stored_.shared.misses_unlisted(links_.peers())) keep_addresses();
    if (topology_.is_device()) choose_feeds();
    changed_ = false;
    dial_due();
    topology_.note_ended_hubs(links_.peers());
    reporter_.handle_addresses(links_.peers(), state_ != State::running);
  }
  links_.remove_ended();
  reporter_.post();
  roster_talk_.report();
  visits_.answer_waiters(now());
}

void Mesh::note_change(const LinkPeer& peer) {
  changed_ = changed_ || peer.outbound() || (peer.node && !peer.is_device());
}

void Mesh::choose_feeds() {
  for (TcpLink* link : links_.open()) {
    if (!link->peer().admitted || link->ended()) continue;
    link->take_role(topology_.role_of(link->peer(), links_.peers()));
    reporter_.handle_changed(*link);
  }
  // Of several active hubs, the oldest tells this device of other nodes.
  for (TcpLink* link : links_.open())
    if (link->peer().admitted && link->peer().role == PeerState::Role::hub)
      return roster_talk_.handle_active_hub(*link);
}

void Mesh::review_hubs() {
  const GroupTalk::Review review = groups_.review(now());
  for (const TcpLink* reserve : review.taking_over) {
    reporter_.log(LogLevel::info, "switching to the reserve hub, because the active hub lags",
                  reserve->peer().shown());
    // Otherwise, the next switch would give the lagging hub its role back.
    for (const auto& [_, hub] : links_.peers().hubs())
      if (hub->role == PeerState::Role::hub && topology_.needs().can_replace(reserve->peer(), *hub))
        topology_.ranking().shun(*hub, false, now());
    topology_.prefer(reserve->peer());
    changed_ = true;
  }
  // During a switch, the device has one link too many on purpose.
  if (TcpLink* const reserve = review.refusing; reserve != nullptr && !switches_.is_switching()) {
    const std::string reason = "neither hub accepts all keyspaces and changes of this device";
    reporter_.log(LogLevel::warning, reason, reserve->peer().shown());
    if (topology_.put_last(reserve->peer(), reason, links_.peers(), now())) dismiss(*reserve, reason);
  } else if (review.needless != nullptr && !switches_.is_switching()) {
    dismiss(*review.needless, "this device has enough other hubs");
  }
  if (topology_.needs().handle_tick(now())) changed_ = true;
  review_switch();
}

}  // namespace syncline
