// Converts a keyspace to JSON. docs/guide.md describes the mapping.
#include "store/core/json/json.h"

#include "crdt/reading.h"
#include "store/core/json/keyspace_json.h"
#include "store/core/json/object_json.h"
#include "store/disk/leaf_group.h"
#include "store/key_json.h"

namespace syncline {
namespace {

template <LeafReader R>
Json json_of_object(R& reader, Place place, Type type, JsonTypes types);

// Puts the JSON of an object at `json`. Adds its type if the caller wants that, or if several types share the
// name. JSON with a type can restore the object, so a summary then has all its data instead of a number.
template <LeafReader R>
void add_object(Json& json, bool alone, JsonTypes types, R& reader, Place place, Type type) {
  if (alone && is_known(type) && types == JsonTypes::where_needed) {
    json = json_of_object(reader, place, type, types);
  } else {
    json["$types"][type_name(type)] = is_summary(type) ? value_to_json(summary_reading(reader, place, type))
                                                       : json_of_object(reader, place, type, types);
  }
}

template <LeafReader R>
Json children_to_json(R& reader, Place map, Type map_type, JsonTypes types) {
  std::vector<std::pair<std::string, Type>> children;
  for_each_child(reader, map, map_type, {}, [&children](std::string_view name, Type type) {
    children.emplace_back(name, type);
    return true;
  });
  Json all = Json::object();
  for (std::size_t i = 0; i < children.size(); ++i) {
    const auto& [name, type] = children[i];
    const bool alone = (i == 0 || children[i - 1].first != name) &&
                       (i + 1 == children.size() || children[i + 1].first != name);
    const std::string path = child_path(map, map_type, name);
    add_object(all[member_name(name)], alone, types, reader, Place::at(path), type);
  }
  return all;
}

template <LeafReader R>
Json items_to_json(R& reader, Place list, JsonTypes types) {
  Json all = Json::array();
  for (const ListItem& item : sequence::list_items(reader, list)) {
    all.push_back(item.type ? Json() : value_to_json(item.value));
    if (!item.type) continue;
    const std::string path = child_path(list, Type::list, item.id);
    // Without a type, write_json() takes an element for a value, a list or an OrMap.
    const bool is_plain = item.type == Type::list || item.type == Type::or_map;
    add_object(all.back(), is_plain, types, reader, Place::at(path), *item.type);
  }
  return all;
}

template <LeafReader R>
Json json_of_object(R& reader, Place place, Type type, JsonTypes types) {
  switch (const Shape shape = shape_of(type)) {
    case Shape::scalar: {
      const auto value = scalar_reading(reader, place, type);
      return value ? value_to_json(*value) : type == Type::text ? Json("") : Json(nullptr);
    }
    case Shape::elements:
    case Shape::fields: {
      Json object = shape == Shape::fields ? Json::object() : Json::array();
      for_each_shown(reader, place, type, [&](std::string_view element, const Value& value) {
        add_shown(object, shape, element, value);
        return true;
      });
      return object;
    }
    case Shape::children:
      return children_to_json(reader, place, type, types);
    case Shape::items:
      return items_to_json(reader, place, types);
    case Shape::document: {
      document::SourceOf<R> source(reader);
      return raw_json(document::Reading(source, place).json().value_or("null"));
    }
    case Shape::unknown:
      break;
  }
  std::size_t leaves = 0;
  reader.scan(leaf_prefix(place, type), [&leaves](std::string_view, std::span<const LiveDotView>) {
    ++leaves;
    return true;
  });
  return {{"$leaves", leaves}};
}

// Converts everything under one key. `of_key` has the types that it has there.
Json groups_to_json(Reader& reader, const std::vector<LeafGroup>& of_key, JsonTypes types) {
  Json place;
  for (const LeafGroup& group : of_key)
    add_object(place, of_key.size() == 1, types, reader, group.key, group.type);
  return place;
}

}  // namespace

void add_shown(Json& object, Shape shape, std::string_view element, const Value& value) {
  (shape == Shape::fields ? object[member_name(element)] : object.emplace_back()) = value_to_json(value);
}

Json object_to_json(Reader& reader, Place place, Type type, JsonTypes types) {
  return json_of_object(reader, place, type, types);
}

Json object_to_json(Transaction& transaction, Place place, Type type, JsonTypes types) {
  return json_of_object(transaction, place, type, types);
}

std::string object_json(Reader& reader, Place place, Type type) {
  return dump_json(json_of_object(reader, place, type, JsonTypes::where_needed));
}

std::string value_json(const Value& value) { return dump_json(value_to_json(value)); }

std::string to_json(Reader& reader, std::string_view prefix, JsonTypes types) {
  Json all = Json::object();
  std::vector<LeafGroup> of_key;  // The types under one key.
  const auto add_key = [&] {
    if (!of_key.empty()) all[member_name(of_key.front().key)] = groups_to_json(reader, of_key, types);
    of_key.clear();
  };
  for_each_group(reader, prefix, [&](const LeafGroup& group) {
    if (!of_key.empty() && of_key.front().key != group.key) add_key();
    if (object_exists(reader, group.key, group.type)) of_key.push_back(group);
    return true;
  });
  add_key();
  return dump_json(all);
}

namespace {

// Returns the objects under exactly this key.
std::vector<LeafGroup> groups_of(Reader& reader, std::string_view key) {
  std::vector<LeafGroup> groups;
  for_each_group(reader, key, [&](const LeafGroup& group) {
    if (group.key != key) return false;
    if (object_exists(reader, group.key, group.type)) groups.push_back(group);
    return true;
  });
  return groups;
}

}  // namespace

std::optional<std::string> key_to_json(Reader& reader, std::string_view key, JsonTypes types) {
  const std::vector<LeafGroup> groups = groups_of(reader, key);
  return groups.empty() ? std::nullopt : std::optional(dump_json(groups_to_json(reader, groups, types)));
}

std::string keys_to_json(Reader& reader, const std::set<std::string>& keys) {
  Json all = Json::object();
  for (const std::string& key : keys) {
    const std::vector<LeafGroup> groups = groups_of(reader, key);
    all[member_name(key)] = groups.empty() ? Json() : groups_to_json(reader, groups, JsonTypes::where_needed);
  }
  return dump_json(all);
}

}  // namespace syncline
