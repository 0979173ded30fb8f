// Finds out what this replica and its peers are to an agreed keyspace.
//
// Internal to store/. Call these functions under the replica's lock.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/dot.h"
#include "store/core/commit/agreements.h"
#include "store/core/commit/scrubbed_file.h"
#include "store/core/links/links.h"

namespace syncline {

// Returns the id under which this replica votes, or nothing if it isn't one of the voters.
std::optional<ActorId> present_voter(const WriteAccess& access, const Agreements& agreements,
                                     std::string_view keyspace);
// Returns the voter that this store was before it lost its proof, or nothing. Fails if the disk does.
Result<std::optional<ActorId>> former_voter(const WriteAccess& access, const Agreements& agreements,
                                            const ScrubbedFile& file, std::string_view keyspace);
// Returns the keyspaces of votes whose actor must outlive a new name of this replica, because it is a voter's
// id. They are sorted.
std::vector<std::string> votes_to_keep(const WriteAccess& access, const Agreements& agreements);
// Writes a line to the log for each keyspace in which this store has lost its vote, and tells the council.
void report_lost_votes(const WriteAccess& access, const Agreements& agreements, const ScrubbedFile& file,
                       ReplicaLog& log);
// Returns the data that Replica::rejoin() would give up, or the reason why it must not.
Result<std::string> read_to_rejoin(const WriteAccess& access, const Agreements& agreements,
                                   const Links& links, std::string_view keyspace);

}  // namespace syncline
