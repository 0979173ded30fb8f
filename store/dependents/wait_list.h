// The open waits of a part, each with what it waits for.
//
// Internal to the library. Any thread may call it. Completions may run in a call, so hold no lock.
#pragma once

#include <algorithm>
#include <cstddef>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "store/async/shared_replica.h"

namespace syncline {

template <class Goal>
class WaitList {
 public:
  void add(const Promise<void>& promise, Goal goal) {
    std::unique_lock lock(mutex_);
    if (const std::optional<Error> why = closed_) {
      lock.unlock();
      return promise.finish(tl::unexpected(*why));
    }
    if (waits_.size() >= prune_at_) {
      std::erase_if(waits_, [](const Wait& wait) { return !wait.promise.is_open(); });
      prune_at_ = 2 * waits_.size();
    }
    waits_.push_back({promise, std::move(goal)});
  }

  // Returns whether any wait has neither timed out nor been cancelled.
  bool has_open() {
    const std::lock_guard lock(mutex_);
    while (!waits_.empty() && !waits_.back().promise.is_open()) waits_.pop_back();
    return !waits_.empty();
  }

  // Returns the goal of the oldest wait that is open.
  std::optional<Goal> oldest() {
    if (!has_open()) return std::nullopt;
    const std::lock_guard lock(mutex_);
    const auto open =
        std::find_if(waits_.begin(), waits_.end(), [](const Wait& wait) { return wait.promise.is_open(); });
    return open == waits_.end() ? std::nullopt : std::optional(open->goal);
  }

  // Gives `result` to each open wait whose goal `is_reached`.
  template <class IsReached>
  void finish_if(const IsReached& is_reached, const Result<void>& result = {}) {
    std::vector<Promise<void>> finished;
    std::unique_lock lock(mutex_);
    std::erase_if(waits_, [&](const Wait& wait) {
      if (wait.promise.is_open() && !is_reached(wait.goal)) return false;
      finished.push_back(wait.promise);
      return true;
    });
    lock.unlock();
    for (const Promise<void>& promise : finished) promise.finish(result);
  }

  // Fails all waits, also later ones.
  void close(const Error& why) {
    std::unique_lock lock(mutex_);
    closed_ = why;
    lock.unlock();
    finish_if([](const Goal&) { return true; }, tl::unexpected(why));
  }

 private:
  struct Wait {
    Promise<void> promise;
    Goal goal;
  };

  std::mutex mutex_;
  std::vector<Wait> waits_;
  std::size_t prune_at_ = 0;  // At this size, add() drops the waits that have ended.
  std::optional<Error> closed_;
};

}  // namespace syncline
