// What a caller asks of the Committer, and what it gets back.
//
// Internal to store/.
#pragma once

#include "store/core/access/replica_gate.h"

namespace syncline {

// How soon a caller needs the engine's changes on disk.
enum class Need {
  durable,   // Waits until they are there. Shares the commit with other callers.
  when_due,  // Like `durable`, but returns at once while ReplicaOptions::commit_window gathers them.
  soon,      // Like `when_due`, but if another thread waits for the disk, leaves the work to a later call.
  with_next_vote,  // Like `soon`, but votes of others and decisions can wait for this replica's next vote.
  own_vote,        // Lets the council vote or publish requests. Others hear of that once it is on disk.
  alone,      // Like `durable`, but writes the record before it releases the lock. Call await_idle() first.
  exclusive,  // Like `durable`, but lets only readers in. To open, purge or close a replica.
};

struct [[nodiscard]] Committed {
  // On error, the engine has undone everything that wasn't on disk, and all links are unusable.
  Result<void> stored;
  // Replaces the access that the commit consumed. Fails if another thread has closed the replica meanwhile.
  Result<WriteAccess> access;
};

}  // namespace syncline
