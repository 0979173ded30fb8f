// A thread that sleeps between its jobs. Internal to the library.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <utility>

#include "store/system/thread.h"

namespace syncline::os {

// Only the thread itself may call wait(), wait_until() and rest(). Any thread may call the other functions.
class JobThread {
 public:
  using Clock = std::chrono::steady_clock;

  JobThread() = default;
  JobThread(const JobThread&) = delete;
  JobThread& operator=(const JobThread&) = delete;
  ~JobThread() { stop(); }

  // Like Thread::start(), but does nothing after a start or a stop. `work` must return soon after stopping().
  [[nodiscard]] Result<void> start(const char* name, std::function<void()> work) {
    const std::lock_guard lock(mutex_);
    if (stops_ || thread_.is_started()) return {};
    return Thread::start(name, std::move(work)).map([this](Thread made) { thread_ = std::move(made); });
  }
  // Like start(), but calls `job` again after each wake(), and after the pause that the job has returned.
  [[nodiscard]] Result<void> repeat(const char* name, std::function<std::chrono::milliseconds()> job) {
    return start(name, [this, job = std::move(job)] {
      while (!stops_) wait(job());
    });
  }

  // Ends the present wait, or else the next one.
  void wake() { raise(is_woken_); }
  // Ends all waits and rests, also later ones.
  void request_stop() { raise(stops_); }
  // Calls request_stop(), and waits for the thread like Thread::wait().
  void stop() {
    request_stop();
    thread_.wait();
  }
  bool stopping() const { return stops_; }
  const std::atomic<bool>& stop_flag() const { return stops_; }

  // Waits for wake(), a stop, or that time.
  void wait_until(Clock::time_point due) {
    std::unique_lock lock(mutex_);
    changed_.wait_until(lock, due, [this] { return is_woken_.exchange(false) || stops_; });
  }
  void wait(std::chrono::milliseconds pause) { wait_until(Clock::now() + pause); }
  // Waits for wake() or a stop.
  void wait() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return is_woken_.exchange(false) || stops_; });
  }
  // Like wait(), but wake() doesn't end the pause.
  void rest(std::chrono::milliseconds pause) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, pause, [this] { return stopping(); });
  }

 private:
  void raise(std::atomic<bool>& flag) {
    {
      const std::lock_guard lock(mutex_);
      flag = true;
    }
    changed_.notify_all();
  }

  std::mutex mutex_;  // Guards each change of the fields below.
  std::condition_variable changed_;
  std::atomic<bool> is_woken_ = false;
  std::atomic<bool> stops_ = false;
  Thread thread_;
};

}  // namespace syncline::os
