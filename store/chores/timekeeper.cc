#include "store/chores/timekeeper.h"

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

Result<void> Timekeeper::start(std::function<void()> work) {
  auto thread = os::Thread::start("sl-chores", std::move(work));
  if (!thread) return tl::unexpected(thread.error());
  thread_ = std::move(*thread);
  return {};
}

bool Timekeeper::wait(ReplicaMutex::Lock& lock, absl::FunctionRef<milliseconds()> next) {
  while (!stopped_) {
    const milliseconds due = wakes_at_ = next();
    if (due == never) {
      changed_.wait(lock);
    } else if (chore_time() < due) {
      changed_.wait_until(lock, std::chrono::steady_clock::time_point(due));
    } else {
      return true;
    }
  }
  return false;
}

void Timekeeper::stop() {
  stopped_ = true;
  changed_.notify_all();
}

}  // namespace syncline
