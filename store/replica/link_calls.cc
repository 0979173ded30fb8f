// The calls of a transport on its link: each holds the replica's lock around one call on the session.
#include <utility>

#include "store/replica.h"
#include "store/replica/replica_state.h"

namespace syncline {
namespace {

// Wakes all other links if the engine has changed since `before`.
void wake_for_news(ReplicaState& state, std::uint64_t before) {
  if (!state.closed() && state.engine->news() != before) state.links.wake_later();
}

// How much the engine has taken from peers.
struct Received {
  std::uint64_t changes = 0;
  std::uint64_t passes = 0;

  bool operator==(const Received&) const = default;
};

Received received_by(const ReplicaState& state) {
  const EngineMetrics& metrics = state.engine->metrics();
  return {metrics.changes_remote, metrics.passes_merged};
}

// Returns whether changes that just arrived can wait until the transport has read its other connections.
bool can_wait_for_other_links(const ReplicaState& state) {
  return state.writer.state() == RecordWriter::State::writing && !state.schedule.gathers() &&
         !state.schedule.is_overfull() && !state.engine->is_moving() &&
         state.links.follows(state.engine->generation()) && !state.agreed.council->can_commit_later();
}

bool is_sending_proposal(const ReplicaState& state) {
  return state.schedule.state() == CommitSchedule::State::sending_proposal;
}

// Commits this replica's proposal, which has left. On error, all links end and report it.
void commit_proposal(ReplicaState& state) {
  if (!state.closed()) static_cast<void>(state.commit_soon(ReplicaState::Commit::now));
}

}  // namespace

struct Replica::Link::Impl {
  std::shared_ptr<ReplicaState> state;
  std::shared_ptr<LinkState> link;

  // Passes whole frames to the session. Keeps the rest until more bytes arrive.
  Result<void> handle(std::string_view bytes, Time now) const {
    link->session->handle_arrival(now, bytes.size());
    link->splitter.feed(bytes);
    for (;;) {
      const auto frame = link->splitter.next();
      if (!frame) return tl::unexpected(frame.error());
      if (!*frame) return {};
      if (auto handled = link->session->handle_frame(now, **frame); !handled) return handled;
      if (const auto proposal = link->session->take_proposal())
        state->agreed.council->handle_proposal(*proposal);
    }
  }
  // Takes bytes, and commits what they bring. With `may_put_off`, returns true instead if that can wait.
  Result<bool> receive(std::string_view bytes, bool may_put_off) const;
  // Returns the result of fn(const Session&), or `otherwise` after the session's end.
  template <class Answer, class Fn>
  Answer ask(Answer otherwise, Fn&& fn) const {
    const auto lock = state->mutex.lock();
    return link->session ? Answer(fn(*link->session)) : otherwise;
  }
};

std::unique_ptr<Replica::Link> Replica::connect(SessionOptions options, std::function<void()> wake) {
  Turn turn(state_);
  auto link = std::make_shared<LinkState>(FrameSplitter(options.limits), std::move(wake));
  if (turn->cluster.name && *turn->cluster.name != options.cluster) {
    link->error = turn->cluster.refusal();
  } else {
    static_cast<void>(turn->need_logs());  // Without the logs, passes are larger, but nothing else is wrong.
    if (options.node == SessionOptions{}.node) options.node = turn->node;
    turn->agreed.council->attend(options.node);
    if (options.front) turn->links.wake_later();  // The slot's former link ends.
    link->session.emplace(*turn->engine, std::move(options), turn->now());
  }
  turn->links.add(link);
  auto impl = std::make_unique<Link::Impl>(Link::Impl{state_, std::move(link)});
  return turn.finish(std::unique_ptr<Link>(new Link(std::move(impl))));
}

Replica::Link::Link(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Replica::Link::~Link() {
  LinkState& link = *impl_->link;
  Turn turn(impl_->state, &link);
  turn->links.remove(impl_->link);
  if (link.session) link.end_session({Errc::closed, "the link was closed"});
  turn->links.device_waits().tend(*turn, &link);
  link.waker.end(turn.lock());
  turn.finish();
}

Result<bool> Replica::Link::Impl::receive(std::string_view bytes, bool may_put_off) const {
  if (state->mutex.is_inside()) return tl::unexpected(inside_error());
  Turn turn(state, link.get());
  // These bytes may be the answer, so don't wait for slower links.
  if (is_sending_proposal(*turn) && !link->holds_proposal) commit_proposal(*turn);
  if (link->error) return turn.fail(*link->error);
  const std::uint64_t news_before = turn->engine->news();
  const Received before = received_by(*turn);
  turn->schedule.add(bytes.size());
  const Result<void> handled = handle(bytes, turn->now());
  const Received after = received_by(*turn);
  // A peer that asks what is on disk here waits for the answer.
  const bool is_asked = link->session && link->session->must_answer();
  const auto when = is_asked ? ReplicaState::Commit::when_due : ReplicaState::Commit::with_next_vote;
  const bool puts_off = may_put_off && handled && !is_asked && after.changes != before.changes &&
                        after.passes == before.passes && can_wait_for_other_links(*turn);
  // Commits everything that arrived at once. If the session reported an error, this still happens. An error
  // of the store comes first, because it can end all sessions.
  Result<void> stored;
  if (puts_off) {
    turn->commit_later();
  } else {
    stored = may_put_off || after == before ? turn->commit_soon(when) : turn->share_commit(when);
    if (!turn->schedule.holds_news()) wake_for_news(*turn, news_before);
  }
  if (stored && !handled) link->error = handled.error();
  turn->recovery.tend(*turn, link.get());
  turn->links.device_waits().take_questions(*turn, link);
  turn->links.device_waits().tend(*turn, link.get());
  if (!stored || !handled) return turn.fail(stored ? handled.error() : stored.error());
  return turn.finish(puts_off);
}

Result<void> Replica::Link::receive(std::string_view bytes) {
  const Result<bool> received = impl_->receive(bytes, false);
  return received ? Result<void>() : tl::unexpected(received.error());
}

Result<bool> Replica::Link::hand_in(std::string_view bytes) { return impl_->receive(bytes, true); }

std::optional<std::string> Replica::Link::send() {
  LinkState& link = *impl_->link;
  Turn turn(impl_->state, &link);
  // A transport writes after it has fetched all frames. So only its next call shows that the proposal has
  // left.
  if (is_sending_proposal(*turn) && !turn->links.holds_proposal()) commit_proposal(*turn);
  std::optional<std::string> frame;
  if (link.session) frame = link.session->poll_frame(turn->now());
  if (!frame && !turn->closed() && !turn->writer.is_busy() && turn->schedule.take_look()) {
    static_cast<void>(
        turn->commit_soon(ReplicaState::Commit::with_next_vote));  // On error, error() returns it.
    if (link.session) frame = link.session->poll_frame(turn->now());
  }
  if (!frame) link.holds_proposal = false;
  if (!frame) link.waker.rest();
  return turn.finish(std::move(frame));
}

void Replica::Link::run() {
  LinkState& link = *impl_->link;
  Turn turn(impl_->state, &link);
  if (link.session && !link.error) {
    const std::uint64_t news_before = turn->engine->news();
    static_cast<void>(turn->refusal());  // Checks whether the disk has room again.
    link.session->handle_timeout(turn->now());
    turn->collect_in_time();
    // On error, this session was ended like all others, and error() returns the reason.
    if (!turn->closed()) static_cast<void>(turn->commit_soon(ReplicaState::Commit::with_next_vote));
    wake_for_news(*turn, news_before);
    turn->recovery.tend(*turn, &link);
    turn->links.device_waits().tend(*turn, &link);
  }
  turn.finish();
}

std::chrono::milliseconds Replica::Link::deadline() const {
  constexpr auto never = std::chrono::milliseconds::max();
  return impl_->ask(never, [&](const Session& s) { return impl_->link->error ? never : s.poll_deadline(); });
}

std::optional<Error> Replica::Link::error() const {
  const auto lock = impl_->state->mutex.lock();
  const LinkState& link = *impl_->link;
  if (!link.error && link.session && link.session->has_lost_slot())
    return Error{Errc::closed, "the slot has a newer link, or its actor was retired: connect again"};
  return link.error;
}

std::optional<SessionEvent> Replica::Link::poll_event() {
  const auto lock = impl_->state->mutex.lock();
  return impl_->link->session ? impl_->link->session->poll_event() : std::nullopt;
}

void Replica::Link::limit_peer(AccessRules rules) {
  const auto lock = impl_->state->mutex.lock();
  if (impl_->link->session) impl_->link->session->limit_peer(std::move(rules));
}

void Replica::Link::name_peer(std::string name) {
  const auto lock = impl_->state->mutex.lock();
  if (impl_->link->session) impl_->link->session->name_peer(std::move(name));
}

std::vector<std::string> Replica::Link::take_questions() {
  const auto lock = impl_->state->mutex.lock();
  return impl_->link->session ? impl_->link->session->take_questions() : std::vector<std::string>();
}

Result<void> Replica::Link::set_access(std::string_view keyspace, Access access) {
  Turn turn(impl_->state, impl_->link.get());
  if (turn->closed() || !impl_->link->session) return turn.finish(Result<void>());
  const std::uint64_t news_before = turn->engine->news();
  impl_->link->session->set_access(keyspace, access, turn->now());
  const Result<void> stored =
      turn->commit_soon(ReplicaState::Commit::when_due);  // A keyspace may have been opened.
  wake_for_news(*turn, news_before);
  return turn.finish(stored);
}

void Replica::Link::adopt(std::string_view keyspace) {
  Turn turn(impl_->state, impl_->link.get());
  if (!turn->closed() && impl_->link->session) {
    impl_->link->session->adopt(keyspace, turn->now());
    // If the store fails, the link's next call reports it.
    static_cast<void>(turn->commit_soon(ReplicaState::Commit::when_due));
  }
  turn.finish();
}

Result<Loan> Replica::Link::lend(std::string_view keyspace) {
  if (impl_->state->mutex.is_inside()) return tl::unexpected(inside_error());
  Turn turn(impl_->state, impl_->link.get());
  if (impl_->link->error) return turn.fail(*impl_->link->error);
  if (const auto refused = turn->refusal()) return turn.fail(*refused);
  Result<Loan> loan = impl_->link->session->lend(keyspace);
  turn->links.wake_later();
  if (const auto stored = turn->share_commit(ReplicaState::Commit::now); !stored)
    return turn.fail(stored.error());
  return turn.finish(std::move(loan));
}

void Replica::Link::choose_feed(Feed::Kind kind) {
  const auto lock = impl_->state->mutex.lock();
  if (impl_->link->session) impl_->link->session->choose_feed(kind);
}

Arrivals Replica::Link::take_arrivals() {
  const auto lock = impl_->state->mutex.lock();
  return impl_->link->session ? impl_->link->session->take_arrivals() : Arrivals();
}

bool Replica::Link::is_refused() const {
  return impl_->ask(false, [](const Session& s) { return s.is_refused(); });
}

std::optional<Obstacle> Replica::Link::refuses(std::string_view keyspace) const {
  return impl_->ask(std::optional<Obstacle>(), [&](const Session& s) { return s.refuses(keyspace); });
}

void Replica::Link::send_addresses(std::vector<std::string> addresses) {
  const auto lock = impl_->state->mutex.lock();
  if (impl_->link->session) impl_->link->session->send_addresses(std::move(addresses));
}

void Replica::Link::send_group(std::vector<std::string> addresses, const std::vector<std::string>& prefixes) {
  const auto lock = impl_->state->mutex.lock();
  if (impl_->link->session) impl_->link->session->send_group(std::move(addresses), prefixes);
}

std::uint64_t Replica::Link::lists_revision() const {
  return impl_->ask(std::uint64_t{0}, [](const Session& s) { return s.lists_revision(); });
}

HeldPrefixes Replica::Link::peer_prefixes() const {
  return impl_->ask(HeldPrefixes(), [](const Session& s) { return s.peer_prefixes(); });
}

std::vector<bool> Replica::Link::peer_lists(std::span<const std::string> keyspaces) const {
  std::vector<bool> listed(keyspaces.size());
  const auto lock = impl_->state->mutex.lock();
  const std::optional<Session>& session = impl_->link->session;
  for (std::size_t i = 0; session && i < keyspaces.size(); ++i) listed[i] = session->peer_lists(keyspaces[i]);
  return listed;
}

void Replica::Link::send_presence(const Presence& presence) {
  const auto lock = impl_->state->mutex.lock();
  if (impl_->link->session) impl_->link->session->send_presence(presence);
}

void Replica::Link::leave() {
  const auto lock = impl_->state->mutex.lock();
  if (impl_->link->session) impl_->link->session->leave();
}

void Replica::Link::tick_now() {
  const auto lock = impl_->state->mutex.lock();
  if (impl_->link->session) impl_->link->session->tick_now(impl_->state->now());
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
  const auto lock = impl_->state->mutex.lock();
  return impl_->link->session ? impl_->link->session->metrics() : impl_->link->last_metrics;
}

}  // namespace syncline
