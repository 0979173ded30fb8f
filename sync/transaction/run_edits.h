// The writes of an open transaction that add or remove some dots of a leaf, and leave the others.
//
// A text refers to its new dots at once. So these dots get their counters when they are written, and their
// rows come first in the change. Internal to sync/.
#pragma once

#include <string>
#include <vector>

#include "sync/state/leaf_value.h"

namespace syncline {

class RunEdits {
 public:
  // A row without its leaf. `slot` is what begin() got.
  struct SlotRow {
    std::uint64_t counter;  // `pending_counter` if the row only removes, so that it can take any.
    std::uint32_t slot;
    RowView row;
  };
  // Upper bounds for what a leaf adds to the change.
  struct Cost {
    std::size_t rows = 0;
    std::size_t bytes = 0;
    std::size_t largest_payload = 0;
  };

  std::size_t size() const { return used_; }  // How many leaves are edited.
  bool empty() const { return used_ == 0; }

  // Begins the edits of a leaf. Returns the number by which the other calls name it.
  std::uint32_t begin(std::uint32_t slot) {
    if (used_ == leaves_.size()) leaves_.emplace_back();
    Leaf& leaf = leaves_[used_];
    leaf.slot = slot;
    leaf.added.clear();
    leaf.payloads.clear();
    leaf.removed.clear();
    return used_++;
  }
  // Adds the transaction's next dots.
  void append(std::uint32_t leaf, IndexedDot first, const PayloadView& payloads, std::uint64_t count);
  // Removes old or new dots.
  void remove(std::uint32_t leaf, const IndexedRange& range);

  bool has_added(std::uint32_t leaf) const { return !leaves_[leaf].added.empty(); }
  // Forgets the edits of a leaf. The last leaf takes its number. Returns the slot of that one.
  std::uint32_t abandon(std::uint32_t leaf) {
    std::swap(leaves_[leaf], leaves_[--used_]);
    return leaves_[leaf].slot;
  }

  // Returns the value that the leaf has now. It had `before` when the transaction began.
  std::string value(std::uint32_t leaf, std::string_view before);
  Cost cost(std::uint32_t leaf) const;
  // Fills in `row`, except for its leaf, if the edits only add one run or only remove one range. Returns
  // whether they do.
  bool make_only_row(RowView& row) const {
    if (used_ != 1) return false;
    const Leaf& leaf = leaves_.front();
    if (leaf.added.size() + leaf.removed.size() != 1) return false;
    row.removed = leaf.removed;
    if (leaf.added.empty()) return true;
    row.has_payload = true;
    row.stamp = leaf.added.front().stamp;
    row.payload = leaf.payloads;
    row.count = leaf.added.front().dots.count;
    return row.count <= RowView::count_max;
  }
  // Returns all rows in order. `first` is the change's first dot. After this, only clear() may be called.
  std::span<const SlotRow> finish(const IndexedDot& first);
  void clear() {
    if (leaves_.size() > leaves_kept_max) free_memory();
    used_ = 0;
    rows_.clear();
  }

 private:
  static constexpr std::size_t leaves_kept_max = 16;

  // New dots, and the place of their payloads in Leaf::payloads.
  struct Added {
    IndexedRange dots;
    std::uint64_t stamp = 0;
    std::size_t at = 0;
    std::size_t size = 0;
  };
  struct Leaf {
    std::uint32_t slot = 0;
    std::vector<Added> added;
    std::string payloads;
    std::vector<IndexedRange> removed;

    IndexedLive run_of(const Added& each) const {
      return {each.dots.first(), {each.stamp, {payloads.data() + each.at, each.size}}, each.dots.count};
    }
  };

  void free_memory();
  void add_rows(Leaf& leaf, const IndexedDot& first);

  std::vector<Leaf> leaves_;  // Those from `used_` on only keep their memory.
  std::uint32_t used_ = 0;
  std::vector<SlotRow> rows_;
};

}  // namespace syncline
