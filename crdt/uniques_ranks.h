// What the estimate of a Uniques depends on. Internal to the library.
#pragma once

#include <array>
#include <cstdint>

#include "crdt/export.h"
#include "crdt/uniques_summary.h"

namespace syncline {

// How many registers have each rank. Unlike a summary, it can give up a group again.
class SYNCLINE_EXPORT UniquesRanks {
 public:
  // Counts the group's registers, or takes them back if `sign` is -1.
  void add(const RegisterGroup& group, int sign) {
    for (const std::uint8_t rank : group.ranks)
      if (rank != 0) with_rank_[rank] += sign;
  }
  // Like UniquesSummary::count().
  std::int64_t count() const;

 private:
  std::array<std::int32_t, RegisterGroup::rank_max + 1> with_rank_{};  // The rank 0 isn't counted.
};

}  // namespace syncline
