#include "store/core/commit/commit_queue.h"

#include <utility>

namespace syncline {

// Has a lock of its own, so that its members don't need the replica's lock to get their result.
class CommitQueue::Group {
 public:
  // Returns the result, or nothing if the caller is called to lead.
  std::optional<Result<void>> wait() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return result_ || leader_ == Leader::called; });
    if (!result_) leader_ = Leader::coming;
    return result_;
  }
  void call_leader() {
    {
      const std::lock_guard lock(mutex_);
      if (leader_ != Leader::none) return;
      leader_ = Leader::called;
    }
    changed_.notify_one();
  }
  void note_leader_came() {
    const std::lock_guard lock(mutex_);
    leader_ = Leader::none;
  }
  void end(const Result<void>& result) {
    {
      const std::lock_guard lock(mutex_);
      result_ = result;
    }
    changed_.notify_all();
  }

 private:
  // none -> called -> coming -> none: a member wakes up, and then takes the replica's lock.
  enum class Leader { none, called, coming };

  std::mutex mutex_;
  std::condition_variable changed_;
  Leader leader_ = Leader::none;
  std::optional<Result<void>> result_;
};

std::optional<Result<void>> CommitQueue::wait(FairLock& lock, absl::FunctionRef<bool()> is_busy) {
  if (!next_) next_ = std::make_shared<Group>();
  const std::shared_ptr<Group> group = next_;
  ++members_;
  do {
    lock.unlock();
    if (auto result = group->wait()) return result;
    lock.lock();
    group->note_leader_came();
  } while (group != next_ || is_busy());  // Another thread was faster.
  if (--members_ == 0) next_.reset();
  return std::nullopt;
}

void CommitQueue::wake_leader() { next_->call_leader(); }

bool CommitQueue::begin_commit() {
  SYNCLINE_ASSERT(!committing_);
  committing_ = std::exchange(next_, nullptr);
  members_ = 0;
  return committing_ != nullptr;
}

void CommitQueue::end_commit(const Result<void>& result) {
  if (const auto group = std::exchange(committing_, nullptr)) group->end(result);
  if (result || !next_) return;
  std::exchange(next_, nullptr)->end(result);
  members_ = 0;
}

}  // namespace syncline
