// Decides when tables catch up although no query waits for them. That keeps the sets of stale keys small and
// the cursors recent, and it stays out of the way of a burst of writes.
//
// Internal to query/.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "query/worker.h"

namespace syncline::querying {

class Pace {
 public:
  static constexpr Moment quiet = std::chrono::milliseconds(100);  // After so long without a write.
  static constexpr Moment patience = std::chrono::seconds(2);  // At the latest, unless writes are in a burst.
  // With more written keys in the time `quiet`, the tables couldn't keep up, and would only delay the writer.
  static constexpr std::uint64_t burst_keys = 5'000;

  // Returns `now` if it is time to catch up, and otherwise when to ask again. `writes` counts the keys.
  Moment due(Moment now, std::uint64_t writes) {
    if (since_ && now < look_at_) return look_at_;
    const bool is_burst = writes - writes_ > burst_keys;
    if (since_ && (writes == writes_ || (now - *since_ >= patience && !is_burst))) return now;
    since_ = since_.value_or(now);
    writes_ = writes;
    return look_at_ = now + quiet;
  }
  // Notes that catching up has begun.
  void reset() { since_.reset(); }

 private:
  std::optional<Moment> since_;  // When work was first put off.
  Moment look_at_{0};
  std::uint64_t writes_ = 0;
};

}  // namespace syncline::querying
