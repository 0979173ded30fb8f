// Ends the loss marks (sync/pass/loss_marks.h) that must not stay: those that a peer wrote which may not
// carry, and those that name an erased key. store/disk/file/damage/README.md has the reasons.
//
// Internal to sync/ and store/.
#pragma once

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "crdt/export.h"
#include "sync/replica/own_actors.h"

namespace syncline {

bool writes_loss_mark(const ChangeView& change);

// Removes the marks whose dots `must_end` chooses, by own changes. Fails if their leaves can't be read.
Result<void> end_loss_marks(OpenKeyspace& keyspace, OwnActors& own, Time now,
                            absl::FunctionRef<bool(const IndexedDot&)> must_end);

// Returns the leaves of the marks that name a leaf which no longer exists. Fails like a scan.
SYNCLINE_EXPORT Result<std::vector<std::string>> marks_with_erased_keys(const KeyspaceState& keyspace);

}  // namespace syncline
