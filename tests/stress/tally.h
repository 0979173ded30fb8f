// A number that the threads of a stress test share.
#pragma once

#include <atomic>
#include <cstdint>

namespace syncline::stress {

// The thread sanitizer ignores fences and relaxed operations. So it doesn't take a Tally for synchronisation,
// and a Tally hides no race of the library. The fences still order it with the calls before and after.
class Tally {
 public:
  // Returns the new value.
  std::int64_t add(std::int64_t amount = 1) {
    std::atomic_thread_fence(std::memory_order_release);
    return value_.fetch_add(amount, std::memory_order_relaxed) + amount;
  }
  void set(std::int64_t value) {
    std::atomic_thread_fence(std::memory_order_release);
    value_.store(value, std::memory_order_relaxed);
  }
  std::int64_t value() const {
    const std::int64_t seen = value_.load(std::memory_order_relaxed);
    std::atomic_thread_fence(std::memory_order_acquire);
    return seen;
  }

 private:
  std::atomic<std::int64_t> value_ = 0;
};

}  // namespace syncline::stress
