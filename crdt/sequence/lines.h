// Finds which lines of a text were kept, changed, erased and inserted.
//
// Lines often begin alike, so the shortest difference may cut across them. A concurrent edit would then land
// in another line.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "crdt/sequence/parts.h"

namespace syncline::sequence {

// Each line has its line feed, unless it ends the text without one.
std::vector<std::string_view> lines_of(std::string_view text);

// Returns whether one text may be an edit of the other: they share a word, or half of the shorter one at
// their ends.
bool are_alike(std::string_view a, std::string_view b);

// The old lines in `from` became the new lines in `to`. An erasure and an insertion have one line each. A
// change has one line on each side, unless lines were split or joined.
struct LineChange {
  TextRange from;
  TextRange to;
  std::optional<std::size_t> moved_to{};  // Of an erased line: the inserted one that is like it.

  bool erases() const { return to.begin == to.end; }
  bool inserts() const { return from.begin == from.end; }
};

// Returns the changes in ascending order. Matches equal lines, then lines that alone share a word, and then
// the others by their places.
std::vector<LineChange> line_changes(std::span<const std::string_view> from,
                                     std::span<const std::string_view> to);

}  // namespace syncline::sequence
