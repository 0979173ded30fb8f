// The leaves whose stored records can't be read any more. Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sync/state/leaf_ranges.h"

namespace syncline {

// Returns a text for people, such as `a leaf under key "..."`.
std::string describe_leaf(std::string_view leaf);

// The keys of lost leaves. Nothing else is known of them, not even whether they had a value. A leaf counts as
// unreadable until the record with its repaired data is on disk.
//
// Of a lost range, not even the keys are known. Each key in it counts as lost for as long as its name does.
class LostLeaves {
 public:
  enum class Which { waiting, unreadable };

  bool empty() const { return leaves_.empty(); }
  bool has_ranges() const { return !ranges_.all().empty(); }
  // Returns how many known keys no peer has repaired yet.
  std::size_t waiting() const { return waiting_; }
  // Returns whether the leaf is lost and no peer has repaired it yet.
  bool waits(std::string_view leaf) const {
    const std::uint64_t* const epoch = empty() ? nullptr : epoch_of(leaf);
    return epoch != nullptr && *epoch == 0;
  }
  // Like waits(), for any leaf from `first` to `last`.
  bool waits_between(std::string_view first, std::string_view last) const;
  // Returns whether the leaf can't be read from disk.
  bool is_unreadable(std::string_view leaf) const { return !empty() && epoch_of(leaf) != nullptr; }
  // Returns the first such leaf that a scan from `from` on meets within `prefix`, or a key of such a range.
  std::optional<std::string_view> first_of(Which which, std::string_view from, std::string_view prefix) const;
  // Returns the known keys that no peer has repaired yet, sorted.
  std::vector<std::string> list() const;
  // Returns what was lost together with one of these keys.
  LeafRange range_around(const std::string& leaf) const;

  // Add a lost leaf or range. Return false if it was known.
  bool add(std::string_view leaf);
  bool add(std::string_view name, const LeafRange& range);
  // Notes that the record of this epoch (above 0) has the repaired leaf.
  void mend(std::string_view leaf, std::uint64_t epoch);
  // Notes that all records up to this epoch are on disk.
  void handle_persisted(std::uint64_t epoch);
  // Notes that pending records won't reach the disk. Leaves that they would have repaired are lost again.
  void undo();

 private:
  const std::uint64_t* epoch_of(std::string_view leaf) const;

  // By key: the epoch of the record that has the repaired leaf, or 0 if there is none.
  std::map<std::string, std::uint64_t, std::less<>> leaves_;
  LeafRanges ranges_;  // Their names are in `leaves_`.
  std::size_t waiting_ = 0;
};

}  // namespace syncline
