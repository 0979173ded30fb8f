// The calls of a transport on its link: each holds the replica's lock around one call on the session.
#include <utility>

#include "store/attachments/file_connector.h"
#include "store/core/replica_state.h"
#include "store/delivery/evictions.h"
#include "store/delivery/finished_restores.h"
#include "store/delivery/work_mover.h"
#include "store/disk/file/sqlite_store.h"
#include "store/health/replica_health.h"
#include "store/members/quorums.h"
#include "store/open/peer_link.h"
#include "sync/names/holding.h"
#include "sync/session.h"
#include "sync/session/health_exchange.h"

namespace syncline {
namespace {

// A store whose file is gone or beyond repair answers like one that drops all keyspaces, until it is closed.
// It also tells the peer that asks that it leaves, because a stop counts an answer in doubt.
void disown_if_lost([[maybe_unused]] SqliteStore& store, [[maybe_unused]] Engine& engine,
                    [[maybe_unused]] const Session& asker) {
#ifndef SYNCLINE_WITHOUT_FILES  // Needs the store's file.
  if (store.check_files() && (store.counts().damaged_pages == 0 || store.needs_rebuild())) return;
  if (asker.health() != nullptr) asker.health()->set_leaving(true);
  for (const std::string& name : engine.keyspace_names())
    if (!engine.holding().is_dropping(name)) engine.holding().begin_dropping(name);
#endif
}

// Logs the new findings of a replica, unless it is null. Call it without the lock.
void review_health([[maybe_unused]] const std::shared_ptr<ReplicaState>& state) {
#ifndef SYNCLINE_WITHOUT_FILES  // Needs files to examine the disk, and a thread to look after voters.
  if (state) HealthAdmin(detail::ReplicaHandle(state)).tend();
#endif
}

}  // namespace

std::unique_ptr<Replica::Link> Replica::connect(const SessionOptions& options, std::function<void()> wake) {
  return PeerLink::open(*this, setup_of(options), std::move(wake));
}

std::unique_ptr<Replica::Link> PeerLink::open(Replica& replica, SessionSetup options,
                                              std::function<void()> wake) {
  const std::shared_ptr<ReplicaState> state = detail::ReplicaHandle::of(replica);
  CallTurn turn(state);
  turn->committer.load_logs(turn.lock());
  auto link = std::make_shared<LinkState>(FrameSplitter(options.limits), std::move(wake));
  if (!turn.is_open()) {
    link->error = turn.lock().refusal();
  } else if (turn->committer.cluster().name && *turn->committer.cluster().name != options.cluster) {
    link->error = turn->committer.cluster().refusal();
  } else {
    const WriteAccess access = turn.open_access();
    // Without the logs, passes are larger, but nothing else is wrong.
    static_cast<void>(turn->committer.need_logs(access));
    if (options.node == SessionSetup{}.node) options.node = turn->node;
    link->own_node = options.node;
    if (options.attached) access.engine().delivery_desk().note_transport();
    turn->agreements.council(access).attend(options.node);
    if (options.front) turn->links.wake_later();  // The slot's former link ends.
    options.files = !options.front && (turn->files.driver() != nullptr || turn->files.exchange() != nullptr);
    options.rereads = !options.front && !options.attached && turn->file.store() != nullptr;
    link->session.emplace(access.engine(), std::move(options), access.now());
  }
  if (turn.is_open()) turn->links.add(link, turn.open_access().engine());
  std::unique_ptr<PeerLink> impl(new PeerLink(state, std::move(link)));
  return turn.finish(std::unique_ptr<Replica::Link>(new Replica::Link(std::move(impl))));
}

Replica::Link::Link(std::unique_ptr<PeerLink> impl) : impl_(std::move(impl)) {}

Replica::Link::~Link() {
  ReplicaGate& gate = impl_->state_->gate;
  if (gate.is_inherited()) return;
  if (gate.is_inside()) impl_->link_->waker.cancel();
  gate.after_lock([impl = *impl_] { impl.close(); });
}

void PeerLink::close() const {
  CallTurn turn(state_, link_.get());
  turn->links.remove(link_);
  turn->named_links.remove(*link_);
  if (link_->session && turn.is_open()) turn->health->handle_closing(*link_->session);
  if (link_->session) link_->end_session({Errc::closed, "the link was closed"});
  if (const auto access = turn.access()) turn->quorums.tend_devices(*access, link_.get());
  if (const auto access = turn.access()) turn->files.handle_closed(*access, *link_);
  if (const auto access = turn.access()) turn->health->handle_closed(access->now());
  link_->waker.end(turn.lock().to_release());
  turn->notifier.waits().note_news();
  turn.finish();
}

Result<void> PeerLink::handle(const WriteAccess& access, std::string_view bytes, Time now) const {
  link_->session->handle_arrival(now, bytes.size());
  link_->splitter.feed(bytes);
  for (;;) {
    const auto frame = link_->splitter.next();
    if (!frame) return tl::unexpected(frame.error());
    if (!*frame) return {};
    if (auto handled = link_->session->handle_frame(now, **frame); !handled) return handled;
    if (const auto proposal = link_->session->take_proposal())
      state_->agreements.council(access).handle_proposal(*proposal);
    if (const auto message = link_->session->take_file_message())
      state_->files.handle_message(access, link_, *message);
  }
}

std::shared_ptr<ReplicaState> PeerLink::show_health(ReplicaLock& lock, Time now) const {
  if (!lock.is_open() || !link_->session) return nullptr;
  state_->health->handle_work(*link_->session, now);
  state_->health->finding_log().start(now.monotonic);
  return state_->health->finding_log().is_due(now.monotonic) ? state_ : nullptr;
}

Result<bool> PeerLink::receive(std::string_view bytes, bool may_put_off, bool* has_more) const {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_, link_.get());
  turn->committer.before_receiving(turn.lock(), *link_);
  if (link_->error) return turn.fail(*link_->error);
  WriteAccess access = turn.open_access();  // Closing gives each link an error.
  const std::uint64_t news_before = access.engine().news();
  const std::size_t pieces_before = link_->files.bytes_in;
  const bool was_in_sync = !turn->notifier.waits().empty() && link_->session->in_sync();
  const Time now = access.now();
  const Result<void> handled = handle(access, bytes, now);
  const Arrived arrived = link_->session->arrived();
  for (const std::string& name : link_->session->take_disputed()) turn->chores.note_disputed(name);
  turn->evictions.save(access);
  const bool has_tick = handled && arrived.has_equal_tick;
  // The ticks of an idle link can't end a wait, unless they answer a probe.
  const bool is_idle = was_in_sync && has_tick && arrived.has_only_equal_ticks && !arrived.answers_probe;
  const std::size_t pieces = std::min(bytes.size(), link_->files.bytes_in - pieces_before);
  const Committer::Arrival arrival{
      .bytes = bytes.size() - pieces,
      .news_before = news_before,
      .has_changes = arrived.has_changes,
      .has_pass = arrived.has_pass,
      .has_failed = !handled,
      .is_asked = link_->session && link_->session->must_answer(),
      .may_put_off = may_put_off,
      .news_for_relays = link_->session ? link_->session->take_news_for_relays() : 0};
  if (arrival.is_asked && turn->file.store())
    disown_if_lost(*turn->file.store(), access.engine(), *link_->session);
  if (arrival.has_changes || arrival.has_pass) turn->notifier.of_app().note_change();
  // Commits everything that arrived at once. If the session reported an error, this still happens. An error
  // of the store comes first, because it can end all sessions.
  Result<bool> stored = turn->committer.after_receiving(std::move(access), arrival);
  if (stored && !handled) link_->error = handled.error();
  turn->evictions.tend(turn.lock());
  turn->restores.follow(turn.lock());
  if (os::has_threads && has_tick && turn.is_open()) turn->restores.announce(turn.open_access());
  turn->mover.tend(turn.lock());
  if (turn.is_open()) turn->quorums.handle_frames(turn.open_access(), link_);
  // Answering a tick puts off the own one, so run() may never be due on this side of an idle link.
  if (has_tick && turn.is_open()) turn->chores.collect_in_time(turn.open_access());
  const std::shared_ptr<ReplicaState> to_review = show_health(turn.lock(), now);
  if (!is_idle) turn->notifier.waits().note_news();
  if (stored && !handled) return turn.fail(handled.error());
  if (stored && has_more != nullptr) *has_more = look_ahead(turn);
  turn.finish();
  review_health(to_review);
  return stored;
}

Result<void> Replica::Link::receive(std::string_view bytes) {
  const Result<bool> received = impl_->receive(bytes, false);
  return received ? Result<void>() : tl::unexpected(received.error());
}

Result<void> Replica::Link::receive(std::string_view bytes, bool& has_more) {
  has_more = true;  // After an error, a frame may tell the peer the reason.
  const Result<bool> received = impl_->receive(bytes, false, &has_more);
  return received ? Result<void>() : tl::unexpected(received.error());
}

std::optional<std::string> PeerLink::poll_frame(Turn& turn) const {
  std::optional<std::string> frame;
  if (!turn.is_open()) return frame;
  state_->committer.before_sending(turn.lock());
  if (link_->ahead) {
    frame.swap(link_->ahead);
    return frame;
  }
  if (link_->session) frame = link_->session->poll_frame(state_->keeper.now());
  if (!frame && state_->committer.after_sending(turn.lock()) && link_->session)
    frame = link_->session->poll_frame(state_->keeper.now());
  if (!frame) link_->holds_proposal = false;
  // Files come last, so that no change waits for them here.
  if (!frame && state_->files.send(turn.lock(), link_))
    frame = link_->session->poll_frame(state_->keeper.now());
  if (!frame) link_->waker.rest();
  return frame;
}

bool PeerLink::look_ahead(Turn& turn) const {
  if (!link_->ahead) link_->ahead = poll_frame(turn);
  return link_->ahead.has_value();
}

std::optional<std::string> Replica::Link::send() {
  CallTurn turn(impl_->state_, impl_->link_.get());
  return turn.finish(impl_->poll_frame(turn));
}

std::optional<std::string> Replica::Link::send(bool& has_more) {
  CallTurn turn(impl_->state_, impl_->link_.get());
  std::optional<std::string> frame = impl_->poll_frame(turn);
  has_more = frame && impl_->look_ahead(turn);
  turn.finish();
  return frame;
}

void Replica::Link::run() {
  LinkState& link = *impl_->link_;
  CallTurn turn(impl_->state_, &link);
  if (turn.is_open()) turn->mover.tend(turn.lock());  // First, because a move may give the session work.
  if (turn.is_open() && link.session && !link.error) {
    WriteAccess access = turn.open_access();
    const std::uint64_t news_before = access.engine().news();
    static_cast<void>(turn->committer.refusal(access));  // Checks whether the disk has room again.
    if (link.session->owes_reread()) turn->file.reread_slice(*link.session, access.engine(), turn->log);
    link.session->handle_timeout(access.now());
    if (link.session->arrived().has_equal_tick) turn->notifier.waits().note_news();
    turn->evictions.save(access);
    turn->chores.collect_in_time(std::move(access));
    // On error, this session was ended like all others, and error() returns the reason.
    if (turn.is_open()) static_cast<void>(turn->committer.commit(turn.open_access(), Need::with_next_vote));
    if (const auto later = turn.access()) {
      turn->links.wake_for_news(later->engine(), news_before);
      turn->quorums.tend(*later, link);
      if (!turn->notifier.waits().empty() && link.session && !link.session->in_sync())
        turn->notifier.waits().note_news();
    }
    turn->evictions.tend(turn.lock());
    turn->restores.follow(turn.lock());
    if (os::has_threads && turn.is_open()) turn->restores.announce(turn.open_access());
  }
  review_health(turn.finish(link.error ? nullptr : impl_->show_health(turn.lock(), turn->keeper.now())));
}

std::chrono::milliseconds Replica::Link::deadline() const {
  auto due = std::chrono::milliseconds::max();
  impl_->with_session([&](const Session& session) {
    if (impl_->link_->error) return;
    due = session.owes_reread() ? impl_->state_->keeper.now().monotonic : session.poll_deadline();
  });
  return due;
}

std::optional<Error> Replica::Link::error() const {
  const auto lock = impl_->state_->gate.lock();
  if (lock.is_barred()) return lock.refusal();
  const LinkState& link = *impl_->link_;
  if (!link.error && link.session && link.session->has_lost_slot())
    return Error{Errc::closed, "the slot has a newer link, or its actor was retired: connect again"};
  return !link.error && link.session ? link.session->mistake() : link.error;
}

void Replica::Link::name_peer(std::string name) {
  impl_->with_session([&](Session& s) {
    impl_->state_->named_links.add(name, impl_->link_);
    s.name_peer(std::move(name));
  });
}

bool Replica::Link::in_sync() const { return with_session(*this, &Session::in_sync); }

SessionMetrics Replica::Link::metrics() const {
  const auto lock = impl_->state_->gate.lock();
  if (lock.is_barred()) return {};
  return impl_->link_->session ? impl_->link_->session->metrics() : impl_->link_->last_metrics;
}

// ---- for the library's transports ----

void PeerLink::with_session(absl::FunctionRef<void(Session&)> use) const {
  const auto lock = state_->gate.lock();
  if (lock.is_open() && link_->session) use(*link_->session);
}

void PeerLink::change_roles(AccessRules rules) const {
  CallTurn turn(state_);
  if (auto access = turn.access(); access && link_->session) {
    const std::uint64_t news_before = access->engine().news();
    const auto changed = link_->session->change_roles(std::move(rules), access->now());
    turn->files.handle_unshared(*access, *link_, changed);
    if (!changed.empty() && !link_->session->established())
      link_->end_session({Errc::closed, "the access has changed: connect again"});
    turn->links.wake_later(link_);
    // A keyspace may have been opened. If the store fails, the link's next call reports it.
    const Committed done = turn->committer.commit(std::move(*access), Need::soon);
    if (done.access) turn->links.wake_for_news(done.access->engine(), news_before);
  }
  turn.finish();
}

Result<void> PeerLink::set_access(std::string_view keyspace, Access access) const {
  CallTurn turn(state_, link_.get());
  auto writing = turn.access();
  if (!writing || !link_->session) return turn.finish(Result<void>());
  const std::uint64_t news_before = writing->engine().news();
  link_->session->set_access(keyspace, access, writing->now());
  // A keyspace may have been opened.
  Committed done = turn->committer.commit(std::move(*writing), Need::soon);
  if (done.access) turn->links.wake_for_news(done.access->engine(), news_before);
  return turn.finish(std::move(done.stored));
}

std::vector<std::string> PeerLink::unequal_keyspaces() const {
  const auto lock = state_->gate.lock();
  const auto& session = link_->session;
  if (!session || !session->established()) return {};
  std::vector<std::string> names = session->offered();
  for (std::uint32_t number = 0; number < session->shared_count(); ++number) {
    const std::string_view name = session->shared_name(number);
    if (const auto copy = session->peer_copy(name); copy && !copy->equal) names.emplace_back(name);
  }
  return names;
}

void PeerLink::adopt(std::string_view keyspace) const {
  CallTurn turn(state_, link_.get());
  if (auto access = turn.access(); access && link_->session) {
    link_->session->adopt(keyspace, access->now());
    // If the store fails, the link's next call reports it.
    static_cast<void>(turn->committer.commit(std::move(*access), Need::soon));
  }
  turn.finish();
}

Result<Loan> PeerLink::lend(std::string_view keyspace) const {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_, link_.get());
  if (link_->error) return turn.fail(*link_->error);
  WriteAccess access = turn.open_access();
  if (const auto refused = turn->committer.refusal(access)) return turn.fail(*refused);
  Result<Loan> loan = link_->session->lend(keyspace);
  turn->links.wake_later();
  if (const auto stored = turn->committer.commit(std::move(access), Need::durable).stored; !stored)
    return turn.fail(stored.error());
  return turn.finish(std::move(loan));
}

std::size_t PeerLink::take_file_bytes() const { return link_->files.bytes_in.exchange(0); }

std::vector<bool> PeerLink::peer_lists(std::span<const std::string> keyspaces) const {
  std::vector<bool> listed(keyspaces.size());
  with_session([&](const Session& s) {
    for (std::size_t i = 0; i < keyspaces.size(); ++i) listed[i] = s.peer_lists(keyspaces[i]);
  });
  return listed;
}

void PeerLink::tick_now() const {
  with_session([&](Session& s) { s.tick_now(state_->keeper.now()); });
}

std::uint64_t PeerLink::probe(std::uint64_t number) const {
  auto lock = state_->gate.lock();
  if (!lock.is_open() || !link_->session) return 0;
  const std::uint64_t confirmed = link_->session->confirmed_probe();
  if (link_->session->probe(number)) {
    state_->links.wake_later(link_);
    state_->notifier.wake_links(lock);
  }
  return confirmed;
}

std::uint64_t PeerLink::begin_probe() const {
  auto lock = state_->gate.lock();
  if (!lock.is_open() || !link_->session) return 0;
  const std::uint64_t number = link_->session->begin_probe();
  state_->links.wake_later(link_);
  state_->notifier.wake_links(lock);
  return number;
}

}  // namespace syncline
