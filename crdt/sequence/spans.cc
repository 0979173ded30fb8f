#include "crdt/sequence/spans.h"

#include <algorithm>
#include <tuple>

#include "crdt/bytes.h"

namespace syncline::sequence {

// A payload is both anchors and the attribute, each after its size, and then the value.
std::string Mark::to_payload() const {
  std::string bytes;
  for (const std::string& part : {begin.to_bytes(), end.to_bytes(), attribute}) {
    put_varint(bytes, part.size());
    bytes.append(part);
  }
  value.append_bytes(bytes);
  return bytes;
}

std::optional<Mark> Mark::from(const DotRun& dot) {
  if (dot.has_units()) return std::nullopt;
  ByteReader in(dot.payload.bytes);
  const auto part = [&in] { return in.take(in.varint().value_or(pending_counter)); };
  const auto first = Anchor::from_bytes(part().value_or(""));
  const auto last = Anchor::from_bytes(part().value_or(""));
  const auto name = part();
  const auto shown = Value::from_bytes(in.rest());
  if (!first || !last || !name || !shown) return std::nullopt;
  return Mark{dot.dot, dot.payload.stamp, *first, *last, std::string(*name), *shown};
}

std::optional<TextRange> Mark::range(const Order& order) const {
  const auto first = order.find(begin);
  const auto last = order.find(end);
  return first && last ? std::optional(TextRange{*first, std::max(*first, *last)}) : std::nullopt;
}

// Text may come between two different anchors at one position, and their order isn't known here.
bool Mark::covers(const Mark& other, const Order& order) const {
  const auto is_same = [](const Anchor& a, const Anchor& b) {
    return a.character == b.character && a.side == b.side;
  };
  const auto outer = range(order);
  const auto inner = other.range(order);
  return outer && inner && (outer->begin < inner->begin || is_same(begin, other.begin)) &&
         (inner->end < outer->end || is_same(end, other.end));
}

std::vector<Mark> read_marks(std::string_view object, const PageScan& scan) {
  std::vector<Mark> marks;
  for_each_run(scan, object, LeafKind::spans, [&](const DotRun& run) {
    if (auto mark = Mark::from(run)) marks.push_back(std::move(*mark));
  });
  return marks;
}

// Sweeps over the edges of all marks of each attribute.
std::vector<TextFormat> formats_shown(const std::vector<Mark>& marks, const Order& order) {
  std::vector<std::tuple<std::string_view, std::size_t, const Mark*>> edges;
  for (const Mark& mark : marks) {
    const auto range = mark.range(order);
    if (!range) continue;
    edges.emplace_back(mark.attribute, range->begin, &mark);
    edges.emplace_back(mark.attribute, range->end, &mark);
  }
  std::sort(edges.begin(), edges.end());
  std::vector<TextFormat> spans;
  std::map<std::pair<std::uint64_t, Dot>, const Mark*> open;
  std::size_t from = 0;
  for (const auto& [attribute, position, mark] : edges) {
    if (!open.empty() && from < position && !open.rbegin()->second->value.is_null()) {
      const Mark& shown = *open.rbegin()->second;
      const bool continues = !spans.empty() && spans.back().range.end == from &&
                             spans.back().attribute == attribute && spans.back().value == shown.value;
      const bool before =
          continues ? expands(spans.back().expand, Expand::before) : shown.begin.side == Side::left;
      if (!continues) spans.push_back({{from, from}, std::string(attribute), shown.value});
      spans.back().expand = expand_at(before, shown.end.side == Side::right);
      spans.back().range.end = position;
    }
    from = position;
    const auto [entry, begins] = open.try_emplace({mark->stamp, mark->dot}, mark);
    if (!begins) open.erase(entry);
  }
  return spans;
}

std::vector<TextSpan> spans_of(const std::vector<Mark>& marks, const Order& order) {
  std::vector<TextSpan> spans;
  for (TextFormat& format : formats_shown(marks, order))
    spans.push_back({format.range, std::move(format.attribute), std::move(format.value)});
  return spans;
}

std::vector<TextFormat> formats_within(const std::vector<TextFormat>& formats, TextRange range) {
  std::vector<TextFormat> parts;
  for (const auto& [whole, attribute, value, expand] : formats) {
    const TextRange part{std::max(whole.begin, range.begin), std::min(whole.end, range.end)};
    if (part.begin >= part.end) continue;
    parts.push_back({part, attribute, value,
                     expand_at(expands(expand, Expand::before) || whole.begin < part.begin,
                               expands(expand, Expand::after) || part.end < whole.end)});
  }
  return parts;
}

}  // namespace syncline::sequence
