#include "crdt/document/purging.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "crdt/document/calls.h"
#include "crdt/document/garbage.h"
#include "crdt/document/line_notes.h"
#include "crdt/document/positions.h"
#include "crdt/sequence/list_logic.h"

namespace syncline::document {
namespace {

// Returns the characters that were erased from one copy of a base, before the copies met, and are still in
// the others.
std::vector<Dot> erased_twins(Source& source, const std::string& object) {
  const std::vector<sequence::BaseCopy> copies =
      sequence::BaseCopy::all_of(object, sequence::scan_of(source));
  if (copies.size() < 2) return {};
  std::set<Dot> live;
  sequence::for_each_run(sequence::scan_of(source), object, sequence::LeafKind::content,
                         [&](const DotRun& one) { live.insert(one.dot); });
  std::vector<Dot> twins;
  for (std::uint64_t at = 0; at < copies.front().count; ++at) {
    const std::size_t before = twins.size();
    for (const sequence::BaseCopy& copy : copies)
      if (const Dot dot{copy.first.actor, copy.first.counter + at}; at < copy.count && live.contains(dot))
        twins.push_back(dot);
    if (twins.size() - before == copies.size()) twins.resize(before);
  }
  return twins;
}

std::vector<std::string> texts_of(Source& source, Place document) {
  std::vector<std::string> objects;
  for (const TypedPlace& place : Reading(source, document).typed_places())
    if (place.type == Type::text) objects.push_back(place.path + static_cast<char>(Type::text));
  return objects;
}

std::size_t size_of(Source& source, const Spot& array) {
  return array.form() == Form::array ? array.elements(source).size() : 0;
}

std::string list_of(const Spot& array) { return array.content() + static_cast<char>(Type::list); }

// Returns the formats that have a value, but no characters any more.
std::vector<sequence::Mark> empty_marks(Source& source, std::string_view text) {
  std::vector<sequence::Mark> marks = sequence::read_marks(text, sequence::scan_of(source));
  std::erase_if(marks, [&](const sequence::Mark& mark) {
    const auto range = mark.range(source.index(text).order);
    return mark.value == Value() || (range && range->begin < range->end);
  });
  return marks;
}

// Returns the elements whose positions carry an overwritten value, from right to left, with the present
// value.
std::vector<std::pair<std::size_t, sequence::ElementDot>> overwritten_items(Source& source,
                                                                            std::string_view list) {
  std::vector<std::pair<std::size_t, sequence::ElementDot>> items;
  const auto values = sequence::scan_set_values(source, sequence::place_of(list), SIZE_MAX);
  if (!values || values->empty()) return items;
  const sequence::Index& elements = source.index(list);
  for (std::size_t at = elements.size(); at-- > 0;) {
    sequence::ElementDot dot = elements.element_at(at);
    const auto set = values->find(dot.id);
    if (set == values->end() || dot.kind != sequence::ElementDot::Kind::value) continue;
    dot.content = set->second.to_bytes(), dot.is_tied = true;
    if (carries_other_value(elements, dot)) items.emplace_back(at, std::move(dot));
  }
  return items;
}

// Returns the tied positions whose elements were erased. They still carry a value.
std::vector<Dot> loose_positions(Source& source, std::string_view list) {
  const sequence::Index& index = source.index(list);
  std::vector<Dot> loose;
  for (const sequence::ElementId id : index.tied)
    for (const sequence::ElementDot* const each : index.elements.dots_of(id))
      if (each->is_tied && each->kind != sequence::ElementDot::Kind::value &&
          each != index.elements.shown(id))
        loose.push_back(each->dot);
  return loose;
}

void remove_loose_positions(Sink& sink, std::string_view list) {
  std::string page;
  for (const Dot& dot : loose_positions(sink, list)) {
    sink.index(list).elements.remove(dot);
    sink.remove(sequence::page_key(page, list, sequence::LeafKind::content, dot), dot, 1);
  }
}

}  // namespace

bool sequence_has_erased_data(Source& source, std::string_view object) {
  return sequence::type_of(object) == Type::text
             ? !empty_marks(source, object).empty()
             : !overwritten_items(source, object).empty() || !loose_positions(source, object).empty();
}

void purge_sequence(Sink& sink, std::string_view object) {
  const Place place = sequence::place_of(object);
  if (sequence::type_of(object) == Type::text) {
    for (const sequence::Mark& mark : empty_marks(sink, object))
      sequence::Editor<Sink>(sink, place, Type::text).remove(mark);
    return;
  }
  remove_loose_positions(sink, object);
  for (auto& [at, dot] : overwritten_items(sink, object))
    if (!sink.failed()) renew_position(sink, place, at, std::move(dot));
}

bool has_erased_data(Source& source, Place document) {
  for (const PinnedArray& pinned : Reading(source, document).arrays()) {
    const Spot array = reach(source, document, *parse_pointer(pinned.pointer)).spot;
    for (std::size_t at = size_of(source, array); at-- > 0;)
      if (carries_old_value(source, array, at)) return true;
    if (array.form() == Form::array && !loose_positions(source, list_of(array)).empty()) return true;
  }
  for (const std::string& text : texts_of(source, document))
    if (!NotedLines(source, text).leaves_with_erased_words().empty() || !erased_twins(source, text).empty() ||
        sequence_has_erased_data(source, text))
      return true;
  return !leftovers_of(source, document).empty();
}

void purge_content(Sink& sink, Place document) {
  for (const PinnedArray& pinned : Reading(sink, document).arrays()) {
    const Spot array = reach(sink, document, *parse_pointer(pinned.pointer)).spot;
    if (array.form() == Form::array) remove_loose_positions(sink, list_of(array));
    for (std::size_t at = size_of(sink, array); at-- > 0 && !sink.failed();)
      if (carries_old_value(sink, array, at)) purge_element(sink, array, at);
  }
  std::string page;
  for (const std::string& text : texts_of(sink, document)) {
    purge_sequence(sink, text);
    const std::vector<std::string> notes = NotedLines(sink, text).leaves_with_erased_words();
    for (const std::string& leaf : notes) sink.remove(leaf);
    for (const Dot& dot : erased_twins(sink, text))
      sink.remove(sequence::page_key(page, text, sequence::LeafKind::content, dot), dot, 1);
  }
}

}  // namespace syncline::document
