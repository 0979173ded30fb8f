#include "store/access/timekeeper.h"

#include "store/system/machine.h"

namespace syncline {
namespace {

using std::chrono::duration_cast;
using std::chrono::milliseconds;

milliseconds steady_time() {
  return duration_cast<milliseconds>(std::chrono::steady_clock::now().time_since_epoch());
}

}  // namespace

Timekeeper::Timekeeper(std::function<Time()> clock, bool host_runs)
    : clock_(std::move(clock)), host_runs_(host_runs) {}

Time Timekeeper::now() const {
  return clock_ ? clock_() : Time{.monotonic = steady_time(), .wall = os::wall_time()};
}

milliseconds Timekeeper::wall_time() const { return clock_ ? clock_().wall : os::wall_time(); }

milliseconds Timekeeper::chore_time() const { return host_runs_ ? now().monotonic : steady_time(); }

Result<void> Timekeeper::start() {
  const std::lock_guard guard(mutex_);
  if (!work_ || stopped_) return {};
  auto thread = os::Thread::start("sl-chores", work_);
  if (!thread) return tl::unexpected(thread.error());
  thread_ = std::move(*thread);
  work_ = nullptr;
  return {};
}

bool Timekeeper::wait(ReplicaMutex::Lock& lock, absl::FunctionRef<milliseconds()> next) {
  while (!stopped_) {
    const milliseconds due = wakes_at_ = next();
    if (due <= chore_time()) return true;
    lock.unlock();
    sleep_until(due);
    lock.lock();
  }
  return false;
}

void Timekeeper::sleep_until(milliseconds due) {
  std::unique_lock guard(mutex_);
  const auto is_called = [this] { return std::exchange(must_reconsider_, false) || stopped_; };
  if (due == never) return changed_.wait(guard, is_called);
  changed_.wait_until(guard, std::chrono::steady_clock::time_point(due), is_called);
}

void Timekeeper::reconsider() {
  {
    const std::lock_guard guard(mutex_);
    must_reconsider_ = true;
  }
  changed_.notify_one();
}

void Timekeeper::stop() {
  const std::lock_guard guard(mutex_);
  stopped_ = true;
  changed_.notify_one();
}

}  // namespace syncline
