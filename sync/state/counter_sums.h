// The sums of the counters with many writers that were read, in all keyspaces of an engine.
//
// Each replica that ever counted leaves a share. So that a read needn't add them all, a sum remembers what
// each changed leaf held before, and catches up at the next read. Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "crdt/counter_logic.h"

namespace syncline {

class KeyspaceState;

// `object` is always the leaf_prefix() of a counter.
class CounterSums {
 public:
  using See = absl::FunctionRef<void(const LiveDotView&)>;
  using ReadLeaf = absl::FunctionRef<void(std::string_view leaf, See see)>;
  static constexpr std::size_t counters_max = 4'096;     // In one keyspace.
  static constexpr std::size_t changed_leaves_max = 64;  // Of one counter. Beyond it, its sum is dropped.

  // Which leaves the sums count. Those on disk can be read while a writer pauses.
  enum class View { newest, persisted };

  explicit CounterSums(View view) : view_(view) {}

  bool empty() const { return keyspaces_.empty(); }
  // Returns a counter's sum. Returns nothing if none is kept, or if a read fails.
  std::optional<counter::Sum> find(const KeyspaceState& keyspace, std::string_view object);
  // Like find(), but takes the leaves of one owner from `read`.
  std::optional<counter::Sum> find(const KeyspaceState& keyspace, std::string_view object,
                                   const ActorId& owner, ReadLeaf read);
  // Returns whether find() would change a sum, or drop it.
  bool is_behind(const KeyspaceState& keyspace, std::string_view object) const;
  // Reads the counter, and keeps its sum unless that fails.
  void keep(const KeyspaceState& keyspace, std::string_view object);

  // Notes that a leaf of the keyspace is about to change.
  void note_write(const KeyspaceState& keyspace, std::string_view leaf, std::string_view before);
  // Notes that a record has reached the disk.
  void note_commit() { ++commits_; }
  void forget(const KeyspaceState& keyspace) {
    if (!empty()) keyspaces_.erase(&keyspace);
  }
  void forget_all() { keyspaces_.clear(); }

  // Returns the actor whose share or floor this leaf of the counter is.
  static std::optional<ActorId> owner_of(std::string_view object, std::string_view leaf);

 private:
  struct Entry {
    counter::Sum sum;
    // Leaves that changed, or that a commit may still change, as `sum` counts them.
    std::map<std::string, std::string, std::less<>> before;
    std::uint64_t commits = 0;  // How many of them the sum has followed.
  };
  using Counters = std::map<std::string, Entry, std::less<>>;

  bool is_behind(const Entry& entry) const {
    return !entry.before.empty() && (view_ == View::newest || entry.commits != commits_);
  }
  bool catch_up(const KeyspaceState& keyspace, std::string_view object, Entry& entry) const;
  bool await_pending(const KeyspaceState& keyspace, std::string_view object, Entry& entry) const;

  View view_;
  std::uint64_t commits_ = 0;
  std::map<const KeyspaceState*, Counters> keyspaces_;
};

}  // namespace syncline
