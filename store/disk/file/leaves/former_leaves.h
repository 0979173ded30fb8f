// What leaves held before a commit that isn't on disk yet.
//
// SQLite shows a commit at once. Until its sync has succeeded, the store answers with these values instead,
// so that no reader or peer gets data that a power failure could take back (I4).
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/btree_map.h"

namespace syncline {

class FormerLeaves {
 public:
  enum class State { absent, whole, damaged };
  struct Leaf {
    State state = State::absent;
    std::string value;  // Empty unless the leaf was whole.
  };
  using Leaves = absl::btree_map<std::string, Leaf, std::less<>>;

  // Keeps what a leaf holds before it is written, unless the commit has written it before.
  void keep(std::int64_t keyspace, std::string_view leaf, Leaf former) {
    Leaves& leaves = all_[keyspace].leaves;
    leaves.emplace_hint(leaves.end(), std::string(leaf), std::move(former));
  }
  // Keeps that all leaves from `first` to `last` were absent, except those that keep() has got.
  void keep_absent(std::int64_t keyspace, std::string_view first, std::string_view last) {
    auto& absent = all_[keyspace].absent;
    absent.emplace_hint(absent.end(), std::string(last), std::string(first));
  }
  void clear() { all_.clear(); }

  bool empty() const { return all_.empty(); }
  // Returns the leaves of a keyspace that keep() has got.
  const Leaves& of(std::int64_t keyspace) const {
    const auto found = all_.find(keyspace);
    return found == all_.end() ? none_ : found->second.leaves;
  }
  // Returns null if the commit doesn't write the leaf.
  const Leaf* find(std::int64_t keyspace, std::string_view leaf) const {
    const Leaves& leaves = of(keyspace);
    const auto found = leaves.find(leaf);
    if (found != leaves.end()) return &found->second;
    return is_new(keyspace, leaf) ? &absent_ : nullptr;
  }
  // Returns whether the leaf lies in a range of keep_absent().
  bool is_new(std::int64_t keyspace, std::string_view leaf) const {
    const auto found = all_.find(keyspace);
    if (found == all_.end()) return false;
    const auto range = found->second.absent.lower_bound(leaf);
    return range != found->second.absent.end() && range->second <= leaf;
  }

 private:
  struct Keyspace {
    Leaves leaves;
    absl::btree_map<std::string, std::string, std::less<>> absent;  // The first keys by the last ones.
  };

  std::map<std::int64_t, Keyspace> all_;
  Leaf absent_;
  Leaves none_;
};

}  // namespace syncline
