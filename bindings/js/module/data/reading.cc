// The calls that read everything but texts. Each takes a key or an Address first.
#include "crdt/reading.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "bindings/js/module/data/address.h"
#include "bindings/js/module/keyspace_handle.h"
#include "store/disk/leaf_group.h"
#include "store/disk/listed_leaves.h"

namespace syncline::web {
namespace {

using document::Source;

void write_object(Output& out, Source& source, Place place, Type type);

// Writes what a place shows. Like Keyspace::to_json(), names the types if there are several.
void write_place(Output& out, Source& source, Place place, const std::vector<Type>& types) {
  if (types.empty()) {
    out.none();
  } else if (types.size() == 1 && is_known(types.front())) {
    write_object(out, source, place, types.front());
  } else {
    out.begin_object().text("$types").begin_object();
    for (const Type type : types) write_object(out.text(type_name(type)), source, place, type);
    out.end().end();
  }
}

void write_children(Output& out, Source& source, Place map, Type map_type) {
  std::vector<std::pair<std::string, std::vector<Type>>> children;
  for_each_child(source, map, map_type, {}, [&](std::string_view name, Type type) {
    if (children.empty() || children.back().first != name) children.emplace_back().first = name;
    children.back().second.push_back(type);
    return true;
  });
  out.begin_object();
  for (const auto& [name, types] : children) {
    const std::string path = child_path(map, map_type, name);
    write_place(out.text(name), source, Place::at(path), types);
  }
  out.end();
}

void write_item(Output& out, Source& source, Place list, const ListItem& item) {
  if (item.type) {
    const std::string path = child_path(list, Type::list, item.id);
    write_object(out, source, Place::at(path), *item.type);
  } else {
    out.value(item.value);
  }
}

void write_object(Output& out, Source& source, Place place, Type type) {
  switch (const Shape shape = shape_of(type)) {
    case Shape::scalar:
      out.value(scalar_reading(source, place, type).value_or(type == Type::text ? Value("") : Value()));
      return;
    case Shape::elements:
    case Shape::fields:
      shape == Shape::fields ? out.begin_object() : out.begin_array();
      for_each_shown(source, place, type, [&](std::string_view element, const Value& value) {
        (shape == Shape::fields ? out.text(element) : out).value(value);
        return true;
      });
      out.end();
      return;
    case Shape::children:
      return write_children(out, source, place, type);
    case Shape::items:
      out.begin_array();
      for (const ListItem& item : sequence::list_items(source, place)) write_item(out, source, place, item);
      out.end();
      return;
    case Shape::document:
      out.json(document::Reading(source, place).json().value_or("null"));
      return;
    case Shape::unknown:
      out.value({});
  }
}

// Calls `look` with the place of a document that the arguments name.
int read_document(KeyspaceHandle& handle, Address::Kind kind,
                  absl::FunctionRef<void(const document::Reading&)> look) {
  Input in;
  const Address address(in, kind);
  const std::string place = address.place();
  return handle.read(
      [&](Source& source) { look(document::Reading(source, Place::at(place), address.pointer())); });
}

}  // namespace

// Answers all that the place has, as plain data.
SYNCLINE_CALL(read_place) int read_place(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const std::string path = Address(in, kind).place();
  const Place place = Place::at(path);
  return handle->read([&](Source& source) { write_place(answer(), source, place, types_at(source, place)); });
}

// Takes bytes with types after the address. Answers the object of the first type that exists, or none.
SYNCLINE_CALL(read_object) int read_object(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const std::string path = Address(in, kind).place();
  const Place place = Place::at(path);
  const std::vector<Type> types = types_from(in);
  return handle->read_object(place, types, [&](Source& source) {
    for (const Type type : types) {
      if (!object_exists(source, place, type)) continue;
      write_object(answer(), source, place, type);
      return true;
    }
    answer().none();
    return false;
  });
}

// Answers the numbers of the types under the key.
SYNCLINE_CALL(read_types) int read_types(KeyspaceHandle* handle) {
  const std::string_view key = Input().bytes();
  return handle->read([&](Source& source) {
    Output& out = answer().begin_array();
    for (const Type type : types_at(source, key)) out.number(static_cast<double>(type));
    out.end();
  });
}

// Takes a prefix, and answers the keys that begin with it.
SYNCLINE_CALL(read_keys) int read_keys(KeyspaceHandle* handle) {
  std::string prefix;
  append_escaped_prefix(prefix, Input().bytes());
  return handle->read([&](Source& source) {
    Output& out = answer().begin_array();
    for (std::string from = prefix;;) {
      LeafGroup group;
      bool has_group = false;
      scan_listed(source, handle->keyspace().is_judged(), prefix, from,
                  [&](std::string_view leaf, std::span<const LiveDotView>) {
                    has_group = parse_group(leaf, group) != 0;
                    return !has_group;
                  });
      if (!has_group) break;
      const bool exists = object_exists(source, group.key, group.type);
      if (exists) out.text(group.key);
      from = prefix_end(exists ? Place(group.key).path() : leaf_prefix(group.key, group.type));
    }
    out.end();
  });
}

// Takes the name of a field after the address, and answers its value or none.
SYNCLINE_CALL(map_find) int map_find(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const std::string path = Address(in, kind).place();
  const Place place = Place::at(path);
  const std::string_view field = in.bytes();
  return handle->read_object(place, std::array{Type::lww_map}, [&](Source& source) {
    const std::optional<Value> value = map_get(source, place, field);
    value ? answer().value(*value) : answer().none();
    return value.has_value();
  });
}

// Takes bytes with types and a value, and answers whether a set of one of these types has it.
SYNCLINE_CALL(set_has) int set_has(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const std::string path = Address(in, kind).place();
  const Place place = Place::at(path);
  const std::vector<Type> types = types_from(in);
  const std::string element = in.value().to_bytes();
  return handle->read_object(place, types, [&](Source& source) {
    const auto has = [&](Type type) { return set_contains(source, type, place, element); };
    const bool is_there = std::ranges::any_of(types, has);
    answer().flag(is_there);
    return is_there;
  });
}

// Takes a key, a byte with the type of its set, and a value. Answers an array: whether the set has the value,
// and the next element if there is one.
SYNCLINE_CALL(set_next) int set_next(KeyspaceHandle* handle) {
  Input in;
  const std::string_view key = in.bytes();
  const auto type = static_cast<Type>(in.bytes().front());
  const std::string given = in.value().to_bytes();
  const std::string prefix = leaf_prefix(key, type);
  return handle->read([&](Source& source) {
    Output& out = answer().begin_array().flag(set_contains(source, type, key, given));
    std::string buffer;
    source.scan_from(prefix, leaf_key(key, type, given) + '\0',
                     [&](std::string_view leaf, std::span<const LiveDotView> live) {
                       std::string_view element;
                       if (!flat_element(leaf, prefix.size(), buffer, element)) return true;
                       const std::vector<Value> shown = leaf_reading(type, element, live);
                       if (!shown.empty()) out.value(shown.front());
                       return shown.empty();
                     });
    out.end();
  });
}

// Answers a quantile of a histogram, or none.
SYNCLINE_CALL(summary_quantile)
int summary_quantile(KeyspaceHandle* handle, Address::Kind kind, double share) {
  Input in;
  const std::string path = Address(in, kind).place();
  return handle->read_object(Place::at(path), std::array{Type::histogram}, [&](Source& source) {
    const auto found = Histogram::View<ReadHome<Source>>(ReadHome<Source>(source, path)).quantile(share);
    found ? answer().number(*found) : answer().none();
    return found.has_value();
  });
}

SYNCLINE_CALL(list_length) int list_length(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const std::string path = Address(in, kind).place();
  const std::string list = leaf_prefix(Place::at(path), Type::list);
  return handle->read_object(Place::at(path), std::array{Type::list}, [&](Source& source) {
    const std::size_t length = source.index(list).size();
    answer().number(static_cast<double>(length));
    return length > 0;
  });
}

// Answers at most `count` elements from position `first` on, each with its id and its value.
SYNCLINE_CALL(list_slice)
int list_slice(KeyspaceHandle* handle, Address::Kind kind, std::size_t first, std::size_t count) {
  Input in;
  const std::string path = Address(in, kind).place();
  const Place place = Place::at(path);
  return handle->read_object(place, std::array{Type::list}, [&](Source& source) {
    const std::vector<ListItem> items = sequence::list_items(source, place, first, count);
    Output& out = answer().begin_array();
    for (const ListItem& item : items) {
      write_item(out.begin_object().text("id").text(item.id).text("value"), source, place, item);
      out.end();
    }
    out.end();
    return !items.empty();
  });
}

// Answers the JSON as a text, or none.
SYNCLINE_CALL(document_json) int document_json(KeyspaceHandle* handle, Address::Kind kind) {
  return read_document(*handle, kind, [](const document::Reading& place) {
    const std::optional<std::string> json = place.json();
    json ? answer().text(*json) : answer().none();
  });
}

SYNCLINE_CALL(document_exists) int document_exists(KeyspaceHandle* handle, Address::Kind kind) {
  return read_document(*handle, kind, [](const document::Reading& place) { answer().flag(place.exists()); });
}

SYNCLINE_CALL(document_length) int document_length(KeyspaceHandle* handle, Address::Kind kind) {
  return read_document(*handle, kind, [](const document::Reading& place) {
    answer().number(static_cast<double>(place.size()));
  });
}

SYNCLINE_CALL(document_conflicts) int document_conflicts(KeyspaceHandle* handle, Address::Kind kind) {
  return read_document(*handle, kind, [](const document::Reading& place) {
    Output& out = answer().begin_array();
    for (const DocumentConflict& lost : place.conflicts()) {
      out.begin_object().text("pointer").text(lost.pointer).text("value").json(lost.json);
      out.text("writer").text(to_string(lost.writer));
      if (lost.time) out.text("time").number(static_cast<double>(lost.time->count()));
      out.end();
    }
    out.end();
  });
}

}  // namespace syncline::web
