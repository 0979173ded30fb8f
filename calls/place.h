// Reads the JSON form of a place, such as ["user/7","address"].
#pragma once

#include "store/core/json/json.h"
#include "store/core/operations/path.h"

namespace syncline::calls {

// Fails with `invalid_argument`, or with `too_large` if the place is deeper than maps may nest.
Result<operations::Path> path_from(const Json& place);

}  // namespace syncline::calls
