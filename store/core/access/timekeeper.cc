#include "store/core/access/timekeeper.h"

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
  if (!work_ || thread_.stopping()) return {};
  return thread_.start("sl-chores", work_).map([this] { work_ = nullptr; });
}

bool Timekeeper::wait(ReplicaMutex::Lock& lock, absl::FunctionRef<milliseconds()> next) {
  while (!thread_.stopping()) {
    const milliseconds due = wakes_at_ = next();
    if (due <= chore_time()) return true;
    lock.unlock();
    due == never ? thread_.wait() : thread_.wait_until(os::JobThread::Clock::time_point(due));
    lock.lock();
  }
  return false;
}

}  // namespace syncline
