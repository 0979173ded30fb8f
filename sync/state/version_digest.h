// The digest of a whole version, for a store that checks its actors without an engine.
#pragma once

#include <span>

#include "crdt/dot.h"
#include "crdt/export.h"
#include "wire/message.h"

namespace syncline {

// Takes the last dot of each actor. Skips those whose counter is 0.
SYNCLINE_EXPORT Digest digest_of_version(std::span<const Dot> last_dots);

}  // namespace syncline
