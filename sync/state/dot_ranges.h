// Sets of dots as sorted ranges. Internal to sync/.
#pragma once

#include <algorithm>
#include <span>
#include <vector>

#include "wire/message.h"

namespace syncline {

// Sorts the ranges, and joins those that touch or overlap.
inline void sort_and_join(std::vector<IndexedRange>& ranges) {
  if (ranges.size() < 2) return;
  std::sort(ranges.begin(), ranges.end());
  auto last = ranges.begin();
  for (const IndexedRange& range : ranges) {
    if (range.actor == last->actor && range.counter <= last->end()) {
      last->count = std::max(last->end(), range.end()) - last->counter;
    } else {
      *++last = range;
    }
  }
  ranges.erase(last + 1, ranges.end());
}

// Says whether a dot is in a set, and for how many dots from this one on the answer is the same.
struct RangeLookup {
  std::uint64_t count = ~std::uint64_t{0};
  bool is_inside = false;
};

// Looks for a dot in ranges that are sorted and don't overlap. O(log ranges).
[[gnu::always_inline]] inline RangeLookup look_up(std::span<const IndexedRange> ranges,
                                                  const IndexedDot& dot) {
  const auto at = std::partition_point(ranges.begin(), ranges.end(),
                                       [&](const IndexedRange& range) { return range.last() < dot; });
  if (at == ranges.end() || at->actor != dot.actor) return {};
  if (dot.counter < at->counter) return {at->counter - dot.counter, false};
  return {at->end() - dot.counter, true};
}

// Cuts a run or a range at the borders of such ranges, and calls fn(piece, is_inside) for each piece.
template <class R, class Fn>
void cut_at(std::span<const IndexedRange> ranges, const R& whole, Fn&& fn) {
  RangeLookup found = look_up(ranges, whole.dot);
  if (found.count >= whole.count) return fn(whole, found.is_inside);
  for (R run = whole; run.count > 0; found = look_up(ranges, run.dot))
    fn(run.take(found.count), found.is_inside);
}

}  // namespace syncline
