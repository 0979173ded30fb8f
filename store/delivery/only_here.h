// Finds what a device has and its hub lacks. Internal to store/.
#pragma once

#include <string>
#include <string_view>

#include "store/replica/replica_state.h"

namespace syncline {

// Does what Replica::only_here() says. The caller holds the replica's lock.
Result<std::string> read_only_here(ReplicaState& state, std::string_view name);
// Like read_only_here(), for a keyspace that exists and is about to be dropped. Needs no hub, and leaves out
// keys that are damaged.
Result<std::string> read_waiting_work(ReplicaState& state, std::string_view name);

}  // namespace syncline
