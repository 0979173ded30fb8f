// When a replica next deletes or moves what a large pass left on its disk; see Engine::tidy().
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <algorithm>
#include <chrono>

namespace syncline {

class Tidying {
 public:
  using Millis = std::chrono::milliseconds;

  Millis due() const { return due_; }
  // Notes that a slice has ended. Other threads get the lock before the next one. After a failure, the pause
  // grows, because each failed commit ends all links.
  void note_slice(bool has_worked, Millis now) {
    pause_ = has_worked ? rest : std::clamp(2 * pause_, failed_pause_min, failed_pause_max);
    due_ = now + pause_;
  }

 private:
  static constexpr Millis rest{2};
  static constexpr Millis failed_pause_min = std::chrono::seconds(2);
  static constexpr Millis failed_pause_max = std::chrono::minutes(10);

  Millis pause_ = rest;
  Millis due_{0};
};

}  // namespace syncline
