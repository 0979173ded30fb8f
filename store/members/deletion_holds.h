// Which hubs hold deletions back, in the keyspace `syncline.hubs`. See UpkeepAdmin::hold_deletions().
//
// A hold is an entry of a map, so it reaches hubs that aren't linked, and outlasts restarts on all sides.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "store/core/access/replica_gate.h"
#include "store/core/links/links.h"

namespace syncline {

using DeletionHolds = std::map<std::string, std::string>;  // The reason of each hub, by its store.

// Fails like a read.
Result<DeletionHolds> read_deletion_holds(Engine& engine);
// Returns when a hold has last ended, in milliseconds since 1970. Returns 0 while there is one, and on error.
std::uint64_t read_end_of_holds(Engine& engine);
// Writes the differences into the engine. Commit them afterwards. Fails like an update.
Result<void> change_deletion_holds(const WriteAccess& access, const DeletionHolds& before,
                                   const DeletionHolds& after);
// Fails with `aborted` if another hub than that of the store `self` has a hold, or may have one.
Result<void> check_holds_of_others(Engine& engine, const Links& links, std::string_view self);

}  // namespace syncline
