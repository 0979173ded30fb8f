// Turns the choice of relays on, for tests and benchmarks. README.md says what it lacks before users get it.
//
// Internal to the library. Any thread may call these.
#pragma once

#include "crdt/export.h"

namespace syncline {

// Concerns the nodes that this process starts from now on. It is off at first.
SYNCLINE_EXPORT void set_relays_enabled(bool is_enabled);
SYNCLINE_EXPORT bool are_relays_enabled();

}  // namespace syncline
