// Removes the hidden leaves (crdt/hidden_leaves.h) of all keyspaces, before a purge or a backup. Also removes
// the loss marks that name erased keys, and for a purge all that document::Writing::purge() does.
//
// It writes ordinary changes. If only this store lacked the leaves, peers would take that for damage, and a
// repair would bring them back (I6).
//
// Internal to store/.
#pragma once

#include <cstdint>
#include <memory>

#include "store/core/keyspaces/turn.h"

namespace syncline {

// A backup spares the hidden edits of documents, because apps show them as conflicts.
enum class SweepFor { purge, backup };

// Returns how many hidden edits stay, because this replica may not write there or its disk is full. Logs a
// warning for those, and for keyspaces that it can't read. Takes the lock for one slice at a time. O(leaves).
Result<std::uint64_t> sweep_hidden_leaves(const std::shared_ptr<Turns>& turns, Committer& committer,
                                          Links& links, ReplicaLog& log, SweepFor purpose);

}  // namespace syncline
