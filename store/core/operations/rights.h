// The rights of a bounded counter, for front ends. Giving and taking over are actions of an Operation.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "crdt/export.h"
#include "store/core/operations/path.h"
#include "store/keyspace.h"

namespace syncline::operations {

using BoundedView = BoundedCounter::View<KeyspaceHome>;

// Returns the actor that to_string() wrote, or `invalid_argument`.
SYNCLINE_EXPORT Result<ActorId> actor_named(std::string_view digits);

// Returns {"available":N,"holdings":{ACTOR:N}}: what this replica can spend, and who holds rights. Fails with
// `wrong_type` if the place has only other types, and with `invalid_argument` if a list lacks an element.
SYNCLINE_EXPORT Result<std::string> rights_json(const Keyspace& keyspace, const Path& path);

// Asks the linked peers for rights, unless this replica can spend `amount` already. Returns the counter, on
// which the caller can wait. Fails like rights_json() and BasicBoundedView::request().
SYNCLINE_EXPORT Result<BoundedView> request_rights(const Keyspace& keyspace, const Path& path,
                                                   std::int64_t amount);

// Returns the `timeout` for a request that brought too few rights.
SYNCLINE_EXPORT Error too_few_rights(const BoundedView& counter, std::int64_t amount);

}  // namespace syncline::operations
