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

// Returns the first of the ranges that isn't wholly before the dot. They must be sorted and not overlap.
[[gnu::always_inline]] inline auto first_from(std::span<const IndexedRange> ranges, const IndexedDot& dot) {
  const auto is_before = [&](const IndexedRange& range) {
    return range.actor != dot.actor ? range.actor < dot.actor : range.end() <= dot.counter;
  };
  return ranges.size() == 1 ? ranges.begin() + (is_before(ranges.front()) ? 1 : 0)
                            : std::partition_point(ranges.begin(), ranges.end(), is_before);
}

// Returns whether such ranges have any of the `count` dots from `first` on. O(log ranges).
[[gnu::always_inline]] inline bool has_any_of(std::span<const IndexedRange> ranges, const IndexedDot& first,
                                              std::uint64_t count = 1) {
  const auto at = first_from(ranges, first);
  return at != ranges.end() && at->actor == first.actor && at->counter < first.counter + count;
}

// Cuts a run or a range at the borders of such ranges, and calls fn(piece, is_inside) for each piece.
template <class R, class Fn>
void cut_at(std::span<const IndexedRange> ranges, const R& whole, Fn&& fn) {
  if (whole.count == 1) return fn(whole, has_any_of(ranges, whole.dot));
  for (R run = whole; run.count > 0;) {
    const auto at = first_from(ranges, run.dot);
    if (at == ranges.end() || at->actor != run.dot.actor) return fn(run, false);
    const bool is_inside = at->counter <= run.dot.counter;
    const std::uint64_t count = (is_inside ? at->end() : at->counter) - run.dot.counter;
    if (count >= run.count) return fn(run, is_inside);
    fn(run.take(count), is_inside);
  }
}

}  // namespace syncline
