// The upkeep of a replica: commits that are due, checks of the file, tidying, collecting and purging.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "store/core/async/async_work.h"
#include "store/core/chores/conflict_index.h"
#include "store/core/chores/tidying.h"
#include "store/core/commit/committer.h"
#include "store/core/keyspaces/turn.h"
#include "store/core/slots/collecting_schedule.h"
#include "store/core/slots/slot_table.h"

namespace syncline {

class Chores {
 public:
  Chores(std::size_t collect_leaves, Committer& committer, SlotTable& keyspaces, Timekeeper& keeper,
         ScrubbedFile& file, Links& links, ReplicaLog& log, AsyncWork& async)
      : committer_(committer),
        keyspaces_(keyspaces),
        keeper_(keeper),
        file_(file),
        links_(links),
        log_(log),
        async_(async),
        collecting_(collect_leaves) {}

  // Sets what the replica's own thread calls once a minute, without the lock, if there is a store. Call it
  // before start().
  void set_review(std::function<void()> review) { review_ = std::move(review); }
  // Starts the replica's own thread, if it needs one. Call it without the lock.
  [[nodiscard]] Result<void> start(const std::shared_ptr<Turns>& turns);
  // Returns when the next chore is due, by Timekeeper::chore_time().
  std::chrono::milliseconds next_due(ReplicaLock& lock) const;
  // Does the chores that are due: commits gathered updates, and loads, checks or tidies a slice of the file.
  void run(ReplicaLock& lock);

  // Checks the next slice of the file. Returns false if this was the last one.
  Result<bool> scrub(WriteAccess access);
  // Checks the whole file, and takes a turn for each slice. Fails like Replica::scrub().
  Result<FileHealth> scrub_all(const std::shared_ptr<Turns>& turns);
  // Makes a check of the file due if a read has found damage.
  void note_failed_read(const Error& error);
  // Makes a check of this keyspace due; see Session::take_disputed().
  void note_disputed(const std::string& keyspace);
  void note_untidy() { keeper_.reconsider(tidying_.due()); }

  // Collects markers in one keyspace; see Keyspace::collect(). The slot's keyspace must exist.
  Result<Collected> collect(WriteAccess access, KeyspaceSlot& slot, std::size_t leaves_max);
  // Collects markers in the next keyspace if that is due.
  void collect_in_time(WriteAccess access);

  ConflictIndex& conflicts() { return conflicts_; }
  // Commits these notes of the index. If the disk fails, the notes from before still hold. Returns the access
  // after the commit, like Committed::access.
  Result<WriteAccess> save_conflicts(WriteAccess access, ConflictIndex::Notes which);

  // Removes erased and overwritten values from the store; see docs/operate/removing.md. Lets only readers
  // in.
  Result<Purged> purge(ReplicaLock& lock);

 private:
  bool wait_until_due(ReplicaGate& gate);
  std::chrono::milliseconds upkeep_due() const;
  void keep_up(std::chrono::milliseconds time);
  void collect_next(WriteAccess access, std::size_t leaves);
  Result<void> commit_purged(WriteAccess access);

  Committer& committer_;
  SlotTable& keyspaces_;
  Timekeeper& keeper_;
  ScrubbedFile& file_;
  Links& links_;
  ReplicaLog& log_;
  AsyncWork& async_;

  Tidying tidying_;
  std::chrono::milliseconds upkeep_at_{0};  // The file's upkeep waits at least so long.
  std::function<void()> review_;
  std::chrono::milliseconds review_at_ = Timekeeper::never;
  CollectingSchedule collecting_;
  ConflictIndex conflicts_{committer_};
};

}  // namespace syncline
