// Threads for calls that wait, so that the server's thread never does. Any thread may call it.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace syncline::service {

class Workers {
 public:
  // Starts threads when they are first needed. `jobs_max` counts running and waiting jobs.
  Workers(std::size_t threads_max, std::size_t jobs_max) : threads_max_(threads_max), jobs_max_(jobs_max) {}
  ~Workers() { stop(); }

  // Runs `job` soon. Returns false if there are too many jobs, and after stop().
  [[nodiscard]] bool run(std::function<void()> job);
  // Waits until all jobs are done.
  void stop();
  // Returns whether no job is running or waiting.
  bool is_idle() const;
  // Returns how many jobs had no room.
  std::uint64_t refused() const;

 private:
  void work();

  const std::size_t threads_max_;
  const std::size_t jobs_max_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> waiting_;
  std::size_t jobs_ = 0;
  std::uint64_t refused_ = 0;
  bool stops_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace syncline::service
