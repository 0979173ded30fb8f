// Tells what giving up lost leaves would put in their place. Internal to sync/ and store/.
#pragma once

#include <set>
#include <string>

#include "crdt/export.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

// Returns the lost leaves of which peers have sent copies that may lack changes. Giving up keeps these
// copies. The keyspace must be an engine's. Reads all leaves, and fails like a scan.
SYNCLINE_EXPORT Result<std::set<std::string>> leaves_with_older_copies(const KeyspaceState& keyspace);

}  // namespace syncline
