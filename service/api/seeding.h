// Handles the parameter `seed` of an update: defaults that exist once (docs/types/seeds.md).
#pragma once

#include "absl/functional/function_ref.h"
#include "service/api/call.h"
#include "service/data/operations.h"

namespace syncline::service {

// Returns whether the request asks for a seed. Throws a Refusal if it also asks for something that a seed
// can't do.
bool is_seed_request(const Call& call, const Operations& operations);

// Like Keyspace::seed(), but within the caller's quota. Sets `is_repeated` to whether the keyspace had the
// seed before.
Result<Version> write_seed(const Call& call, Keyspace& keyspace, absl::FunctionRef<void(Update&)> write,
                           bool& is_repeated);

}  // namespace syncline::service
