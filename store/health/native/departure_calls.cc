// The calls that ask whether a replica may go.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "fmt/core.h"
#include "store/attachments/file_connector.h"
#include "store/core/access/interruption.h"
#include "store/core/async/shared_replica.h"
#include "store/core/replica_state.h"
#include "store/health/departure.h"
#include "store/health/replica_health.h"

namespace syncline {
namespace {

Departure::Parts parts_for_departure(const detail::ReplicaHandle& state, const WriteAccess& access) {
  return {access,     state->health->sync_facts(),    state->files, state->aside,
          state->log, state->health->lasting_copies()};
}

// A device has no link to most voters and members, so it can't miss them.
bool is_within_reach(const HealthAdmin& health, const std::string& store, bool is_hub) {
  return !is_hub || health.reach({store}).front().way != Reach::Way::none;
}

Result<void> check_other_voters(const Replica& replica, bool is_hub) {
  const HealthAdmin health(replica);
  for (const std::string& name : health.own_votes()) {
    const std::vector<Voter> voters = replica.voting(name).voters;
    const auto staying = std::ranges::count_if(voters, [&](const Voter& each) {
      if (each.state == Voter::State::unlinked) return is_within_reach(health, each.store, is_hub);
      return each.state == Voter::State::linked || each.state == Voter::State::unknown;
    });
    if (2 * static_cast<std::size_t>(staying) <= voters.size())
      return failure(Errc::invalid_argument,
                     fmt::format("without this replica, no majority of the voters of \"{}\" is left: first "
                                 "name other voters, or start those that are away",
                                 name));
  }
  return {};
}

Result<void> check_other_members(const Replica& replica, bool is_hub, bool ends_membership) {
  const std::vector<Member> all = replica.members().value_or(std::vector<Member>());
  if (std::ranges::none_of(all, &Member::self)) return {};
  std::vector<Member> present = all;
  std::erase_if(present, [&](const Member& each) {
    return each.self || !is_within_reach(HealthAdmin(replica), each.id, is_hub);
  });
  std::vector<std::string> names = replica.keyspaces();
  names.emplace_back();  // Stands for those that come later.
  for (const std::string& name : names) {
    const auto counts = [&](const Member& each) { return each.share.covers(name); };
    if (std::ranges::none_of(all, [&](const Member& each) { return each.self && counts(each); })) continue;
    const auto listed = std::ranges::count_if(all, counts);
    const auto staying = std::ranges::count_if(present, counts);
    const auto remaining = ends_membership ? listed - 1 : listed;
    if (remaining > 0 && 2 * staying <= remaining)
      return failure(Errc::invalid_argument,
                     fmt::format("without this replica, only {} of {} members could confirm a write: first "
                                 "start those that are away, or change the list of members",
                                 staying, remaining));
  }
  return {};
}

}  // namespace

Result<std::vector<LastCopy>> Replica::last_copies(std::chrono::milliseconds timeout) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  const HealthAdmin health(*this);
  Departure departure({.kind = Departure::Kind::question, .can_wait = timeout.count() > 0});
  const Result<void> decided = health.decide(departure, timeout);
  health.end(departure, true);
  return decided.map([&] { return departure.last_copies(); });
}

Result<void> HealthAdmin::check_majorities(bool ends_membership) const {
  bool is_hub = false;
  if (auto lock = state_->gate.lock(); lock.is_open()) is_hub = lock.open_access().engine().is_hub();
  const SharedReplica replica(state_);
  return check_other_voters(*replica, is_hub).and_then([&] {
    return check_other_members(*replica, is_hub, ends_membership);
  });
}

void HealthAdmin::end_writes(const NodeName& node) const {
  write_gathered(state_);
  const auto lock = state_->gate.lock();
  if (lock.is_open() && state_->health->transports().size() == 1 &&
      state_->health->transports().contains(node))
    state_->committer.app_gate().handle_stop();
}

void HealthAdmin::report_loss(const Error& why) const {
  state_->log.write_or_print("data ends with this process", why.detail);
}

bool HealthAdmin::look(Departure& departure) const {
  write_gathered(state_);
  CallTurn turn(state_);
  return turn.finish(turn.is_open() && departure.look(parts_for_departure(state_, turn.open_access())));
}

Result<void> HealthAdmin::decide(Departure& departure, std::chrono::milliseconds timeout) const {
  write_gathered(state_);
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.fail(turn.lock().refusal());
  const bool waits = departure.look(parts_for_departure(state_, turn.open_access())) && timeout.count() > 0;
  // Links send only what is on disk (I4). On error, the verdict names what they lack.
  if (waits && turn->committer.gathers())
    static_cast<void>(turn->committer.commit(turn.open_access(), Need::durable));
  turn.finish();
  const auto why_not = [&](const WriteAccess& access) {
    return departure.look(parts_for_departure(state_, access)) ? std::optional(Error{Errc::timeout, {}})
                                                               : std::nullopt;
  };
  // The silence of a hub wakes nobody, so the wait looks again by itself.
  for (auto left = waits ? clamped_timeout(timeout) : std::chrono::milliseconds(0); left.count() > 0;) {
    const auto began = std::chrono::steady_clock::now();
    const Result<void> waited = state_->notifier.wait({nullptr, AwaitedState::Trigger::peers, why_not},
                                                      std::min(left, Departure::silence_max / 2));
    if (waited || waited.error().code != Errc::timeout || Interruption::has_come()) break;
    left -= std::chrono::ceil<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began);
  }
  CallTurn ending(state_);
  if (!ending.is_open()) return ending.fail(ending.lock().refusal());
  return ending.finish(departure.decide(parts_for_departure(state_, ending.open_access())));
}

Result<void> HealthAdmin::prove(Departure& departure, std::chrono::milliseconds timeout) const {
  return decide(departure, timeout).and_then([&] { return departure.verdict(); }).and_then([&] {
    return state_->gathered.take_loss();
  });
}

void HealthAdmin::end(Departure& departure, bool stays) const {
  CallTurn turn(state_);
  if (turn.is_open()) departure.end(parts_for_departure(state_, turn.open_access()), stays);
  turn.finish();
}

}  // namespace syncline
