#include <string>
#include <utility>

#include "fmt/core.h"
#include "store/agreed/leases/async_contest.h"
#include "store/agreed/leases/contest.h"
#include "store/agreed/leases/holder.h"
#include "store/agreed/leases/lease_table.h"
#include "store/agreed/leases/seen_leases.h"
#include "store/core/async/shared_replica.h"
#include "store/core/replica_state.h"
#include "store/keyspace.h"
#include "store/lease.h"

namespace syncline {
namespace {

// Lets a contest go on from the last one for its key. Returns what to call if it fails, too.
std::function<void(const LeaseContest&)> continue_contest(LeaseContest& contest, ReplicaGate& gate,
                                                          KeyspaceSlot& slot, std::string_view key) {
  const auto lock = gate.lock();
  if (slot.leases) contest.continue_from(slot.leases->recall(key));
  return [&gate, &slot, life = slot.life(), key = std::string(key)](const LeaseContest& lost) {
    const auto held = gate.lock();
    if (slot.life() != life) return;  // After a drop, the dots of renewals may belong to another order.
    if (!slot.leases) slot.leases = std::make_shared<SeenLeases>();
    slot.leases->remember(key, lost.seen());
  };
}

}  // namespace

Result<Lease> Keyspace::hold(std::string_view key, const Value& value, std::chrono::milliseconds ttl,
                             std::chrono::milliseconds timeout) {
  if (const auto checked = check_lease(*this, ttl); !checked) return tl::unexpected(checked.error());
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  LeaseContest contest(*this, std::string(key), value, ttl);
  const auto after_loss = continue_contest(contest, state_->gate, *slot_, key);
  Result<Lease> lease = contest.win(timeout);
  if (!lease) after_loss(contest);
  return lease;
}

PendingCall Keyspace::hold_async(std::string_view key, const Value& value, std::chrono::milliseconds ttl,
                                 std::chrono::milliseconds timeout, Completion<Lease> done) {
  const Keyspace self = SharedReplica::for_library(*this);
  const Promise<Lease> promise(state_, std::move(done));
  if (!promise.is_open()) return {};
  promise->post([=, key = std::string(key), end = promise->end_after(timeout)] {
    if (const auto checked = check_lease(self, ttl); !checked)
      return promise.finish(tl::unexpected(checked.error()));
    LeaseContest contest(self, key, value, ttl);
    auto after_loss = continue_contest(contest, self.state_->gate, *self.slot_, key);
    std::make_shared<AsyncContest>(promise, self, std::move(contest), end, std::move(after_loss))
        ->wait_until_free();
  });
  return promise.pending();
}

Lease::Lease(std::shared_ptr<LeaseHolder> holder) : holder_(std::move(holder)) {}
Lease::Lease(Lease&&) noexcept = default;
Lease& Lease::operator=(Lease&&) noexcept = default;
Lease::~Lease() = default;

bool Lease::valid() const { return Dependent::find(holder_) && holder_->valid(); }
std::chrono::milliseconds Lease::valid_for() const {
  return Dependent::find(holder_) ? holder_->valid_for() : std::chrono::milliseconds(0);
}
std::uint64_t Lease::fence() const { return holder_ ? holder_->fence() : 0; }
void Lease::require(Update& tx) const {
  if (!Dependent::find(holder_))
    return tx.fail({Errc::closed, "the lease was moved, abandoned or inherited: call hold() again"});
  if (fence_of(tx, holder_->key()) == holder_->fence()) return;
  tx.fail({Errc::aborted, fmt::format("the lease of \"{}\" was lost: call hold() again", holder_->key())});
}
void Lease::on_lost(std::function<void()> notify) {
  if (const auto holder = Dependent::find(holder_)) holder->on_lost(std::move(notify));
}

void Lease::abandon() {
  if (holder_) holder_->keep_key();
  holder_.reset();
}

}  // namespace syncline
