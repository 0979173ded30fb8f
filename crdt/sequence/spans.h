// The formats of a text, after Litt et al., "Peritext: A CRDT for Collaborative Rich Text Editing" (2022).
//
// A *mark* is one dot with two anchors, an attribute and a value. For each character and attribute, the mark
// with the greatest (stamp, dot) counts.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "order.h"

namespace syncline::sequence {

// Returns a stamp that beats `seen`, unless a peer used the greatest possible one.
constexpr std::uint64_t stamp_above(std::uint64_t stamp, std::uint64_t seen) {
  return std::max({stamp, seen, seen + 1});
}

// Returns whether a format with `expand` does so at this edge, which is `before` or `after`.
constexpr bool expands(Expand expand, Expand edge) { return expand == edge || expand == Expand::both; }
constexpr Expand expand_at(bool before, bool after) {
  return before ? (after ? Expand::both : Expand::before) : (after ? Expand::after : Expand::none);
}
// Return the side of the character beside which a format's edge stays. An edge that expands stays beside the
// character outside.
constexpr Side begin_side(Expand expand) {
  return expands(expand, Expand::before) ? Side::left : Side::right;
}
constexpr Side end_side(Expand expand) { return expands(expand, Expand::after) ? Side::right : Side::left; }

struct SYNCLINE_EXPORT Mark {
  Dot dot;
  std::uint64_t stamp = 0;
  Anchor begin;
  Anchor end;
  std::string attribute;
  Value value;  // Null switches the attribute off.

  // Returns nothing for a payload that no writer makes.
  static std::optional<Mark> from(const DotRun& dot);
  std::string to_payload() const;

  // Returns whether this mark counts where both have a character.
  bool beats(const Mark& other) const { return stamp != other.stamp ? stamp > other.stamp : other.dot < dot; }
  // Returns the characters between the anchors, or nothing if an anchor's text was erased as a whole.
  std::optional<TextRange> range(const Order& order) const;
  // Returns whether this mark has all characters of `other`, wherever anybody may insert.
  bool covers(const Mark& other, const Order& order) const;
};

SYNCLINE_EXPORT std::vector<Mark> read_marks(std::string_view object, const PageScan& scan);

// Returns what readers see, sorted by attribute and position. Each span is as long as possible.
SYNCLINE_EXPORT std::vector<TextSpan> spans_of(const std::vector<Mark>& marks, const Order& order);
// Like spans_of(), but also tells at which edges each span expands.
SYNCLINE_EXPORT std::vector<TextFormat> formats_shown(const std::vector<Mark>& marks, const Order& order);
// Returns the parts of the formats that are in the range. A part expands where its format went on.
SYNCLINE_EXPORT std::vector<TextFormat> formats_within(const std::vector<TextFormat>& formats,
                                                       TextRange range);

}  // namespace syncline::sequence
