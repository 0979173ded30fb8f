// The calls that concern all keyspaces of a device: its summary, and catching up with its hubs.
#include <memory>
#include <utility>

#include "store/core/async/promise.h"
#include "store/core/keyspaces/polled_call.h"
#include "store/core/replica_state.h"
#include "store/delivery/evictions.h"
#include "store/health/full_round.h"
#include "store/members/hub_round.h"

namespace syncline {
namespace {

// An empty keyspace concerns nobody until the app asks for it. Only then does it get a slot.
SyncSummary judge_summary(const WriteAccess& access, ReplicaHealth& health, const AsideList& aside,
                          SlotTable& slots) {
  SyncSummary summary = health.summary_judge().summary(aside, access.now());
  std::erase_if(summary.problems, [&](const SyncProblem& each) {
    return each.kind == SyncProblem::Kind::delivery && !each.keyspace.empty() &&
           slots.find_slot(each.keyspace) == nullptr &&
           !has_any_change(access.engine().find_keyspace(each.keyspace));
  });
  return summary;
}

SyncSummary look_at_summary(const detail::ReplicaHandle& state, const WriteAccess& access) {
  static_cast<void>(
      state->committer.need_logs(access));  // Without the logs, counts are too small, but not 0.
  return judge_summary(access, *state->health, state->aside, state->keyspaces);
}

// An app that shows the time must find it again after a crash. So this call stores it.
SyncSummary take_summary(const detail::ReplicaHandle& state) {
  CallTurn turn(state);
  turn->committer.load_logs(turn.lock());
  auto access = turn.access();
  if (!access) return turn.finish(SyncSummary());
  SyncSummary summary = look_at_summary(state, *access);
  if (turn->health->summary_judge().remember_news()) {
    turn->evictions.save(*access);
    // On error, the next write reports it.
    static_cast<void>(turn->committer.commit(std::move(*access), Need::soon));
  }
  return turn.finish(std::move(summary));
}

AwaitedState full_round_of(const detail::ReplicaHandle& state) {
  return {nullptr, AwaitedState::Trigger::peers,
          [round = std::make_shared<FullRound>(*state->health, state->committer)](const WriteAccess& access) {
            return round->why_not(access);
          }};
}

}  // namespace

SyncSummary Replica::summary() { return take_summary(state_); }

Subscription Replica::watch_summary(std::function<void(const SyncSummary&)> notify) {
  const auto watcher = watcher_for(state_, [state = state_.get(), tell = std::move(notify)] {
    tell(take_summary(detail::ReplicaHandle(state->shared_from_this())));
  });
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  if (!access) return {};
  auto has_changed = [state = state_.get(),
                      last = look_at_summary(state_, *access)](const WriteAccess& later) mutable {
    const SyncSummary former =
        std::exchange(last, judge_summary(later, *state->health, state->aside, state->keyspaces));
    return former.safe != last.safe || former.current != last.current || former.problems != last.problems;
  };
  state_->notifier.deliveries().add(*access, watcher, std::move(has_changed));
  return subscription_of(state_, watcher, [handle = state_, watcher](ReplicaLock& held) {
    handle->notifier.deliveries().remove(held, watcher);
  });
}

Result<void> Replica::catch_up_all(std::chrono::milliseconds timeout) {
  return state_->notifier.wait(full_round_of(state_), timeout);
}

PendingCall Replica::catch_up_all_async(std::chrono::milliseconds timeout, Completion<void> done) {
  return await_async(state_, {full_round_of(state_)}, timeout, std::move(done));
}

std::unique_ptr<Polled<void>> Replica::begin_catch_up_all(std::chrono::milliseconds timeout) {
  return begin_polled<void>(turns_of(state_), {full_round_of(state_)}, timeout);
}

}  // namespace syncline
