// Adds the edit record to an update of a judged keyspace. sync/edits/format.md has the format.
//
// Internal to sync/.
#pragma once

#include <string_view>

#include "crdt/dot.h"
#include "sync/transaction.h"

namespace syncline {

// Compares each document that the transaction has written with the keyspace's, and writes what differs as one
// record. Writes none if nothing differs. Fails the transaction if it has anything but plain documents, or if
// it writes a reserved key. `random` becomes the id in the record's key. O(bytes of those documents).
void record_edit(Transaction& open, const KeyspaceState& keyspace, TransactionScratch& scratch,
                 std::string_view by, const ActorId& random);

// Returns whether the transaction writes nothing, and each earlier edit of its actor has a verdict.
bool needs_no_verdict(Transaction& open, const TransactionScratch& scratch);

}  // namespace syncline
