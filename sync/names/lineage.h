// Tells which of two orders of an agreed keyspace has replaced the other in a recovery.
//
// Internal to sync/ and store/.
#pragma once

#include <cstddef>
#include <cstdint>

#include "crdt/dot.h"

namespace syncline {

// All orders that come from one founding have so many bytes of their ids in common.
inline constexpr std::size_t lineage_bytes = 12;
// Only a recovered order has such counters.
inline constexpr std::uint64_t recovered_counter_min = std::uint64_t{1} << 40;

// Takes the last dots of two orders. Returns whether the first was recovered later, from the same founding.
inline bool replaces_order(const Dot& later, const Dot& earlier) {
  return later.counter >= recovered_counter_min && later.counter > earlier.counter &&
         later.actor != earlier.actor &&
         later.actor.view().starts_with(earlier.actor.view().substr(0, lineage_bytes));
}

}  // namespace syncline
