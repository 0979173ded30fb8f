// Decides how many bytes a receiver may have asked for on one link.
//
// What it asks for waits in the sender's socket, and changes wait behind it. So it asks for as much as has
// arrived in a little more than two round trips. That grows with each round trip until the link is full.
//
// Internal to sync/attachments/.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "sync/attachments/file_entry.h"

namespace syncline::attaching {

class Pace {
 public:
  static constexpr std::uint64_t window_min = std::uint64_t{16} * 1024;
  static constexpr Millis horizon_max{1'000};
  static constexpr Millis slack{100};

  // Notes a request that waits behind no other, so that its answer shows the round trip.
  void note_first_request(Millis now) { asked_at_ = now; }
  void note_arrival(std::uint64_t bytes, Millis now) {
    if (asked_at_ != never) horizon_ = std::min(horizon_, (now - asked_at_) * 2 + slack);
    asked_at_ = never;
    arrivals_[now] += bytes;
    sum_ += bytes;
  }
  std::uint64_t window(Millis now) {
    while (!arrivals_.empty() && arrivals_.begin()->first <= now - horizon_) {
      sum_ -= arrivals_.begin()->second;
      arrivals_.erase(arrivals_.begin());
    }
    return std::clamp(sum_, window_min, FileMessage::want_bytes_max);
  }

 private:
  Millis horizon_ = horizon_max;
  Millis asked_at_ = never;
  std::map<Millis, std::uint64_t> arrivals_;
  std::uint64_t sum_ = 0;
};

}  // namespace syncline::attaching
