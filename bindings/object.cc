#include "bindings/object.h"

#include <limits>

#include "bindings/call.h"
#include "bindings/json.h"
#include "calls/place.h"
#include "crdt/reading.h"
#include "store/core/operations/json.h"

namespace syncline::bindings {
namespace {

std::string parse_name(sl_text element) {
  if (const auto plain = plain_string(name_view(element))) return std::string(*plain);
  const auto name = parse_value(element).text();
  if (!name) refuse_text(element, "a name, which is a string");
  return *name;
}

std::string json_or_empty(const std::optional<Value>& value) {
  return value ? dump(value_to_json(*value)) : "";
}

void expect_empty(Type type, sl_text argument, const char* name) {
  if (argument.size != 0) refuse("the type " + type_name(type) + " takes no `" + name + "`: leave it empty");
}

template <LeafReader R>
std::string read_place(R& reader, Place place, Type type, sl_text element) {
  if (is_map(type) || (type == Type::lww_map && element.size == 0))
    throw refused(Errc::wrong_type, "read", type, place, "use sl_json() for a whole map");
  if (type == Type::lww_map) return json_or_empty(map_get(reader, place, parse_name(element)));
  if (operations::is_set(type) && element.size != 0) {
    const Value value = parse_value(element);
    return set_contains(reader, type, place, value.to_bytes()) ? dump(value_to_json(value)) : "";
  }
  if (type == Type::list && element.size != 0) {
    const auto item = parse_element(element).item(reader, place);
    return item ? dump(operations::item_to_json(*item)) : "";
  }
  expect_empty(type, element, "element");
  if (type == Type::document)
    return Document::View<ReadHome<R>>(ReadHome<R>(reader, place.path())).json().value_or("");
  if (shape_of(type) == Shape::scalar) return json_or_empty(scalar_reading(reader, place, type));
  if (type == Type::list) {
    const std::vector<ListItem> items = sequence::list_items(reader, place);
    return items.empty() ? "" : dump(operations::items_to_json(items));
  }
  Json values = Json::array();
  for_each_shown(reader, place, type, [&](std::string_view, const Value& value) {
    values.push_back(value_to_json(value));
    return true;
  });
  return values.empty() ? "" : dump(values);
}

template <LeafReader R>
std::string read_at(R& reader, TypeChecks& checks, sl_text place, sl_text type, sl_text element) {
  const operations::Path path = parse_place(place);
  const Type wanted = parse_type(type);
  const auto found = path.to_read(reader);
  if (!found) return "";
  std::string json = read_place(reader, Place::at(*found), wanted, element);
  if (json.empty()) checks.expect(reader, Place::at(*found), wanted);
  return json;
}

}  // namespace

operations::Path parse_place(sl_text place) {
  if (const std::string_view json = name_view(place); json.starts_with('[') && json.ends_with(']')) {
    if (const auto key = plain_string(json.substr(1, json.size() - 2)))
      return operations::Path(std::string(*key));
  }
  Result<operations::Path> path = calls::path_from(parse(place));
  if (!path && path.error().code == Errc::invalid_argument)
    refuse_text(place, R"(a place such as ["cart/42"])");
  return take(std::move(path));
}

Type parse_type(sl_text name) {
  thread_local Type last = Type::lww_map;  // Most calls repeat the type, and the search is slow.
  if (type_name(last) == view(name)) return last;
  const auto type = type_of_name(view(name));
  if (!type) refuse_text(name, "a type such as or_set");
  return last = *type;
}

operations::ElementName parse_element(sl_text element) {
  const auto name = operations::element_from(parse(element));
  if (!name) refuse_text(element, operations::element_forms);
  return *name;
}

operations::MarkText parse_mark(TextRange range, sl_text attribute, sl_text value, sl_text expand) {
  const auto edges = operations::expand_named(view(expand));
  if (!edges) refuse_text(expand, operations::expand_names);
  const TextSpan span{range, std::string(view(attribute)), parse_value(value)};
  return {span, *edges};
}

void Object::put(sl_text element, sl_text value) const {
  name_view(element);
  // JSON takes up to six bytes for one. A text or a document may keep most of what it has.
  const LeafLimits& limits = transaction_.leaf_limits();
  if (type_ != Type::text && type_ != Type::document &&
      value.size / 6 > std::max<std::size_t>(limits.value_bytes_max, 1U << 20))
    throw Error{Errc::too_large, "JSON of " + std::to_string(value.size) + " bytes for a value of at most " +
                                     std::to_string(limits.value_bytes_max) +
                                     ": use a document, or attach a file"};
  if (type_ == Type::lww_map) {
    const std::string name = parse_name(element);
    const Value field = parse_value(value);
    const auto target = path_.to_write(transaction_, {&type_, 1}, operations::OtherTypes::ignore);
    if (!transaction_.failed()) map_set(transaction_, Place::at(target.place), name, field);
  } else if (type_ == Type::list && element.size != 0) {
    apply(operations::SetItem{parse_element(element), parse_value(value)});
  } else if (type_ == Type::document) {
    expect_empty(type_, element, "element");
    apply(operations::PutJson{std::string(view(value)), std::nullopt});
  } else if (operations::is_set(type_)) {
    expect_empty(type_, value, "value");
    apply(operations::InsertElement{parse_value(element)});
  } else {
    expect_empty(type_, element, "element");
    apply(put_action(parse_value(value)));
  }
}

operations::Action Object::put_action(const Value& value) const {
  switch (type_) {
    case Type::lww_register:
    case Type::mv_register:
    case Type::max_register:
    case Type::min_register:
      return operations::SetValue{value};
    case Type::ew_flag:
    case Type::dw_flag:
      if (!value.boolean()) refuse_type("put into", "pass true or false");
      return operations::SetValue{value};
    case Type::uniques:
      return operations::CountValue{value};
    case Type::histogram:
      if (!value.real() && !value.integer()) refuse_type("put into", "pass a number");
      return operations::CountValue{value};
    case Type::text:
      if (!value.text()) refuse_type("put into", "pass a string");
      return operations::AssignText{*value.text()};
    case Type::list:
      return operations::InsertItem{std::nullopt, value, std::nullopt};
    default:
      refuse_type("put into", "add to a counter, and name a longer place for an object in a map");
  }
}

void Object::add(std::int64_t by) const {
  if (!is_resettable_counter(type_) && type_ != Type::bounded_counter)
    refuse_type("add to", type_ == Type::document ? "use the calls of documents"
                                                  : "it isn't a counter, so assign a value");
  if (type_ == Type::bounded_counter && by == std::numeric_limits<std::int64_t>::min())
    refuse_type("spend from", "spend at most 2^63 - 1 at once", Errc::overflow);
  apply(operations::Add{by});
}

void Object::remove(sl_text element, TypeChecks& checks) const {
  name_view(element);
  // A check in a loop of removals would pass all that the loop has removed, so a hit needs none.
  const auto check_unless = [&](absl::FunctionRef<bool(Place)> has_element) {
    transaction_.regardless_of_state([&] {
      const auto found = path_.to_read(transaction_);
      if (found && !has_element(Place::at(*found))) checks.expect(transaction_, Place::at(*found), type_);
    });
  };
  if (type_ == Type::or_set || type_ == Type::rw_set) {
    const Value value = parse_value(element);
    check_unless([&](Place set) { return set_contains(transaction_, type_, set, value.to_bytes()); });
    apply(operations::EraseElement{value});
  } else if (type_ == Type::lww_map || type_ == Type::or_map) {
    const std::string name = parse_name(element);
    check_unless([&](Place map) { return type_ == Type::lww_map && map_get(transaction_, map, name); });
    apply(operations::EraseName{name});
  } else if (type_ == Type::list) {
    apply(operations::EraseItem{parse_element(element)});
  } else {
    refuse_type("remove from", "erase the whole key instead");
  }
}

void Object::apply(operations::Action action) const {
  operations::apply(transaction_, {path_, {type_}, std::move(action), operations::OtherTypes::ignore});
}

void Object::refuse_type(const char* operation, const char* advice, Errc code) const {
  const auto target = path_.to_write(transaction_, {&type_, 1}, operations::OtherTypes::ignore);
  throw refused(code, operation, type_, Place::at(target.place), advice);
}

std::string read_object(Transaction& transaction, TypeChecks& checks, sl_text place, sl_text type,
                        sl_text element) {
  return read_at(transaction, checks, place, type, element);
}

std::string read_object(Reader& reader, TypeChecks& checks, sl_text place, sl_text type, sl_text element) {
  return read_at(reader, checks, place, type, element);
}

}  // namespace syncline::bindings
