// Lets tests and benchmarks start hubs that take no part in the choice of relays, like those of release 0.8.
//
// Internal to the library. Any thread may call these.
#pragma once

#include "crdt/export.h"

namespace syncline {

// Concerns the nodes that this process starts from now on. It is on at first.
SYNCLINE_EXPORT void set_relays_enabled(bool is_enabled);
SYNCLINE_EXPORT bool are_relays_enabled();

}  // namespace syncline
