// Fresh reads: waits until this replica has what a majority of the members has.
#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "fmt/core.h"
#include "store/keyspace.h"
#include "store/agreed/ordering.h"
#include "store/quorum/majority_round.h"
#include "store/quorum/member_watch.h"
#include "store/replica/polled_call.h"
#include "store/replica/replica_state.h"
#include "sync/agreed/names.h"

namespace syncline {
namespace {

// The questions of one call. They begin again if the members change. Use it under the replica's lock.
class FreshRead {
 public:
  // Asks the members that count for `subject` about `keyspace`. The two differ if `subject` isn't here.
  FreshRead(ReplicaState& state, std::string_view keyspace, std::string_view subject)
      : state_(&state), keyspace_(keyspace), subject_(subject) {}

  // Asks the members. Returns why a read wouldn't be fresh yet, or nothing. Only `timeout` may pass.
  std::optional<Error> why_not() {
    const auto has_changed = members_.look(state_->members, *state_->engine);
    if (!has_changed) return has_changed.error();
    if (members_.all().empty())
      return Error{Errc::invalid_argument,
                   "there are no members to ask: add some with Replica::add_member()"};
    state_->recovery.tend(*state_, nullptr);
    if (*has_changed || !round_) {
      std::vector<Member> members = members_.of(subject_);
      if (members.empty())
        return Error{Errc::invalid_argument,
                     fmt::format("no member holds the keyspace \"{}\": add one that does", subject_)};
      round_ = std::make_unique<MajorityRound>(*state_, keyspace_, std::move(members),
                                               MajorityRound::Unlisted::no_answer, subject_);
    }
    const Version version = readable_version();
    // The list of members in an older copy may be too short, so the store must catch up there first.
    const bool knows_members =
        !members_.has_self() || state_->engine->doubts().extent() != Doubts::Extent::everything;
    if (round_->is_within(version) && knows_members) return std::nullopt;
    return Error{Errc::timeout, round_->shortfall(version)};
  }
  bool is_listed(std::string_view keyspace) const { return members_.know_of(state_->links, keyspace); }

 private:
  Version readable_version() const {
    const PersistedView view(*state_->engine, !state_->schedule.gathers());
    return state_->engine->version(*state_->engine->find_keyspace(keyspace_));
  }

  ReplicaState* state_;
  std::string keyspace_;
  std::string subject_;
  MemberWatch members_;
  std::unique_ptr<MajorityRound> round_;
};

using FreshDeadline = std::chrono::steady_clock::time_point;

FreshDeadline fresh_deadline(std::chrono::milliseconds timeout) {
  constexpr std::chrono::milliseconds longest = std::chrono::hours(24 * 365 * 100);  // Longer ones overflow.
  return std::chrono::steady_clock::now() + std::clamp(timeout, std::chrono::milliseconds(0), longest);
}

// Calls `why_not` with the questions about a keyspace until it returns nothing, or an error other than
// `timeout`.
Result<void> wait_for_members(const std::shared_ptr<ReplicaState>& state, std::string_view keyspace,
                              std::string_view subject, FreshDeadline deadline,
                              absl::FunctionRef<std::optional<Error>(FreshRead&)> why_not) {
  if (state->mutex.is_inside()) return tl::unexpected(inside_error());
  auto lock = state->mutex.lock();
  auto read = std::make_unique<FreshRead>(*state, keyspace, subject);
  std::optional<Error> reason;
  for (bool is_late = false;;) {
    reason = state->closed() ? Error{Errc::closed, "the replica was closed"} : why_not(*read);
    if (!reason || reason->code != Errc::timeout || is_late) break;
    // Waking links releases the lock, so look again.
    if (state->links.wake(lock, nullptr, state->log)) continue;
    is_late = !state->mutex.wait_for_change(lock, deadline);
  }
  read.reset();  // On a device, this withdraws the questions to its hub, which should hear of it at once.
  const auto is_to_hub = [](const auto& link) { return link->session && link->session->is_to_active_hub(); };
  if (std::any_of(state->links.all().begin(), state->links.all().end(), is_to_hub))
    state->links.wake(lock, nullptr, state->log);
  return reason ? tl::unexpected(*reason) : Result<void>();
}

// Returns why it isn't sure yet whether there is such a keyspace, or nothing. A member lists its keyspaces
// before it answers about the list of members.
std::optional<Error> why_unknown(ReplicaState& state, FreshRead& of_list, std::string_view name) {
  if (state.engine->find_keyspace(name) != nullptr) return std::nullopt;
  std::optional<Error> reason = of_list.why_not();
  if (of_list.is_listed(name)) {
    return Error{state.engine->holds(name) ? Errc::timeout : Errc::invalid_argument,
                 fmt::format("a member has the keyspace \"{}\", but this replica doesn't hold it: read it on "
                             "that member, or let this replica hold it",
                             name)};
  }
  if (reason && reason->code == Errc::invalid_argument && is_agreed(name)) {
    return Error{Errc::timeout,
                 fmt::format("keyspace \"{}\" hasn't arrived here: connect to a replica that has "
                             "it, or found it",
                             name)};
  }
  return reason;
}

class PolledCatchUp final : public PolledCall<void> {
 public:
  PolledCatchUp(std::shared_ptr<ReplicaState> replica, KeyspaceSlot& slot, Millis timeout)
      : PolledCall(std::move(replica), timeout),
        slot_(&slot),
        read_(std::in_place, *state(), slot.name, slot.name) {}
  ~PolledCatchUp() override {
    if (!read_) return;
    Turn turn(state());
    read_.reset();
    turn.finish();
  }

 private:
  std::optional<Result<void>> step(Millis now) override {
    Turn turn(state());
    const auto reason = turn->find(*slot_) == nullptr ? slot_->problem : read_->why_not();
    const bool is_open = reason && reason->code == Errc::timeout && now < end();
    if (!is_open) read_.reset();
    turn.finish();
    if (is_open) return std::nullopt;
    return reason ? Result<void>(tl::unexpected(*reason)) : Result<void>();
  }

  KeyspaceSlot* slot_;
  std::optional<FreshRead> read_;  // Ends under the lock, because it withdraws its questions then.
};

// Catches up in an agreed keyspace, by a change that writes nothing.
class PolledEmptyChange final : public Polled<void> {
 public:
  PolledEmptyChange(Keyspace keyspace, std::chrono::milliseconds timeout)
      : change_(keyspace.begin_agree([](Update&) {}, timeout)) {}

  std::optional<Result<void>> poll() override {
    const auto agreed = change_->poll();
    if (!agreed) return std::nullopt;
    return *agreed ? Result<void>() : tl::unexpected(agreed->error());
  }
  std::chrono::milliseconds deadline() const override { return change_->deadline(); }

 private:
  std::unique_ptr<Polled<Version>> change_;
};

}  // namespace

Result<void> Keyspace::catch_up(std::chrono::milliseconds timeout) const {
  if (const auto outside = find_outside(*state_, slot_->name))
    return Ordering(state_, *slot_, outside, timeout).catch_up();
  if (is_agreed(slot_->name)) {
    // Members may not know the last decision yet. The voters put a change that writes nothing after it.
    const auto agreed = Keyspace(*this).agree([](Update&) {}, timeout);
    return agreed ? Result<void>() : tl::unexpected(agreed.error());
  }
  return wait_for_members(state_, slot_->name, slot_->name, fresh_deadline(timeout), [this](FreshRead& read) {
    return state_->find(*slot_) == nullptr ? slot_->problem : read.why_not();
  });
}

std::unique_ptr<Polled<void>> Keyspace::begin_catch_up(std::chrono::milliseconds timeout) const {
  if (is_agreed(slot_->name)) return std::make_unique<PolledEmptyChange>(*this, timeout);
  return std::make_unique<PolledCatchUp>(state_, *slot_, timeout);
}

Result<std::optional<Keyspace>> Replica::catch_up(std::string_view name, std::chrono::milliseconds timeout) {
  const FreshDeadline deadline = fresh_deadline(timeout);
  const Result<void> asked =
      wait_for_members(state_, members_keyspace, name, deadline,
                       [&](FreshRead& of_list) { return why_unknown(*state_, of_list, name); });
  if (!asked) return tl::unexpected(asked.error());
  std::optional<Keyspace> found = find_keyspace(name);
  if (!found) return found;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
  if (const auto done = found->catch_up(std::max(left, std::chrono::milliseconds(0))); !done)
    return tl::unexpected(done.error());
  return found;
}

}  // namespace syncline
