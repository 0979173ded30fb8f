// Copies all that can still be read of a database with damaged pages. Internal to store/.
#pragma once

#include <vector>

#include "store/disk/file/draft.h"
#include "store/disk/file/leaves/quarantine.h"
#include "store/disk/file/sqlite_database.h"

namespace syncline {

struct Salvaged {
  std::vector<StoredPlace> lost;  // The rows that are quarantined in the copy.
  bool has_holes = false;         // Some of them stand for rows of `leaves` that may be lost.
  bool drops_passes = false;      // The copy has no unfinished passes, because they or the heads were hit.
};

// Writes a whole database into an empty draft. Nothing that is lost can pass for absent there. Fails with
// `damaged` if the head of a keyspace or an actor is lost, and with `disk_full` or `storage`. If facts about
// the store are lost, the copy is like a backup. No sync or merge may be running.
Result<Salvaged> salvage(SqliteDatabase& from, const Draft& to);

// Like salvage(), but invents lost heads and actors. The copy must only be read, and never meet a peer.
Result<void> salvage_for_reading(SqliteDatabase& from, const Draft& to);

// Like salvage(), for a database whose pages come from several states. It leaves out unfinished passes and
// the rows that fit no table, and marks no loss. `settle` must do that, in the transaction of the copy.
Result<void> salvage_mixed(SqliteDatabase& from, const Draft& to,
                           absl::FunctionRef<Result<void>(SqliteDatabase& copy)> settle);

}  // namespace syncline
