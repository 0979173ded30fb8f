// A sum over many leaves that follows their changes, so that a read needn't visit them all.
//
// Internal to sync/, store/ and service/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "crdt/counter_logic.h"
#include "crdt/export.h"
#include "crdt/uniques_ranks.h"

namespace syncline {

// Returns the sum of the hashes of these dots. The daemon's ETags are such sums, so it must never change.
SYNCLINE_EXPORT std::uint64_t sum_of_dots(std::span<const LiveDotView> live);

// The `prefix` says what is added up, and must be the same in all calls:
// - For the leaf_prefix() of a type that is_summed(), it is what that object has counted.
// - For the path of a key, it is the sum_of_dots() of all its leaves, in the low bits of the total.
class SYNCLINE_EXPORT FollowedSum {
 public:
  using See = absl::FunctionRef<void(const LiveDotView&)>;
  using ReadLeaf = absl::FunctionRef<void(std::string_view leaf, See see)>;
  using ShowValue = absl::FunctionRef<void(std::string_view stored, See see)>;
  using Visit = absl::FunctionRef<bool(std::string_view leaf, std::span<const LiveDotView> live)>;
  using Scan = absl::FunctionRef<void(std::string_view prefix, Visit visit)>;

  static bool is_summed(Type type);
  static bool is_key(std::string_view prefix) { return prefix.ends_with(std::string_view("\0\1", 2)); }
  // Returns the actor whose share or floor this leaf of a counter is. Returns nothing for other leaves.
  static std::optional<ActorId> owner_of(std::string_view prefix, std::string_view leaf);
  // Returns what the share and the floor of one actor count together.
  static counter::Sum part_of(std::string_view prefix, const ActorId& owner, ReadLeaf read);

  // Reads all leaves.
  FollowedSum(std::string_view prefix, Scan scan);

  // Notes that a leaf may no longer have this stored value, which the sum counts. Keeps an earlier note.
  void note(std::string_view leaf, std::string_view counted) {
    if (!counted_.contains(leaf)) counted_.emplace(leaf, counted);
  }
  bool has_notes() const { return !counted_.empty(); }
  // Returns whether the notes are too many to keep for a read that may never come.
  bool is_far_behind() const { return counted_.size() > 64 + first_leaves_ / 16; }
  // Counts the noted leaves as `read` shows them now, and drops the notes. O(notes).
  void catch_up(std::string_view prefix, ShowValue show, ReadLeaf read);

  // A Uniques has only a reading().
  const counter::Sum& sum() const { return sum_; }
  // Returns the object's scalar_reading().
  std::optional<Value> reading(std::string_view prefix) const;

 private:
  void add_leaf(std::string_view prefix, std::string_view leaf, std::span<const LiveDotView> live, int sign);

  counter::Sum sum_;
  std::vector<UniquesRanks> ranks_;  // Has one element for a Uniques, so that other sums stay small.
  std::map<std::string, std::string, std::less<>> counted_;
  std::size_t first_leaves_ = 0;  // How many leaves the constructor has read.
};

}  // namespace syncline
