// Finds the writes of a wrong clock in a pass. A pass doesn't carry the times of changes, so only writes with
// a stamp of their own can show such a clock.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "sync/pass/staged_pass.h"

namespace syncline {

struct StampedDot {
  IndexedDot dot;
  std::uint64_t stamp = 0;
};

// Does the work of stamps_ahead() leaf by leaf.
class StampsAhead {
 public:
  explicit StampsAhead(std::uint64_t limit) : limit_(limit) {}
  void add(std::string_view leaf, std::string_view value, const LocalVersion& known);
  std::vector<StampedDot> found() const;

 private:
  std::uint64_t limit_;
  std::map<std::uint32_t, StampedDot> by_actor_;
};

// Returns for each actor its greatest stamp above `limit`, among the live dots that `known` lacks. The pass
// must use the keyspace's indices. O(dots of the pass).
std::vector<StampedDot> stamps_ahead(const StagedPass& pass, const LocalVersion& known, std::uint64_t limit);

}  // namespace syncline
