// Lets a writer with many short turns have as much time as one with few long ones.
//
// A node takes the replica's lock about twenty times for one change. If it queued behind all other writers
// each time, a dozen large updates could keep it silent until its peers took it for dead.
//
// Internal to store/. Each thread has its own.
#pragma once

#include <chrono>
#include <cstddef>

namespace syncline {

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

}  // namespace syncline
