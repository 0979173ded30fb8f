// A leaf, and the only merge of the library.
//
// A leaf is one place in the data. It has live dots, each with a payload that never changes. If a causal
// context includes a dot that isn't live, the dot was removed or overwritten. So a removal leaves nothing
// behind. This is the causal DotFun of Almeida, Shoker, Baquero, "Delta State Replicated Data Types", 2018.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "dot.h"

namespace syncline {

// What a row stores under its dot. It never changes.
struct Payload {
  // The timestamp by which registers compare. 0 for other types.
  std::uint64_t stamp = 0;
  // Only the leaf's type understands these bytes.
  std::string bytes;

  friend auto operator<=>(const Payload&, const Payload&) = default;
};

struct LiveDot {
  Dot dot;
  Payload payload;

  friend bool operator==(const LiveDot&, const LiveDot&) = default;
};

// The live dots of one leaf, sorted. An empty leaf doesn't exist.
using LiveDots = std::vector<LiveDot>;

// Merges two states of a leaf and appends the result to `merged`. O(dots).
//
// `mine_covers(dot)` and `theirs_covers(dot)` return whether a side knows of the dot. A dot that is live on
// only one side stays unless the other side knows of it. No live dot is dropped because of its value. If a
// reused dot has two payloads, the greater one stays.
//
// `Live` has an ordered `dot` and an ordered `payload`, such as LiveDot or the engine's view of one. Both
// sides are sorted by dot.
template <class Live, class MineCovers, class TheirsCovers, class Dots = std::vector<Live>>
void merge_into(std::vector<Live>& merged, const Dots& mine, const MineCovers& mine_covers,
                const Dots& theirs, const TheirsCovers& theirs_covers) {
  auto a = mine.begin();
  auto b = theirs.begin();
  while (a != mine.end() || b != theirs.end()) {
    if (b == theirs.end() || (a != mine.end() && a->dot < b->dot)) {
      if (!theirs_covers(a->dot)) merged.push_back(*a);
      ++a;
    } else if (a == mine.end() || b->dot < a->dot) {
      if (!mine_covers(b->dot)) merged.push_back(*b);
      ++b;
    } else {
      merged.push_back(a->payload < b->payload ? *b : *a);
      ++a, ++b;
    }
  }
}

// Merges like merge_into(), but returns a new leaf.
template <class MineCovers, class TheirsCovers>
LiveDots merge(const LiveDots& mine, const MineCovers& mine_covers, const LiveDots& theirs,
               const TheirsCovers& theirs_covers) {
  LiveDots merged;
  merged.reserve(std::max(mine.size(), theirs.size()));
  merge_into(merged, mine, mine_covers, theirs, theirs_covers);
  return merged;
}

}  // namespace syncline
