#include "sync/rules/leaf_place.h"

#include "crdt/document/layout.h"

namespace syncline::rules {
namespace {

Type type_in_leaf(std::string_view leaf, std::size_t at) { return Type{static_cast<std::uint8_t>(leaf[at])}; }

// Takes the last step of a leaf, which leads from a marker to its content.
void enter_content(LeafPlace& place, Type type, std::string_view name) {
  using document::JsonKind;
  const auto is_page = [&](sequence::LeafKind kind) {
    return name.size() + 2 == sequence::page_name_bytes && name.front() == static_cast<char>(kind);
  };
  const auto enter = [&](LeafPlace::Part part, JsonKind kind) {
    place.part = part;
    place.flaw = place.schema->check_growing(kind);
  };
  if (type == Type::list && is_page(sequence::LeafKind::content)) {
    enter(LeafPlace::Part::list, JsonKind::array);
  } else if (type == Type::text &&
             (is_page(sequence::LeafKind::content) || is_page(sequence::LeafKind::spans))) {
    enter(LeafPlace::Part::text, JsonKind::string);
  } else if (type == Type::pn_counter) {
    enter(LeafPlace::Part::counter, JsonKind::number);
  } else if (type == Type::document) {
    place.part = LeafPlace::Part::piece;
  } else {
    place.flaw = Flaw::unreadable;
  }
}

}  // namespace

std::string_view LeafName::unescape(std::string& buffer) const {
  buffer.clear();
  for (std::size_t i = 0; i < escaped.size(); i += escaped[i] == '\0' ? 2U : 1U) buffer.push_back(escaped[i]);
  return buffer;
}

LeafPlace LeafPlace::of(std::string_view leaf, std::size_t key_size, const Schema& root) {
  using document::JsonKind;
  LeafPlace place{&root, key_size + root_step.size()};
  std::string buffer;
  bool is_element = false;  // An element that began as an array has its list without a marker.
  for (std::size_t at = place.path_size; at < leaf.size() && place.flaw == Flaw::none;) {
    const Type type = type_in_leaf(leaf, at);
    const LeafName name = LeafName::at(leaf, at + 1);
    const bool is_content = at > place.path_size || (is_element && type == Type::list);
    place.parent = nullptr;
    if (!is_content && type == Type::document && name.escaped.starts_with(document::content_mark)) {
      if (name.end == leaf.size()) place.flaw = Flaw::unreadable;
    } else if (!is_content && type == Type::document) {
      place.flaw = place.schema->check_growing(JsonKind::object);
      if (place.flaw != Flaw::none) break;
      place = {
          &place.schema->member(name.plain(buffer)), name.end, Part::value, Flaw::none, place.schema, at};
      is_element = false;
    } else if (is_content && type == Type::list && name.escaped.size() == 2 * sizeof(sequence::ElementId)) {
      place.flaw = place.schema->check_growing(JsonKind::array);
      if (place.flaw != Flaw::none) break;
      place = {&place.schema->items(), name.end};
      is_element = true;
    } else if (is_content && name.end == leaf.size()) {
      enter_content(place, type, name.escaped);
    } else {
      place.flaw = Flaw::unreadable;
    }
    at = name.end;
  }
  return place;
}

std::vector<std::string> steps_to(std::string_view path, bool pins_elements) {
  std::vector<std::string> steps;
  std::string buffer;
  for (std::size_t at = LeafName::at(path, 0).end + root_step.size(); at < path.size();) {
    const LeafName name = LeafName::at(path, at + 1);
    if (type_in_leaf(path, at) == Type::list) {
      steps.push_back(pins_elements ? std::string("@").append(name.escaped) : "*");
    } else if (!name.escaped.starts_with(document::content_mark)) {
      steps.emplace_back(name.plain(buffer));
    }
    at = name.end;
  }
  return steps;
}

}  // namespace syncline::rules
