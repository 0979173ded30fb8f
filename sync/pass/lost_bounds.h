// Lets a damaged replica repair the ranges that a peer has lost. Internal to sync/.
//
// The keys in a lost range are unknown, so its repair asks for a full pass. A damaged sender can't give one.
// The request therefore also has the *bounds* of what is lost. They are ascending leaf keys: the first one of
// a range, then the first one behind it, and so on. A last range without an end has all further keys.
#pragma once

#include <string>
#include <vector>

#include "sync/state/keyspace_state.h"
#include "wire/message.h"

namespace syncline {

// Returns whether `want.lost` has bounds, and not single leaves.
inline bool has_lost_bounds(const Want& want) { return want.full && want.repair && !want.lost.empty(); }

// Returns the bounds of the leaves that wait for a repair, or nothing if leaf keys can't express them.
std::vector<std::string> lost_bounds(const LostLeaves& lost);

// Returns at least the keys of all leaves on disk within these bounds. Fails as `damaged` if one may be lost
// here, too. Also fails like a scan.
Result<std::vector<std::string>> leaves_within(const KeyspaceState& keyspace,
                                               const std::vector<std::string>& bounds);

}  // namespace syncline
