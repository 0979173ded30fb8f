// The rules of a list, wherever its leaves are. crdt/list.h describes each call.
//
// elements.h explains moves. set() writes a register beside the pages, which beats the value in a position.
// So a move never undoes a concurrent set(). An object lives under its element's id, like a child of a map.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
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

// A read of at least so many elements takes them at once.
inline constexpr std::size_t long_range_min = 16;

using SetValues = std::map<ElementId, Value>;

// Returns the values that set() wrote. Gives up after so many leaves, because erased elements can leave
// values until they are collected.
template <LeafReader R>
std::optional<SetValues> scan_set_values(R& reader, Place list, std::size_t leaves_max) {
  const std::string prefix = leaves_of(leaf_prefix(list, Type::list), LeafKind::value);
  std::string buffer;
  SetValues values;
  std::size_t leaves = 0;
  reader.scan(
      std::string_view(prefix), [&](std::string_view leaf, std::span<const LiveDotView> live) -> bool {
        std::string_view name;
        const auto id = flat_element(leaf, prefix.size(), buffer, name) ? element_named(name) : std::nullopt;
        if (auto value = id ? lww_value(live) : std::nullopt)
          values.emplace_hint(values.end(), *id, std::move(*value));
        return ++leaves < leaves_max;
      });
  return leaves < leaves_max ? std::optional(std::move(values)) : std::nullopt;
}

// Calls take(const ElementDot&, Value&&) for at most `count` elements from position `at` on. If they are at
// least half of the list, one scan replaces the lookups of their values.
template <LeafReader R, class Take>
void read_range(R& reader, Place list, const Index& index, std::size_t at, std::size_t count,
                const Take& take) {
  const std::vector<const ElementDot*> positions = index.elements_at(at, count);
  std::optional<SetValues> scanned;
  if (positions.size() >= std::max(long_range_min, index.size() / 2))
    scanned = scan_set_values(reader, list, 2 * positions.size());
  const auto value_of = [&](const ElementDot& position) -> Value {
    if (position.kind != ElementDot::Kind::value) return {};
    if (!scanned) return with_set_value(reader, list, position.to_item()).value;
    const auto set = scanned->find(position.id);
    return set != scanned->end() ? std::move(set->second) : *Value::from_bytes(position.content);
  };
  for (const ElementDot* const position : positions) take(*position, value_of(*position));
}

template <LeafReader R>
std::vector<ListItem> list_items(R& reader, Place place, std::size_t at = 0,
                                 std::size_t count = std::string::npos) {
  return with_index(reader, place, Type::list, [&](const Index& index) {
    std::vector<ListItem> items;
    if (std::min(count, index.size()) >= long_range_min) {
      items.reserve(std::min(count, index.size() - std::min(at, index.size())));
      read_range(reader, place, index, at, count, [&items](const ElementDot& position, Value&& value) {
        items.push_back({element_name(position.id), std::move(value), position.object_type()});
      });
      return items;
    }
    for (; at < index.size() && items.size() < count; ++at)
      items.push_back(with_set_value(reader, place, index.element_at(at).to_item()));
    return items;
  });
}

// Returns the values of all elements. An object has a null value.
template <LeafReader R>
std::vector<Value> list_values(R& reader, Place place) {
  return with_index(reader, place, Type::list, [&](const Index& index) {
    if (scan_set_values(reader, place, 1)) return index.carried_values();  // No value was set.
    std::vector<Value> values;
    values.reserve(index.size());
    read_range(reader, place, index, 0, index.size(),
               [&values](const ElementDot&, Value&& value) { values.push_back(std::move(value)); });
    return values;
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
  position.is_tied = false;
  position.stamp = stamp_above(access.hlc(), position.stamp > stamp_limit(access) ? 0 : position.stamp);
  if (position.kind == ElementDot::Kind::value)
    position.content = with_set_value(access, place, position.to_item()).value.to_bytes();
  editor.take_out(position.id, false);
  editor.place(to, std::move(position));
}

}  // namespace syncline::sequence
