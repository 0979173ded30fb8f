// Writes JSON into a keyspace. docs/guide.md describes the mapping.
#include <set>

#include "crdt/assigning.h"
#include "crdt/key_logic.h"
#include "store/core/json/json.h"
#include "store/disk/leaf_group.h"

namespace syncline {
namespace {

using sequence::ElementMatches;

// Writes JSON into a transaction. Makes the transaction fail if something can't be written.
class JsonWriter {
 public:
  JsonWriter(Transaction& transaction, JsonWrite mode) : transaction_(transaction), mode_(mode) {}

  // Writes each member of an object to its own place. `path_of(name)` returns the path of that place.
  template <class PathOf>
  void write_members(const Json& json, PathOf&& path_of) {
    for (const auto& [member, inner] : json.items()) {
      if (transaction_.failed()) return;
      const auto name = name_of(member);
      if (!name) return fail({}, "an invalid name: " + member);
      const std::string path = path_of(*name);
      if (path_depth(path) >= leaf_depth_max)
        return fail(Place::at(path), "maps nest at most " + std::to_string(leaf_depth_max - 1) + " deep",
                    Errc::too_large);
      // Children that write nothing would otherwise each take the time of their parent's key.
      if (const std::size_t most = transaction_.leaf_limits().key_bytes_max;
          path_depth(path) > 0 && path.size() > most)
        return fail(Place::at(path),
                    "a key of " + std::to_string(path.size()) + " bytes; at most " + std::to_string(most),
                    Errc::too_large);
      write(Place::at(path), inner);
    }
  }

 private:
  // Writes `json` to the object at this place that it fits, or to a new object of the most common type.
  void write(Place place, const Json& json) {
    const std::vector<Type> there = types_at(transaction_, place);
    std::vector<std::pair<Type, const Json*>> objects;
    if (json.is_object() && json.size() == 1 && json.begin().key() == "$types") {
      for (const auto& [name, inner] : json.begin()->items()) {
        const auto type = type_of_name(name);
        if (!type) return fail(place, "a type that isn't known here: " + name);
        objects.emplace_back(*type, &inner);
      }
      if (objects.size() > 1) transaction_.allow_several_types(path_names(place.path()).key);
    } else if (const auto type = type_for(place, json, there)) {
      if (!takes_untyped(place, *type, json, there)) return;
      objects.emplace_back(*type, &json);
      if (mode_ == JsonWrite::patch) remove_other_shapes(place, *type, json, there);
    } else {
      return refuse_number(place, json);
    }
    for (const Type other : there) {
      const auto is_other = [&](const auto& object) { return object.first == other; };
      if (replaces() && std::none_of(objects.begin(), objects.end(), is_other))
        erase_object(transaction_, place, other);
    }
    if (objects.size() == 1 && objects.front() == std::pair(Type::document, &json) && is_strict_key(place))
      return write_document(place, json, !replaces());
    for (const auto& [type, inner] : objects) write_object(place, type, *inner);
  }

  // Returns false, and fails, if JSON without a type wouldn't read as given, or would change its key's type.
  bool takes_untyped(Place place, Type type, const Json& json, const std::vector<Type>& there) {
    if (!is_strict_key(place)) return true;
    if (!there.empty() && std::find(there.begin(), there.end(), type) == there.end()) {
      fail(place,
           "it has the type " + type_name(there.front()) +
               ", which this JSON doesn't fit: name the new type in a put, or erase the key first",
           Errc::wrong_type);
    } else if (type == Type::document ? !replaces() && !there.empty() && has_array(json)
                                      : there.empty() && reads_differently(json)) {
      fail(place, type == Type::document
                      ? "an array would replace that of the document: name the type document if you mean that"
                      : "an array or an empty object needs a type: name one, such as or_set or document");
    }
    return !transaction_.failed();
  }

  // The rows of a seed make its id, so a seed keeps the rules that the children of a map have.
  bool is_strict_key(Place place) const { return transaction_.hlc() != 0 && path_depth(place.path()) == 0; }

  // Removes what would otherwise stay beside a new object. An empty array or object adds nothing.
  void remove_other_shapes(Place place, Type type, const Json& json, const std::vector<Type>& there) {
    if (json.is_structured() && json.empty()) return;
    if (std::find(there.begin(), there.end(), type) != there.end()) return;
    for (const Type other : there) erase_object(transaction_, place, other);
  }

  std::optional<Type> type_for(Place place, const Json& json, const std::vector<Type>& there) {
    const auto with_shape = [&there](Shape shape) {
      const auto found =
          std::find_if(there.begin(), there.end(), [shape](Type type) { return shape_of(type) == shape; });
      return found != there.end() ? std::optional(*found) : std::nullopt;
    };
    if (is_document(place, json, there)) return Type::document;
    if (value_from(json)) return with_shape(Shape::scalar).value_or(Type::lww_register);
    if (json.is_array() && with_shape(Shape::items)) return Type::list;
    if (json.is_array()) return with_shape(Shape::elements).value_or(Type::or_set);
    if (!json.is_object()) return std::nullopt;
    if (const auto map = with_shape(Shape::children)) return map;
    return with_shape(Shape::fields).value_or(Type::or_map);
  }

  // Untyped JSON goes to a document that is alone at its place. Only a key, not a child of a map, becomes a
  // new one.
  bool is_document(Place place, const Json& json, const std::vector<Type>& there) {
    if (!there.empty()) return there.size() == 1 && there.front() == Type::document;
    if (replaces() && is_strict_key(place) && is_untyped_container(json)) return true;
    return path_depth(place.path()) == 0 && needs_document(json, place, transaction_.leaf_limits());
  }

  void write_document(Place place, const Json& json, bool merges) {
    DocumentWriter document(WriteHome(transaction_, place));
    merges&& document.exists() ? document.merge(dump_json(json)) : document.put(dump_json(json));
  }

  void write_object(Place place, Type type, const Json& json) {
    switch (shape_of(type)) {
      case Shape::scalar:
        return with_value(place, json, [&](const Value& value) { write_scalar(place, type, value); });
      case Shape::elements:
        if (!json.is_array()) break;
        return write_elements(place, type, json);
      case Shape::fields:
        if (!json.is_object()) break;
        if (replaces()) remove_other_fields(place, json);
        for (const auto& [member, inner] : json.items()) write_field(place, member, inner);
        return;
      case Shape::children:
        if (!json.is_object()) break;
        if (replaces()) remove_other_children(place, type, json);
        return write_members(json, [&](const std::string& name) { return child_path(place, type, name); });
      case Shape::items:
        if (!json.is_array()) break;
        return write_items(place, json);
      case Shape::document:
        return write_document(place, json, mode_ == JsonWrite::patch);
      case Shape::unknown:
        break;
    }
    fail(place, "JSON that doesn't fit a " + type_name(type));
  }

  void write_scalar(Place place, Type type, const Value& value) {
    assign_scalar(transaction_, place, type, value);
    if (!replaces() || type == Type::text) return;
    // A flag that is off reads as nothing.
    if (scalar_reading(transaction_, place, type).value_or(false) == value) return;
    if (!is_summary(type) || summary_reading(transaction_, place, type) != value) cannot_go_back(place, type);
  }

  void write_elements(Place place, Type type, const Json& json) {
    std::vector<Value> values;
    for (const Json& element : json)
      with_value(place, element, [&](const Value& value) { values.push_back(value); });
    if (values.size() != json.size()) return;
    if (replaces()) remove_other_elements(place, type, values);
    assign_elements(transaction_, place, type, std::move(values));
  }

  // Returns the element of a list that the JSON stands for, without an id. Moves `json` to an object's
  // content.
  static std::optional<ListItem> item_from(const Json*& json) {
    if (const auto value = value_from(*json)) return ListItem{{}, *value, {}};
    if (!json->contains("$types")) return ListItem{{}, {}, json->is_array() ? Type::list : Type::or_map};
    const Json& typed = json->at("$types");
    if (json->size() != 1 || !typed.is_object() || typed.size() != 1) return std::nullopt;
    json = &typed.front();
    const auto type = type_of_name(typed.begin().key());
    return type ? std::optional(ListItem{{}, {}, type}) : std::nullopt;
  }

  // Keeps the elements that the list has already, so that concurrent edits stay with them.
  void write_items(Place place, const Json& json) {
    std::vector<ListItem> wanted;
    std::vector<const Json*> contents;
    std::vector<sequence::ElementOutline> from, to;
    for (const Json& element : json) {
      const Json* content = &element;
      const auto item = item_from(content);
      if (element.is_primitive() && !value_from(element)) return refuse_number(place, element);
      if (!item) return fail(place, "an element of a list must have one known type");
      wanted.push_back(*item);
      contents.push_back(content);
    }
    const std::vector<ListItem> present = sequence::list_items(transaction_, place);
    for (const ListItem& item : present) from.push_back(outline_of(item.type, content_of(place, item)));
    for (std::size_t at = 0; at < wanted.size() && !present.empty(); ++at)
      to.push_back(outline_of(wanted[at].type, *contents[at]));
    const ElementMatches matches =
        present.empty() ? ElementMatches(wanted.size()) : sequence::match_elements(from, to);
    arrange_items(place, present, wanted, matches);
    for (std::size_t at = 0; at < wanted.size() && !transaction_.failed(); ++at) {
      if (wanted[at].type) {
        write_item(place, at, *wanted[at].type, *contents[at]);
      } else if (matches[at] && present[*matches[at]].value != wanted[at].value) {
        sequence::list_set(transaction_, place, at, wanted[at].value);
      }
    }
  }

  Json content_of(Place list, const ListItem& item) {
    if (!item.type) return value_to_json(item.value);
    const std::string path = child_path(list, Type::list, item.id);
    return object_to_json(transaction_, Place::at(path), *item.type, JsonTypes::where_needed);
  }

  // Erases, moves and inserts elements. Each one that doesn't stay goes right behind its predecessor.
  void arrange_items(Place place, const std::vector<ListItem>& present, const std::vector<ListItem>& wanted,
                     const ElementMatches& matches) {
    std::vector<bool> is_kept(present.size()), stays(wanted.size());
    for (const auto& old : matches)
      if (old) is_kept[*old] = true;
    for (const std::size_t at : sequence::staying_elements(matches)) stays[at] = true;
    for (std::size_t old = 0, at = 0; old < present.size(); ++old)
      is_kept[old] ? void(++at) : sequence::list_erase(transaction_, place, at, 1);
    std::size_t next = 0;  // The position behind the predecessor.
    for (std::size_t at = 0; at < wanted.size() && !transaction_.failed(); ++at, ++next) {
      if (!matches[at]) {
        sequence::list_insert(transaction_, place, next, wanted[at].value, wanted[at].type);
        continue;
      }
      const auto id = sequence::element_named(present[*matches[at]].id);
      const std::size_t now =
          sequence::Editor(transaction_, place, Type::list).index().position_of(*id).value_or(0);
      if (stays[at]) {
        next = now;
      } else {
        if (now < next) --next;
        sequence::list_move(transaction_, place, now, next);
      }
    }
  }

  void write_item(Place list, std::size_t at, Type type, const Json& json) {
    const WriteHome item =
        WriteHome(transaction_, list).below(Type::list, sequence::list_id(transaction_, list, at, type));
    if (transaction_.failed()) return;
    if (!json.is_null() || type == Type::document)
      return JsonWriter(transaction_, JsonWrite::replace).write_object(item.place(), type, json);
    erase_place(transaction_, item.place());
  }

  void remove_other_elements(Place place, Type type, const std::vector<Value>& values) {
    if (type == Type::mv_register) {  // Any write replaces its values.
      if (values.empty()) mv_clear(transaction_, type, place);
      return;
    }
    std::set<std::string> others = elements_at(place, type);
    for (const Value& value : values) others.erase(value.to_bytes());
    if (type == Type::g_set && !others.empty()) return cannot_go_back(place, type);
    for (const std::string& element : others) set_erase(transaction_, type, place, element);
  }

  void remove_other_fields(Place place, const Json& json) {
    for (const std::string& field : elements_at(place, Type::lww_map))
      if (!json.contains(member_name(field))) map_remove(transaction_, place, field);
  }

  void remove_other_children(Place place, Type type, const Json& json) {
    std::set<std::string> others;
    for_each_child(transaction_, place, type, {}, [&](std::string_view name, Type) {
      if (!json.contains(member_name(name))) others.insert(child_path(place, type, name));
      return true;
    });
    if (type == Type::g_map && !others.empty()) return cannot_go_back(place, type);
    for (const std::string& path : others) erase_place(transaction_, Place::at(path));
  }

  std::set<std::string> elements_at(Place place, Type type) {
    std::set<std::string> elements;
    for_each_shown(transaction_, place, type, [&](std::string_view element, const Value&) {
      elements.emplace(element);
      return true;
    });
    return elements;
  }

  void cannot_go_back(Place place, Type type) {
    fail(place, "a " + type_name(type) + " can't go back to this value; erase the key first",
         Errc::wrong_type);
  }

  void write_field(Place place, const std::string& member, const Json& json) {
    if (transaction_.failed()) return;
    const auto field = name_of(member);
    if (!field) return fail(place, "an invalid name: " + member);
    with_value(place, json, [&](const Value& value) {
      if (map_get(transaction_, place, *field) != value) map_set(transaction_, place, *field, value);
    });
  }

  template <class Fn>
  void with_value(Place place, const Json& json, Fn&& fn) {
    if (const auto value = value_from(json)) return fn(*value);
    json.is_primitive() ? refuse_number(place, json) : fail(place, "JSON where a value must be");
  }

  void refuse_number(Place place, const Json& json) {
    const auto checked = check_integers(dump_json(json));
    fail(place, checked ? "a number of more than 64 bits" : checked.error().detail);
  }

  void fail(Place place, const std::string& why, Errc code = Errc::invalid_argument) {
    const std::string where = place_text(place);
    transaction_.fail(Error{code, "write_json" + (where.empty() ? "" : " to " + where) + ": " + why});
  }

  bool replaces() const { return mode_ == JsonWrite::replace; }

  Transaction& transaction_;
  const JsonWrite mode_;
};

}  // namespace

void Update::write_json(std::string_view json, JsonWrite mode) {
  // Maps and the names of their types may stand around a document.
  const auto tree = document::JsonTree::parse(json, {document::JsonLimits().levels_max + 3 * leaf_depth_max});
  if (!tree) return fail({tree.error().code, "write_json: no JSON object: " + tree.error().detail});
  if (!tree->root().is_object()) return fail(Error{Errc::invalid_argument, "write_json: no JSON object"});
  const Json all = exact_json(tree->root());
  JsonWriter(transaction_, mode).write_members(all, [](const std::string& key) { return Place(key).path(); });
}

}  // namespace syncline
