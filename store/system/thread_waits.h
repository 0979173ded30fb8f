// Keeps threads from waiting for each other in a circle. The end of an object waits for its callbacks, and
// these may end other objects, or the object itself.
//
// Internal to the library.
#pragma once

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "crdt/export.h"

namespace syncline::os {

// The thread that does some work at present, or no thread. Each thread enters and removes itself.
using Occupant = std::atomic<std::thread::id>;

// Says, while it lives, that this thread waits for the work of an occupant.
class SYNCLINE_EXPORT ThreadWait {
 public:
  explicit ThreadWait(const Occupant& awaited);
  ThreadWait(const ThreadWait&) = delete;
  ThreadWait& operator=(const ThreadWait&) = delete;
  ~ThreadWait();

  // Returns true if the occupant is this thread, or waits for this thread. The caller must not wait then.
  bool is_circular() const { return is_circular_; }

 private:
  bool is_circular_ = false;
};

// A mutex that a thread may hold while it calls the application.
class CallMutex {
 public:
  // Waits for the mutex. If that wait could never end, returns a lock that owns nothing.
  [[nodiscard]] std::unique_lock<CallMutex> take() {
    std::unique_lock lock(mutex_);
    if (!is_free()) {
      const ThreadWait wait(holder_);
      if (wait.is_circular()) return {};
      freed_.wait(lock, [this] { return is_free(); });
    }
    holder_ = std::this_thread::get_id();
    return {*this, std::adopt_lock};
  }
  void unlock() {
    const std::lock_guard lock(mutex_);
    holder_ = std::thread::id();
    freed_.notify_one();
  }

 private:
  bool is_free() const { return holder_ == std::thread::id(); }

  std::mutex mutex_;
  std::condition_variable freed_;
  Occupant holder_{};
};

}  // namespace syncline::os
