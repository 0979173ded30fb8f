#include "store/agreed/leases/holder.h"

#include <algorithm>
#include <utility>

#include "store/agreed/leases/expired_leases.h"
#include "store/agreed/leases/lease_table.h"
#include "store/core/dependents/network_event.h"

namespace syncline {

using std::chrono::milliseconds;

LeaseHolder::LeaseHolder(const SharedReplica& its_replica, Keyspace keyspace, std::string key,
                         std::uint64_t fence, HeldTerm term, LeaseClock clock)
    : Dependent(its_replica, "the lease"),
      keyspace_(std::move(keyspace)),
      key_(std::move(key)),
      fence_(fence),
      clock_(std::move(clock)),
      patience_(term.ttl() / 3),
      term_(term) {}

Result<void> LeaseHolder::start() {
  return start_thread(thread_, "sl-lease", [this] {
    run();
    lose();
  });
}

void LeaseHolder::handle_close() {
  if (replica().has_executor()) lose();  // A closed replica gives its executor no more work.
  const std::lock_guard lock(mutex_);
  if (state_ == State::held) state_ = State::lost;
  changed_.notify_all();
}

void LeaseHolder::shut_down() {
  {
    const std::lock_guard lock(mutex_);
    if (state_ == State::held) state_ = State::released;
  }
  changed_.notify_all();
  gate_->end();
  // The answers of the voters may need this very thread.
  const bool may_wait = !NetworkEvent::is_running_here();
  if (may_wait) thread_.wait();
  if (keeps_key_) return;
  const auto release = [key = key_, fence = fence_](Update& tx) {
    if (fence_of(tx, key) != fence) return tx.abort();
    free_key(tx, key);
  };
  // If this fails, others take the key when its time is over.
  if (may_wait) return static_cast<void>(keyspace_.agree(release, patience_));
  keyspace_.agree_async(release, patience_, [](const auto&) {});
}

bool LeaseHolder::valid() const {
  const std::lock_guard lock(mutex_);
  return state_ == State::held && !term_.is_over(clock_());
}

std::chrono::milliseconds LeaseHolder::valid_for() const {
  constexpr std::chrono::milliseconds over{0};
  const std::lock_guard lock(mutex_);
  return state_ == State::held ? std::max(term_.end() - clock_(), over) : over;
}

void LeaseHolder::on_lost(std::function<void()> notify) {
  when_lost([this, notify = std::move(notify)] {
    if (notify) gate_->notify("on_lost", notify);
  });
}

void LeaseHolder::on_lost_promptly(Lease& lease, std::function<void()> notify) {
  lease.holder_->when_lost(std::move(notify));
}

void LeaseHolder::when_lost(std::function<void()> notify) {
  {
    const std::lock_guard lock(mutex_);
    notify_.swap(notify);
    if (state_ != State::lost) return;
    notify = std::exchange(notify_, nullptr);
  }
  notify();
}

void LeaseHolder::run() {
  ExpiredLeases expired(clock_);
  milliseconds next = term_.next_renewal();
  while (wait_until(next)) {
    const Result<void> renewed = renew();
    if (renewed) {
      next = term_.next_renewal();
      expired.free(keyspace_, next - clock_());
    } else if (renewed.error().code == Errc::aborted || renewed.error().code == Errc::closed ||
               term_.is_over(clock_())) {
      return;
    } else {
      next = std::min(clock_() + patience_ / 10, term_.end());
    }
  }
}

// Returns false if the lease was released or lost.
bool LeaseHolder::wait_until(milliseconds time) {
  std::unique_lock lock(mutex_);
  // While the machine sleeps, the wait makes no progress. So a lost lease is reported late, but valid()
  // knows.
  changed_.wait_for(lock, std::max(time - clock_(), milliseconds(0)),
                    [this] { return state_ != State::held; });
  return state_ == State::held;
}

Result<void> LeaseHolder::renew() {
  const milliseconds left = term_.end() - clock_();
  if (left <= milliseconds(0)) return failure(Errc::timeout, "the machine slept");
  const auto sent = agree_timed(
      keyspace_,
      [&](Update& tx) {
        if (fence_of(tx, key_) != fence_) return tx.abort();
        renew_key(tx, key_, term_.ttl());
      },
      std::min(patience_, left), clock_);
  if (!sent) return tl::unexpected(sent.error());
  const std::lock_guard lock(mutex_);
  if (term_.is_over(clock_())) return failure(Errc::timeout, "the voters answered too late");
  term_.renew(*sent);
  return {};
}

void LeaseHolder::lose() {
  std::function<void()> notify;
  {
    const std::lock_guard lock(mutex_);
    if (state_ == State::released) return;
    state_ = State::lost;
    notify = std::exchange(notify_, nullptr);
  }
  if (notify) notify();
}

}  // namespace syncline
