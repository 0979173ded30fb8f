// The time by which a lasting hub erases when it knows no other hub any more.
//
// Hubs that have left can't confirm its clock. But their last word holds for a while, because a monotonic
// clock doesn't jump. After that, the hub goes by its own clock, like one that has always been alone.
//
// Internal to store/.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include "sync/time.h"

namespace syncline::expiring {

class LoneClock {
 public:
  using Millis = std::chrono::milliseconds;

  explicit LoneClock(Millis started = {}) : heard_at_(started) {}

  // Notes how far the clock of a linked hub is ahead. Of the hubs of one moment, the slowest counts.
  void hear(Millis lead, const Time& now) {
    const Millis origin = now.wall + std::min(lead, Millis(0)) - now.monotonic;
    origin_ = origin_ && heard_at_ == now.monotonic ? std::min(*origin_, origin) : origin;
    heard_at_ = now.monotonic;
  }

  // Returns nothing for `patience` after a start without a peer, because a partition may hide other hubs.
  std::optional<std::chrono::seconds> read(const Time& now, Millis patience) const {
    if (now.monotonic - heard_at_ >= patience) return std::chrono::floor<std::chrono::seconds>(now.wall);
    if (!origin_) return std::nullopt;
    return std::chrono::floor<std::chrono::seconds>(*origin_ + now.monotonic);
  }

 private:
  Millis heard_at_;               // On the monotonic clock.
  std::optional<Millis> origin_;  // The confirmed time, less the monotonic one.
};

}  // namespace syncline::expiring
