// Counts small writes from their arrival to their answer. Any thread may call it.
//
// A worker checks a request, and leaves its change to Keyspace::update_async(). So requests share commits,
// and no thread waits for one of them.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>

#include "service/http/workers.h"

namespace syncline::service {

class SmallWrites {
 public:
  // Runs `job` soon. Returns false if there are too many requests, and after stop().
  [[nodiscard]] bool run(std::function<void()> job);
  // Notes that a request was answered. Call it once for each job.
  void note_answered();
  // Waits until all requests are answered.
  void stop();
  // Returns whether all requests are answered.
  bool is_idle() const;
  // Returns how many requests had no room.
  std::uint64_t refused() const;

 private:
  static constexpr std::size_t jobs_max = 1'024;

  mutable std::mutex mutex_;
  std::condition_variable idle_;
  std::size_t jobs_ = 0;
  std::uint64_t refused_ = 0;
  bool stops_ = false;
  Workers workers_{1, 2 * jobs_max};
};

}  // namespace syncline::service
