// Keeps a keyspace from asking for a pass again and again while there is no room for it. Internal to sync/.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "crdt/error.h"

namespace syncline {

// The pause doubles with each pass that is dropped. It belongs to the keyspace, so a new link doesn't end it.
class PassPause {
 public:
  using Millis = std::chrono::milliseconds;
  static constexpr Millis length_min = std::chrono::seconds(2);
  static constexpr Millis length_max = std::chrono::minutes(10);

  // Notes that a pass was dropped at this time.
  void begin(Error why, Millis now) {
    why_ = std::move(why);
    length_ = std::clamp(2 * length_, length_min, length_max);
    ends_at_ = now + length_;
  }
  Millis ends_at() const { return ends_at_; }
  const Error& why() const { return why_; }
  // Returns whether the pause ended so long ago that no peer seems to have the pass any more.
  bool is_outdated(Millis now) const { return now > ends_at_ + std::chrono::minutes(1); }

 private:
  Error why_{Errc::limit, {}};
  Millis length_{0};
  Millis ends_at_{0};
};

}  // namespace syncline
