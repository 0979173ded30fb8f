// The calls that name a returning voter again, and that recover an agreed keyspace.
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "fmt/core.h"
#include "store/agreed/agreeing.h"
#include "store/agreed/order_changes.h"
#include "store/agreed/successions.h"
#include "store/agreed/voter_admin.h"
#include "store/core/async/shared_replica.h"
#include "store/core/replica_state.h"
#include "sync/names/names.h"

namespace syncline {

namespace {

// Commits what Successions::speak() writes in all keyspaces. On error, the next look writes it again.
void speak_for_seats(WriteAccess access, const Successions& successions, const Council::NodeId& node,
                     Committer& committer, Links& links) {
  if (committer.refusal(access)) return;
  bool has_news = false;
  for (const std::string& name : access.engine().keyspace_names_under(agreed_prefix))
    if (successions.speak(access, name, node)) has_news = true;
  if (!has_news) return;
  static_cast<void>(committer.commit(std::move(access), Need::durable));
  links.wake_later();
}

// Asks the voters to grant one claim, without blocking a thread.
class SeatGrant : public std::enable_shared_from_this<SeatGrant> {
 public:
  SeatGrant(const detail::ReplicaHandle& state, KeyspaceSlot& slot, const Successions& successions,
            const Successions::Succession& claim)
      : state_(state),
        name_(slot.name),
        successions_(successions),
        claim_(claim),
        agreeing_(turns_of(state), state->committer, state->agreements, state->links, slot,
                  Agreeing::Copy::trusted) {}

  // Call it without the lock.
  void start() {
    const auto self = shared_from_this();
    SharedReplica(state_)->keyspace(name_);  // Opens the slot.
    const Promise<void> promise(state_, [self](const Result<void>& named) { self->end(named); });
    promise->post([self, promise] { self->step(promise, promise->end_after(std::chrono::seconds(10))); });
  }

 private:
  void step(const Promise<void>& promise, std::chrono::milliseconds end) {
    const auto clock = [&] { return Agreeing::Instant(promise->now()); };
    const auto make = [this](const WriteAccess& access) { return successions_.ask(access, name_, claim_); };
    if (auto decided = agreeing_.advance(make, {clock, end, false}))
      return promise.finish(std::move(*decided));
    promise->await(
        agreeing_.decision(),
        std::min(end, std::chrono::ceil<std::chrono::milliseconds>(agreeing_.next_look())),
        [self = shared_from_this(), promise, end](const Result<void>&) { self->step(promise, end); });
  }

  void end(const Result<void>& named) const {
    CallTurn turn(state_);
    if (turn.is_open()) turn->voter_upkeep->successions.end(name_);
    if (turn.is_open() && named)
      turn->log.add(
          LogLevel::info, "a hub has returned without its vote, and was named again",
          {{"keyspace", name_}, {"former", to_string(claim_.voter)}, {"voter", to_string(claim_.heir)}});
    turn.finish();
  }

  const detail::ReplicaHandle state_;
  const std::string name_;
  const Successions& successions_;
  const Successions::Succession claim_;
  Agreeing agreeing_;
};

// Whatever fails here is tried again at the next look, and the findings name it meanwhile.
void look_after_voters(const detail::ReplicaHandle& state) {
  VoterAdmin(state).finish_recoveries();
  VoterAdmin(state).follow_recoveries();
  CallTurn turn(state);
  if (!turn.is_open() || turn->links.all().empty()) return turn.finish();
  const std::vector<std::string> names = turn.open_access().engine().keyspace_names_under(agreed_prefix);
  VoterUpkeep& upkeep = *turn->voter_upkeep;
  const Council::NodeId node = upkeep.node.value_or(turn->links.all().front()->own_node);
  speak_for_seats(turn.open_access(), upkeep.successions, node, turn->committer, turn->links);
  std::vector<std::shared_ptr<SeatGrant>> grants;
  for (const std::string& name : names)
    if (const auto claim = turn.is_open() ? upkeep.successions.begin(turn.open_access(), name) : std::nullopt)
      grants.push_back(
          std::make_shared<SeatGrant>(state, turn->keyspaces.slot(name), upkeep.successions, *claim));
  turn.finish();
  for (const auto& each : grants) each->start();
}

}  // namespace

void VoterAdmin::tend() const {
  using std::chrono::milliseconds;
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.finish();
  const milliseconds now = turn->keeper.now().monotonic;
  VoterUpkeep& upkeep = *turn->voter_upkeep;
  if (now < upkeep.due) return turn.finish();
  const auto needs_look = [&](const std::string& name) {
    return upkeep.successions.has_work(turn.open_access(), name) ||
           turn->order_changes().is_replaced(turn.open_access(), name);
  };
  const std::vector<std::string> names = turn.open_access().engine().keyspace_names_under(agreed_prefix);
  // With many keyspaces and links, a replica looks less often, so that it stays idle.
  const std::size_t work = names.size() * (5 + turn->links.all().size() / 100);
  upkeep.due = now + milliseconds(250 + static_cast<milliseconds::rep>(work));
  const bool has_work = !OrderChanges::unfinished(turn.open_access()).empty() ||
                        !turn->order_changes().followed(turn.open_access()).empty() ||
                        (!turn->links.all().empty() && std::ranges::any_of(names, needs_look));
  turn.finish();
  // A replica in memory has no thread until it needs one.
  if (!has_work || !state_->keeper.start()) return;
  const detail::ReplicaHandle state(state_, detail::ReplicaHandle::User::library);
  state->async.add([state] { look_after_voters(state); });
}

void VoterAdmin::claim_seats(const std::array<std::uint8_t, 16>& node) const {
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.finish();
  std::optional<Council::NodeId>& first = turn->voter_upkeep->node;
  if (!first) first = node;
  speak_for_seats(turn.open_access(), turn->voter_upkeep->successions, *first, turn->committer, turn->links);
  turn.finish();
}

Result<void> VoterAdmin::check_seats() const {
  CallTurn turn(state_);
  const auto access = turn.access();
  if (!access) return turn.fail(access.error());
  for (const std::string& name : access->engine().keyspace_names_under(agreed_prefix))
    if (const auto claim = turn->voter_upkeep->successions.find(*access, name))
      return turn.fail(Error{
          Errc::timeout, fmt::format("a hub has returned without its vote in \"{}\": wait until the other "
                                     "voters have named it again, or name {} in place of {}",
                                     name, to_string(claim->heir), to_string(claim->voter))});
  return turn.finish(Result<void>());
}

// ---- recovering ----

Result<void> VoterAdmin::check_recovery(const std::string& keyspace,
                                        std::chrono::milliseconds timeout) const {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  const SharedReplica replica(state_);
  if (!replica->voters(keyspace).empty()) {
    Result<void> decided = replica->keyspace(keyspace).catch_up(timeout);
    if (decided)
      return failure(Errc::aborted,
                     fmt::format("\"{}\" needs no recovery, because its voters can decide", keyspace));
    // A recovery replaces damaged votes. But a linked voter repairs them, which undoes nothing.
    const bool is_alone =
        std::ranges::count(replica->voting(keyspace).voters, Voter::State::linked, &Voter::state) == 0;
    const Errc why = decided.error().code;
    if (why != Errc::no_peer && why != Errc::timeout && (why != Errc::damaged || !is_alone)) return decided;
  }
  CallTurn turn(state_);
  const auto access = turn.access();
  if (!access) return turn.fail(access.error());
  return turn.finish(turn->order_changes().check_source(*access, keyspace));
}

Result<void> VoterAdmin::recover(const std::string& source, const std::string& target) const {
  CallTurn turn(state_);
  return turn.finish(turn->order_changes().recover(turn.lock(), source, target));
}

Result<void> Replica::recover(std::string_view keyspace, std::chrono::milliseconds timeout) {
  const VoterAdmin admin(*this);
  const std::string name(keyspace);
  return admin.check_recovery(name, timeout).and_then([&] { return admin.recover(name, name); });
}

}  // namespace syncline
