#include "bindings/object.h"

#include <limits>

#include "bindings/call.h"
#include "bindings/json.h"
#include "crdt/key_logic.h"
#include "crdt/reading.h"

namespace syncline::bindings {
namespace {

std::string parse_name(sl_text element) {
  const auto name = parse_value(element).text();
  if (!name) refuse_text(element, "a name as a JSON string");
  return *name;
}

std::string json_or_empty(const std::optional<Value>& value) {
  return value ? dump(value_to_json(*value)) : "";
}

}  // namespace

Route::Route(sl_text place) {
  constexpr const char* expected = R"(a place such as ["cart/42"])";
  const Json names = parse(place);
  if (!names.is_array() || names.empty()) refuse_text(place, expected);
  if (names.size() > leaf_depth_max)
    throw Error{Errc::too_large, "maps nest at most " + std::to_string(leaf_depth_max - 1) + " deep"};
  const auto name_in = [&](const Json& json) {
    const auto name = value_from(json).value_or(Value()).text();
    if (!name) refuse_text(place, expected);
    return *name;
  };
  key = name_in(names[0]);
  for (std::size_t i = 1; i < names.size(); ++i) {
    const auto element = ElementName::from(names[i]);
    element ? steps.emplace_back(*element) : steps.emplace_back(name_in(names[i]));
  }
}

std::string Route::path_to_write(Transaction& transaction, Type type) const {
  const auto type_before = [&](std::size_t step) {
    if (step == steps.size()) return type;
    return std::holds_alternative<ElementName>(steps[step]) ? Type::list : Type::or_map;
  };
  std::string path = Place(key).path();
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const auto* const element = std::get_if<ElementName>(&steps[i]);
    path = element != nullptr ? element->path(transaction, Place::at(path), type_before(i + 1))
                              : child_path(Place::at(path), Type::or_map, std::get<std::string>(steps[i]));
  }
  return path;
}

Type parse_type(sl_text name) {
  const auto type = type_of_name(view(name));
  if (!type) refuse_text(name, "a type such as or_set");
  return *type;
}

ElementName parse_element(sl_text element) {
  const auto name = ElementName::from(parse(element));
  if (!name) refuse_text(element, ElementName::forms);
  return *name;
}

Object::Object(Transaction& transaction, sl_text place, sl_text type)
    : type_(parse_type(type)), path_(Route(place).path_to_write(transaction, type_)) {}

void Object::put(Transaction& transaction, sl_text element, sl_text value) const {
  if (type_ == Type::lww_map) {
    map_set(transaction, place(), parse_name(element), parse_value(value));
  } else if (type_ == Type::list && element.size != 0) {
    sequence::list_set(transaction, place(), parse_element(element).position(transaction, place()),
                       parse_value(value));
  } else if (is_set(type_)) {
    expect_empty(value, "value");
    set_insert(transaction, type_, place(), parse_value(element).to_bytes());
  } else {
    expect_empty(element, "element");
    put_value(transaction, parse_value(value));
  }
}

// Unlike assign_scalar(), this also writes an equal value. That matters if another replica writes
// concurrently.
void Object::put_value(Transaction& transaction, const Value& value) const {
  switch (type_) {
    case Type::lww_register:
      register_set(transaction, place(), value);
      break;
    case Type::mv_register:
    case Type::max_register:
    case Type::min_register:
      mv_set(transaction, type_, place(), value);
      break;
    case Type::ew_flag:
    case Type::dw_flag:
      if (!value.boolean()) refuse_type("put into", "pass true or false");
      *value.boolean() ? flag_enable(transaction, type_, place()) : flag_disable(transaction, type_, place());
      break;
    case Type::uniques:
      uniques_add(transaction, place(), value);
      break;
    case Type::histogram:
      if (!value.real() && !value.integer()) refuse_type("put into", "pass a number");
      histogram_add(transaction, place(),
                    value.real() ? *value.real() : static_cast<double>(*value.integer()));
      break;
    case Type::text:
      if (!value.text()) refuse_type("put into", "pass a JSON string");
      sequence::text_assign(transaction, place(), *value.text());
      break;
    case Type::list:
      ListWriter(WriteHome<Transaction>(transaction, place())).push_back(value);
      break;
    default:
      refuse_type("put into", "use sl_add() for a counter, and a longer place for an object in a map");
  }
}

void Object::add(Transaction& transaction, std::int64_t by) const {
  if (is_resettable_counter(type_)) {
    counter_add(transaction, type_, place(), by);
  } else if (type_ != Type::bounded_counter) {
    refuse_type("add to", "it isn't a counter, so use sl_put()");
  } else if (by >= 0) {
    bounded_add(transaction, place(), by);
  } else if (by == std::numeric_limits<std::int64_t>::min()) {
    throw refused(Errc::overflow, "spend from", type_, place(), "spend at most 2^63 - 1 at once");
  } else {
    bounded_spend(transaction, place(), -by);
  }
}

void Object::remove(Transaction& transaction, sl_text element) const {
  if (type_ == Type::or_set || type_ == Type::rw_set) {
    set_erase(transaction, type_, place(), parse_value(element).to_bytes());
  } else if (type_ == Type::lww_map) {
    map_remove(transaction, place(), parse_name(element));
  } else if (type_ == Type::list) {
    sequence::list_erase(transaction, place(), parse_element(element).position(transaction, place()), 1);
  } else if (type_ == Type::or_map) {
    OrMap::Writer<Transaction>(WriteHome<Transaction>(transaction, place())).erase(parse_name(element));
  } else {
    refuse_type("remove from", "use sl_erase() to remove the whole key");
  }
}

template <LeafReader R>
std::string Object::read(R& reader, sl_text element) const {
  if (is_map(type_) || (type_ == Type::lww_map && element.size == 0))
    refuse_type("read", "use sl_json() for a whole map");
  if (type_ == Type::lww_map) return json_or_empty(map_get(reader, place(), parse_name(element)));
  if (is_set(type_) && element.size != 0) {
    const Value value = parse_value(element);
    return set_contains(reader, type_, place(), value.to_bytes()) ? dump(value_to_json(value)) : "";
  }
  if (type_ == Type::list && element.size != 0) {
    const auto item = parse_element(element).item(reader, place());
    return item ? dump(item_to_json(*item)) : "";
  }
  expect_empty(element, "element");
  if (shape_of(type_) == Shape::scalar) return json_or_empty(scalar_reading(reader, place(), type_));
  if (type_ == Type::list) {
    const std::vector<ListItem> items = sequence::list_items(reader, place());
    return items.empty() ? "" : dump(items_to_json(items));
  }
  Json values = Json::array();
  for_each_shown(reader, place(), type_, [&](std::string_view, const Value& value) {
    values.push_back(value_to_json(value));
    return true;
  });
  return values.empty() ? "" : dump(values);
}

template <LeafReader R>
std::string Object::read_at(R& reader, sl_text place, sl_text type, sl_text element) {
  const Route route(place);
  const Type wanted = parse_type(type);
  const auto path = path_to_read(reader, route.key, route.steps);
  return path ? Object(*path, wanted).read(reader, element) : "";
}

std::string Object::peek(Transaction& transaction, sl_text place, sl_text type, sl_text element) {
  return read_at(transaction, place, type, element);
}

std::string Object::get(Reader& reader, sl_text place, sl_text type, sl_text element) {
  return read_at(reader, place, type, element);
}

void Object::expect_empty(sl_text argument, const char* name) const {
  if (argument.size != 0) refuse("the type " + type_name(type_) + " takes no `" + name + "`: leave it empty");
}

void Object::refuse_type(const char* operation, const char* advice) const {
  throw refused(Errc::wrong_type, operation, type_, place(), advice);
}

}  // namespace syncline::bindings
