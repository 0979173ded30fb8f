// Says when a link acknowledges a pushed change. Internal to sync/.
#pragma once

#include <chrono>
#include <optional>

namespace syncline {

class AckTimer {
 public:
  using Millis = std::chrono::milliseconds;

  explicit AckTimer(Millis delay) : delay_(delay) {}

  // From now on, the first change after a pause is acknowledged at once. That spares a device a second
  // wake-up.
  void be_prompt(Millis now) { last_ = now - delay_; }
  // Returns the time for a change that has just arrived.
  Millis plan(Millis now) {
    if (!last_) return now + delay_;
    if (*last_ <= now) last_ = now < *last_ + delay_ ? *last_ + delay_ : now;
    return *last_;
  }

 private:
  Millis delay_;
  std::optional<Millis> last_;  // The last time that was planned. Nothing before be_prompt().
};

}  // namespace syncline
