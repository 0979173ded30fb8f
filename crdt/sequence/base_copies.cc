#include "crdt/sequence/base_copies.h"

#include <algorithm>

#include "crdt/shared_base.h"

namespace syncline::sequence {

// The note looks like a header whose parent is at the distance 0. Readers that don't know notes skip that.
std::string BaseCopy::payloads(const Dot& next, std::string_view base) {
  const std::uint64_t characters = measure(base).characters;
  std::string note(2, '\0');
  put_varint(note, characters);
  note[0] = static_cast<char>(Header::mark | (note.size() - 1));
  const Dot last{next.actor, next.counter + characters};
  return to_payload({.dot = next, .parent = {}})
      .append(base)
      .append(note)
      .append(to_payload({.dot = {next.actor, last.counter + 2}, .parent = last}));
}

void BaseCopy::find_in(DotRun run, std::vector<BaseCopy>& found) {
  if (!run.has_units() || run.payload.bytes.find('\0') == std::string_view::npos) return;
  while (run.count > 0) {
    const DotRun unit = run.take(1);
    const std::string_view bytes = unit.payload.bytes;
    if (!continues_character(bytes[0]) || bytes.size() < 3 || bytes[1] != 0) continue;
    ByteReader in(bytes.substr(2));
    const std::uint64_t characters = in.varint().value_or(0);
    if (in.left() == 0 && characters > 0 && characters < unit.dot.counter)
      found.push_back({{unit.dot.actor, unit.dot.counter - characters}, characters});
  }
}

std::vector<BaseCopy> BaseCopy::all_of(std::string_view object, const PageScan& scan) {
  std::vector<BaseCopy> found;
  if (type_of(object) != Type::text || !has_derived_id(object)) return found;
  for_each_run(scan, object, LeafKind::content, [&found](const DotRun& run) { find_in(run, found); });
  std::sort(found.begin(), found.end());
  return found;
}

// Only a lying peer writes copies that differ in length, or two of them.
BaseCopies::BaseCopies(std::string_view object, const PageScan& scan) {
  for (const BaseCopy& copy : BaseCopy::all_of(object, scan))
    if (empty() || (copy.count == copies_.back().count && copy.first.actor != copies_.back().first.actor))
      copies_.push_back(copy);
  if (!empty()) first_ = copies_.front();
  if (copies_.size() == 1) copies_.clear();
}

bool BaseCopies::touches(const DotRun& run) const {
  return std::any_of(copies_.begin(), copies_.end(),
                     [&run](const BaseCopy& copy) { return copy.touches(run.dot, run.count); });
}

Dot BaseCopies::original(const Dot& dot) const {
  for (const BaseCopy& copy : copies_)
    if (copy.touches(dot))
      return {copies_.front().first.actor, copies_.front().first.counter + dot.counter - copy.first.counter};
  return dot;
}

Anchor BaseCopies::original(Anchor anchor) const {
  if (!is_twin(anchor.character)) return anchor;
  anchor.character = original(anchor.character);
  anchor.header = copies_.front().first.counter - 1;
  return anchor;
}

std::vector<DotRun> BaseCopies::twins_of(const DotRun& run) const {
  std::vector<DotRun> twins;
  if (empty() || !copies_.front().touches(run.dot, run.count)) return twins;
  const std::uint64_t first = copies_.front().first.counter;
  const std::uint64_t begin = std::max(run.dot.counter, first) - first;
  const std::uint64_t end = std::min(run.end() - first, copies_.front().count);
  for (const BaseCopy& copy : std::span(copies_).subspan(1))
    twins.push_back({{copy.first.actor, copy.first.counter + begin}, {}, end - begin});
  return twins;
}

void BaseCopies::read(std::string_view object, const PageScan& scan,
                      const std::function<void(const Header&)>& header,
                      const std::function<void(const DotRun&)>& characters) const {
  const auto for_each = [&](const auto& on_header, const auto& on_other, const auto& on_copied) {
    for_each_run(scan, object, LeafKind::content, [&](const DotRun& run) {
      for_each_part(Type::text, run, on_header, [&](DotRun part) {
        if (!touches(part)) return on_other(part);
        while (part.count > 0) {
          const DotRun one = part.take(1);
          touches(one) ? on_copied(one) : on_other(one);
        }
      });
    });
  };
  std::vector<std::uint64_t> live;  // Counters of the original, once for each copy that has the character.
  const auto skip = [](const auto&) {};
  for_each(skip, skip, [&](const DotRun& one) { live.push_back(original(one.dot).counter); });
  std::sort(live.begin(), live.end());
  const auto rehang = [&](const Header& each) { header({each.dot, original(each.parent), each.side}); };
  for_each(rehang, characters, [&](const DotRun& one) {
    const auto [begin, end] = std::equal_range(live.begin(), live.end(), one.dot.counter);
    if (!is_twin(one.dot) && end - begin == std::ssize(copies_)) characters(one);
  });
}

}  // namespace syncline::sequence
