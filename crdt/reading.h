// Reads objects of any type, to list, export and watch them. Code outside crdt/ needs to know no types.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bounded_logic.h"
#include "counter_logic.h"
#include "document/calls.h"
#include "flag_logic.h"
#include "histogram_logic.h"
#include "leaf_access.h"
#include "lww_logic.h"
#include "mv_logic.h"
#include "sequence/index.h"
#include "set_logic.h"
#include "uniques_logic.h"
#include "value.h"

namespace syncline {

using Shape = TypeTraits::Shape;

constexpr Shape shape_of(Type type) { return traits_of(type).shape; }

// Returns whether this build knows the rules of the type.
constexpr bool is_known(Type type) { return shape_of(type) != Shape::unknown; }

constexpr bool is_resettable_counter(Type type) {
  return traits_of(type).logic == TypeTraits::Logic::counter;
}
// Returns whether the type keeps a summary of many values. Readers see only how many there were.
constexpr bool is_summary(Type type) { return traits_of(type).logic == TypeTraits::Logic::summary; }
// Returns whether each leaf can be read without the object's other leaves.
constexpr bool is_leafwise(Type type) {
  using Logic = TypeTraits::Logic;
  const Logic logic = traits_of(type).logic;
  return logic == Logic::set || logic == Logic::lww || logic == Logic::mv || logic == Logic::flag;
}

// Returns the type's name as it appears in JSON. If only newer code knows type 77, this is "type_77".
inline std::string type_name(Type type) {
  return is_known(type) ? traits_of(type).name : "type_" + std::to_string(static_cast<unsigned>(type));
}

// Returns the type with that name, or nothing if this build doesn't know it.
inline std::optional<Type> type_of_name(std::string_view name) {
  for (unsigned number = 1; is_known(Type{static_cast<std::uint8_t>(number)}); ++number) {
    const Type type{static_cast<std::uint8_t>(number)};
    if (type_name(type) == name) return type;
  }
  return std::nullopt;
}

// Returns what a leaf of a leafwise type shows: a register's value, `true` for a flag that is on, an element,
// or a field's value. Only an MvRegister can show several values.
inline std::vector<Value> leaf_reading(Type type, std::string_view element,
                                       std::span<const LiveDotView> live) {
  using Logic = TypeTraits::Logic;
  std::vector<Value> shown;
  switch (traits_of(type).logic) {
    case Logic::set:
      if (set_shows(type, live)) {
        if (auto value = Value::from_bytes(element)) shown.push_back(std::move(*value));
      }
      break;
    case Logic::mv:
      return mv_values(type, live);
    case Logic::flag:
      if (flag_shows(live)) shown.emplace_back(true);
      break;
    case Logic::lww:
      if (auto value = lww_value(live)) shown.push_back(std::move(*value));
      break;
    case Logic::unknown:
    case Logic::counter:
    case Logic::bounded:
    case Logic::map:
    case Logic::summary:
    case Logic::sequence:
    case Logic::document:
      break;
  }
  return shown;
}

// Returns the value of an object of shape `scalar`, or nothing if it doesn't exist.
template <LeafReader R>
std::optional<Value> scalar_reading(R& reader, Place place, Type type) {
  if (is_resettable_counter(type)) {
    const CounterTotal counter = counter_total(reader, type, place);
    return counter.exists ? std::optional<Value>(counter.total) : std::nullopt;
  }
  if (type == Type::bounded_counter) {
    const bounded::Reading reading = bounded::read(reader, place);
    return reading.exists ? std::optional<Value>(bounded::clamp(reading.total)) : std::nullopt;
  }
  if (type == Type::text) {
    return sequence::with_index(reader, place, type, [](const sequence::Index& index) {
      return index.size() > 0 ? std::optional<Value>(index.text()) : std::nullopt;
    });
  }
  if (is_summary(type)) {
    const std::int64_t count = type == Type::uniques ? uniques_summary(reader, place).count()
                                                     : histogram_distribution(reader, place).count();
    return count != 0 ? std::optional<Value>(count) : std::nullopt;
  }
  std::vector<LiveDotView> live;
  reader.for_each_live(std::string_view(leaf_key(place, type, {})),
                       [&live](const LiveDotView& dot) { live.push_back(dot); });
  std::vector<Value> shown = leaf_reading(type, {}, live);
  return shown.empty() ? std::nullopt : std::optional<Value>(std::move(shown.front()));
}

// Returns all that a summary knows, in one value from which assign_scalar() can restore it.
template <LeafReader R>
Value summary_reading(R& reader, Place place, Type type) {
  return Blob{type == Type::uniques ? uniques_summary(reader, place).to_bytes()
                                    : histogram_distribution(reader, place).to_bytes()};
}

// Calls fn(std::string_view element, const Value& shown) for each value that a leafwise object shows, in leaf
// order, until it returns false.
template <LeafReader R, class Fn>
void for_each_shown(R& reader, Place place, Type type, Fn&& fn) {
  const std::string prefix = leaf_prefix(place, type);
  std::string buffer;
  reader.scan(std::string_view(prefix),
              [&](std::string_view leaf, std::span<const LiveDotView> live) -> bool {
                std::string_view element;
                if (!flat_element(leaf, prefix.size(), buffer, element)) return true;
                for (const Value& value : leaf_reading(type, element, live)) {
                  if (!fn(element, value)) return false;
                }
                return true;
              });
}

// Returns whether a summary has seen a value. Unlike its count, that usually takes one leaf.
template <LeafReader R>
bool summary_exists(R& reader, Place place, Type type) {
  const std::string prefix = leaf_prefix(place, type);
  std::string buffer;
  bool exists = false;
  reader.scan(std::string_view(prefix),
              [&](std::string_view leaf, std::span<const LiveDotView> live) -> bool {
                std::string_view element;
                if (!flat_element(leaf, prefix.size(), buffer, element)) return true;
                if (type == Type::uniques) {
                  exists = element.size() == 1 && uniques_registers(live).ranks != RegisterGroup().ranks;
                } else if (const auto group = histogram::Element::from_bytes(element)) {
                  exists = histogram::counts_of(group->owner, live).counts != BucketGroup().counts;
                }
                return !exists;
              });
  return exists;
}

template <LeafReader R>
bool object_exists(R& reader, Place place, Type type);

// Calls visit(std::string_view name, Type of child) for each existing object in a map, by name and type,
// until it returns false. Starts at the name `from`. One name may have objects of several types. O(children *
// log leaves).
template <LeafReader R, class Visit>
void for_each_child(R& reader, Place map, Type map_type, std::string_view from, Visit&& visit) {
  const std::string prefix = leaf_prefix(map, map_type);
  std::string next = prefix;
  append_escaped_prefix(next, from);
  for (std::string path; !next.empty(); next = prefix_end(path)) {
    path.clear();
    reader.scan_from(std::string_view(prefix), std::string_view(next),
                     [&](std::string_view leaf, std::span<const LiveDotView>) -> bool {
                       const std::size_t size = child_size(leaf, prefix.size());
                       if (size == 0) return true;  // Only newer code makes a leaf without a name and a type.
                       path = leaf.substr(0, size);
                       return false;
                     });
    if (path.empty()) return;
    const Type type{static_cast<std::uint8_t>(path.back())};
    const std::string_view child = std::string_view(path).substr(0, path.size() - 1);
    std::string buffer;
    std::string_view name;
    if (object_exists(reader, Place::at(child), type) && flat_element(child, prefix.size(), buffer, name) &&
        !visit(name, type))
      return;
  }
}

// Returns whether readers see an object of this type at this place. An empty map, set or text, a flag that is
// off, and a counter after a reset don't exist.
template <LeafReader R>
bool object_exists(R& reader, Place place, Type type) {
  bool exists = false;
  switch (shape_of(type)) {
    case Shape::scalar:
    case Shape::items:
      if (is_summary(type)) return summary_exists(reader, place, type);
      return is_sequence(type) ? sequence::has_content(reader, place, type)
                               : scalar_reading(reader, place, type).has_value();
    case Shape::elements:
    case Shape::fields:
      for_each_shown(reader, place, type, [&exists](std::string_view, const Value&) {
        exists = true;
        return false;
      });
      return exists;
    case Shape::children:
      for_each_child(reader, place, type, {}, [&exists](std::string_view, Type) {
        exists = true;
        return false;
      });
      return exists;
    case Shape::document: {
      document::SourceOf<R> source(reader);
      return document::Reading(source, place).exists();
    }
    case Shape::unknown:
      break;
  }
  const std::string prefix = leaf_prefix(place, type);
  reader.scan(std::string_view(prefix), [&exists](std::string_view, std::span<const LiveDotView>) {
    exists = true;
    return false;
  });
  return exists;
}

}  // namespace syncline
