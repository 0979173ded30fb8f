// The clocks of one simulated machine. The monotonic clock may drift. The wall clock may also jump or stop.
#pragma once

#include <chrono>
#include <cstdint>

#include "../sync/time.h"
#include "schedule.h"

namespace syncline::sim {

class Clock {
 public:
  // Returns what both clocks show at `now` in virtual time.
  Time read(Micros now) const;
  // Returns the virtual time at which the monotonic clock reaches `monotonic`, but not before `now`. Returns
  // a time far in the future for milliseconds::max().
  Micros due(std::chrono::milliseconds monotonic, Micros now) const;

  // Makes both clocks run faster by so many millionths, or slower if negative.
  void drift(std::int64_t parts_per_million, Micros now);
  // Sets the wall clock ahead of the true time, or behind it if `by` is negative.
  void step(std::chrono::milliseconds by) { wall_offset_ = true_offset + by; }
  // Stops the wall clock, or lets it continue from where it stopped.
  void freeze(bool still, Micros now);
  bool frozen() const { return frozen_; }

 private:
  // The true time at the start of a run, in 2025.
  static constexpr std::chrono::milliseconds true_offset{1'735'689'600'000};

  std::int64_t monotonic_micros(Micros now) const;

  Micros since_ = 0;               // When the current rate began.
  std::int64_t at_since_ = 0;      // The monotonic clock at that moment, in microseconds.
  std::int64_t rate_ = 1'000'000;  // Local microseconds in a second of virtual time.
  std::chrono::milliseconds wall_offset_ = true_offset;
  bool frozen_ = false;
  std::chrono::milliseconds still_{0};  // The monotonic time at which the wall clock stopped.
};

}  // namespace syncline::sim
