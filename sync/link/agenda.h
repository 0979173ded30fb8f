// Lists the keyspaces that a session must look at: some now, some at a given time.
//
// It refers to keyspaces by their numbers on the link. Keyspaces to look at now take turns, so that a busy
// one doesn't hold up the others.
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"

namespace syncline {

class Agenda {
 public:
  using Millis = std::chrono::milliseconds;
  static constexpr Millis never = Millis::max();

  // ---- now ----
  // Adds a keyspace to those to look at now, unless it is one of them.
  void call(std::uint32_t keyspace) {
    if (keyspace >= waits_.size()) waits_.resize(std::size_t{keyspace} + 1);
    if (waits_[keyspace]) return;
    waits_[keyspace] = true;
    now_.push_back(keyspace);
  }
  bool empty() const { return now_.empty(); }
  std::size_t size() const { return now_.size(); }
  // Returns the keyspace whose turn it is. There must be one.
  std::uint32_t front() const { return now_.front(); }
  // Moves the front keyspace behind the others.
  void defer_front() {
    now_.push_back(now_.front());
    now_.pop_front();
  }
  // Removes the front keyspace, because nothing is left to do there.
  void finish_front() {
    waits_[now_.front()] = false;
    now_.pop_front();
  }

  // ---- later ----
  // Sets the time at which the session must look at the keyspace, and replaces an earlier one. `never`
  // removes it. O(log keyspaces with a time).
  void set_due(std::uint32_t keyspace, Millis due) {
    const auto at = due_.find(keyspace);
    if (at != due_.end()) {
      if (at->second == due) return;
      by_time_.erase({at->second, keyspace});
    }
    if (due == never) {
      if (at != due_.end()) due_.erase(at);
      if (due_.empty() && due_.capacity() > kept_max) due_ = {};
      return;
    }
    due_[keyspace] = due;
    by_time_.emplace(due, keyspace);
  }
  // Returns the earliest of these times, or `never`.
  Millis next_due() const { return by_time_.empty() ? never : by_time_.begin()->first; }
  // Removes and returns the keyspaces that are due by `now`, in the order of their times.
  std::vector<std::uint32_t> take_due(Millis now) {
    std::vector<std::uint32_t> due;
    for (; next_due() <= now; by_time_.erase(by_time_.begin())) {
      due.push_back(by_time_.begin()->second);
      due_.erase(due.back());
    }
    return due;
  }

 private:
  static constexpr std::size_t kept_max = 1'024;  // A larger table is freed when it is empty.

  std::deque<std::uint32_t> now_;
  std::vector<bool> waits_;  // Which keyspaces are in now_.
  std::set<std::pair<Millis, std::uint32_t>> by_time_;
  absl::flat_hash_map<std::uint32_t, Millis> due_;  // The keyspaces in by_time_.
};

}  // namespace syncline
