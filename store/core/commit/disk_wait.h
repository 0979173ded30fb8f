// Since when the disk has owed an answer. Any thread may read it, because a disk that hangs may hold the
// replica's lock. For the same reason, it doesn't use the application's clock, which runs under that lock.
//
// Internal to store/. Change it under the replica's lock.
#pragma once

#include <atomic>
#include <chrono>

namespace syncline {

class DiskWait {
 public:
  // Has no effect while the disk owes an earlier answer.
  void begin() {
    if (since_.load(std::memory_order_relaxed) == none) since_.store(Clock::now(), std::memory_order_relaxed);
  }
  void end() { since_.store(none, std::memory_order_relaxed); }
  // Returns 0 if the disk owes nothing.
  std::chrono::milliseconds length() const {
    const Clock::time_point since = since_.load(std::memory_order_relaxed);
    if (since == none) return {};
    return std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - since);
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr Clock::time_point none = Clock::time_point::min();

  std::atomic<Clock::time_point> since_ = none;
};

}  // namespace syncline
