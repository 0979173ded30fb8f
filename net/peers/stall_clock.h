// Measures how long a loop stood still, because the process was stopped or one turn took long. Its peers only
// seem to be silent during that time.
#pragma once

#include <chrono>
#include <utility>

namespace syncline {

class StallClock {
 public:
  using Milliseconds = std::chrono::milliseconds;

  // The loop calls tick() once per `interval`.
  StallClock(Milliseconds interval, Milliseconds now) : interval_(interval), last_(now) {}

  Milliseconds interval() const { return interval_; }
  // Begins again, because the loop has taken a pause on purpose.
  void restart(Milliseconds now) { last_ = now; }
  // Returns how long the loop stood still since the last call. Small delays don't count.
  Milliseconds tick(Milliseconds now) {
    const Milliseconds gap = now - std::exchange(last_, now);
    return gap > 2 * interval_ ? gap - interval_ : Milliseconds(0);
  }

 private:
  Milliseconds interval_;
  Milliseconds last_;
};

}  // namespace syncline
