// Decides when updates are committed: each at once, or those of a short time together
// (ReplicaOptions::commit_window). Votes about agreed keyspaces have a time of their own.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <utility>

namespace syncline {

class CommitWindow {
 public:
  // With a length of zero, each update is committed at once.
  explicit CommitWindow(std::chrono::milliseconds length) : length_(length) {}

  // Returns whether updates are gathered at all.
  bool gathers() const { return length_.count() > 0; }
  // Counts data that isn't committed yet.
  void add(std::size_t bytes) { bytes_ += bytes; }
  // Returns whether the next commit can't wait.
  bool is_full() const { return !gathers() || is_overfull(); }
  // Returns whether so much data waits that no more may be added before a commit.
  bool is_overfull() const { return bytes_ >= bytes_max; }
  // Starts to gather updates. Returns false if the next commit is due by then anyway.
  bool open(std::chrono::milliseconds now) { return open(now, length_); }
  // Makes the next commit due after `length`, unless it is due earlier. Returns whether it did.
  bool open(std::chrono::milliseconds now, std::chrono::milliseconds length) {
    if (due_ && *due_ <= now + length) return false;
    due_ = now + length;
    return true;
  }
  // Everything is being committed. Returns whether updates had been gathered.
  bool close() {
    bytes_ = 0;
    return std::exchange(due_, std::nullopt).has_value();
  }
  // Returns when to commit what was gathered, or nothing.
  std::optional<std::chrono::milliseconds> due() const { return due_; }

 private:
  static constexpr std::size_t bytes_max = std::size_t{4} << 20;

  std::chrono::milliseconds length_;
  std::size_t bytes_ = 0;
  std::optional<std::chrono::milliseconds> due_;
};

}  // namespace syncline
