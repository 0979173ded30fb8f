// The one lock of a replica. Knows when a thread may not take it, and which threads wait for a change.
//
// Internal to store/.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <mutex>
#include <thread>
#include <utility>

#include "crdt/error.h"
#include "store/core/access/interruption.h"
#include "store/system/fair_lock.h"

namespace syncline {

// A condition variable for the replica's lock. Call everything under that lock.
class ReplicaSignal {
 public:
  using Lock = std::unique_lock<FairLock>;
  using Deadline = std::chrono::steady_clock::time_point;

  void wait(Lock& lock) {
    ++waiting_;
    changed_.wait(lock);
    --waiting_;
  }
  template <class IsMet>
  void wait(Lock& lock, IsMet is_met) {
    while (!is_met()) wait(lock);
  }
  std::cv_status wait_until(Lock& lock, Deadline deadline) {
    ++waiting_;
    const std::cv_status woken = changed_.wait_until(lock, deadline);
    --waiting_;
    return woken;
  }
  template <class IsMet>
  bool wait_until(Lock& lock, Deadline deadline, IsMet is_met) {
    while (!is_met())
      if (wait_until(lock, deadline) == std::cv_status::timeout) return is_met();
    return true;
  }
  // Like wait_until(), but obeys the thread's Interruption, and may return without a notification. Returns
  // false if the deadline or the interruption has come.
  bool wait_or_give_up(Lock& lock, Deadline deadline) {
    Interruption* const interruption = Interruption::of_this_thread();
    if (interruption == nullptr) return wait_until(lock, deadline) == std::cv_status::no_timeout;
    if (Interruption::has_come()) return false;
    wait_until(lock, std::min(deadline, interruption->next_check()));
    const Deadline now = Interruption::Clock::now();
    if (now >= interruption->next_check()) {
      lock.unlock();
      interruption->check();
      lock.lock();
    }
    return now < deadline && !Interruption::has_come();
  }
  void notify_all() {
    if (waiting_ > 0) changed_.notify_all();
  }

 private:
  std::condition_variable_any changed_;
  std::size_t waiting_ = 0;
};

class ReplicaMutex {
 public:
  using Lock = ReplicaSignal::Lock;

  Lock lock() { return Lock(mutex_); }
  FairLock& base() { return mutex_; }
  // Returns whether this thread is running a function that the replica called under the lock.
  bool is_inside() const { return inside_.load(std::memory_order_relaxed) == std::this_thread::get_id(); }
  // Notes that this function has made a call which needs the lock, and can't return an error.
  void note_nested_call() { has_nested_call_ = true; }

  // Releases the lock until notify_change() is called. Returns false if `deadline` came first.
  bool wait_for_change(Lock& lock, std::chrono::steady_clock::time_point deadline) {
    return changed_.wait_or_give_up(lock, deadline);
  }
  // Wakes the threads in wait_for_change(). Call it under the lock.
  void notify_change() { changed_.notify_all(); }

 private:
  friend class Inside;

  FairLock mutex_;
  ReplicaSignal changed_;
  std::atomic<std::thread::id> inside_{};  // The thread that runs the application's function, if any.
  bool has_nested_call_ = false;
};

// Exists while a function of the application runs under the lock.
class Inside {
 public:
  explicit Inside(ReplicaMutex& mutex)
      : mutex_(mutex),
        lender_(mutex.inside_.load(std::memory_order_relaxed)),
        had_nested_call_(std::exchange(mutex.has_nested_call_, false)) {
    mutex_.inside_.store(std::this_thread::get_id(), std::memory_order_relaxed);
  }
  ~Inside() {
    mutex_.has_nested_call_ = had_nested_call_;
    mutex_.inside_.store(lender_, std::memory_order_relaxed);
  }
  Inside(const Inside&) = delete;
  Inside& operator=(const Inside&) = delete;

  // Returns whether the function got an empty answer from the replica. Its caller must then fail.
  bool has_nested_call() const { return mutex_.has_nested_call_; }

 private:
  ReplicaMutex& mutex_;
  std::thread::id lender_;  // The thread whose function has paused for this one, if any.
  bool had_nested_call_;
};

}  // namespace syncline
