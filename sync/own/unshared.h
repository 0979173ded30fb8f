// A keyspace is unshared while no change has left it or reached it. Its leaves and its seeds then stand for
// all of its work, so its log may drop the rest: see read_purged() and sync/delivery/own_pass.h.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "sync/state/keyspace_state.h"

namespace syncline {

inline bool is_unshared(const KeyspaceState& keyspace) {
  const OwnWork& work = keyspace.own_work;
  if (work.has_link() || work.all_sent() || work.unsent().front().sent > 0) return false;
  const std::vector<IndexedDot> lasts = keyspace.version().since({});
  return std::all_of(lasts.begin(), lasts.end(), [&](const IndexedDot& last) {
    return work.find({last.actor, 1}) != nullptr || keyspace.has_seeded(last.actor);
  });
}

// Returns the size of the own seeds in the log. O(actors).
inline std::size_t own_seed_bytes(const KeyspaceState& keyspace) {
  std::size_t bytes = 0;
  for (std::uint32_t actor = 0; actor < keyspace.actors.size(); ++actor)
    if (keyspace.has_seeded(actor)) bytes += keyspace.log.find(actor, 1)->size();
  return bytes;
}

}  // namespace syncline
