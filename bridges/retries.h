// Runs the work of a bridge again and again until it stops.
//
// Internal to bridges/.
#pragma once

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/functional/function_ref.h"
#include "bridges/trouble.h"
#include "crdt/error.h"
#include "store/system/job_thread.h"

namespace syncline::bridges {

// How long to wait after each failure in a row: `shortest`, then twice as long each time, up to `longest`.
// No rest is shorter than 10 ms, so that a wrong option can't make a bridge spin.
class RetryDelay {
 public:
  explicit RetryDelay(std::chrono::milliseconds longest,
                      std::chrono::milliseconds shortest = std::chrono::milliseconds(100))
      : longest_(std::max(longest, std::chrono::milliseconds(10))),
        shortest_(std::min(shortest, longest_)),
        next_(shortest_) {}

  std::chrono::milliseconds next() {
    const auto now = next_;
    next_ = std::min(2 * next_, longest_);
    return now;
  }
  void reset() { next_ = shortest_; }

 private:
  std::chrono::milliseconds longest_;
  std::chrono::milliseconds shortest_;
  std::chrono::milliseconds next_;
};

// Calls `work` on the worker's thread until the worker stops. `work` goes on until it fails, and returns the
// reason. Meanwhile it calls `succeeded` whenever it reached something, which ends the trouble. The next rest
// is short again only if the work went on for a while, or else work that fails halfway would never slow down.
// The error `closed` is final: then this returns.
inline void work_with_retries(os::JobThread& worker, Trouble& trouble, std::chrono::milliseconds rest_max,
                              absl::FunctionRef<Error(absl::FunctionRef<void()> succeeded)> work) {
  constexpr std::chrono::seconds steady_time{2};
  RetryDelay delay(rest_max);
  while (!worker.stopping()) {
    constexpr auto never = std::chrono::steady_clock::time_point::max();
    auto steady_at = never;
    Error why = work([&] {
      if (steady_at == never) steady_at = std::chrono::steady_clock::now() + steady_time;
      trouble.clear();
    });
    if (worker.stopping()) return;
    if (why.code == Errc::closed) return trouble.report_last(std::move(why));
    if (std::chrono::steady_clock::now() >= steady_at) delay.reset();
    const auto rest = delay.next();
    trouble.report(std::move(why), rest);
    worker.rest(rest);
  }
}

}  // namespace syncline::bridges
