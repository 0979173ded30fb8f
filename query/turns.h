// A lock that threads get in the order of their arrival.
//
// Internal to query/.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <utility>

#include "query/guard.h"

namespace syncline::querying {

class Turns {
 public:
  void lock() { lock_unless(std::atomic<bool>(false), std::chrono::milliseconds::max()); }

  // Like lock(), but returns false if `is_hopeless` is set when `patience` is over, or some time later.
  bool lock_unless(const std::atomic<bool>& is_hopeless, std::chrono::milliseconds patience) {
    std::unique_lock lock(mutex_);
    if (!std::exchange(is_taken_, true)) return true;
    Waiter waiter;
    waiters_.push_back(&waiter);
    const auto has_turn = [&waiter] { return waiter.has_turn; };
    for (auto end = end_of_wait(patience); !waiter.woken.wait_until(lock, end, has_turn);
         end = end_of_wait(recheck)) {
      if (!is_hopeless) continue;
      std::erase(waiters_, &waiter);
      return false;
    }
    return true;
  }

  void unlock() {
    const std::lock_guard lock(mutex_);
    is_taken_ = !waiters_.empty();
    if (!is_taken_) return;
    waiters_.front()->has_turn = true;
    waiters_.front()->woken.notify_one();
    waiters_.pop_front();
  }

 private:
  static constexpr std::chrono::milliseconds recheck{100};

  struct Waiter {
    std::condition_variable woken;
    bool has_turn = false;
  };

  std::mutex mutex_;
  bool is_taken_ = false;
  std::deque<Waiter*> waiters_;
};

}  // namespace syncline::querying
