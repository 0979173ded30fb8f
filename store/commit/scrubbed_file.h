// The file of a replica. Checks it for damage, a little at a time, and reports what it finds.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <memory>
#include <optional>

#include "store/access/replica_log.h"
#include "store/file_health.h"
#include "sync/engine.h"

namespace syncline {

class SqliteStore;

class ScrubbedFile {
 public:
  // Checks the whole file once in each `period`, or never by itself if that is zero. A replica in memory has
  // no file: then `store` is null.
  ScrubbedFile(std::shared_ptr<SqliteStore> store, std::chrono::milliseconds period);
  ~ScrubbedFile();

  // Returns null if there is no file.
  const std::shared_ptr<SqliteStore>& store() const { return store_; }
  FileHealth health() const;

  // Returns when to check the next slice, or nothing.
  std::optional<std::chrono::milliseconds> due() const { return due_; }
  // Sets the time for the next slice, so that all slices are spread over the period.
  void schedule(std::chrono::milliseconds now);
  // Makes the next slice due, because a read found damage. Returns false if the file isn't checked by itself.
  bool hurry(std::chrono::milliseconds now);
  // Checks the next slice. Returns false if this was the last one.
  Result<bool> check_slice();

  // Returns whether the file is to be migrated or shrunk (store/file/upkeep.h).
  bool needs_upkeep() const;
  // Does a slice of that, and logs its progress. Returns false if it failed.
  bool keep_up(ReplicaLog& log);

  // Reports newly found damage to the engine and to the log.
  void report_damage(Engine& engine, ReplicaLog& log);
  void close() { store_.reset(); }

 private:
  std::shared_ptr<SqliteStore> store_;
  std::chrono::milliseconds period_;
  std::optional<std::chrono::milliseconds> due_;
  FileHealth reported_;       // The counts that the log knows.
  int reported_tenths_ = -1;  // Of the migration.
};

}  // namespace syncline
