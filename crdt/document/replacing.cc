#include "crdt/document/replacing.h"

#include <algorithm>
#include <string>
#include <vector>

#include "crdt/document/alignment.h"
#include "crdt/document/creating.h"
#include "crdt/document/positions.h"
#include "crdt/document/rendering.h"
#include "crdt/sequence/lines.h"

namespace syncline::document {
namespace {

// The least stamps of an object's members, at any depth.
struct MemberAges {
  std::uint64_t oldest = UINT64_MAX;
  std::uint64_t oldest_changed = UINT64_MAX;  // Of the plain values that differ.

  void add(Source& source, const Spot& object, const JsonNode* was, const JsonNode& is) {
    for (const JsonNode& member : is.children()) {
      const Spot spot = object.member(source, member.name());
      const JsonNode* const before = was != nullptr ? was->member(member.name()) : nullptr;
      // The marker of a text or a counter may be older than its element.
      if (spot.form() != Form::text && spot.form() != Form::counter) oldest = std::min(oldest, spot.stamp());
      if (before != nullptr && before->text() == member.text()) continue;
      if (spot.form() == Form::text && before != nullptr && !edits_typed_place(source, spot, *before, member))
        oldest_changed = 0;
      if (spot.form() == Form::object) add(source, spot, before, member);
      if (spot.is_one_value()) oldest_changed = std::min(oldest_changed, spot.stamp());
    }
  }
};

// Makes the member at this pointer below an element a text or a counter, if its value fits.
void declare_again(Sink& sink, Spot spot, const JsonNode& element, const TypedPlace& place) {
  const std::vector<std::string> steps = parse_pointer(place.pointer).value_or(std::vector<std::string>());
  const JsonNode* const value = follow(element, steps);
  const bool is_text = place.type == Type::text;
  if (value == nullptr || (is_text ? value->kind() != JsonKind::string : !value->integer())) return;
  for (const std::string& step : steps) {
    if (spot.form() != Form::object) return;
    spot = spot.member(sink, step);
  }
  convert_spot(sink, spot, is_text ? Form::text : Form::counter, value, Conversion::declaration, nullptr);
}

}  // namespace

// Each name that differs must be newer than the element's oldest member.
bool was_edited_in_place(Source& source, const Spot& element, const JsonNode& was, const JsonNode& is) {
  if (was.kind() != is.kind()) return false;
  if (element.form() == Form::text || element.form() == Form::counter) return true;
  if (element.form() == Form::array) {
    for (std::size_t at = 0; at < std::min(was.children().size(), element.elements(source).size()); ++at) {
      const JsonNode& cell = is.children()[at];
      if (cell.text() != was.children()[at].text() && may_name(cell) &&
          element.element(source, at).write().counter == 0)
        return false;
    }
    return was.children().size() == is.children().size();
  }
  if (element.form() != Form::object) return false;
  MemberAges ages;
  ages.add(source, element, &was, is);
  return ages.oldest < ages.oldest_changed || ages.oldest_changed == UINT64_MAX;
}

bool edits_typed_place(Source& source, const Spot& spot, const JsonNode& was, const JsonNode& is) {
  if (was.kind() != is.kind()) return false;
  if (spot.form() == Form::text) return sequence::are_alike(was.string(), is.string());
  if (spot.form() != Form::object) return spot.form() == Form::counter;
  bool edits = false;
  for (const JsonNode& member : was.children()) {
    const JsonNode* const now = is.member(member.name());
    if (now != nullptr && now->text() == member.text()) continue;
    const bool is_typed =
        now != nullptr && edits_typed_place(source, spot.member(source, member.name()), member, *now);
    if (!is_typed && holds_name(member)) return false;
    edits = edits || is_typed;
  }
  return edits;
}

// The new id comes from the old one, so two concurrent replacements stay one element.
std::optional<sequence::ElementId> replace_typed_element(Sink& sink, const Spot& array, std::size_t position,
                                                         const JsonNode& wanted) {
  const Spot old = array.element(sink, position);
  if (old.form() != Form::object || !wanted.is_object() || wanted.is_whole() || !sink.has_concurrent_writes())
    return std::nullopt;
  const std::vector<TypedPlace> typed = survey(sink, old, {}, Survey::Scope::kinds).typed_places;
  const sequence::ElementId id = sequence::stir(1, array.elements(sink).element_at(position).id);
  if (typed.empty() || array.elements(sink).elements.shown(id) != nullptr) return std::nullopt;
  erase_element(sink, array, position);
  insert_element(sink, array, position, wanted, id);
  for (const TypedPlace& place : typed)
    if (!sink.failed()) declare_again(sink, array.element(sink, position), wanted, place);
  return id;
}

}  // namespace syncline::document
