// Lets a thread give up its waits for peers early, for example because its user pressed Ctrl-C.
//
// Internal to the library, bindings/ and service/.
#pragma once

#include <chrono>
#include <utility>

#include "absl/functional/function_ref.h"
#include "crdt/export.h"

namespace syncline {

// While this exists, the thread's waits for versions, members, voters and leases call `is_wanted` once in a
// `period`, without the replica's lock. After it has returned true, they end as if their timeout had come.
//
// It is exported so that all shared libraries see the same innermost one.
class SYNCLINE_EXPORT Interruption {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::milliseconds period{50};

  // `is_wanted` must outlive this object, and must not throw.
  explicit Interruption(absl::FunctionRef<bool()> is_wanted)
      : is_wanted_(is_wanted), outer_(std::exchange(innermost(), this)) {}
  ~Interruption() { innermost() = outer_; }
  Interruption(const Interruption&) = delete;
  Interruption& operator=(const Interruption&) = delete;

  // Returns null if the waits of this thread can't be interrupted.
  static Interruption* of_this_thread() { return innermost(); }
  // Returns whether this thread must stop waiting.
  static bool has_come() { return innermost() != nullptr && innermost()->has_come_; }
  // Like has_come(), but first asks `is_wanted` if that is due. Call it without the replica's lock.
  static bool check_if_due() {
    if (innermost() != nullptr && Clock::now() >= innermost()->next_check_) innermost()->check();
    return has_come();
  }

  Clock::time_point next_check() const { return next_check_; }
  // Asks `is_wanted`. Call it without the replica's lock.
  void check() {
    has_come_ = has_come_ || is_wanted_();
    next_check_ = Clock::now() + period;
  }

 private:
  static Interruption*& innermost() {
    thread_local Interruption* interruption = nullptr;
    return interruption;
  }

  absl::FunctionRef<bool()> is_wanted_;
  Interruption* outer_;
  Clock::time_point next_check_ = Clock::now() + period;
  bool has_come_ = false;
};

}  // namespace syncline
