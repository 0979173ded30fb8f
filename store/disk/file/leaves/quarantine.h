// The damaged leaves of a store. They can't be read until a record has written them again.
//
// Internal to store/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sync/state/leaf_ranges.h"

namespace syncline {

using StoredPlace = std::pair<std::int64_t, std::string>;  // The id of a keyspace, and a leaf.

class Quarantine {
 public:
  // With more damaged leaves than this, the whole file is considered damaged.
  static constexpr std::size_t leaves_max = 4'096;

  // The range around a damaged leaf whose key may be damaged, too. It lies between the keys of its
  // neighbours.
  struct Gap {
    std::optional<StoredPlace> above, below;
    std::set<StoredPlace> absent;  // Leaves in the range that a peer reported as absent.
  };

  // Adds a leaf. `gap` is set if not even its key is certain. Returns false if there are too many.
  bool add(StoredPlace place, std::optional<Gap> gap);
  // Adds a leaf that the store has on its list of damaged leaves.
  void load(StoredPlace place);

  bool empty() const { return leaves_.empty(); }
  bool contains(const StoredPlace& place) const { return leaves_.contains(place); }
  // Returns whether a leaf that SQLite doesn't find may be a damaged one.
  bool may_be(const StoredPlace& place) const;
  // Returns whether the leaf is damaged, and take_unreported() has returned it.
  bool is_reported(const StoredPlace& place) const;
  std::vector<StoredPlace> all() const;
  const std::vector<StoredPlace>& unreported() const { return unreported_; }
  bool has_unreported() const { return !unreported_.empty(); }
  // Returns the leaves that were added since the last call.
  std::vector<StoredPlace> take_unreported() { return std::exchange(unreported_, {}); }
  // Returns the leaves that the store doesn't have on its list yet.
  std::vector<StoredPlace> unsaved() const;
  // A transaction was committed, with these leaves.
  void note_saved();

  // ---- leaves in a gap ----
  // Notes that a read of this leaf has failed, so the engine takes it for lost. A restart forgets that.
  void doubt(const StoredPlace& place);
  // Quarantines the doubted leaves of a keyspace, so that they stay lost after a restart.
  void keep_doubted(std::int64_t keyspace);
  bool has_doubted() const { return !doubted_.empty(); }

  // ---- ranges, for rows that stand for many leaves ----
  // Gives a range to a leaf that was added, unless it lies in another one's.
  void add_range(const StoredPlace& place, LeafRange range) {
    ranges_[place.first].add(place.second, std::move(range));
  }
  // Returns the range that has this key, or null.
  const LeafRanges::Named* range_at(std::int64_t keyspace, std::string_view key) const {
    const auto ranges = ranges_.find(keyspace);
    return ranges == ranges_.end() ? nullptr : ranges->second.at(key);
  }
  // If the leaf is reported and has a range, returns that. The running transaction replaces the range, so
  // range_at() doesn't show it any more.
  std::optional<LeafRange> begin_repair(const StoredPlace& place);
  // That transaction is on disk. Returns whether it has replaced any range.
  bool end_repairs();
  // A transaction was undone. Brings back the ranges that it replaced, and forgets those that aren't
  // reported.
  void undo_ranges();

  // The running transaction writes the leaf. Returns whether the leaf must leave the store's list.
  bool note_written(const StoredPlace& place);
  // A record wrote the leaf, or erased it.
  void release(const StoredPlace& place, bool erased);
  // The keyspace was dropped.
  void drop(std::int64_t keyspace);
  // Returns how many leaves were written again.
  std::uint64_t released() const { return released_; }

 private:
  std::map<StoredPlace, std::optional<Gap>> leaves_;
  std::set<StoredPlace> doubted_;
  std::map<std::int64_t, LeafRanges> ranges_;
  // The ranges that the running transaction replaces, and those whose transaction waits for the disk.
  std::map<StoredPlace, LeafRange> replacing_, replaced_;
  std::vector<StoredPlace> unsaved_;
  std::vector<StoredPlace> unreported_;
  std::uint64_t released_ = 0;
};

}  // namespace syncline
