// The operation "restore", which writes one piece of a key that is too large for one change. `syncline
// import` makes the pieces (service/cli/key_pieces.h), and docs/openapi.yaml lists them.
#pragma once

#include <functional>

#include "store/core/json/json.h"

namespace syncline::service {

// Returns the step of an update that writes the piece. Throws a Refusal.
std::function<void(Update&)> restore_step(const Json& piece);

}  // namespace syncline::service
