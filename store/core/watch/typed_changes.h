// Turns changed leaves into the events that watchers receive.
//
// Internal to store/.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "store/core/slots/keyspace_slot.h"
#include "store/core/watch/sequence_events.h"

namespace syncline {

// Returns the events for changes of one keyspace, in order. Changes that no reader can notice have no events.
// The engine must have the state after the last change. Sorts the leaves of each change. O(leaves · log
// leaves).
std::vector<TypedChange> typed_changes(const Engine& engine, const KeyspaceState& keyspace,
                                       const KeyspaceSlot& slot, std::span<LeavesChanged> changes,
                                       WatchedIndexes& indexes);
// Returns the change that would erase all that the slot's watchers follow. A ReadAccess must hide newer
// changes. Fails like a read.
Result<TypedChange> typed_removal(const Engine& engine, const KeyspaceState& keyspace,
                                  const KeyspaceSlot& slot, WatchedIndexes& indexes);
// Returns what changed after `since` under keys that start with `prefix`, as one change with the values of
// now. A ReadAccess must hide newer changes. Fails like Engine::changed_since().
Result<TypedChange> typed_replay(const Engine& engine, const KeyspaceState& keyspace, std::string_view prefix,
                                 const Version& since);

}  // namespace syncline
