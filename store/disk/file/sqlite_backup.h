// Copies a store while it is used. Internal to store/.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "store/disk/file/draft.h"
#include "store/disk/file/sqlite_store.h"
#include "sync/engine.h"

namespace syncline {

// Makes the draft from which a backup to `path` is written. Deletes what an interrupted backup of an earlier
// version left there.
Result<std::unique_ptr<Draft>> begin_backup_draft(const std::string& path);

// A copy that is being made. Writing may go on between its steps, and the copy is consistent all the same. It
// has no identity, so that it becomes a separate replica. It lacks what Engine::purge() would drop.
class SqliteBackup {
 public:
  // Starts a copy to `path`. Fails with `invalid_argument` if that file exists. `engine` must outlive the
  // last step.
  static Result<std::unique_ptr<SqliteBackup>> begin(std::shared_ptr<SqliteStore> store, Engine& engine,
                                                     std::string path);
  ~SqliteBackup();
  SqliteBackup(const SqliteBackup&) = delete;
  SqliteBackup& operator=(const SqliteBackup&) = delete;

  // Returns whether the next step needs all writes to be committed. Only the last one does.
  bool needs_commit() const;
  // Copies some pages. Returns whether there are more. Call it under the replica's lock.
  Result<bool> step();
  static Result<void> save_step() { return {}; }  // Unlike RecordBackup, step() does that itself.
  // Completes the copy and gives it its final name. Call it after the last step, without the lock.
  Result<void> finish();
  // Returns how many changes the copy's logs have. Call it after the last step.
  std::size_t changes_kept() const;
  // Return what is damaged in the copy, and whether pages were lost. Call them after the last step.
  const DamagedData& damage() const { return damage_; }
  bool is_salvaged() const { return is_salvaged_; }
  // Returns whether a keyspace of the copy mixes several states. Call it after the last step.
  bool has_mixed() const { return has_mixed_; }

 private:
  SqliteBackup(std::shared_ptr<SqliteStore> store, Engine& engine, std::string path)
      : store_(std::move(store)), engine_(engine), path_(std::move(path)) {}
  Result<bool> copy_pages();
  Result<bool> salvage_rows();
  Result<void> replace_logs(SqliteDatabase& copy) const;

  std::shared_ptr<SqliteStore> store_;
  Engine& engine_;
  std::string path_;
  std::vector<KeyspaceRecord> kept_;  // The logs and fingerprints for the copy, as of the last step.
  std::unique_ptr<Draft> draft_;
  std::unique_ptr<CheckedFiles> files_;
  std::optional<Connection> to_;
  sqlite3_backup* copy_ = nullptr;
  bool is_salvaged_ = false;
  bool has_mixed_ = false;
  DamagedData damage_;
};

}  // namespace syncline
