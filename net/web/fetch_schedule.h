// Decides when a hub fetches a key set next. It reads no clock.
#pragma once

#include <algorithm>
#include <chrono>
#include <utility>

#include "net/logins.h"

namespace syncline {

class FetchSchedule {
 public:
  using Moment = std::chrono::steady_clock::time_point;

  // The first download is due at once.
  explicit FetchSchedule(const KeyFetching& options) : interval_(options.interval), pause_(options.pause) {}

  Moment due() const { return is_wanted_ ? std::min(regular_, pause_ends_) : regular_; }
  // Asks for an early download. Any stranger can cause that, with a token that names an unknown key.
  void want() { is_wanted_ = true; }
  void handle_begun(Moment now) {
    if (std::exchange(is_wanted_, false)) pause_ends_ = now + pause_;
  }
  void handle_ended(Moment now, bool is_good) {
    regular_ = now + (is_good ? interval_ : std::min(retry_, interval_));
    retry_ = is_good ? retry_min : std::min(2 * retry_, retry_max);
  }

 private:
  static constexpr std::chrono::milliseconds retry_min{1'000};
  static constexpr std::chrono::milliseconds retry_max{60'000};

  const std::chrono::milliseconds interval_;
  const std::chrono::milliseconds pause_;
  std::chrono::milliseconds retry_ = retry_min;
  Moment regular_;
  Moment pause_ends_;
  bool is_wanted_ = false;
};

}  // namespace syncline
