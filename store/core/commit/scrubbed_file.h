// The file of a replica. Checks it for damage, a little at a time, and reports what it finds.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "store/core/access/replica_log.h"
#include "store/core/commit/disputed_keyspaces.h"
#include "store/file_health.h"
#include "sync/engine.h"

namespace syncline {

class RecordStore;
class Session;
class SqliteStore;

// Returns null unless the store is a file.
SqliteStore* as_file(RecordStore* store);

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
  Result<bool> check_slice(Engine& engine, ReplicaLog& log, std::chrono::milliseconds wall);
  // Lets the next slice begin a round. Returns rounds().
  std::uint64_t begin_round();
  // Returns how many rounds have ended. Each checks all pages, and then the digests of all keyspaces.
  std::uint64_t rounds() const { return rounds_; }
  bool needs_rebuild() const;
  // Returns the keyspaces that can't be used, because the store was copied while it was written. Sorted.
  std::vector<std::string> withheld(Engine& engine) const;
  // Reads a slice of the keyspaces that the session's peer has asked about, and answers for those that end.
  void reread_slice(Session& session, Engine& engine, ReplicaLog& log);

  // Plans a check of one keyspace; see Session::take_disputed(). Returns whether disputed_due() may
  // have changed. Has no effect if the file isn't checked by itself.
  bool note_disputed(const std::string& keyspace, std::chrono::milliseconds now);
  std::optional<std::chrono::milliseconds> disputed_due() const { return disputed_.due(); }
  void check_disputed_slice(Engine& engine, ReplicaLog& log, std::chrono::milliseconds now);

  // Returns whether the file is to be migrated or shrunk (store/disk/file/upkeep.h).
  bool needs_upkeep() const;
  // See Upkeep::take_need_to_wait(). Call it only if needs_upkeep().
  bool take_need_to_delay_upkeep();
  // Does a slice of that, and logs its progress. Returns false if it failed.
  bool keep_up(ReplicaLog& log);

  // Reports newly found damage to the engine and to the log.
  void report_damage(Engine& engine, ReplicaLog& log);
  void close() { store_.reset(); }

 private:
  Result<bool> check_next(Engine& engine, ReplicaLog& log);
  Result<void> check_digests(Engine& engine, ReplicaLog& log);
  Result<bool> check_digest(Engine& engine, const std::string& name, std::size_t& room);
  void follow_unsound(Engine& engine);

  std::shared_ptr<SqliteStore> store_;
  std::chrono::milliseconds period_;
  std::optional<std::chrono::milliseconds> due_;
  std::vector<std::string> unchecked_;  // The keyspaces whose digests remain in this round, last first.
  std::uint64_t rounds_ = 0;
  std::optional<std::chrono::milliseconds> verified_at_;
  std::string error_;          // Of the last slice.
  bool has_recalled_ = false;  // The engine knows what an earlier run found unsound.
  FileHealth reported_;        // The counts that the log knows.
  int reported_tenths_ = -1;   // Of the migration.
  DisputedKeyspaces disputed_;
};

}  // namespace syncline
