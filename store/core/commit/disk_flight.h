// A commit or a merge of the write-ahead log, from its start until the replica has handled its result.
//
// Internal to store/. Any thread may call run(). Call everything else under the replica's lock.
#pragma once

#include <mutex>
#include <optional>
#include <utility>

#include "store/disk/file/sqlite_store.h"

namespace syncline {

// started -> synced, by run() -> ended, by end().
class DiskFlight {
 public:
  // A merge has no record. `has_waited` says that changes or callers have waited for this commit.
  DiskFlight(SqliteStore& store, std::optional<Record> record, bool has_waited)
      : store_(store), record_(std::move(record)), is_slow_(store.must_sync()), has_waited_(has_waited) {}

  // Waits for the disk, and returns its answer. Only the first call uses the store. So the store may be gone
  // once any call has returned.
  Result<void> run() {
    const std::lock_guard lock(mutex_);
    if (!synced_) synced_ = store_.sync();
    return *synced_;
  }
  void end(Result<void> result) { result_ = std::move(result); }
  // Notes that the end of this commit left the engine with another record.
  void note_sequel() { has_sequel_ = true; }

  const std::optional<Record>& record() const { return record_; }
  // Returns false if run() won't wait for the disk.
  bool is_slow() const { return is_slow_; }
  bool has_waited() const { return has_waited_; }
  bool has_sequel() const { return has_sequel_; }
  // Returns what the callers of the commit get. Call it after end().
  const Result<void>& result() const { return result_; }

 private:
  SqliteStore& store_;
  std::optional<Record> record_;
  bool is_slow_;
  bool has_waited_;
  bool has_sequel_ = false;
  Result<void> result_;
  std::mutex mutex_;  // Guards `synced_`.
  std::optional<Result<void>> synced_;
};

}  // namespace syncline
