// Copies a replica to a file if it isn't in one, but in memory or in the application's own store. Internal to
// store/.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "crdt/version.h"
#include "store/core/slots/slot_table.h"
#include "store/disk/file/draft.h"
#include "store/disk/file/sqlite_store.h"

namespace syncline {

// Copies leaves in slices while the replica is used. The last step copies again what was written meanwhile.
// So the copy shows one moment: that of the last step.
class RecordBackup {
 public:
  // Starts a copy to `path`. Fails with `invalid_argument` if that file exists. `keyspaces` and
  // `cluster` must outlive the backup.
  static Result<std::unique_ptr<RecordBackup>> begin(const WriteAccess& access, const SlotTable& keyspaces,
                                                     const KnownCluster& cluster, std::string path);
  // Removes an unfinished copy.
  ~RecordBackup();
  RecordBackup(const RecordBackup&) = delete;
  RecordBackup& operator=(const RecordBackup&) = delete;

  // Reads the next slice. Returns whether there is more to copy. Call it under the replica's lock, when all
  // writes are committed.
  Result<bool> step(const WriteAccess& access);
  // Writes that slice to the copy. Call it after each step, without the lock.
  Result<void> save_step();
  // Gives the copy its final name. Call it after the last step, without the lock.
  Result<void> finish();
  // Returns how many changes the copy's logs have. Call it after the last step.
  std::size_t changes_kept() const { return changes_kept_; }

 private:
  RecordBackup(const SlotTable& keyspaces, const KnownCluster& cluster, std::string path)
      : keyspaces_(keyspaces), cluster_(cluster), path_(std::move(path)) {}
  Result<void> read_slice(const WriteAccess& access, KeyspaceState& keyspace);
  Result<void> read_last_slice(const WriteAccess& access);
  Result<KeyspaceRecord> read_rest(const WriteAccess& access, KeyspaceState& keyspace, bool& again) const;

  const SlotTable& keyspaces_;
  const KnownCluster& cluster_;
  std::string path_;
  std::unique_ptr<Draft> draft_;
  std::unique_ptr<SqliteStore> copy_;  // Null before the first save_step().
  Record slice_;
  std::size_t changes_kept_ = 0;
  std::uint64_t generation_ = 0;  // Of the engine. It changes when a keyspace is dropped.
  // Names of keyspaces whose leaves are still to be copied, the next one last.
  std::vector<std::string> waiting_;
  std::string from_;                      // The next leaf to copy of that keyspace.
  std::map<std::string, Version> begun_;  // The version of each keyspace when its copying began.
};

}  // namespace syncline
