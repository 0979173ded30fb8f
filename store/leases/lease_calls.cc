#include <string>
#include <utility>

#include "fmt/core.h"
#include "store/keyspace.h"
#include "store/lease.h"
#include "store/leases/contest.h"
#include "store/leases/holder.h"
#include "store/leases/lease_table.h"
#include "store/replica/replica_state.h"

namespace syncline {

Result<Lease> Keyspace::hold(std::string_view key, const Value& value, std::chrono::milliseconds ttl,
                             std::chrono::milliseconds timeout) {
  if (const auto checked = check_lease(*this, ttl); !checked) return tl::unexpected(checked.error());
  if (state_->gate.is_inside()) return tl::unexpected(inside_error());
  LeaseContest contest(*this, std::string(key), value, ttl);
  UpdateTokens::Life life = 0;
  {
    const auto lock = state_->gate.lock();
    life = slot_->life();
    if (slot_->leases) contest.continue_from(slot_->leases->recall(key));
  }
  Result<Lease> lease = contest.win(timeout);
  if (lease) return lease;
  const auto lock = state_->gate.lock();
  if (slot_->life() != life) return lease;  // After a drop, the dots of renewals may belong to another order.
  if (!slot_->leases) slot_->leases = std::make_unique<SeenLeases>();
  slot_->leases->remember(key, contest.seen());
  return lease;
}

Lease::Lease(std::shared_ptr<LeaseHolder> holder) : holder_(std::move(holder)) {}
Lease::Lease(Lease&&) noexcept = default;
Lease& Lease::operator=(Lease&& other) noexcept {
  if (this != &other && holder_ != nullptr) holder_->stop();
  holder_ = std::move(other.holder_);
  return *this;
}
Lease::~Lease() {
  if (holder_ != nullptr) holder_->stop();
}

bool Lease::valid() const { return holder_->valid(); }
std::chrono::milliseconds Lease::valid_for() const { return holder_->valid_for(); }
std::uint64_t Lease::fence() const { return holder_->fence(); }
void Lease::require(Update& tx) const {
  if (fence_of(tx, holder_->key()) == holder_->fence()) return;
  tx.fail({Errc::aborted, fmt::format("the lease of \"{}\" was lost: call hold() again", holder_->key())});
}
void Lease::on_lost(std::function<void()> notify) { holder_->on_lost(std::move(notify)); }

void Lease::abandon() { std::exchange(holder_, nullptr)->stop_renewing(); }

}  // namespace syncline
