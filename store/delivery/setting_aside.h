// Removes a keyspace from a device without losing the work that waits there.
//
// Internal to store/. Call Turn::await_writer() first.
#pragma once

#include <string>
#include <string_view>

#include "store/replica/replica_state.h"

namespace syncline {

// Like ReplicaState::drop() for one keyspace. On a device, the same record sets its waiting work aside.
Result<void> drop_and_set_aside(ReplicaState& state, std::string_view name);
// Like drop_and_set_aside(), but sets these values aside, unless they are an empty object.
Result<void> drop_and_set_aside(ReplicaState& state, std::string_view name, std::string values,
                                absl::FunctionRef<void()> when_gone);

}  // namespace syncline
