// Questions about the log, the actors and the leaves of a keyspace. Internal to sync/ and store/.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "crdt/export.h"
#include "crdt/version.h"
#include "sync/access_rules.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

Version to_version(const KeyspaceState& keyspace, const LocalVersion& counters);
// Returns whether the change is the next one of its actor, and all that it depends on is here.
bool is_due(const KeyspaceState& keyspace, const ChangeView& change);
std::uint64_t content_hash(const KeyspaceState& keyspace, const ChangeView& change);
// Returns the fingerprint of a whole change. Copies of a store tell their changes apart by it.
ChangePrint print_of(const KeyspaceState& keyspace, const LogEntry& entry);
// Returns whether the log has this dot at another leaf. Then two changes used one dot (I5).
bool is_named_elsewhere(const KeyspaceState& keyspace, std::string_view leaf, IndexedDot dot);
// Returns whether the log names the leaf of every persisted dot that `base` lacks.
bool names_all_since(const KeyspaceState& keyspace, const LocalVersion& base);
bool is_seed(const KeyspaceState& keyspace, const LogEntry& entry);
// Returns whether the actor is a seed that this replica made itself, and that the log still has.
bool has_seeded(const KeyspaceState& keyspace, std::uint32_t actor);
// Returns how many seeds the keyspace has. O(actors).
std::size_t seed_count(const KeyspaceState& keyspace);
// Returns how many actors with this prefix the keyspace knows.
SYNCLINE_EXPORT std::size_t actors_of(const KeyspaceState& keyspace, const ActorPrefix& writers);
// Returns how many leaves can be read. It reads them all.
SYNCLINE_EXPORT Result<std::size_t> count_sound_leaves(const KeyspaceState& keyspace);
// Returns the range of each lost leaf that waits for a repair, in order. Ranges may repeat.
SYNCLINE_EXPORT std::vector<LeafRange> lost_ranges(const KeyspaceState& keyspace);
// Returns the readable leaves that still have a dot which a change in the log has removed, sorted. That shows
// stale pages while lost leaves make the digest useless.
SYNCLINE_EXPORT std::set<std::string> outdated_leaves(const KeyspaceState& keyspace);

}  // namespace syncline
