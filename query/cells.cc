#include "query/cells.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <optional>
#include <string>
#include <utility>

#include "crdt/document/json_scalars.h"
#include "crdt/document/pointer.h"
#include "crdt/reading.h"
#include "store/core/json/object_json.h"
#include "store/disk/leaf_group.h"
#include "store/key_json.h"

namespace syncline::querying {
namespace {

// Follows the path of one column. Each function returns nothing if there is no such place.
class CellFinder {
 public:
  CellFinder(Reader& reader, const DeclaredColumn& column) : reader_(reader), column_(column) {}

  std::optional<Value> in_any(Place place, const std::vector<Type>& types, document::Steps steps) {
    for (const Type type : types)
      if (auto cell = steps.empty() ? whole(place, type) : inside(place, type, steps)) return cell;
    return std::nullopt;
  }

 private:
  using As = DeclaredColumn::As;

  std::optional<Value> whole(Place place, Type type) {
    if (column_.type && column_.type != type) return std::nullopt;
    if (column_.as == As::type) return Value(type_name(type));
    if (type == Type::document) return in_document(place, {});
    if (column_.as == As::json || shape_of(type) != Shape::scalar)
      return Value(object_json(reader_, place, type));
    auto value = scalar_reading(reader_, place, type);
    return value ? std::optional(cell_of(std::move(*value))) : std::nullopt;
  }

  std::optional<Value> inside(Place place, Type type, document::Steps steps) {
    if (type == Type::document) return in_document(place, steps);
    if (type == Type::list) return in_list(place, steps);
    if (type == Type::lww_map) {
      auto field = steps.size() == 1 ? map_get(reader_, place, steps.front()) : std::nullopt;
      return field ? std::optional(plain(std::move(*field), type)) : std::nullopt;
    }
    if (!is_map(type)) return std::nullopt;
    const std::string child = child_path(place, type, steps.front());
    return in_any(Place::at(child), types_for_cells(reader_, Place::at(child)), steps.subspan(1));
  }

  std::optional<Value> in_document(Place place, document::Steps steps) {
    document::SourceOf<Reader> source(reader_);
    const std::string pointer = document::pointer_of(steps);
    std::optional<std::string> json = document::Reading(source, place, pointer).json();
    if (!json) return std::nullopt;
    if (column_.as == As::type) return Value(type_name(Type::document));
    return column_.as == As::json ? Value(std::move(*json)) : cell_of_json(*json);
  }

  std::optional<Value> in_list(Place place, document::Steps steps) {
    const std::string& step = steps.front();
    std::size_t position = 0;
    std::from_chars(step.data(), step.data() + step.size(), position);
    if (std::to_string(position) != step) return std::nullopt;
    std::vector<ListItem> items = sequence::list_items(reader_, place, position, 1);
    if (items.empty()) return std::nullopt;
    ListItem& item = items.front();
    if (!item.type)
      return steps.size() == 1 ? std::optional(plain(std::move(item.value), Type::list)) : std::nullopt;
    const std::string child = child_path(place, Type::list, item.id);
    return in_any(Place::at(child), {*item.type}, steps.subspan(1));
  }

  // Converts a value that isn't an object of its own, but a part of one of this type.
  Value plain(Value value, Type owner) const {
    if (column_.as == As::type) return type_name(owner);
    return column_.as == As::json ? Value(value_json(value)) : cell_of(std::move(value));
  }

  Reader& reader_;
  const DeclaredColumn& column_;
};

}  // namespace

Value cell_of(Value value) {
  if (const bool* const flag = value.boolean()) return *flag ? 1 : 0;
  if (value.real() != nullptr && std::isnan(*value.real())) return {};
  return value;
}

Value cell_of_json(std::string_view json) {
  std::optional<Value> value = document::value_of(json);
  return value ? cell_of(std::move(*value)) : Value(json);
}

std::vector<Type> types_for_cells(Reader& reader, Place place) {
  std::vector<Type> types = types_at(reader, place);
  if (const auto found = std::find(types.begin(), types.end(), Type::document); found != types.end())
    std::rotate(types.begin(), found, found + 1);
  return types;
}

Value look_up_cell(Reader& reader, Place key, const std::vector<Type>& types, const DeclaredColumn& column) {
  const bool wants_all = column.as == DeclaredColumn::As::json && column.path.empty() && !column.type;
  if (wants_all && types.size() > 1) {
    const std::string name = path_names(key.path()).key;
    return key_to_json(reader, name).value_or("null");
  }
  return CellFinder(reader, column).in_any(key, types, column.path).value_or(Value());
}

}  // namespace syncline::querying
