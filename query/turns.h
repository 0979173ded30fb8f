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
#include "store/system/thread_waits.h"

namespace syncline::querying {

class Turns {
 public:
  using Turn = std::unique_lock<Turns>;

  // Waits for a turn. Fails with `invalid_argument` if the present turn waits for this thread.
  Result<Turn> take() { return take_unless(std::atomic<bool>(false), std::chrono::milliseconds::max()); }

  // Like take(), but the turn owns nothing if `is_hopeless` is set when `patience` is over, or some time
  // later.
  Result<Turn> take_unless(const std::atomic<bool>& is_hopeless, std::chrono::milliseconds patience) {
    std::unique_lock lock(mutex_);
    if (std::exchange(is_taken_, true)) {
      const os::ThreadWait wait(holder_);
      if (wait.is_circular())
        return failure(Errc::invalid_argument,
                       "a RowSink or the log can't use the tables that call it: do that after the query");
      Waiter waiter;
      waiters_.push_back(&waiter);
      const auto has_turn = [&waiter] { return waiter.has_turn; };
      for (auto end = end_of_wait(patience); !waiter.woken.wait_until(lock, end, has_turn);
           end = end_of_wait(recheck)) {
        if (!is_hopeless) continue;
        std::erase(waiters_, &waiter);
        return Turn();
      }
    }
    holder_ = std::this_thread::get_id();
    return Turn(*this, std::adopt_lock);
  }

  void unlock() {
    const std::lock_guard lock(mutex_);
    holder_ = std::thread::id();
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
  os::Occupant holder_{};
  std::deque<Waiter*> waiters_;
};

}  // namespace syncline::querying
