// Decides when the two hubs of a device swap their roles, and when the device tries another hub.
//
// It has no socket and no clock, so that simulated clusters use it, too.
#pragma once

#include <algorithm>
#include <chrono>
#include <utility>

#include "sync/session.h"

namespace syncline {

class HubChoice {
 public:
  using Millis = std::chrono::milliseconds;
  // If two hubs can't reach each other, each has changes that the other lacks. Then no swap helps.
  static constexpr int swap_pause_ticks = 30;
  static constexpr int review_ticks = 5;
  static constexpr Millis review_pause_max = std::chrono::hours(1);

  // Takes the node's `tick_interval` and `dead_after`.
  HubChoice(Millis tick, Millis dead_after)
      : tick_(tick), silence_max_(std::max(dead_after / 3, 2 * tick)), review_pause_(review_ticks * tick) {}

  // Takes what both hubs sent during one tick. Returns whether they must swap their roles now.
  bool handle_tick(const Arrivals& active, const Arrivals& reserve, Millis now) {
    // If both are silent, the device's own network is away.
    if (reserve.any) silence_ += tick_;
    if (active.any) silence_ = {};
    if (silence_ < silence_max_ && (!reserve.stood_in || now < swap_at_)) return false;
    silence_ = {};
    swap_at_ = now + swap_pause_ticks * tick_;
    return true;
  }

  // Returns whether to call handle_review() now.
  bool is_review_due(Millis now) const { return now >= review_at_; }
  // Takes whether both hubs refuse the device (Session::is_refused()). Returns whether to replace one of
  // them.
  bool handle_review(bool is_refused, Millis now) {
    // The first review may come just before a hub opens a new keyspace.
    const bool replaces = std::exchange(was_refused_, is_refused) && is_refused;
    review_pause_ = replaces ? std::min(2 * review_pause_, review_pause_max) : review_ticks * tick_;
    review_at_ = now + review_pause_;
    return replaces;
  }

 private:
  Millis tick_;
  Millis silence_max_;
  Millis silence_{0};  // How long only the reserve hub has sent something.
  Millis swap_at_{0};
  bool was_refused_ = false;
  Millis review_pause_;
  Millis review_at_{0};
};

}  // namespace syncline
