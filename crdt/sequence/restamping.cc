#include "crdt/sequence/restamping.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace syncline::sequence {
namespace {

struct PlacedMark {
  Mark mark;
  TextRange range;
};

// Ranges that only touch count, too, because text that is inserted between them may belong to both.
bool ranges_meet(TextRange a, TextRange b) { return a.begin <= b.end && b.begin <= a.end; }

// Drops the high bits, which leaves a time before 2005. So copies that different writers make of different
// marks keep the order of their originals.
std::uint64_t moved_to_past(std::uint64_t stamp, std::uint64_t limit) {
  constexpr std::uint64_t past_end = std::uint64_t{1} << 56;
  return limit > past_end ? stamp % past_end : 0;
}

}  // namespace

std::vector<Mark> restamped(std::vector<Mark> marks, TextRange range, std::uint64_t limit,
                            const Order& order) {
  const auto is_ahead = [limit](const Mark& mark) { return mark.stamp > limit; };
  if (std::none_of(marks.begin(), marks.end(), is_ahead)) return {};
  std::sort(marks.begin(), marks.end(),
            [](const Mark& a, const Mark& b) { return std::tie(a.stamp, a.dot) > std::tie(b.stamp, b.dot); });

  // A mark that sinks takes those along that it beats, or they would show instead of it.
  std::vector<PlacedMark> sinking;
  std::vector<PlacedMark> below;
  for (Mark& mark : marks) {
    const auto place = mark.range(order);
    if (!place) continue;
    const auto meets = [&place](const PlacedMark& other) { return ranges_meet(*place, other.range); };
    if (!is_ahead(mark)) {
      below.push_back({std::move(mark), *place});
    } else if (ranges_meet(*place, range) || std::any_of(sinking.begin(), sinking.end(), meets)) {
      sinking.push_back({std::move(mark), *place});
    }
  }

  std::vector<Mark> lowered;
  for (auto next = sinking.rbegin(); next != sinking.rend(); ++next) {
    next->mark.stamp = moved_to_past(next->mark.stamp, limit);
    for (const PlacedMark& other : below) {
      if (ranges_meet(next->range, other.range))
        next->mark.stamp = std::max(next->mark.stamp, other.mark.stamp + 1);
    }
    lowered.push_back(next->mark);
    below.push_back(std::move(*next));
  }
  return lowered;
}

}  // namespace syncline::sequence
