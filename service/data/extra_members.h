// Tells a misspelt member in the body of a PUT or PATCH from one that the caller added for itself.
#pragma once

#include <string>

#include "service/data/operations.h"

namespace syncline::service {

// Throws a Refusal if a member nearly has the name of one that a write reads. Returns a warning about other
// unknown members, or an empty text. Accepts what a GET returns, so that a caller can write back what it
// read.
std::string check_members(const Json& form);

}  // namespace syncline::service
