// Reads texts and lists from their dots without an index, as a reference for the real code.
#pragma once

#include "crdt/crdt.h"
#include "tests/crdt/plain_order.h"

namespace syncline {

// For a list, the "characters" are the payloads of all dots that aren't headers.
inline PlainOrder plain_order(const LeafMap& state, Place place, Type type) {
  PlainOrder plain;
  const std::string pages = sequence::leaves_of(leaf_prefix(place, type), sequence::LeafKind::content);
  state.scan(pages, [&](std::string_view, std::span<const LiveDotView> live) {
    for (const LiveDotView& each : live) {
      if (const auto header = sequence::header_from({each.dot, {0, each.bytes}})) {
        plain.headers[each.dot] = *header;
      } else {
        plain.characters[each.dot] = each.bytes;
      }
    }
    return true;
  });
  return plain;
}

// The value of each attribute at each position.
using Formats = std::map<std::pair<std::string, std::size_t>, Value>;

inline void paint(Formats& formats, const TextSpan& span) {
  for (std::size_t at = span.range.begin; at < span.range.end; ++at)
    formats[{span.attribute, at}] = span.value;
  std::erase_if(formats, [](const auto& each) { return each.second.is_null(); });
}

inline Formats formats_of(const std::vector<TextSpan>& spans) {
  Formats formats;
  for (const TextSpan& span : spans) paint(formats, span);
  return formats;
}

inline Formats plain_formats(const LeafMap& state, Place place, const PlainOrder& plain) {
  auto marks = sequence::read_marks(leaf_prefix(place, Type::text), sequence::scan_of(state));
  std::sort(marks.begin(), marks.end(),
            [](const auto& a, const auto& b) { return std::tie(a.stamp, a.dot) < std::tie(b.stamp, b.dot); });
  Formats formats;
  for (const sequence::Mark& mark : marks) {
    const auto begin = plain.find(mark.begin), end = plain.find(mark.end);
    if (begin && end) paint(formats, {{*begin, *end}, mark.attribute, mark.value});
  }
  return formats;
}

inline std::vector<ListItem> plain_items(const LeafMap& state, Place place) {
  using sequence::ElementDot;
  const PlainOrder plain = plain_order(state, place, Type::list);
  std::vector<ElementDot> dots;
  for (const Dot& dot : plain.dots()) dots.push_back(*ElementDot::from({dot, {0, plain.characters.at(dot)}}));
  std::vector<ListItem> items;
  for (const ElementDot& each : dots) {
    bool is_present = each.kind == ElementDot::Kind::value;
    bool wins = each.kind != ElementDot::Kind::presence;
    for (const ElementDot& other : dots) {
      if (other.id != each.id) continue;
      if (other.kind == ElementDot::Kind::presence)
        is_present = true;
      else if (std::tie(each.stamp, each.dot) < std::tie(other.stamp, other.dot))
        wins = false;
    }
    if (is_present && wins) items.push_back(sequence::with_set_value(state, place, each.to_item()));
  }
  return items;
}

}  // namespace syncline
