#include "store/leases/holder.h"

#include <algorithm>
#include <utility>

#include "store/leases/expired_leases.h"
#include "store/leases/lease_table.h"

namespace syncline {

using std::chrono::milliseconds;

LeaseHolder::LeaseHolder(Keyspace keyspace, std::string key, std::uint64_t fence, HeldTerm term,
                         LeaseClock clock)
    : keyspace_(std::move(keyspace)),
      key_(std::move(key)),
      fence_(fence),
      clock_(std::move(clock)),
      patience_(term.ttl() / 3),
      term_(term) {}

void LeaseHolder::start(const std::shared_ptr<LeaseHolder>& self) {
  self->thread_ = std::thread([self] { self->run(); });
}

void LeaseHolder::stop_renewing() {
  {
    const std::lock_guard lock(mutex_);
    if (state_ == State::held) state_ = State::released;
  }
  changed_.notify_all();
  if (thread_.get_id() == std::this_thread::get_id()) {
    thread_.detach();
  } else if (thread_.joinable()) {
    thread_.join();
  }
}

void LeaseHolder::stop() {
  stop_renewing();
  // If this fails, others take the key when its time is over.
  static_cast<void>(keyspace_.agree(
      [&](Update& tx) {
        if (fence_of(tx, key_) != fence_) return tx.abort();
        free_key(tx, key_);
      },
      patience_));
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
  {
    const std::lock_guard lock(mutex_);
    if (state_ != State::lost) {
      notify_ = std::move(notify);
      return;
    }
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
      return lose();
    } else {
      next = std::min(clock_() + patience_ / 10, term_.end());
    }
  }
}

// Returns false if the lease was released.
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
    if (state_ != State::held) return;
    state_ = State::lost;
    notify = std::exchange(notify_, nullptr);
  }
  if (notify) notify();
}

}  // namespace syncline
