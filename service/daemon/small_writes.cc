#include "service/daemon/small_writes.h"

#include <utility>

#include "crdt/error.h"

namespace syncline::service {

bool SmallWrites::run(std::function<void()> job) {
  std::unique_lock lock(mutex_);
  if (stops_ || jobs_ == jobs_max) {
    ++refused_;
    return false;
  }
  ++jobs_;
  lock.unlock();
  // stop() waits for this job before it stops the workers, and they have room for more than all jobs.
  const bool is_called = workers_.run(std::move(job));
  SYNCLINE_ASSERT(is_called);
  return true;
}

void SmallWrites::note_answered() {
  const std::lock_guard lock(mutex_);
  if (--jobs_ == 0) idle_.notify_all();
}

void SmallWrites::stop() {
  std::unique_lock lock(mutex_);
  stops_ = true;
  idle_.wait(lock, [this] { return jobs_ == 0; });
  lock.unlock();
  workers_.stop();
}

bool SmallWrites::is_idle() const {
  const std::lock_guard lock(mutex_);
  return jobs_ == 0;
}

std::uint64_t SmallWrites::refused() const {
  const std::lock_guard lock(mutex_);
  return refused_;
}

}  // namespace syncline::service
