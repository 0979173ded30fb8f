// Makes small writes in batches. Any thread may call it.
//
// One worker at a time takes the waiting requests, and makes their changes. While it waits for the commit,
// the next worker takes those that have come since. So a lone request waits for no other.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <vector>

#include "service/api/workers.h"
#include "store/keyspaces/update_batch.h"

namespace syncline::service {

class SmallWrites {
 public:
  struct Job {
    // Adds the request's update to the batch and returns true, or answers the request and returns false.
    std::function<bool(UpdateBatch&)> join;
    // Answers a request that has joined.
    std::function<void(const Result<Version>&)> finish;
  };

  // Runs `job` soon. Returns false if there are too many jobs, and after stop().
  [[nodiscard]] bool run(Job job);
  // Waits until all jobs are done.
  void stop();
  // Returns whether no job is running or waiting.
  bool is_idle() const;
  // Returns how many jobs had no room.
  std::uint64_t refused() const;

 private:
  static constexpr std::size_t jobs_max = 1'024;
  static constexpr std::size_t batch_max = 32;  // A batch keeps the replica's lock from readers.

  void call_worker();
  std::vector<Job> take_batch();
  void work();

  mutable std::mutex mutex_;
  std::condition_variable idle_;
  std::deque<Job> waiting_;
  std::size_t jobs_ = 0;  // Waiting and running.
  std::uint64_t refused_ = 0;
  bool has_taker_ = false;  // A worker was called, and doesn't wait for its commit yet.
  bool stops_ = false;
  Workers workers_{128, 2 * jobs_max};
};

}  // namespace syncline::service
