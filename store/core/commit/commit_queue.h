// The callers that wait for a commit which another thread makes.
//
// A caller that can't commit now joins the next group, and sleeps without the replica's lock. A commit takes
// that group along, and ends it with its result. If no commit is running, one member is called to make one.
//
// Internal to store/. Use it under the replica's lock, except where a function says otherwise.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>

#include "store/system/fair_lock.h"

namespace syncline {

class CommitQueue {
 public:
  // A group of this size doesn't wait for further writers.
  static constexpr std::size_t members_max = 256;

  // Notes that a writer is about to take the lock. Call it without the lock, and arrive() when it has it.
  void announce() { ++announced_; }
  void arrive() { --announced_; }
  // Returns whether a writer waits for the lock, and can commit for the next group, too.
  bool expects_writer() const { return announced_ > 0 && members_ < members_max; }
  bool has_members() const { return members_ > 0; }

  // Joins the next group, releases `lock` and waits. Returns the result of the group's commit, and the lock
  // stays released. Or returns nothing with the lock held again, and the caller must commit. That happens
  // only while `is_busy` returns false.
  std::optional<Result<void>> wait(FairLock& lock, absl::FunctionRef<bool()> is_busy);
  // Calls a member of the next group to commit, unless an expected writer will do that. Call it before the
  // lock is released, if no commit is running.
  void call_leader() {
    if (has_members() && !expects_writer()) wake_leader();
  }

  // Notes that a commit takes all changes so far. Returns whether callers wait for it.
  bool begin_commit();
  // Ends the group of that commit. A failure also ends the next group, because its changes are undone, too.
  void end_commit(const Result<void>& result);

 private:
  class Group;

  void wake_leader();

  std::atomic<std::size_t> announced_ = 0;
  std::shared_ptr<Group> committing_;  // Both are null if no caller has joined them.
  std::shared_ptr<Group> next_;
  std::size_t members_ = 0;  // Of the next group.
};

}  // namespace syncline
