// Keeps data that a replica has given up from being removed at its peers. Internal to sync/.
//
// After a replica gives damaged leaves up, its version covers dots that it lacks and that no change has
// removed. So does the version of each replica that it fills. A *loss mark* is a hidden leaf that names those
// leaves and dots, and travels with that version. A merge keeps what a mark covers, and a repair then brings
// it back to the sender. store/disk/file/damage/README.md has the rules and the format.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sync/state/keyspace_state.h"

namespace syncline {

// The leaf_prefix() of the key "syncline.lost" with `order_type`, which readers skip.
inline constexpr std::string_view loss_marks_prefix{"syncline.lost\0\1\x7f", 16};

// Returns the payload of a mark for the keyspace's damage. Call it before the damage is given up. O(leaves).
Result<std::string> describe_loss(const KeyspaceState& keyspace);
// Returns the leaf of the mark that this dot writes.
std::string loss_mark_leaf(const Dot& dot);

// The marks that bind the merge of one pass.
class LossMarks {
 public:
  // A mark that the receiver has already binds it for so long, because repairs spread later than changes.
  static constexpr std::chrono::days lifetime{7};

  // `sender` is the last version of the pass, and `now` is a timestamp.
  LossMarks(const KeyspaceState& keyspace, LocalVersion sender, std::uint64_t now)
      : keyspace_(&keyspace), sender_(std::move(sender)), now_(now) {}

  // Returns whether a leaf from `first` to `last` may be a mark.
  static bool lie_between(std::string_view first, std::string_view last) {
    return first.substr(0, loss_marks_prefix.size()) <= loss_marks_prefix && last >= loss_marks_prefix;
  }
  // Adds the marks in the stored value of a mark's leaf. Ignores malformed ones.
  void add(std::string_view value);
  // Adds the receiver's marks, which a digest pass leaves out. Fails like a scan.
  Result<void> add_own();

  // Returns whether the sender may lack this dot only because it was given up.
  bool cover(std::string_view leaf, const IndexedDot& dot) const;

 private:
  struct Mark {
    std::vector<LeafRange> ranges;        // Sorted.
    std::optional<LocalVersion> version;  // Without one, the mark covers all dots.
  };

  std::optional<Mark> parse(std::string_view payload) const;

  const KeyspaceState* keyspace_;
  LocalVersion sender_;
  std::uint64_t now_;
  std::vector<Mark> marks_;
};

}  // namespace syncline
