#include "sync/transaction/run_edits.h"

#include "sync/state/dot_ranges.h"

namespace syncline {

void RunEdits::append(std::uint32_t leaf, IndexedDot first, const PayloadView& payloads,
                      std::uint64_t count) {
  Leaf& to = leaves_[leaf];
  const bool continues = !to.added.empty() && to.added.back().dots.end() == first.counter &&
                         are_units(payloads, count) && to.run_of(to.added.back()).has_units();
  if (continues) {
    to.added.back().dots.count += count;
    to.added.back().size += payloads.bytes.size();
  } else {
    Added& added = to.added.emplace_back();
    added.dots.actor = first.actor, added.dots.counter = first.counter, added.dots.count = count;
    added.stamp = payloads.stamp;
    added.at = to.payloads.size();
    added.size = payloads.bytes.size();
  }
  append_bytes(to.payloads, payloads.bytes);
}

// People delete one character after the other, forwards or backwards.
void RunEdits::remove(std::uint32_t leaf, const IndexedRange& range) {
  std::vector<IndexedRange>& removed = leaves_[leaf].removed;
  const bool touches = !removed.empty() && removed.back().actor == range.actor &&
                       (removed.back().end() == range.counter || range.end() == removed.back().counter);
  if (!touches) return removed.push_back(range);
  removed.back() = {range.actor, std::min(range.counter, removed.back().counter),
                    range.count + removed.back().count};
}

std::string RunEdits::value(std::uint32_t leaf, std::string_view before) {
  Leaf& edited = leaves_[leaf];
  sort_and_join(edited.removed);
  std::string now;
  LeafValueWriter writer(now);
  const auto add = [&](const IndexedLive& run) {
    cut_at(edited.removed, run, [&](const IndexedLive& piece, bool is_removed) {
      if (!is_removed) writer.add(piece);
    });
  };
  for_each_run_in(before, add);
  for (const Added& each : edited.added) add(edited.run_of(each));
  return now;
}

RunEdits::Cost RunEdits::cost(std::uint32_t leaf) const {
  const Leaf& edited = leaves_[leaf];
  // A removed range can cut a run of new dots into three rows.
  Cost cost{edited.added.empty() ? 1 : 2 * edited.removed.size(),
            edited.payloads.size() + edited.removed.size() * varint_bytes_max};
  for (const Added& each : edited.added) {
    cost.rows += 1 + each.dots.count / RowView::count_max;
    if (each.dots.count == 1) cost.largest_payload = std::max(cost.largest_payload, each.size);
  }
  return cost;
}

// New dots that were removed again become rows without payloads. The leaf's last row removes the old dots.
void RunEdits::add_rows(Leaf& leaf, const IndexedDot& first) {
  sort_and_join(leaf.removed);
  for (const Added& each : leaf.added) {
    cut_at(leaf.removed, leaf.run_of(each), [&](IndexedLive run, bool is_removed) {
      while (run.count > 0) {
        const IndexedLive piece = run.take(RowView::count_max);
        const PayloadView payload = is_removed ? PayloadView() : piece.payload;
        rows_.push_back(
            {piece.dot.counter, leaf.slot, {{}, {}, !is_removed, payload.stamp, payload.bytes, piece.count}});
      }
    });
  }
  for (IndexedRange& range : leaf.removed)
    if (range.actor == first.actor)
      range.count = std::clamp(first.counter, range.counter, range.end()) - range.counter;
  std::erase_if(leaf.removed, [](const IndexedRange& range) { return range.count == 0; });
  if (leaf.added.empty()) rows_.push_back({pending_counter, leaf.slot, {}});
  rows_.back().row.removed = leaf.removed;
}

std::span<const RunEdits::SlotRow> RunEdits::finish(const IndexedDot& first) {
  for (std::uint32_t leaf = 0; leaf < used_; ++leaf) add_rows(leaves_[leaf], first);
  if (used_ > 1) {
    std::sort(rows_.begin(), rows_.end(), [](const SlotRow& a, const SlotRow& b) {
      return std::pair(a.counter, a.slot) < std::pair(b.counter, b.slot);
    });
  }
  return rows_;
}

void RunEdits::free_memory() { *this = RunEdits(); }

}  // namespace syncline
