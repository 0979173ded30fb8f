#include "store/system/fair_lock.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "store/system/spin.h"

namespace syncline {
namespace {

// Lets a writer with many short turns have as much time as one with few long ones.
//
// A node takes the replica's lock about twenty times for one change. If it queued behind all other writers
// each time, a dozen large updates could keep it silent until its peers took it for dead.
//
// Each thread has its own.
class TurnCredit {
 public:
  using Clock = std::chrono::steady_clock;

  // Returns whether the thread may wait for `lock` at the front of the queue. Otherwise it goes to the back.
  // All time since it last got a lock counts as used, so credit doesn't outlast an idle time.
  bool begin_wait(const void* lock, Clock::time_point now, std::size_t waiters) {
    left_ = lock == lock_ ? left_ - (now - since_) : Clock::duration::zero();
    lock_ = lock;
    since_ = now;
    turns_ahead_ = static_cast<int>(waiters) + 1;
    return left_ > Clock::duration::zero();
  }
  // After a wait at the back, the thread gets the average time of the turns before it. Among shorter turns,
  // credit would only cost switches of threads.
  void end_wait(Clock::time_point now) {
    constexpr std::chrono::milliseconds credit_min{5};
    const Clock::duration average = (now - since_) / turns_ahead_;
    if (left_ <= Clock::duration::zero() && average >= credit_min) left_ = average;
    since_ = now;
  }

 private:
  const void* lock_ = nullptr;
  Clock::duration left_{};
  Clock::time_point since_;
  int turns_ahead_ = 1;
};

// The lock is idle while the thread that gets it wakes up. So a thread may keep it for this long before it
// hands it over, or pauses again.
constexpr std::chrono::microseconds turn_min{250};
constexpr std::chrono::milliseconds long_read_min{1};
// Long reads don't rest for writers that have ended.
constexpr std::chrono::milliseconds idle_writers_max{10};

thread_local TurnCredit turn_credit;

}  // namespace

struct FairLock::Waiter {
  // asleep <-> racing: the lock became free, and this waiter tries to take it.
  // asleep, racing -> owner: the lock was handed over.
  enum class State { asleep, racing, owner };

  bool is_read() const { return claims < writing; }
  bool is_long_read() const { return is_read() && (claims & long_time) != 0; }
  // The rule for who may enter.
  bool may_enter(Claims paused) const {
    if ((claims & resuming) != 0) return claims == (resuming | paused);
    return paused == no_claims || (is_read() && (claims & paused) == 0);
  }

  Claims claims = no_claims;
  bool has_lost = false;  // A race for the lock, or its turn in another way. So it needn't race again.
  State state = State::asleep;
  Clock::time_point since = Clock::now();
  std::condition_variable changed;
};

// ---- the queue ----

// Returns the claims, to which charge() may have added one.
FairLock::Claims FairLock::wait_for_turn(Claims claims) {
  const auto wins = [this] { return (state_.load(std::memory_order_relaxed) & locked) == 0 && try_lock(); };
  if ((claims & (long_time | resuming)) == 0 && waiting() == 0 && os::spin_until(wins)) return claims;
  const auto self = std::make_shared<Waiter>();
  std::unique_lock guard(guard_);
  self->claims = claims;
  self->has_lost = claims == writing && turn_credit.begin_wait(this, self->since, queue_.size());
  queue_.insert(self->has_lost ? queue_.begin() : queue_.end(), self);
  ++waiting_;
  while (self->state != Waiter::State::owner) {
    const Clock::time_point now = Clock::now();
    if (take(*self, now)) break;
    if (std::exchange(self->state, Waiter::State::asleep) == Waiter::State::racing) self->has_lost = true;
    self->is_long_read() && now < rest_until_ ? rest(*self, guard, now) : self->changed.wait(guard);
  }
  queue_.erase(std::ranges::find(queue_, self));
  if (--waiting_ > 0) state_.fetch_or(must_wake, std::memory_order_relaxed);
  if (claims == writing) turn_credit.end_wait(Clock::now());
  return self->claims;
}

// Takes the lock if it is free for this waiter. If another thread has it, makes that one call pass_on().
bool FairLock::take(const Waiter& self, Clock::time_point now) {
  if (self.is_long_read())
    if (const auto next = find_next(paused_, now); next == queue_.end() || next->get() != &self) return false;
  if (paused_ != no_claims) return self.may_enter(paused_) && std::exchange(is_vacant_, false);
  unsigned state = state_.load(std::memory_order_relaxed);
  while (!state_.compare_exchange_weak(state, state | ((state & locked) != 0 ? must_wake : locked),
                                       std::memory_order_acquire)) {
  }
  return (state & locked) == 0;
}

// Returns the first waiter that may enter. A long read passes no writer, and doesn't begin during a rest.
FairLock::Queue::iterator FairLock::find_next(Claims paused, Clock::time_point now) {
  bool takes_long_reads = now >= rest_until_;
  return std::ranges::find_if(queue_, [&](const auto& each) {
    takes_long_reads = takes_long_reads && each->is_read();
    return each->may_enter(paused) && (takes_long_reads || !each->is_long_read());
  });
}

// `read` is the read that ends, or null.
void FairLock::pass_on(const Reading* read) {
  std::unique_lock guard(guard_);
  const Clock::time_point now = Clock::now();
  if (read != nullptr && !queue_.empty()) charge(*read, now);
  const auto found = find_next(paused_, now);
  const std::shared_ptr<Waiter> next = found != queue_.end() ? *found : nullptr;
  const bool is_paused = paused_ != no_claims;
  const bool hands_over = next && (is_paused || (next->has_lost && now - next->since >= turn_min));
  is_vacant_ = is_paused && !hands_over;
  // A racing waiter sets `must_wake` again, whether it wins or loses. So does one that ends its rest.
  if (!is_paused && !hands_over) state_.store(0, std::memory_order_release);
  if (!next) return;
  next->state = hands_over ? Waiter::State::owner : Waiter::State::racing;
  guard.unlock();
  next->changed.notify_one();
}

void FairLock::leave_for(absl::FunctionRef<void()> work) {
  ++writers_away_;
  unlock();
  const absl::Cleanup come_back = [this] {
    lock();
    --writers_away_;
  };
  work();
}

// ---- the pause ----

// A guest can't pause without a claim of its own, which tells the ends of the two pauses apart.
bool FairLock::should_pause(Claims claims) {
  if (waiting() == 0) return false;
  const Clock::time_point now = Clock::now();
  if (now < next_pause_) return false;
  const std::lock_guard guard(guard_);
  if ((claims & ~paused_) != 0 && find_next(paused_ | claims, now) != queue_.end()) return true;
  next_pause_ = now + turn_min / 8;
  return false;
}

void FairLock::pause_if_due() {
  if (writer_claims_ != no_claims && should_pause(writer_claims_)) pause(writer_claims_);
}

// The host passes the lock on, and waits for it behind the guests that have come by then.
void FairLock::pause(Claims claims, absl::FunctionRef<void()> work) {
  std::unique_lock guard(guard_);
  const Claims outer = std::exchange(paused_, paused_ | claims);
  const Clock::time_point rest_before = rest_until_;
  state_.fetch_or(must_wake, std::memory_order_relaxed);
  guard.unlock();
  pass_on(nullptr);
  const absl::Cleanup resume = [&] {
    const Clock::time_point began = Clock::now();
    wait_for_turn(resuming | outer | claims);
    const Clock::time_point now = Clock::now();
    guard.lock();
    paused_ = outer;
    // After a long guest, only long reads give way.
    next_pause_ =
        now + std::max<Clock::duration>(turn_min, rest_until_ > rest_before ? turn_min : now - began);
  };
  work();
}

// ---- long reads ----

// Makes long reads rest for as long as `read` has kept a writer or its host waiting. A link takes the lock
// many times for one change, so it isn't enough to let the waiting writers go first.
void FairLock::charge(const Reading& read, Clock::time_point now) {
  const Clock::time_point began =
      read.began_ ? *read.began_ : (*std::ranges::min_element(queue_, {}, &Waiter::since))->since;
  const bool was_long = now - began >= long_read_min;
  if (!was_long && (read.claims_ & long_time) == 0) return;
  const bool was_long_function = was_long && (read.claims_ & app_function) != 0;
  if (was_long_function) {
    functions_long_until_ = std::max(functions_long_until_, now + 8 * (now - began));
    are_functions_long_ = true;
  }
  // A slow read without one of these claims wouldn't rest itself, and so could starve those that do.
  const bool begins_rest = (read.claims_ & (app_function | long_time)) != 0;
  std::stable_partition(queue_.begin(), queue_.end(), [](const auto& each) { return !each->is_read(); });
  for (const auto& each : queue_) {
    if (!each->is_read()) {
      each->has_lost = true;
      if (begins_rest) rest_until_ = std::max(rest_until_, now + (now - std::max(began, each->since)));
    } else if (was_long_function && (each->claims & app_function) != 0) {
      each->claims |= long_time;
    }
    if (each->is_long_read()) each->changed.notify_one();  // It must wake up when the rest ends.
  }
}

// Sleeps for a part of the rest, and ends the rest if no writer has used that time.
void FairLock::rest(Waiter& self, std::unique_lock<std::mutex>& guard, Clock::time_point now) {
  const unsigned writes = writes_;
  const Clock::time_point until = std::min(rest_until_, now + idle_writers_max);
  if (self.changed.wait_until(guard, until) == std::cv_status::no_timeout) return;
  if (writes_ == writes && writers_away_ == 0 && (state_ & locked) == 0)
    rest_until_ = std::min(rest_until_, until);
}

bool FairLock::have_functions_stayed_long() {
  const std::lock_guard guard(guard_);
  return are_functions_long_ = Clock::now() < functions_long_until_;
}

bool FairLock::Reading::prolong() {
  const std::lock_guard guard(lock_.guard_);
  if (is_guest() || !lock_.queue_.empty() || Clock::now() < lock_.rest_until_) return false;
  claims_ |= long_time;
  return true;
}

}  // namespace syncline
