// The memory and the disk that the incoming passes of all keyspaces share. Internal to sync/.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "sync/pass_staging.h"

namespace syncline {

class KeyspaceState;

// One pass's part of a sum of bytes. It leaves the sum when it is destroyed.
class CountedBytes {
 public:
  CountedBytes() = default;
  CountedBytes(std::size_t& sum, std::size_t bytes) : sum_(&sum), bytes_(bytes) { sum += bytes; }
  CountedBytes(CountedBytes&& other) noexcept
      : sum_(std::exchange(other.sum_, nullptr)), bytes_(other.bytes_) {}
  CountedBytes& operator=(CountedBytes&& other) noexcept {
    std::swap(sum_, other.sum_);
    std::swap(bytes_, other.bytes_);
    return *this;
  }
  ~CountedBytes() {
    if (sum_ != nullptr) *sum_ -= bytes_;
  }

 private:
  std::size_t* sum_ = nullptr;
  std::size_t bytes_ = 0;
};

class PassRoom {
 public:
  PassRoom() = default;
  // `staging` is null if passes must stay in memory. Otherwise a pass may keep `memory_bytes` there.
  PassRoom(PassStaging* staging, std::size_t memory_bytes) : staging_(staging), memory_bytes_(memory_bytes) {}

  PassStaging* staging() const { return staging_; }
  std::size_t memory_bytes() const { return memory_bytes_; }
  // Returns how much one step of a merge reads and writes. Other work waits meanwhile.
  std::size_t slice_bytes() const { return std::min(memory_bytes_, std::size_t{4} << 20); }

  // Counts the chunks that a pass has in memory, while the result lives.
  CountedBytes count(std::size_t bytes) { return {counted_, bytes}; }
  // Returns whether a pass with these bytes must leave memory, for its own size or for that of all passes.
  bool is_exceeded_by(std::size_t bytes) const {
    return staging_ != nullptr && (bytes > memory_bytes_ || counted_ / 2 > memory_bytes_);
  }

  // The keyspaces that have a StagingArea.
  const std::vector<KeyspaceState*>& users() const { return users_; }
  void enter(KeyspaceState& keyspace) { users_.push_back(&keyspace); }
  void leave(const KeyspaceState& keyspace) { std::erase(users_, &keyspace); }

 private:
  PassStaging* staging_ = nullptr;
  std::size_t memory_bytes_ = 0;
  std::size_t counted_ = 0;
  std::vector<KeyspaceState*> users_;
};

}  // namespace syncline
