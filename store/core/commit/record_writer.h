// Writes the engine's records to the store. Knows what must be stored next. After a failed commit, it also
// knows why nothing can be written.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "store/core/commit/log_budget.h"
#include "store/core/commit/reservations.h"
#include "store/core/commit/update_tokens.h"
#include "store/record_store.h"
#include "store/system/fair_lock.h"
#include "sync/engine.h"

namespace syncline {

class DiskFlight;
class SqliteStore;

class RecordWriter {
 public:
  // in_memory: there is no store, and nothing to write.
  // writing <-> refusing: a commit failed. Nothing is written until the store is ready again, or
  // until admit_removal().
  enum class State { in_memory, writing, refusing };

  // `logs_bytes_max` limits the recent logs of all keyspaces together; see LogBudget.
  explicit RecordWriter(std::size_t logs_bytes_max) : logs_(logs_bytes_max) {}

  // Begins to write to this store. A file lets the readers of `lock` in during long writes.
  void open(std::shared_ptr<RecordStore> store, FairLock* lock = nullptr);
  // Closes the store after the last commit. Fails like the store, or with the reason why nothing can be
  // written.
  Result<void> close() { return refusal_ ? tl::unexpected(*refusal_) : store_->close(); }
  // Lets go of the store. Call it when the engine, which reads from the store, is gone.
  void release_store();

  State state() const;
  // Returns null in memory.
  RecordStore* store() const { return store_.get(); }
  UpdateTokens& tokens() { return tokens_; }
  const UpdateTokens& tokens() const { return tokens_; }
  LogBudget& logs() { return logs_; }
  const LogBudget& logs() const { return logs_; }

  // Commits the engine's changes, tokens and doubts. A file only begins to: then flight() has the commit,
  // until finish(). On error, the caller must undo what isn't on disk, and call refuse().
  Result<void> begin_commit(Engine& engine, FairLock& lock, bool has_waited);
  // Begins to merge the file's write-ahead log if that is due. Returns whether flight() has that merge.
  bool begin_merge();
  // Returns whether a commit is running, or a caller waits in await_turn(). Others then begin no commit.
  bool is_busy() const { return flight_ != nullptr || !reservations_.empty(); }
  // Releases the lock until there is no flight, and earlier callers of this function have had their turn.
  void await_turn(ReplicaMutex::Lock& lock) {
    reservations_.wait(lock, [this] { return flight_ == nullptr; });
  }
  const std::shared_ptr<DiskFlight>& flight() const { return flight_; }
  // Ends the flight. Waits for the disk unless DiskFlight::run() has returned. Fails like begin_commit().
  Result<void> finish(Engine& engine);
  // Like begin_commit(), for a record without keyspaces. On error, there is nothing to undo.
  Result<void> begin_facts(const Record& record);
  // Commits the doubts. A file leaves that to its next commit.
  Result<void> store_doubts(std::string doubts);
  bool has_unsaved_doubts() const { return doubts_.has_value(); }
  // A commit failed, and the engine undid what wasn't on disk. Nothing is written until ask_again() succeeds.
  void refuse(const Error& error);
  // While refusing, asks the store once a second whether it can write again. Returns whether it was asked
  // now.
  bool ask_again(std::chrono::milliseconds now);
  // Returns why nothing can be written, or nothing.
  const std::optional<Error>& refusal() const { return refusal_; }
  // Returns whether the refusal spares removals: the disk is only full, and the store has a reserve.
  bool takes_removals() const { return file_ != nullptr && refusal_ && refusal_->code == Errc::disk_full; }
  // Goes on writing until the engine's changes are on disk. refusal() keeps other changes out meanwhile.
  void admit_removal() { is_removing_ = true; }
  // Makes the next ask_again() ask, because there may be room now.
  void ask_soon() { ask_at_ = {}; }
  // See SqliteStore::take_need_for_log_room().
  bool take_need_for_log_room();

 private:
  std::optional<Record> next_record(Engine& engine) const;
  void note_committed(const Record& record, Engine& engine);

  std::shared_ptr<RecordStore> store_;
  SqliteStore* file_ = nullptr;  // The store, if it is a file. Other stores commit under the lock.
  std::shared_ptr<DiskFlight> flight_;
  Reservations reservations_;
  UpdateTokens tokens_;
  std::optional<std::string> doubts_;  // Until they are on disk.
  LogBudget logs_;
  std::optional<Error> refusal_;
  bool is_removing_ = false;  // See admit_removal().
  std::chrono::milliseconds ask_at_{0};
};

}  // namespace syncline
