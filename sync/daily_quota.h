// Limits how many of something a name may begin, such as keyspaces: many at first, and then a few each day.
//
// What exists already always counts as allowed, so a smaller limit takes nothing away.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <utility>

#include "sync/options.h"

namespace syncline {

class DailyQuota {
 public:
  // Returns whether a name that has `count` of them may begin one more. `now` is monotonic time.
  bool allows(std::size_t count, const DailyLimits& limits, std::chrono::milliseconds now) {
    if (count < limits.at_first) return true;
    if (!day_ || now - *day_ >= std::chrono::hours(24)) {
      day_ = now;
      before_ = count;
      was_refused_ = false;
    }
    return count < before_ + limits.a_day;
  }
  // Notes that one more was refused. Returns true for the first time in each day.
  bool refuse() { return !std::exchange(was_refused_, true); }

 private:
  std::optional<std::chrono::milliseconds> day_;  // When the current day began.
  std::size_t before_ = 0;                        // How many there were then.
  bool was_refused_ = false;
};

}  // namespace syncline
