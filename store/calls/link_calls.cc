// The calls of a transport on its link: each holds the replica's lock around one call on the session.
#include <utility>

#include "store/calls/replica_state.h"
#include "store/file/sqlite_store.h"
#include "store/health/replica_health.h"
#include "store/replica.h"
#include "sync/names/holding.h"
#include "sync/session/health_exchange.h"
#include "sync/session/session_internals.h"

namespace syncline {
namespace {

// How much the engine has taken from peers.
struct Received {
  std::uint64_t changes = 0;
  std::uint64_t passes = 0;
};

Received received_by(const WriteAccess& access) {
  const EngineMetrics& metrics = access.engine().metrics();
  return {metrics.changes_remote, metrics.passes_merged};
}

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

struct Replica::Link::Impl {
  std::shared_ptr<ReplicaState> state;
  std::shared_ptr<LinkState> link;

  // Passes whole frames to the session. Keeps the rest until more bytes arrive.
  Result<void> handle(const WriteAccess& access, std::string_view bytes, Time now) const {
    link->session->handle_arrival(now, bytes.size());
    link->splitter.feed(bytes);
    for (;;) {
      const auto frame = link->splitter.next();
      if (!frame) return tl::unexpected(frame.error());
      if (!*frame) return {};
      if (auto handled = link->session->handle_frame(now, **frame); !handled) return handled;
      if (const auto proposal = link->session->take_proposal())
        state->agreements.council(access).handle_proposal(*proposal);
      if (const auto message = link->session->take_file_message())
        state->files.handle_message(access, link, *message);
    }
  }
  // Takes bytes, and commits what they bring. With `may_put_off`, returns true instead if that can wait.
  // Sets `has_more` like look_ahead(), unless it is null or the call fails.
  Result<bool> receive(std::string_view bytes, bool may_put_off, bool* has_more = nullptr) const;
  // Returns the next frame. Without one, the link wants to be woken again.
  std::optional<std::string> poll_frame(Turn& turn) const;
  // Returns whether poll_frame() has a frame.
  bool look_ahead(Turn& turn) const {
    if (!link->ahead) link->ahead = poll_frame(turn);
    return link->ahead.has_value();
  }
  void close() const;
  // Lets the judge of health see this link's work. Returns the replica if review_health() is due, because a
  // watcher may destroy the link before.
  std::shared_ptr<ReplicaState> show_health(ReplicaLock& lock, Time now) const {
    if (!lock.is_open() || !link->session) return nullptr;
    state->health->handle_work(*link->session, now);
    state->health->finding_log().start(now.monotonic);
    return state->health->finding_log().is_due(now.monotonic) ? state : nullptr;
  }
  // Returns the result of fn(Session&), or `otherwise` after the session's end.
  template <class Answer, class Fn>
  Answer ask(Answer otherwise, Fn&& fn) const {
    const auto lock = state->gate.lock();
    return lock.is_open() && link->session ? Answer(fn(*link->session)) : otherwise;
  }
  // Calls fn(Session&), unless the session has ended.
  void tell(absl::FunctionRef<void(Session&)> fn) const {
    const auto lock = state->gate.lock();
    if (lock.is_open() && link->session) fn(*link->session);
  }
};

std::unique_ptr<Replica::Link> Replica::connect(SessionOptions options, std::function<void()> wake) {
  CallTurn turn(state_);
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
    if (options.node == SessionOptions{}.node) options.node = turn->node;
    link->own_node = options.node;
    if (options.attached) access.engine().delivery_desk().note_transport();
    turn->agreements.council(access).attend(options.node);
    if (options.front) turn->links.wake_later();  // The slot's former link ends.
    options.files = !options.front && (turn->files.driver() != nullptr || turn->files.exchange() != nullptr);
    options.rereads = !options.front && !options.attached && turn->file.store() != nullptr;
    link->session.emplace(access.engine(), std::move(options), access.now());
  }
  if (turn.is_open()) turn->links.add(link, turn.open_access().engine());
  auto impl = std::make_unique<Link::Impl>(Link::Impl{state_, std::move(link)});
  return turn.finish(std::unique_ptr<Link>(new Link(std::move(impl))));
}

Replica::Link::Link(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Replica::Link::~Link() {
  ReplicaGate& gate = impl_->state->gate;
  if (gate.is_inherited()) return;
  if (gate.is_inside()) impl_->link->waker.cancel();
  gate.after_lock([impl = *impl_] { impl.close(); });
}

void Replica::Link::Impl::close() const {
  CallTurn turn(state, link.get());
  turn->links.remove(link);
  turn->named_links.remove(*link);
  if (link->session && turn.is_open()) turn->health->handle_closing(*link->session);
  if (link->session) link->end_session({Errc::closed, "the link was closed"});
  if (const auto access = turn.access()) turn->quorums.tend_devices(*access, link.get());
  if (const auto access = turn.access()) turn->files.handle_closed(*access, *link);
  if (const auto access = turn.access()) turn->health->handle_closed(access->now());
  link->waker.end(turn.lock().to_release());
  turn->notifier.waits().note_news();
  turn.finish();
}

Result<bool> Replica::Link::Impl::receive(std::string_view bytes, bool may_put_off, bool* has_more) const {
  if (state->gate.is_barred()) return tl::unexpected(state->gate.refusal());
  CallTurn turn(state, link.get());
  turn->committer.before_receiving(turn.lock(), *link);
  if (link->error) return turn.fail(*link->error);
  WriteAccess access = turn.open_access();  // Closing gives each link an error.
  const std::uint64_t news_before = access.engine().news();
  const Received before = received_by(access);
  const std::uint64_t ticks_before = link->session->metrics().ticks_equal;
  const std::size_t pieces_before = link->files.bytes_in;
  const std::uint64_t frames_before = link->session->metrics().frames_in;
  const bool was_in_sync = !turn->notifier.waits().empty() && link->session->in_sync();
  const std::uint64_t answered_before = was_in_sync ? link->session->answered_probe() : 0;
  const Time now = access.now();
  const Result<void> handled = handle(access, bytes, now);
  if (link->session)
    for (const std::string& name : SessionInternals::take_disputed(*link->session))
      turn->chores.note_disputed(name);
  turn->evictions.save(access);
  const bool has_tick = handled && link->session && link->session->metrics().ticks_equal != ticks_before;
  // The ticks of an idle link can't end a wait, unless they answer a probe.
  const bool is_idle = was_in_sync && has_tick && link->session->answered_probe() == answered_before &&
                       link->session->metrics().frames_in - frames_before ==
                           link->session->metrics().ticks_equal - ticks_before;
  const Received after = received_by(access);
  const std::size_t pieces = std::min(bytes.size(), link->files.bytes_in - pieces_before);
  const Committer::Arrival arrival{
      .bytes = bytes.size() - pieces,
      .news_before = news_before,
      .has_changes = after.changes != before.changes,
      .has_pass = after.passes != before.passes,
      .has_failed = !handled,
      .is_asked = link->session && link->session->must_answer(),
      .may_put_off = may_put_off,
      .news_for_relays = link->session ? link->session->take_news_for_relays() : 0};
  if (arrival.is_asked && turn->file.store())
    disown_if_lost(*turn->file.store(), access.engine(), *link->session);
  if (arrival.has_changes || arrival.has_pass) turn->notifier.of_app().note_change();
  // Commits everything that arrived at once. If the session reported an error, this still happens. An error
  // of the store comes first, because it can end all sessions.
  Result<bool> stored = turn->committer.after_receiving(std::move(access), arrival);
  if (stored && !handled) link->error = handled.error();
  turn->evictions.tend(turn.lock());
  turn->restores.follow(turn.lock());
  if (os::has_threads && has_tick && turn.is_open()) turn->restores.announce(turn.open_access());
  turn->mover.tend(turn.lock());
  if (turn.is_open()) turn->quorums.handle_frames(turn.open_access(), link);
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

Result<bool> Replica::Link::hand_in(std::string_view bytes) { return impl_->receive(bytes, true); }

std::optional<std::string> Replica::Link::Impl::poll_frame(Turn& turn) const {
  std::optional<std::string> frame;
  if (!turn.is_open()) return frame;
  state->committer.before_sending(turn.lock());
  if (link->ahead) {
    frame.swap(link->ahead);
    return frame;
  }
  if (link->session) frame = link->session->poll_frame(state->keeper.now());
  if (!frame && state->committer.after_sending(turn.lock()) && link->session)
    frame = link->session->poll_frame(state->keeper.now());
  if (!frame) link->holds_proposal = false;
  // Files come last, so that no change waits for them here.
  if (!frame && state->files.send(turn.lock(), link)) frame = link->session->poll_frame(state->keeper.now());
  if (!frame) link->waker.rest();
  return frame;
}

std::optional<std::string> Replica::Link::send() {
  CallTurn turn(impl_->state, impl_->link.get());
  return turn.finish(impl_->poll_frame(turn));
}

std::optional<std::string> Replica::Link::send(bool& has_more) {
  CallTurn turn(impl_->state, impl_->link.get());
  std::optional<std::string> frame = impl_->poll_frame(turn);
  has_more = frame && impl_->look_ahead(turn);
  turn.finish();
  return frame;
}

void Replica::Link::run() {
  LinkState& link = *impl_->link;
  CallTurn turn(impl_->state, &link);
  if (turn.is_open()) turn->mover.tend(turn.lock());  // First, because a move may give the session work.
  if (turn.is_open() && link.session && !link.error) {
    WriteAccess access = turn.open_access();
    const std::uint64_t news_before = access.engine().news();
    static_cast<void>(turn->committer.refusal(access));  // Checks whether the disk has room again.
    const std::uint64_t ticks_before = link.session->metrics().ticks_equal;
    if (link.session->owes_reread()) turn->file.reread_slice(*link.session, access.engine(), turn->log);
    link.session->handle_timeout(access.now());
    if (link.session->metrics().ticks_equal != ticks_before) turn->notifier.waits().note_news();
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
  constexpr auto never = std::chrono::milliseconds::max();
  return impl_->ask(never, [&](const Session& s) {
    if (impl_->link->error) return never;
    if (s.owes_reread()) return impl_->state->keeper.now().monotonic;
    return s.poll_deadline();
  });
}

std::optional<Error> Replica::Link::error() const {
  const auto lock = impl_->state->gate.lock();
  if (lock.is_barred()) return lock.refusal();
  const LinkState& link = *impl_->link;
  if (!link.error && link.session && link.session->has_lost_slot())
    return Error{Errc::closed, "the slot has a newer link, or its actor was retired: connect again"};
  return !link.error && link.session ? link.session->mistake() : link.error;
}

std::optional<SessionEvent> Replica::Link::poll_event() {
  return impl_->ask(std::optional<SessionEvent>(), [](Session& s) { return s.poll_event(); });
}

void Replica::Link::limit_peer(AccessRules rules) {
  impl_->tell([&](Session& s) { s.limit_peer(std::move(rules)); });
}

void Replica::Link::name_peer(std::string name) {
  impl_->tell([&](Session& s) {
    impl_->state->named_links.add(name, impl_->link);
    s.name_peer(std::move(name));
  });
}

void Replica::Link::change_roles(AccessRules rules) {
  CallTurn turn(impl_->state);
  if (auto access = turn.access(); access && impl_->link->session) {
    const std::uint64_t news_before = access->engine().news();
    const auto changed = impl_->link->session->change_roles(std::move(rules), access->now());
    turn->files.handle_unshared(*access, *impl_->link, changed);
    if (!changed.empty() && !impl_->link->session->established())
      impl_->link->end_session({Errc::closed, "the access has changed: connect again"});
    turn->links.wake_later(impl_->link);
    // A keyspace may have been opened. If the store fails, the link's next call reports it.
    const Committed done = turn->committer.commit(std::move(*access), Need::soon);
    if (done.access) turn->links.wake_for_news(done.access->engine(), news_before);
  }
  turn.finish();
}

std::vector<std::string> Replica::Link::take_questions() {
  return impl_->ask(std::vector<std::string>(), [](Session& s) { return s.take_questions(); });
}

Result<void> Replica::Link::set_access(std::string_view keyspace, Access access) {
  CallTurn turn(impl_->state, impl_->link.get());
  auto writing = turn.access();
  if (!writing || !impl_->link->session) return turn.finish(Result<void>());
  const std::uint64_t news_before = writing->engine().news();
  impl_->link->session->set_access(keyspace, access, writing->now());
  // A keyspace may have been opened.
  Committed done = turn->committer.commit(std::move(*writing), Need::soon);
  if (done.access) turn->links.wake_for_news(done.access->engine(), news_before);
  return turn.finish(std::move(done.stored));
}

std::vector<std::string> Replica::Link::unequal_keyspaces() const {
  const auto lock = impl_->state->gate.lock();
  const auto& session = impl_->link->session;
  if (!session || !session->established()) return {};
  std::vector<std::string> names = session->offered();
  for (std::uint32_t number = 0; number < session->shared_count(); ++number) {
    const std::string_view name = session->shared_name(number);
    if (const auto copy = session->peer_copy(name); copy && !copy->equal) names.emplace_back(name);
  }
  return names;
}

void Replica::Link::adopt(std::string_view keyspace) {
  CallTurn turn(impl_->state, impl_->link.get());
  if (auto access = turn.access(); access && impl_->link->session) {
    impl_->link->session->adopt(keyspace, access->now());
    // If the store fails, the link's next call reports it.
    static_cast<void>(turn->committer.commit(std::move(*access), Need::soon));
  }
  turn.finish();
}

Result<Loan> Replica::Link::lend(std::string_view keyspace) {
  if (impl_->state->gate.is_barred()) return tl::unexpected(impl_->state->gate.refusal());
  CallTurn turn(impl_->state, impl_->link.get());
  if (impl_->link->error) return turn.fail(*impl_->link->error);
  WriteAccess access = turn.open_access();
  if (const auto refused = turn->committer.refusal(access)) return turn.fail(*refused);
  Result<Loan> loan = impl_->link->session->lend(keyspace);
  turn->links.wake_later();
  if (const auto stored = turn->committer.commit(std::move(access), Need::durable).stored; !stored)
    return turn.fail(stored.error());
  return turn.finish(std::move(loan));
}

void Replica::Link::choose_feed(Feed::Kind kind) {
  impl_->tell([&](Session& s) { s.choose_feed(kind); });
}

Arrivals Replica::Link::take_arrivals() {
  return impl_->ask(Arrivals(), [](Session& s) { return s.take_arrivals(); });
}

std::size_t Replica::Link::take_file_bytes() { return impl_->link->files.bytes_in.exchange(0); }

bool Replica::Link::is_refused() const {
  return impl_->ask(false, [](const Session& s) { return s.is_refused(); });
}

bool Replica::Link::peer_vouches() const {
  return impl_->ask(false, [](const Session& s) { return s.peer_vouches(); });
}

bool Replica::Link::owes_grant_answer() const {
  return impl_->ask(false, [](const Session& s) { return s.owes_grant_answer(); });
}

std::optional<Obstacle> Replica::Link::refuses(std::string_view keyspace) const {
  return impl_->ask(std::optional<Obstacle>(), [&](const Session& s) { return s.refuses(keyspace); });
}

void Replica::Link::send_addresses(std::vector<std::string> addresses) {
  impl_->tell([&](Session& s) { s.send_addresses(std::move(addresses)); });
}

void Replica::Link::send_group(std::vector<std::string> addresses, const std::vector<std::string>& prefixes) {
  impl_->tell([&](Session& s) { s.send_group(std::move(addresses), prefixes); });
}

std::uint64_t Replica::Link::lists_revision() const {
  return impl_->ask(std::uint64_t{0}, [](const Session& s) { return s.lists_revision(); });
}

HeldPrefixes Replica::Link::peer_prefixes() const {
  return impl_->ask(HeldPrefixes(), [](const Session& s) { return s.peer_prefixes(); });
}

std::vector<bool> Replica::Link::peer_lists(std::span<const std::string> keyspaces) const {
  std::vector<bool> listed(keyspaces.size());
  impl_->tell([&](const Session& s) {
    for (std::size_t i = 0; i < keyspaces.size(); ++i) listed[i] = s.peer_lists(keyspaces[i]);
  });
  return listed;
}

void Replica::Link::send_presence(const Presence& presence) {
  impl_->tell([&](Session& s) { s.send_presence(presence); });
}

void Replica::Link::leave() {
  impl_->tell([&](Session& s) { s.leave(); });
}

void Replica::Link::tick_now() {
  impl_->tell([&](Session& s) { s.tick_now(impl_->state->keeper.now()); });
}

std::uint64_t Replica::Link::probe(std::uint64_t number) {
  auto lock = impl_->state->gate.lock();
  if (!lock.is_open() || !impl_->link->session) return 0;
  const std::uint64_t confirmed = impl_->link->session->confirmed_probe();
  if (impl_->link->session->probe(number)) {
    impl_->state->links.wake_later(impl_->link);
    impl_->state->notifier.wake_links(lock);
  }
  return confirmed;
}

std::uint64_t Replica::Link::begin_probe() {
  auto lock = impl_->state->gate.lock();
  if (!lock.is_open() || !impl_->link->session) return 0;
  const std::uint64_t number = impl_->link->session->begin_probe();
  impl_->state->links.wake_later(impl_->link);
  impl_->state->notifier.wake_links(lock);
  return number;
}

std::vector<Standing> HealthAdmin::standings(const Replica::Link& link,
                                             std::span<const std::string> keyspaces) const {
  auto lock = state_->gate.lock();
  const std::optional<Session>& session = link.impl_->link->session;
  std::vector<Standing> all(keyspaces.size(), {Standing::State::comparing});
  if (!lock.is_open() || !session || !session->established()) return all;
  const WriteAccess access = lock.open_access();
  const Time now = access.now();
  for (std::size_t i = 0; i < all.size(); ++i)
    all[i] = PeerProgress::standing(access.engine(), &*session, keyspaces[i], std::nullopt, now);
  return all;
}

void HealthAdmin::with_session(const Replica::Link& link, absl::FunctionRef<void(Session&)> use) {
  link.impl_->tell(use);
}

Pace Replica::Link::pace() const {
  return impl_->ask(Pace::steady, [](const Session& s) { return s.pace(); });
}

bool Replica::Link::established() const {
  return impl_->ask(false, [](const Session& s) { return s.established(); });
}
bool Replica::Link::in_sync() const {
  return impl_->ask(false, [](const Session& s) { return s.in_sync(); });
}
Version Replica::Link::peer_version(std::string_view keyspace) const {
  return impl_->ask(Version{}, [&](const Session& s) { return s.peer_version(keyspace); });
}
bool Replica::Link::peer_has(std::string_view keyspace, const Version& version) const {
  return impl_->ask(false, [&](const Session& s) { return s.peer_has(keyspace, version); });
}
PeerLag Replica::Link::lag() const {
  return impl_->ask(PeerLag{}, [](const Session& s) { return s.lag(); });
}
std::optional<PeerCopy> Replica::Link::peer_copy(std::string_view keyspace) const {
  return impl_->ask(std::optional<PeerCopy>(), [&](const Session& s) { return s.peer_copy(keyspace); });
}
SessionMetrics Replica::Link::metrics() const {
  const auto lock = impl_->state->gate.lock();
  if (lock.is_barred()) return {};
  return impl_->link->session ? impl_->link->session->metrics() : impl_->link->last_metrics;
}

}  // namespace syncline
