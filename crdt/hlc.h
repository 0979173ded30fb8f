// A hybrid logical clock (Kulkarni et al., "Logical Physical Clocks", 2014).
//
// A timestamp has 64 bits: milliseconds since 1970 in the upper 48, and a logical counter below. Each new
// timestamp is greater than all that the clock has made or seen. It stays close to the wall clock unless that
// one goes backwards. Timestamps only order writes; dots identify them.
//
// A wall clock that was far ahead once would keep such timestamps far ahead for years. next_present() returns
// to the wall clock instead. Use it for writes, and next() for numbers that must never go back.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace syncline {

class Hlc {
 public:
  using Millis = std::chrono::milliseconds;

  // Timestamps that a caller passes must be less than this.
  static constexpr std::uint64_t stamp_max = std::uint64_t{1} << 62;
  static constexpr Millis default_drift_max = std::chrono::minutes(10);

  // Continues after `last`. Ignores timestamps of other clocks that are more than `drift_max` ahead of ours.
  explicit Hlc(Millis drift_max = default_drift_max, std::uint64_t last = 0)
      : drift_max_(drift_max), last_(last), present_(last) {}

  // Returns the next timestamp: max(wall, last + 1).
  std::uint64_t next(Millis wall) {
    const bool is_in_step = present_ == last_;
    last_ = std::max(from_wall(wall), last_ + 1);
    if (is_in_step) present_ = last_;
    return last_;
  }

  // Like next(), but forgets earlier timestamps that are more than `drift_max` ahead of `wall`. last() still
  // grows with each call.
  std::uint64_t next_present(Millis wall) {
    const std::uint64_t now = from_wall(wall);
    present_ = std::max(now, present_ > limit_after(now, drift_max_) ? 1 : present_ + 1);
    last_ = std::max(present_, last_ + 1);
    return present_;
  }
  // Returns `stamp`, or the time of the last next_present() if `stamp` is more than `drift_max` ahead of it.
  std::uint64_t not_far_ahead(std::uint64_t stamp) const {
    return stamp > limit_after(present_, drift_max_) ? present_ : stamp;
  }

  // Learns a timestamp of another clock, so that later ones of this clock are greater. Returns false, and
  // ignores the timestamp, if it is more than `drift_max` ahead of `wall`.
  bool observe(std::uint64_t stamp, Millis wall) {
    if (stamp > from_wall(wall + drift_max_)) return false;
    last_ = std::max(last_, stamp);
    present_ = std::max(present_, stamp);
    return true;
  }

  // Returns the greatest timestamp made or learned. Store it with each commit.
  std::uint64_t last() const { return last_; }

  static std::uint64_t from_wall(Millis wall) {
    return wall.count() <= 0 ? 0 : static_cast<std::uint64_t>(wall.count()) << 16;
  }
  static Millis to_wall(std::uint64_t stamp) { return Millis(static_cast<std::int64_t>(stamp >> 16)); }
  // Returns the greatest timestamp that is at most `drift_max` ahead of `stamp`.
  static std::uint64_t limit_after(std::uint64_t stamp, Millis drift_max) {
    return stamp + std::min(from_wall(std::min(drift_max, to_wall(stamp_max))), ~stamp);
  }

 private:
  Millis drift_max_;
  std::uint64_t last_;
  std::uint64_t present_;  // Equal to `last_` unless the wall clock went back by more than `drift_max_`.
};

}  // namespace syncline
