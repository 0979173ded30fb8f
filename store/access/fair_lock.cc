#include "store/access/fair_lock.h"

#include <algorithm>
#include <limits>

#include "absl/cleanup/cleanup.h"

namespace syncline {
namespace {

// The lock is idle while the thread that gets it wakes up. So handing it over each time would be slow.
constexpr std::chrono::microseconds hand_over_after{250};
constexpr std::chrono::milliseconds work_between_pauses{1};

}  // namespace

struct FairLock::Waiter {
  // asleep <-> racing: the lock became free, and the first waiter tries to take it.
  // asleep -> owner: the lock was handed over.
  // asleep, racing -> borrower: the lock was lent.
  // asleep, racing -> guest: a long read has paused.
  enum class State { asleep, racing, owner, borrower, guest };

  bool may_borrow = false;
  Rank rank = Rank::of_library;
  bool has_lost = false;
  State state = State::asleep;
  std::chrono::steady_clock::time_point since = std::chrono::steady_clock::now();
  std::condition_variable changed;
};

FairLock::Turn FairLock::wait_for_turn(bool may_borrow, Rank rank) {
  std::unique_lock guard(guard_);
  if (may_borrow && loans_left_ > 0 && !is_borrowed_) {
    --loans_left_;
    is_borrowed_ = true;
    return Turn::borrowed;
  }
  if (take_or_mark()) return Turn::after_waiting;
  const auto self = queue_.emplace_back(std::make_shared<Waiter>());
  self->may_borrow = may_borrow;
  self->rank = rank;
  std::atomic<unsigned>& of_rank = waiting_[static_cast<std::size_t>(rank)];
  ++of_rank;
  const absl::Cleanup stop_waiting = [&of_rank] { --of_rank; };
  for (;;) {
    self->changed.wait(guard, [&] { return self->state != Waiter::State::asleep; });
    if (self->state == Waiter::State::owner) return Turn::after_waiting;
    if (self->state == Waiter::State::borrower) return Turn::borrowed;
    if (self->state == Waiter::State::guest) return Turn::as_guest;
    if (take_or_mark()) break;
    self->state = Waiter::State::asleep;
    self->has_lost = true;
  }
  queue_.pop_front();
  if (!queue_.empty()) state_.fetch_or(must_wake, std::memory_order_relaxed);
  return Turn::after_waiting;
}

// Takes the lock if it is free. Otherwise makes its holder look at the queue, and returns false.
bool FairLock::take_or_mark() {
  unsigned state = state_.load(std::memory_order_relaxed);
  while (!state_.compare_exchange_weak(state, state | ((state & locked) != 0 ? must_wake : locked),
                                       std::memory_order_acquire)) {
  }
  return (state & locked) == 0;
}

void FairLock::pass_on() {
  std::unique_lock guard(guard_);
  // A racing waiter sets `must_wake` again, whether it wins or loses.
  if (queue_.empty() || queue_.front()->state == Waiter::State::racing) {
    state_.store(0, std::memory_order_release);
    return;
  }
  const std::shared_ptr<Waiter> first = queue_.front();
  if (first->has_lost && std::chrono::steady_clock::now() - first->since >= hand_over_after) {
    first->state = Waiter::State::owner;
    queue_.pop_front();
    state_.store(queue_.empty() ? locked : locked | must_wake, std::memory_order_relaxed);
  } else {
    first->state = Waiter::State::racing;
    state_.store(0, std::memory_order_release);
  }
  guard.unlock();
  first->changed.notify_one();
}

void FairLock::leave_for(absl::FunctionRef<void()> work) {
  unlock();
  const absl::Cleanup come_back = [this] { lock(); };
  work();
}

std::size_t FairLock::waiting() const {
  const std::lock_guard guard(guard_);
  return queue_.size();
}

// ---- loans ----

void FairLock::lend_for(absl::FunctionRef<void()> work) {
  {
    const std::lock_guard guard(guard_);
    loans_left_ = std::numeric_limits<std::size_t>::max();
    lend_to_next();
  }
  const absl::Cleanup end_loan = [this] {
    std::unique_lock guard(guard_);
    loans_left_ = 0;
    take_back(guard);
  };
  work();
}

void FairLock::let_readers_in() {
  if (std::chrono::steady_clock::now() - paused_at_ >= work_between_pauses) {
    std::unique_lock guard(guard_);
    loans_left_ = static_cast<std::size_t>(
        std::count_if(queue_.begin(), queue_.end(), [](const auto& each) { return each->may_borrow; }));
    lend_to_next();
    take_back(guard);
    paused_at_ = std::chrono::steady_clock::now();
  }
  steps_to_pause_ = steps_between_pauses;
}

void FairLock::lend_to_next() {
  if (loans_left_ == 0) return;
  const auto next =
      std::find_if(queue_.begin(), queue_.end(), [](const auto& each) { return each->may_borrow; });
  if (next == queue_.end()) return;
  --loans_left_;
  is_borrowed_ = true;
  (*next)->state = Waiter::State::borrower;
  (*next)->changed.notify_one();
  queue_.erase(next);
}

void FairLock::let_guests_in(Rank host) {
  std::unique_lock guard(guard_);
  const auto is_guest = [&](const auto& each) {
    return each->rank < host && (each->may_borrow || !is_borrowed_);
  };
  for (auto left = std::count_if(queue_.begin(), queue_.end(), is_guest); left > 0; --left) {
    const auto next = std::find_if(queue_.begin(), queue_.end(), is_guest);
    if (next == queue_.end()) break;
    (*next)->state = Waiter::State::guest;
    (*next)->changed.notify_one();
    queue_.erase(next);
    const std::size_t before = guests_++;
    returned_.wait(guard, [&] { return guests_ == before; });
  }
  // The racing waiter, which would have set this, may have become a guest.
  if (!queue_.empty()) state_.fetch_or(must_wake, std::memory_order_relaxed);
}

void FairLock::give_back(Turn turn) {
  const std::lock_guard guard(guard_);
  if (turn == Turn::as_guest) {
    --guests_;
    return returned_.notify_all();
  }
  is_borrowed_ = false;
  lend_to_next();
  if (!is_borrowed_) returned_.notify_one();
}

void FairLock::take_back(std::unique_lock<std::mutex>& guard) {
  returned_.wait(guard, [this] { return !is_borrowed_; });
  loans_left_ = 0;  // A reader that came in as a borrower's guest hasn't used its loan.
  // The racing waiter, which would have set this, may have become a borrower.
  if (!queue_.empty()) state_.fetch_or(must_wake, std::memory_order_relaxed);
}

}  // namespace syncline
