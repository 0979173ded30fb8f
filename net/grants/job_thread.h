// A thread that does one job whenever it is rung, or when the pause that the job returned is over.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <utility>

#include "crdt/error.h"
#include "store/system/thread.h"

namespace syncline::granting {

class JobThread {
 public:
  JobThread() = default;
  ~JobThread() { stop(); }
  JobThread(const JobThread&) = delete;
  JobThread& operator=(const JobThread&) = delete;

  // `job` must keep this object alive.
  Result<void> start(const std::function<std::chrono::milliseconds()>& job) {
    auto thread = os::Thread::start("sl-grants", [this, job] {
      for (std::chrono::milliseconds pause{0}; waits_for_turn(pause);) pause = job();
    });
    if (!thread) return tl::unexpected(thread.error());
    thread_ = std::move(*thread);
    return {};
  }
  void ring() { raise(is_rung_); }
  // Waits for a running job.
  void stop() {
    raise(stops_);
    thread_.wait();
  }

 private:
  void raise(bool& flag) {
    const std::lock_guard lock(mutex_);
    flag = true;
    changed_.notify_all();
  }
  bool waits_for_turn(std::chrono::milliseconds pause) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, pause, [this] { return is_rung_ || stops_; });
    is_rung_ = false;
    return !stops_;
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  bool is_rung_ = false;
  bool stops_ = false;
  os::Thread thread_;
};

}  // namespace syncline::granting
