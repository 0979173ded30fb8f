// The clocks of a replica, and the thread that does its chores when they are due.
//
// If the application drives the replica (ReplicaOptions::host_runs), there is no thread, and chores follow
// the application's clock. Otherwise they follow the system's clock, because the thread waits on that one.
//
// Internal to store/.
#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <utility>

#include "absl/functional/function_ref.h"
#include "store/core/access/replica_mutex.h"
#include "store/system/job_thread.h"
#include "sync/time.h"

namespace syncline {

class Timekeeper {
 public:
  static constexpr auto never = std::chrono::milliseconds::max();

  // Without `clock`, uses the system's clocks.
  Timekeeper(std::function<Time()> clock, bool host_runs);

  Time now() const;
  // Returns now().wall, and reads no other clock.
  std::chrono::milliseconds wall_time() const;
  bool has_clock_of_app() const { return clock_ != nullptr; }
  bool host_runs() const { return host_runs_; }
  // Returns the time by which chores are due.
  std::chrono::milliseconds chore_time() const;

  // Sets what the thread runs. Without this call, there is never a thread.
  void prepare(std::function<void()> work) { work_ = std::move(work); }
  // Starts the thread, unless it runs or was stopped. Needs no lock.
  [[nodiscard]] Result<void> start();
  // For the thread: waits until `next()` has come, the time of the next chore or `never`. Calls `next` under
  // the lock, and releases the lock to wait. Returns false after stop().
  bool wait(ReplicaMutex::Lock& lock, absl::FunctionRef<std::chrono::milliseconds()> next);
  // A chore may be due earlier than before. Needs no lock.
  void reconsider() { thread_.wake(); }
  // There is a new chore, due at this time. Doesn't wake the thread if it wakes earlier anyway.
  void reconsider(std::chrono::milliseconds due) {
    if (due < wakes_at_) reconsider();
  }
  // Makes wait() return false. Call it under the lock.
  void stop() { thread_.request_stop(); }
  // Waits for the thread's end. On the thread itself, lets it end later. Call it without the lock.
  void join() { thread_.stop(); }

 private:
  std::function<Time()> clock_;  // Empty for the system's clocks.
  bool host_runs_;
  std::chrono::milliseconds wakes_at_ = never;  // When the waiting thread looks for chores again.

  std::mutex mutex_;            // Guards `work_`.
  std::function<void()> work_;  // Until the thread starts.
  os::JobThread thread_;
};

}  // namespace syncline
