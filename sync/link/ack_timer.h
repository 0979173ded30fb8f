// Says when a link acknowledges a pushed change. Internal to sync/.
//
// Normally, that is after SessionSetup::ack_delay. In a large mesh, such an acknowledgement would double
// the packets of each change. So it may *ride* instead: it leaves with the link's next tick.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace syncline {

class AckTimer {
 public:
  using Millis = std::chrono::milliseconds;
  static constexpr Millis ride_wait_max{1'500};  // For links whose ticks are rare.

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

  // ---- riding ----
  // Notes that a call at the peer waits. It may also wait for changes that it hasn't pushed yet.
  void note_waiter(Millis now) { rides_from_ = now + ride_wait_max; }
  bool may_ride(Millis now) const { return now >= rides_from_; }
  // Lets riders wait for ticks that are so many times rarer.
  void set_tick_factor(int factor) { ride_wait_ = factor * ride_wait_max; }
  // Adds a keyspace whose acknowledgement waits for a tick. Returns the time at which it must go alone.
  Millis add_rider(std::uint32_t keyspace, Millis now) {
    riders_.push_back(keyspace);
    return now + std::max(delay_, ride_wait_);
  }
  // Returns whether riders must leave before the tick, because a call waits.
  bool must_release(Millis now) const { return !riders_.empty() && !may_ride(now); }
  std::vector<std::uint32_t> take_riders() { return std::exchange(riders_, {}); }

 private:
  Millis delay_;
  std::optional<Millis> last_;  // The last time that was planned. Nothing before be_prompt().
  Millis ride_wait_ = ride_wait_max;
  Millis rides_from_ = Millis::min();
  std::vector<std::uint32_t> riders_;
};

}  // namespace syncline
