// Work that a thread can't do while it holds the replica's lock, such as closing the replica.
//
// Internal to store/. Any thread may call it.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

namespace syncline {

class AfterLock {
 public:
  void add(std::function<void()> work);
  // Does the work that this thread has added. That may destroy this object.
  void run() {
    if (has_work_.load(std::memory_order_relaxed)) run_own();
  }

 private:
  void run_own();

  std::atomic<bool> has_work_ = false;
  std::mutex mutex_;
  std::vector<std::pair<std::thread::id, std::function<void()>>> work_;
};

}  // namespace syncline
