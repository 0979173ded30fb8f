// The calls for agreed keyspaces. Each goes to the voters, or to the system outside that keeps the order.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "fmt/core.h"
#include "store/agreed/agreeing.h"
#include "store/agreed/ordering.h"
#include "store/agreed/voter_facts.h"
#include "store/core/keyspaces/polled_call.h"
#include "store/core/replica_state.h"
#include "store/members/quorums.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

Error ephemeral_voter_error() {
  return {Errc::invalid_argument,
          "an ephemeral node can't vote, because its votes would end with its process: choose a lasting hub"};
}

using std::chrono::milliseconds;
using std::chrono::steady_clock;

Agreeing ask_voters(const std::shared_ptr<ReplicaState>& state, KeyspaceSlot& slot, Agreeing::Copy copy) {
  return {turns_of(state), state->committer, state->agreements, state->links, slot, copy};
}

Ordering ask_outside(const std::shared_ptr<ReplicaState>& state, KeyspaceSlot& slot,
                     std::shared_ptr<OutsideOrder> outside, milliseconds timeout) {
  return {turns_of(state),    state->committer, state->agreements, state->links, slot,
          std::move(outside), timeout};
}

// Commits what the council wrote, and sends it.
Result<void> spread(WriteAccess access, Committer& committer, Links& links) {
  Result<void> stored = committer.commit(std::move(access), Need::durable).stored;
  links.wake_later();
  return stored;
}

// Returns the voter that this store is, or was before it lost its proof.
Result<ActorId> own_voter(const WriteAccess& access, const Agreements& agreements, const ScrubbedFile& file,
                          std::string_view name) {
  if (const auto present = present_voter(access, agreements, name)) return *present;
  const auto former = former_voter(access, agreements, file, name);
  if (!former) return tl::unexpected(former.error());
  if (*former) return **former;
  return failure(Errc::denied,
                 fmt::format("this store wasn't a voter of \"{}\": call set_voters() on one", name));
}

class PolledAgree final : public PolledCall {
 public:
  PolledAgree(std::shared_ptr<Turns> replica, const Agreements& agreements, Keyspace keyspace,
              Agreeing agreeing, std::function<void(Update&)> write, std::shared_ptr<Version> version,
              Millis timeout)
      : PolledCall(std::move(replica), timeout),
        agreements_(agreements),
        keyspace_(std::move(keyspace)),
        agreeing_(std::move(agreeing)),
        write_(std::move(write)),
        version_(std::move(version)) {}
  ~PolledAgree() override { agreeing_.give_up(); }

 private:
  std::optional<Result<void>> step(Millis now) override {
    if (find_outside(turns()->gate(), agreements_, keyspace_.name()))
      return Result<void>(failure(
          Errc::unsupported,
          fmt::format("a system outside keeps the order of keyspace \"{}\": call agree() or catch_up()",
                      keyspace_.name())));
    const auto clock = [now] { return Agreeing::Instant(now); };
    const auto make = [this](const WriteAccess& access) { return agreeing_.run(access, write_); };
    auto decided = agreeing_.advance(make, {clock, end(), false});
    if (decided && *decided) *version_ = keyspace_.version();
    return decided;
  }
  Millis next_step() const override { return std::chrono::ceil<Millis>(agreeing_.next_look()); }

  const Agreements& agreements_;
  Keyspace keyspace_;
  Agreeing agreeing_;
  std::function<void(Update&)> write_;
  std::shared_ptr<Version> version_;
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
  if (const auto outside = find_outside(state_->gate, state_->agreements, slot_->name))
    return ask_outside(state_, *slot_, outside, timeout).catch_up();
  if (is_agreed(slot_->name)) {
    // Members may not know the last decision yet. The voters put a change that writes nothing after it.
    const auto agreed = Keyspace(*this).agree([](Update&) {}, timeout);
    return agreed ? Result<void>() : tl::unexpected(agreed.error());
  }
  return state_->notifier.wait(state_->quorums.fresh_read(*slot_), timeout);
}

std::unique_ptr<Polled<void>> Keyspace::begin_catch_up(std::chrono::milliseconds timeout) const {
  if (is_agreed(slot_->name)) return std::make_unique<PolledEmptyChange>(*this, timeout);
  return begin_polled<void>(turns_of(state_), {state_->quorums.fresh_read(*slot_)}, timeout);
}

Result<Version> Keyspace::agree(absl::FunctionRef<void(Update&)> write, milliseconds timeout) {
  const Keyspace self = *this;  // A watcher may destroy this handle.
  Agreeing agreeing = ask_voters(state_, *slot_, Agreeing::Copy::stale);
  const auto make = [&](const WriteAccess& held) { return agreeing.run(held, write); };
  const auto outside = find_outside(state_->gate, state_->agreements, slot_->name);
  const Result<void> decided =
      outside ? ask_outside(state_, *slot_, outside, timeout).agree(write) : agreeing.decide(make, timeout);
  return decided ? Result<Version>(self.version()) : tl::unexpected(decided.error());
}

std::unique_ptr<Polled<Version>> Keyspace::begin_agree(std::function<void(Update&)> write,
                                                       milliseconds timeout) {
  const AwaitedValue<Version> agreed;
  return std::make_unique<PolledHandle<Version>>(
      std::make_shared<PolledAgree>(turns_of(state_), state_->agreements, *this,
                                    ask_voters(state_, *slot_, Agreeing::Copy::stale), std::move(write),
                                    agreed.value, timeout),
      agreed);
}

// ---- voters ----

Result<void> Replica::found(std::string_view keyspace) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.fail(turn.lock().refusal());
  WriteAccess access = turn.open_access();
  if (const auto refused = turn->committer.refusal(access)) return turn.fail(*refused);
  if (access.engine().is_ephemeral()) return turn.fail(ephemeral_voter_error());
  const Result<void> founded = turn->agreements.council(access).found(keyspace, access.now());
  const Result<void> stored = spread(std::move(access), turn->committer, turn->links);
  return turn.finish(founded ? stored : founded);
}

Result<ActorId> Replica::voter_id(std::string_view keyspace) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.fail(turn.lock().refusal());
  WriteAccess access = turn.open_access();
  if (const auto refused = turn->committer.refusal(access)) return turn.fail(*refused);
  if (access.engine().is_ephemeral()) return turn.fail(ephemeral_voter_error());
  auto id = turn->agreements.council(access).voter(keyspace, access.now());
  const Result<void> stored = spread(std::move(access), turn->committer, turn->links);
  return turn.finish(stored ? std::move(id) : Result<ActorId>(tl::unexpected(stored.error())));
}

Result<void> Replica::vouch(std::string_view keyspace) {
  if (const auto checked = check_agreed(keyspace); !checked) return checked;
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.fail(turn.lock().refusal());
  WriteAccess access = turn.open_access();
  if (const auto refused = turn->committer.refusal(access)) return turn.fail(*refused);
  if (access.engine().is_ephemeral()) return turn.fail(ephemeral_voter_error());
  const auto voter = own_voter(access, turn->agreements, turn->file, keyspace);
  if (!voter) return turn.fail(voter.error());
  const Result<void> taken = turn->agreements.council(access).vote_as(keyspace, *voter, access.now());
  return turn.finish(taken ? spread(std::move(access), turn->committer, turn->links) : taken);
}

std::vector<ActorId> Replica::voters(std::string_view keyspace) const {
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  return !access ? std::vector<ActorId>() : state_->agreements.council(*access).voters(keyspace);
}

Result<void> Replica::set_voters(std::string_view name, const std::vector<ActorId>& voters,
                                 milliseconds timeout) {
  if (const auto checked = check_agreed(name); !checked) return checked;
  {
    auto lock = state_->gate.lock();
    const auto access = lock.access();
    if (!access) return tl::unexpected(access.error());
    if (auto checked = check_has_voters(state_->agreements.council(*access), name); !checked) return checked;
    // The votes of a replica with another order must never count here. After a recovery they can't,
    // because they are about other positions.
    if (state_->links.has_rival_order(name) &&
        state_->agreements.council(*access).position(name) < Council::recovered_position_min)
      return failure(Errc::invalid_argument,
                     fmt::format("\"{}\" was founded twice: first call Replica::rejoin() or run `syncline "
                                 "rejoin` where the wrong order is",
                                 name));
  }
  // The first sign of a new voter may still be on its way.
  const auto why_not = [&](const WriteAccess& held) -> std::optional<Error> {
    const auto known = state_->agreements.council(held).check_known(name, voters);
    return known ? std::nullopt : std::optional(known.error());
  };
  const Keyspace votes = keyspace(votes_about(name));
  if (auto known =
          state_->notifier.wait({votes.slot_, AwaitedState::Trigger::peers, why_not, Errc::no_peer}, timeout);
      !known)
    return known;
  Keyspace agreed = keyspace(name);
  const auto make = [&](const WriteAccess& held) {
    return state_->agreements.council(held).ask_for_voters(name, voters, held.now());
  };
  auto replaced = ask_voters(state_, *agreed.slot_, Agreeing::Copy::trusted).decide(make, timeout);
  if (!replaced) return replaced;
  // The new voters decide this one, and each stores all earlier changes with its vote.
  const Result<void> stored = agreed.catch_up(timeout);
  return stored ? stored : uncertain(stored.error());
}

// ---- orders outside ----

Result<void> Replica::found(std::string_view name, std::shared_ptr<Order> order, milliseconds timeout) {
  if (!order) return failure(Errc::invalid_argument, "the order is null: pass one, such as a MemoryOrder");
  if (const auto checked = check_agreed(name); !checked) return checked;
  if (state_->gate.is_barred() || state_->gate.is_closed()) return tl::unexpected(state_->gate.refusal());
  Keyspace agreed = keyspace(name);
  const auto outside = std::make_shared<OutsideOrder>(order);
  const auto founded = ask_outside(state_, *agreed.slot_, outside, timeout).found();
  return founded ? use_order(name, std::move(order)) : founded;
}

Result<void> Replica::use_order(std::string_view name, std::shared_ptr<Order> order) {
  if (!order) return failure(Errc::invalid_argument, "the order is null: pass one, such as a MemoryOrder");
  if (const auto checked = check_agreed(name); !checked) return checked;
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  if (!access) return tl::unexpected(closed_error());
  if (!state_->agreements.council(*access).voters(name).empty())
    return failure(Errc::invalid_argument,
                   fmt::format("the voters of \"{}\" keep its order, and it can't get another one", name));
  state_->agreements.use_outside(name, std::make_shared<OutsideOrder>(std::move(order)));
  return {};
}

Result<std::uint64_t> Replica::trim_order(std::string_view name, milliseconds timeout) {
  if (state_->gate.is_barred() || state_->gate.is_closed()) return tl::unexpected(state_->gate.refusal());
  Keyspace agreed = keyspace(name);
  const auto outside = find_outside(state_->gate, state_->agreements, name);
  if (!outside)
    return failure(Errc::invalid_argument,
                   fmt::format("this replica has no order for \"{}\": call use_order() first", name));
  const auto end = steady_clock::now() + std::min(timeout, milliseconds(std::chrono::hours(24 * 365)));
  Version here;
  std::uint64_t decided = 0;
  {
    auto lock = state_->gate.lock();
    const auto access = lock.access();
    if (const auto place = access ? state_->agreements.council(*access).outside(name) : std::nullopt) {
      decided = place->decided;
      here = access->engine().version(*access->engine().find_keyspace(name));
    }
  }
  if (const auto stable = agreed.wait_stable(here, timeout); !stable) return tl::unexpected(stable.error());
  const auto left = std::chrono::duration_cast<milliseconds>(end - steady_clock::now());
  return ask_outside(state_, *agreed.slot_, outside, std::max(left, milliseconds(1))).trim(decided);
}

}  // namespace syncline
