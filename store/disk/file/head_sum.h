// Identifies the state of a store by one number. Internal to store/.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"

namespace syncline {

// The sum of the hashes of all keyspaces' heads. Every record changes a head, so an older copy of a store has
// another sum. next() includes the running transaction, and value() doesn't.
class HeadSum {
 public:
  // Sets the hash of a keyspace's head, or removes it. Call it at most once for a keyspace in a transaction.
  void set(std::int64_t keyspace, std::optional<std::uint64_t> hash) {
    const auto known = hashes_.find(keyspace);
    next_ += hash.value_or(0) - (known == hashes_.end() ? 0 : known->second);
    changes_.emplace_back(keyspace, hash);
  }
  void commit() {
    for (const auto& [keyspace, hash] : changes_) {
      if (hash) {
        hashes_[keyspace] = *hash;
      } else {
        hashes_.erase(keyspace);
      }
    }
    changes_.clear();
    sum_ = next_;
  }
  void undo() {
    changes_.clear();
    next_ = sum_;
  }

  std::uint64_t value() const { return sum_; }
  std::uint64_t next() const { return next_; }

 private:
  absl::flat_hash_map<std::int64_t, std::uint64_t> hashes_;
  std::vector<std::pair<std::int64_t, std::optional<std::uint64_t>>> changes_;  // Of the running transaction.
  std::uint64_t sum_ = 0;
  std::uint64_t next_ = 0;
};

}  // namespace syncline
