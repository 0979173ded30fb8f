// Stores the records of a replica that isn't only in memory.
#pragma once

#include <vector>

#include "../crdt/error.h"
#include "../crdt/export.h"
#include "../sync/leaf_source.h"
#include "../sync/record.h"

namespace syncline {

// A disk for one replica. LeafSource reads leaves, and all writes are records. Each record is one
// transaction: all of it is on disk when commit() returns without an error, or none of it.
//
// The replica calls a store under its lock, so never concurrently. A store must not call the replica.
//
// An exception counts as the error `storage`. After one in commit(), the replica writes nothing more.
class SYNCLINE_EXPORT RecordStore : public LeafSource {
 public:
  // Returns the sum of all committed records. Called once, when the replica is opened.
  virtual Result<Head> load() = 0;

  // Returns the logs that load() left out (KeyspaceHead::log_later_max), as they were then. Records may be
  // committed before this call. Called before any log is cut, and again if it failed.
  virtual Result<std::vector<KeyspaceLog>> load_logs() { return std::vector<KeyspaceLog>(); }

  // Makes the whole record durable (see apply() in sync/record.h). On error (`storage`), no part of it may
  // ever become visible. `disk_full` says that later commits may work; see ready().
  virtual Result<void> commit(const Record& record) = 0;

  // Returns whether a commit may work now. The replica asks from time to time after a commit has failed.
  // Until this returns true, the replica refuses to write but can still read.
  virtual bool ready() { return true; }

  // Called once, after the last commit.
  virtual Result<void> close() { return {}; }
};

}  // namespace syncline
