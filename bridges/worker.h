// The thread of a bridge, and how long it waits before it tries again.
//
// Internal to bridges/.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <stdexcept>
#include <utility>

#include "store/system/thread.h"

namespace syncline::bridges {

// A thread that can be woken while it waits, and that ends soon after stop().
class Worker {
 public:
  Worker() = default;
  ~Worker() { stop(); }
  Worker(const Worker&) = delete;

  // Runs `work` on the thread. It must return soon after stopping() is true. Call this once.
  [[nodiscard]] Result<void> try_start(std::function<void()> work) {
    auto thread = os::Thread::start("sl-bridge", std::move(work));
    if (!thread) return tl::unexpected(thread.error());
    thread_ = std::move(*thread);
    return {};
  }
  // Like try_start(), for the daemon's constructors. Throws if the system has no further thread.
  void start(std::function<void()> work) {
    if (const auto started = try_start(std::move(work)); !started)
      throw std::runtime_error(started.error().detail);
  }
  // Waits until the thread has ended, like os::Thread::wait().
  void stop() {
    {
      const std::lock_guard lock(mutex_);
      stopping_ = true;
    }
    changed_.notify_all();
    thread_.wait();
  }
  bool stopping() const { return stopping_; }

  // Ends the present wait(), or the next one. Any thread may call it.
  void wake() {
    {
      const std::lock_guard lock(mutex_);
      woken_ = true;
    }
    changed_.notify_all();
  }
  // Waits on the worker's thread until wake(), stop() or the end of `time`.
  void wait(std::chrono::milliseconds time) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, time, [this] { return woken_ || stopping_; });
    woken_ = false;
  }
  // Waits like wait(), but wake() doesn't end it.
  void rest(std::chrono::milliseconds time) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, time, [this] { return stopping_.load(); });
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::atomic<bool> stopping_{false};
  bool woken_ = false;
  os::Thread thread_;
};

// How long to wait after each failure in a row: `shortest`, then twice as long each time, up to `longest`.
// No rest is shorter than 10 ms, so that a wrong option can't make a bridge spin.
class RetryDelay {
 public:
  explicit RetryDelay(std::chrono::milliseconds longest,
                      std::chrono::milliseconds shortest = std::chrono::milliseconds(100))
      : longest_(std::max(longest, std::chrono::milliseconds(10))),
        shortest_(std::min(shortest, longest_)),
        next_(shortest_) {}

  std::chrono::milliseconds next() {
    const auto now = next_;
    next_ = std::min(2 * next_, longest_);
    return now;
  }
  void reset() { next_ = shortest_; }

 private:
  std::chrono::milliseconds longest_;
  std::chrono::milliseconds shortest_;
  std::chrono::milliseconds next_;
};

}  // namespace syncline::bridges
