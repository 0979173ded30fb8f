// A thread that does one job whenever it is rung, or when the pause that the job returned is over.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "crdt/error.h"

namespace syncline::granting {

class Errand {
 public:
  Errand() = default;
  ~Errand() { stop(); }
  Errand(const Errand&) = delete;
  Errand& operator=(const Errand&) = delete;

  Result<void> start(const std::function<std::chrono::milliseconds()>& job) {
    try {
      thread_ = std::thread([this, job] {
        for (std::chrono::milliseconds pause{0}; waits_for_turn(pause);) pause = job();
      });
    } catch (const std::system_error& error) {
      return failure(Errc::limit, std::string("a thread for grants can't be started: ") + error.what());
    }
    return {};
  }
  void ring() { raise(is_rung_); }
  // Waits for a running job.
  void stop() {
    raise(stops_);
    if (thread_.joinable()) thread_.join();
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
  std::thread thread_;
};

}  // namespace syncline::granting
