// Writes JSON into a keyspace. docs/guide.md describes the mapping.
#include "crdt/assigning.h"
#include "store/json.h"

namespace syncline {
namespace {

// Writes JSON into a transaction. Makes the transaction fail if something can't be written.
class JsonWriter {
 public:
  explicit JsonWriter(Transaction& transaction) : transaction_(transaction) {}

  // Writes each member of an object to its own place. `path_of(name)` returns the path of that place.
  template <class PathOf>
  void write_members(const Json& json, PathOf&& path_of) {
    for (const auto& [member, inner] : json.items()) {
      const auto name = name_of(member);
      if (!name) return fail({}, "an invalid name: " + member);
      const std::string path = path_of(*name);
      if (path_depth(path) >= leaf_depth_max)
        return fail(Place::at(path), "maps nest at most " + std::to_string(leaf_depth_max - 1) + " deep",
                    Errc::too_large);
      write(Place::at(path), inner);
    }
  }

 private:
  // Writes `json` to the object at this place that it fits, or to a new object of the most common type.
  void write(Place place, const Json& json) {
    if (json.is_object() && json.size() == 1 && json.begin().key() == "$types") {
      for (const auto& [name, inner] : json.begin()->items()) {
        const auto type = type_of_name(name);
        if (!type) return fail(place, "a type that isn't known here: " + name);
        write_object(place, *type, inner);
      }
    } else if (value_from(json)) {
      write_object(place, type_there(place, Shape::scalar).value_or(Type::lww_register), json);
    } else if (json.is_array()) {
      write_object(place, type_there(place, Shape::elements).value_or(Type::or_set), json);
    } else if (json.is_object()) {
      const auto fields = type_there(place, Shape::fields);
      const auto map = type_there(place, Shape::children);
      write_object(place, fields && !map ? *fields : map.value_or(Type::or_map), json);
    } else {
      fail(place, "a number of more than 64 bits");
    }
  }

  void write_object(Place place, Type type, const Json& json) {
    switch (shape_of(type)) {
      case Shape::scalar:
        return with_value(place, json,
                          [&](const Value& value) { assign_scalar(transaction_, place, type, value); });
      case Shape::elements:
        if (!json.is_array()) break;
        return write_elements(place, type, json);
      case Shape::fields:
        if (!json.is_object()) break;
        for (const auto& [member, inner] : json.items()) write_field(place, member, inner);
        return;
      case Shape::children:
        if (!json.is_object()) break;
        return write_members(json, [&](const std::string& name) { return child_path(place, type, name); });
      case Shape::unknown:
        break;
    }
    fail(place, "JSON that doesn't fit a " + type_name(type));
  }

  void write_elements(Place place, Type type, const Json& json) {
    std::vector<Value> values;
    for (const Json& element : json)
      with_value(place, element, [&](const Value& value) { values.push_back(value); });
    if (values.size() == json.size()) assign_elements(transaction_, place, type, std::move(values));
  }

  void write_field(Place place, const std::string& member, const Json& json) {
    const auto field = name_of(member);
    if (!field) return fail(place, "an invalid name: " + member);
    with_value(place, json, [&](const Value& value) {
      if (map_get(transaction_, place, *field) != value) map_set(transaction_, place, *field, value);
    });
  }

  template <class Fn>
  void with_value(Place place, const Json& json, Fn&& fn) {
    if (const auto value = value_from(json)) return fn(*value);
    fail(place, "JSON where a value must be");
  }

  std::optional<Type> type_there(Place place, Shape shape) {
    for (std::uint8_t number = 1; is_known(Type{number}); ++number) {
      if (shape_of(Type{number}) == shape && object_exists(transaction_, place, Type{number}))
        return Type{number};
    }
    return std::nullopt;
  }

  void fail(Place place, const std::string& why, Errc code = Errc::invalid_argument) {
    const std::string where = place_text(place);
    transaction_.fail(Error{code, "write_json" + (where.empty() ? "" : " to " + where) + ": " + why});
  }

  Transaction& transaction_;
};

}  // namespace

void Update::write_json(std::string_view json) {
  const Json all = Json::parse(json, nullptr, false);
  if (!all.is_object()) {
    return fail(Error{Errc::invalid_argument, "write_json: no JSON object"});
  }
  JsonWriter(transaction_).write_members(all, [](const std::string& key) { return Place(key).path(); });
}

}  // namespace syncline
