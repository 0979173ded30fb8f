// The formats of a text, after Litt et al., "Peritext: A CRDT for Collaborative Rich Text Editing" (2022).
//
// A *mark* is one dot with two anchors, an attribute and a value. For each character and attribute, the mark
// with the greatest (stamp, dot) counts.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "crdt/sequence/order.h"

namespace syncline::sequence {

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

  // Returns the characters between the anchors, or nothing if an anchor's text was erased as a whole.
  std::optional<TextRange> range(const Order& order) const;
  // Returns whether this mark has all characters of `other`, wherever anybody may insert.
  bool covers(const Mark& other, const Order& order) const;
};

SYNCLINE_EXPORT std::vector<Mark> read_marks(std::string_view object, const PageScan& scan);

// Returns what readers see, sorted by attribute and position. Each span is as long as possible.
SYNCLINE_EXPORT std::vector<TextSpan> spans_of(const std::vector<Mark>& marks, const Order& order);

}  // namespace syncline::sequence
