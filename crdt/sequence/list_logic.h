// The rules of a list, wherever its leaves are. crdt/list.h describes each call.
//
// elements.h explains moves. set() writes a register beside the pages, which beats the value in a position.
// So a move never undoes a concurrent set(). An object lives under its element's id, like a child of a map.
#pragma once

#include <string>
#include <vector>

#include "../key_logic.h"
#include "../lww_logic.h"
#include "editor.h"

namespace syncline::sequence {

inline std::string value_leaf(Place list, std::string_view id) {
  return leaf_key(list, Type::list, std::string(1, static_cast<char>(LeafKind::value)).append(id));
}

// Gives the item the value that set() wrote, if there is one.
template <LeafReader R>
ListItem with_set_value(R& reader, Place list, ListItem item) {
  if (item.type) return item;
  if (auto value = lww_get(reader, value_leaf(list, item.id))) item.value = std::move(*value);
  return item;
}

template <LeafReader R>
std::vector<ListItem> list_items(R& reader, Place place, std::size_t at = 0,
                                 std::size_t count = std::string::npos) {
  return with_index(reader, place, Type::list, [&](const Index& index) {
    std::vector<ListItem> items;
    for (; at < index.size() && items.size() < count; ++at)
      items.push_back(with_set_value(reader, place, index.element_at(at).to_item()));
    return items;
  });
}

// Inserts an object if `type` is set, and else the value. Returns the element's id.
template <LeafAccess A>
std::string list_insert(A& access, Place place, std::size_t at, const Value& value,
                        std::optional<Type> type = {}) {
  Editor editor(access, place, Type::list);
  if (value.is_out_of_range())
    editor.refuse(Errc::overflow, syncline::detail::out_of_range_text(value.to_bytes()));
  const ElementDot position =
      ElementDot::make(editor.next(), access.hlc(), type ? ElementDot::Kind::object : ElementDot::Kind::value,
                       type ? std::string(1, static_cast<char>(*type)) : value.to_bytes());
  if (!value.is_out_of_range() && editor.has(at, 0)) {
    if (type) editor.add_presence(position.id);
    editor.place(at, position);
  }
  return element_name(position.id);
}

template <LeafAccess A>
void list_erase(A& access, Place place, std::size_t at, std::size_t count) {
  for (; count > 0; --count) {
    Editor editor(access, place, Type::list);
    if (!editor.has(at, count)) return;
    const ElementDot& position = editor.index().element_at(at);
    const ListItem item = position.to_item();
    editor.take_out(position.id, true);
    const std::string below = item.type ? child_path(place, Type::list, item.id) : value_leaf(place, item.id);
    item.type ? erase_place(access, Place::at(below)) : access.remove(access.open(std::string_view(below)));
  }
}

// Returns the id of the element at this position. Fails the change unless the element has this type.
template <LeafAccess A>
std::string list_id(A& access, Place place, std::size_t at, std::optional<Type> type) {
  Editor editor(access, place, Type::list);
  if (!editor.has(at, 1)) return {};
  const ListItem item = editor.index().element_at(at).to_item();
  const auto name = [](std::optional<Type> of) { return of ? type_name(*of) : "value"; };
  if (item.type != type)
    editor.refuse(Errc::wrong_type,
                  "element " + std::to_string(at) + " is of type " + name(item.type) + ", not " + name(type));
  return item.id;
}

template <LeafAccess A>
void list_set(A& access, Place place, std::size_t at, const Value& value) {
  lww_put(access, value_leaf(place, list_id(access, place, at, std::nullopt)), value);
}

template <LeafAccess A>
void list_move(A& access, Place place, std::size_t from, std::size_t to) {
  Editor editor(access, place, Type::list);
  if (!editor.has(from, 1) || !editor.has(to, 1) || from == to) return;
  ElementDot position = editor.index().element_at(from);
  position.stamp = stamp_above(access.hlc(), position.stamp > stamp_limit(access) ? 0 : position.stamp);
  if (position.kind == ElementDot::Kind::value)
    position.content = with_set_value(access, place, position.to_item()).value.to_bytes();
  editor.take_out(position.id, false);
  editor.place(to, std::move(position));
}

}  // namespace syncline::sequence
