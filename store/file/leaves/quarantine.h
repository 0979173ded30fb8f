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
  bool has_unreported() const { return !unreported_.empty(); }
  // Returns the leaves that were added since the last call.
  std::vector<StoredPlace> take_unreported() { return std::exchange(unreported_, {}); }
  // Returns the leaves that the store doesn't have on its list yet.
  std::vector<StoredPlace> unsaved() const;
  void note_saved() { unsaved_.clear(); }

  // A record wrote the leaf, or erased it.
  void release(const StoredPlace& place, bool erased);
  // The keyspace was dropped.
  void drop(std::int64_t keyspace);
  // Returns how many leaves were written again.
  std::uint64_t released() const { return released_; }

 private:
  std::map<StoredPlace, std::optional<Gap>> leaves_;
  std::vector<StoredPlace> unsaved_;
  std::vector<StoredPlace> unreported_;
  std::uint64_t released_ = 0;
};

}  // namespace syncline
