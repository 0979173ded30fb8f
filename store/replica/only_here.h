// Finds what a device has and its hub lacks. Internal to store/.
#pragma once

#include <string>
#include <string_view>

#include "store/replica_state.h"

namespace syncline {

// Does what Replica::only_here() says. The caller holds the replica's lock.
Result<std::string> read_only_here(ReplicaState& state, std::string_view name);

}  // namespace syncline
