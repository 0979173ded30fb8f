#include "service/cli/key_pieces.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "crdt/document/pointer.h"
#include "service/data/formats.h"
#include "service/data/typed_path.h"

namespace syncline::service {
namespace {

constexpr std::size_t leaf_overhead = 48;  // What a row takes besides its names and its value.
constexpr std::size_t text_piece_bytes = import_bytes / 2;

// Estimates the size of a change that writes or removes the JSON. Each leaf repeats the `prefix` bytes of its
// path. Stops counting above `import_bytes`.
std::size_t weight_of(const Json& json, std::size_t prefix) {
  std::size_t weight = prefix + leaf_overhead;
  if (json.is_string()) return weight + json.get_ref<const std::string&>().size();
  if (json.is_binary()) return weight + json.get_binary().size();
  if (!json.is_structured()) return weight;
  for (auto inner = json.begin(); inner != json.end() && weight <= import_bytes; ++inner)
    weight += weight_of(*inner, prefix + (json.is_object() ? inner.key().size() : 0));
  return weight;
}

// Unlike ==, tells 1 from 1.0, and 0.0 from -0.0.
bool is_same_json(const Json& a, const Json& b) {
  if (a.is_number_float() || b.is_number_float()) return json_text(a) == json_text(b);
  if (!a.is_structured() || !b.is_structured()) return a == b;
  if (a.type() != b.type() || a.size() != b.size()) return false;
  for (auto x = a.begin(), y = b.begin(); x != a.end(); ++x, ++y)
    if ((a.is_object() && x.key() != y.key()) || !is_same_json(*x, *y)) return false;
  return true;
}

const Json* member_of(const Json* object, const std::string& name) {
  return object != nullptr && object->contains(name) ? &(*object)[name] : nullptr;
}

// Gathers pieces into updates of about `import_bytes`.
class UpdateBodies {
 public:
  void add(const Json& piece, std::size_t weight) {
    const std::string text = json_text(piece);
    weight = std::max(weight, text.size());
    if (weight_ + weight > import_bytes) end_update();
    append_item(pieces_, text);
    weight_ += weight;
  }
  std::vector<std::string> finish() && {
    end_update();
    return std::move(bodies_);
  }

 private:
  void end_update() {
    if (!pieces_.empty()) bodies_.push_back("[" + std::exchange(pieces_, {}) + "]");
    weight_ = 0;
  }

  std::vector<std::string> bodies_;
  std::string pieces_;
  std::size_t weight_ = 0;
};

// The objects at one place, by their types.
using TypedObjects = std::map<Type, const Json*>;

Type type_named(const Json& name) {
  const auto type = name.is_string() ? type_of_name(name.get<std::string>()) : std::nullopt;
  if (!type) throw invalid(fmt::format("the type {:.100} isn't known here", json_text(name)));
  return *type;
}

std::optional<Value> exact_value(const Json& json) {
  return value_from(json.is_binary() ? parse_json(json_text(json)) : json);
}

// Like Update::write_json(), gives JSON without a type to an object that is there, or else to the usual type.
Type usual_type(const Json& json, const TypedObjects& there) {
  const bool is_value = exact_value(json).has_value();
  for (const auto& [type, content] : there) {
    const Shape shape = shape_of(type);
    const bool fits = is_value          ? shape == Shape::scalar
                      : json.is_array() ? shape == Shape::elements || shape == Shape::items
                                        : shape == Shape::fields || shape == Shape::children;
    if (fits || type == Type::document) return type;
  }
  return is_value ? Type::lww_register : json.is_array() ? Type::or_set : Type::or_map;
}

TypedObjects objects_in(const Json* json, const TypedObjects& there) {
  if (json == nullptr) return {};
  if (!has_members(*json, {"$types"})) return {{usual_type(*json, there), json}};
  TypedObjects objects;
  for (const auto& object : json->front().items()) objects.emplace(type_named(object.key()), &object.value());
  return objects;
}

TypedObjects objects_in_form(const Json& form, const TypedObjects& there) {
  if (form.is_null()) return {};
  const Json& value = form["value"];
  if (form.value("type", "several") != "several") return {{type_named(form["type"]), &value}};
  if (there.empty() && is_untyped_container(value)) return {{Type::document, &value}};
  return objects_in(&value, there);
}

// Returns the object that is an element of a list, or nothing for a value. An empty object has no content.
std::optional<std::pair<Type, const Json*>> object_in_list(const Json& element) {
  if (exact_value(element)) return std::nullopt;
  if (!element.contains("$types")) return std::pair(element.is_array() ? Type::list : Type::or_map, &element);
  const TypedObjects objects = objects_in(&element, {});
  if (objects.size() != 1) throw invalid("an element of a list must have one type");
  const auto [type, content] = *objects.begin();
  return std::pair(type, content->is_null() && type != Type::document ? nullptr : content);
}

// An object, or a place in a document.
class PieceTarget {
 public:
  explicit PieceTarget(const std::string& key) : members_{{"restore", key}}, prefix_(key.size()) {}

  PieceTarget of_type(Type type) const {
    PieceTarget object = *this;
    object.type_ = type;
    object.members_["type"] = type_name(type);
    return object;
  }
  PieceTarget child(const Json& step) const {
    PieceTarget inner = *this;
    inner.members_["path"].push_back(step);
    inner.prefix_ += step.is_number() ? leaf_overhead : json_text(step).size();
    return inner;
  }
  PieceTarget in_document(const std::string& step) const {
    PieceTarget inner = *this;
    std::string pointer = members_.value("pointer", "");
    document::append_step(pointer, step);
    inner.members_["pointer"] = std::move(pointer);
    inner.prefix_ += step.size();
    return inner;
  }

  Type type() const { return type_; }
  std::size_t weight(const Json* json) const { return json == nullptr ? 0 : weight_of(*json, prefix_); }
  bool is_large(const Json* json) const { return weight(json) > import_bytes; }
  std::string where() const { return where_of(members_); }
  // Returns a text that identifies the place of a piece, or of an entry of "places".
  static std::string where_of(const Json& entry) {
    return json_text(entry.value("path", Json::array())) + json_text(entry.value("pointer", Json("")));
  }
  Json piece(const char* how, Json more = Json::object()) const {
    more.update(members_);
    more["how"] = how;
    return more;
  }

 private:
  Json members_;
  Type type_{};
  std::size_t prefix_;
};

// Compares two values of a key. In each call, `present` or `wanted` is null if that side has nothing there.
class PieceCutter {
 public:
  explicit PieceCutter(const Json& form) {
    for (const Json& place : form.value("places", Json::array()))
      if (place.is_object() && place.value("type", Json()) == "text")
        texts_.insert(PieceTarget::where_of(place));
  }

  void cut_place(const PieceTarget& place, const TypedObjects& present, const TypedObjects& wanted) {
    for (const auto& [type, json] : wanted)
      cut_object(place.of_type(type), present.contains(type) ? present.at(type) : nullptr, json);
    for (const auto& [type, json] : present)
      if (!wanted.contains(type)) cut_object(place.of_type(type), json, nullptr);
  }
  std::vector<std::string> finish() && { return std::move(updates_).finish(); }

 private:
  // The part of a sequence that differs: `erased` units from `at` on. The sequence has `size` units.
  struct Stretch {
    std::size_t at = 0;
    std::size_t erased = 0;
    std::size_t size = 0;
  };

  static Refusal misfit(const PieceTarget& object) {
    return invalid(fmt::format("the JSON doesn't fit a {}", type_name(object.type())));
  }
  static Refusal only_grows(const PieceTarget& object) {
    return {Errc::wrong_type,
            fmt::format("a {} can't go back to this value; erase the key first", type_name(object.type()))};
  }

  void cut_object(const PieceTarget& object, const Json* present, const Json* wanted) {
    if (present == wanted || (present != nullptr && wanted != nullptr && is_same_json(*present, *wanted)))
      return;
    if (wanted == nullptr) return erase(object, *present);
    if (object.type() == Type::document) return cut_document(object, present, *wanted);
    const Shape shape = shape_of(object.type());
    const bool needs_array = shape == Shape::elements || shape == Shape::items;
    const bool fits = object.type() == Type::text ? wanted->is_string()
                      : shape == Shape::scalar    ? exact_value(*wanted).has_value()
                      : needs_array               ? wanted->is_array()
                                                  : wanted->is_object();
    if (!fits) throw misfit(object);
    if (shape == Shape::scalar && present != nullptr && exact_value(*present) == exact_value(*wanted)) return;
    const Json nothing(wanted->type());
    const Json& old = present != nullptr ? *present : nothing;
    if (object.type() == Type::text) return cut_text(object, old, *wanted);
    if (shape == Shape::items) return cut_elements(object, old, *wanted);
    if (shape == Shape::children) return cut_children(object, old, *wanted);
    if (shape == Shape::fields) return cut_fields(object, old, *wanted);
    if (shape == Shape::elements && object.type() != Type::mv_register) return cut_set(object, old, *wanted);
    put(object, present, *wanted);
  }

  void put(const PieceTarget& object, const Json* present, const Json& wanted) {
    updates_.add(object.piece("put", {{"value", wanted}}), object.weight(present) + object.weight(&wanted));
  }

  // Empties an object that is too large to be erased at once.
  bool shrink(const PieceTarget& object, const Json& present) {
    const Type type = object.type();
    const bool can_shrink =
        type == Type::document ? present.is_structured() || texts_.contains(object.where())
        : type == Type::text   ? true
                               : shape_of(type) != Shape::scalar && type != Type::mv_register &&
                                   type != Type::g_set && type != Type::g_map;
    if (!can_shrink || !object.is_large(&present)) return false;
    const Json nothing(present.type());
    cut_object(object, &present, &nothing);
    return true;
  }

  void erase(const PieceTarget& object, const Json& present) {
    const bool is_empty = shrink(object, present);
    updates_.add(object.piece("erase"), is_empty ? 0 : object.weight(&present));
  }

  // ---- sets and maps ----

  void cut_children(const PieceTarget& map, const Json& present, const Json& wanted) {
    const auto cut_child = [&](const std::string& name) {
      name_in(name);
      const TypedObjects there = objects_in(member_of(&present, name), {});
      cut_place(map.child(TypedPath::step_to(map.type(), name)), there,
                objects_in(member_of(&wanted, name), there));
    };
    for (const auto& child : wanted.items()) cut_child(child.key());
    for (const auto& child : present.items()) {
      if (wanted.contains(child.key())) continue;
      if (map.type() == Type::g_map) throw only_grows(map);
      cut_child(child.key());
    }
  }

  // Adds pieces that together have all elements of an array, or all members of an object.
  void add_in_parts(const PieceTarget& object, const char* how, const Json& all) {
    Json part(all.type());
    std::size_t weight = 0;
    for (auto inner = all.begin(); inner != all.end();) {
      weight += object.weight(&*inner) + (all.is_object() ? inner.key().size() : 0);
      (all.is_object() ? part[inner.key()] : part.emplace_back()) = *inner;
      if (++inner != all.end() && weight < import_bytes) continue;
      updates_.add(object.piece(how, {{"value", std::exchange(part, Json(all.type()))}}),
                   std::exchange(weight, 0));
    }
  }

  void cut_fields(const PieceTarget& map, const Json& present, const Json& wanted) {
    Json added = Json::object();
    Json removed = Json::array();
    for (const auto& field : wanted.items()) {
      if (!name_of(field.key()) || !exact_value(field.value())) throw misfit(map);
      const Json* const old = member_of(&present, field.key());
      if (old == nullptr || exact_value(*old) != exact_value(field.value()))
        added[field.key()] = field.value();
    }
    for (const auto& field : present.items())
      if (!wanted.contains(field.key())) removed.push_back(field.key());
    add_in_parts(map, "add", added);
    add_in_parts(map, "remove", removed);
  }

  void cut_set(const PieceTarget& set, const Json& present, const Json& wanted) {
    const auto bytes_of = [&set](const Json& element) {
      const auto value = exact_value(element);
      if (!value) throw misfit(set);
      return value->to_bytes();
    };
    const auto lacking = [&](const Json& elements, const Json& others) {
      std::set<std::string> known;
      for (const Json& other : others) known.insert(bytes_of(other));
      Json found = Json::array();
      for (const Json& element : elements)
        if (!known.contains(bytes_of(element))) found.push_back(element);
      return found;
    };
    const Json removed = lacking(present, wanted);
    if (set.type() == Type::g_set && !removed.empty()) throw only_grows(set);
    add_in_parts(set, "add", lacking(wanted, present));
    add_in_parts(set, "remove", removed);
  }

  // ---- texts, lists and arrays ----

  void splice(const PieceTarget& object, const Stretch& stretch, Json inserted, std::size_t weight) {
    updates_.add(object.piece("splice", {{"at", stretch.at},
                                         {"erase", stretch.erased},
                                         {"size", stretch.size},
                                         {"value", std::move(inserted)}}),
                 weight);
  }

  void cut_text(const PieceTarget& text, const Json& present, const Json& wanted) {
    const auto length = [](std::string_view part) {
      return part.size() -
             static_cast<std::size_t>(std::count_if(part.begin(), part.end(), continues_character));
    };
    const auto start_of_character = [](std::string_view part, std::size_t at) {
      while (at > 0 && at < part.size() && continues_character(part[at])) --at;
      return std::min(at, part.size());
    };
    std::string_view from = present.get_ref<const std::string&>();
    std::string_view to = wanted.get_ref<const std::string&>();
    const auto differs = std::mismatch(to.begin(), to.end(), from.begin(), from.end()).first;
    const std::size_t same = start_of_character(to, static_cast<std::size_t>(differs - to.begin()));
    Stretch stretch{length(to.substr(0, same)), 0, length(from)};
    from.remove_prefix(same);
    to.remove_prefix(same);
    auto tail = static_cast<std::size_t>(
        std::mismatch(to.rbegin(), to.rend(), from.rbegin(), from.rend()).first - to.rbegin());
    while (tail > 0 && continues_character(to[to.size() - tail])) --tail;
    from.remove_suffix(tail);
    to.remove_suffix(tail);
    while (!from.empty() || !to.empty()) {
      const std::string_view erased = from.substr(0, start_of_character(from, text_piece_bytes));
      const std::string_view inserted = to.substr(0, start_of_character(to, text_piece_bytes));
      stretch.erased = length(erased);
      splice(text, stretch, inserted, erased.size() + inserted.size());
      stretch.at += length(inserted);
      stretch.size = stretch.size - stretch.erased + length(inserted);
      from.remove_prefix(erased.size());
      to.remove_prefix(inserted.size());
    }
  }

  // Returns the place and the content of an element that can be edited inside, or nothing for a value.
  static std::optional<std::pair<PieceTarget, const Json*>> open_element(const PieceTarget& list,
                                                                         std::size_t at,
                                                                         const Json& element) {
    if (list.type() == Type::document) return std::pair(list.in_document(std::to_string(at)), &element);
    const auto object = object_in_list(element);
    if (!object) return std::nullopt;
    return std::pair(list.child(at).of_type(object->first), object->second);
  }

  void cut_elements(const PieceTarget& list, const Json& present, const Json& wanted) {
    const std::size_t common = std::min(present.size(), wanted.size());
    std::size_t at = 0;
    std::size_t tail = 0;
    while (at < common && is_same_json(present[at], wanted[at])) ++at;
    while (at + tail < common &&
           is_same_json(present[present.size() - 1 - tail], wanted[wanted.size() - 1 - tail]))
      ++tail;
    // An import that stopped has left objects that aren't complete.
    for (; at + tail < common && (tail == 0 || present.size() == wanted.size()); ++at) {
      if (is_same_json(present[at], wanted[at])) continue;
      const auto from = open_element(list, at, present[at]);
      const auto to = open_element(list, at, wanted[at]);
      if (!from || !to || from->first.type() != to->first.type()) break;
      cut_object(to->first, from->second, to->second);
    }
    erase_elements(list, present, at, present.size() - tail);
    insert_elements(list, wanted, {at, 0, at + tail}, wanted.size() - tail);
  }

  void erase_elements(const PieceTarget& list, const Json& present, std::size_t begin, std::size_t end) {
    Stretch stretch{begin, 0, present.size()};
    std::size_t weight = 0;
    for (std::size_t at = begin; at < end;) {
      const auto inner = list.is_large(&present[at]) ? open_element(list, begin + stretch.erased, present[at])
                                                     : std::nullopt;
      if (inner && inner->second != nullptr) shrink(inner->first, *inner->second);
      weight += list.weight(&present[at]);
      ++stretch.erased;
      if (++at < end && weight < import_bytes) continue;
      splice(list, stretch, Json::array(), std::exchange(weight, 0));
      stretch.size -= std::exchange(stretch.erased, 0);
    }
  }

  // Objects begin empty, and later pieces fill them. Only a document takes small ones whole.
  void insert_elements(const PieceTarget& list, const Json& wanted, Stretch stretch, std::size_t end) {
    const bool is_array = list.type() == Type::document;
    while (stretch.at < end) {
      Json inserted = Json::array();
      std::size_t weight = 0;
      for (std::size_t at = stretch.at; at < end && weight < import_bytes; ++at) {
        const Json& element = wanted[at];
        const auto object = is_array ? std::nullopt : object_in_list(element);
        inserted.push_back(object                                ? Json{{"type", type_name(object->first)}}
                           : is_array && list.is_large(&element) ? Json()
                                                                 : element);
        weight += list.weight(&element);
      }
      splice(list, stretch, inserted, weight);
      for (const Json& placed : inserted) {
        const Json& element = wanted[stretch.at];
        const auto inner =
            is_array && !placed.is_null() ? std::nullopt : open_element(list, stretch.at, element);
        if (inner) cut_object(inner->first, is_array ? &placed : nullptr, inner->second);
        ++stretch.at;
        ++stretch.size;
      }
    }
  }

  // ---- documents ----

  void cut_document(const PieceTarget& place, const Json* present, const Json& wanted) {
    const bool has_parts = wanted.is_structured() || (wanted.is_string() && texts_.contains(place.where()));
    const bool is_alike = present != nullptr && present->type() == wanted.type();
    if (!has_parts || !(place.is_large(&wanted) || (is_alike && place.is_large(present)))) {
      const bool is_empty = present != nullptr && !is_alike && shrink(place, *present);
      return put(place, is_empty ? nullptr : present, wanted);
    }
    const Json nothing(wanted.type());
    if (!is_alike) cut_document(place, present, nothing);
    const Json& old = is_alike ? *present : nothing;
    if (wanted.is_string()) return cut_text(place, old, wanted);
    if (wanted.is_array()) return cut_elements(place, old, wanted);
    for (const auto& member : wanted.items())
      cut_object(place.in_document(member.key()), member_of(&old, member.key()), &member.value());
    for (const auto& member : old.items())
      if (!wanted.contains(member.key())) erase(place.in_document(member.key()), member.value());
  }

  std::set<std::string> texts_;  // The texts in documents, by PieceTarget::where().
  UpdateBodies updates_;
};

// Returns whether pieces that only add can make `whole` of `part`. They put null where an element will be.
bool is_part_of(const Json& part, const Json& whole) {
  if (part.is_null()) return true;
  if (part.is_string() && whole.is_string())
    return whole.get_ref<const std::string&>().starts_with(part.get_ref<const std::string&>());
  if (!part.is_structured() || part.type() != whole.type()) return is_same_json(part, whole);
  if (part.size() > whole.size()) return false;
  if (part.is_object()) {
    for (auto member = part.begin(); member != part.end(); ++member)
      if (!whole.contains(member.key()) || !is_part_of(*member, whole[member.key()])) return false;
    return true;
  }
  if (std::equal(part.begin(), part.end(), whole.begin(), is_part_of)) return true;
  std::set<std::string> elements;  // A set has its own order.
  for (const Json& element : whole) elements.insert(json_text(element));
  return std::all_of(part.begin(), part.end(),
                     [&](const Json& element) { return elements.contains(json_text(element)); });
}

bool has_part_of(const Json& present, const Json& wanted) {
  const TypedObjects there = objects_in_form(present, {});
  const TypedObjects objects = objects_in_form(wanted, there);
  return std::all_of(there.begin(), there.end(), [&](const auto& object) {
    return objects.contains(object.first) && is_part_of(*object.second, *objects.at(object.first));
  });
}

}  // namespace

bool has_other_value(const std::string& key, const Json& present, const Json& wanted) {
  if (is_same_json(present, wanted)) return false;
  try {
    if (is_large_form(key, wanted) && has_part_of(present, wanted)) return false;
    const bool has_formats = present.contains("formats") && wanted.contains("formats");
    return !value_updates(key, present, wanted).empty() ||
           (has_formats && !format_edits(present["formats"], wanted["formats"]).empty());
  } catch (const Refusal&) {
    return true;  // The stored object can't take this value.
  }
}

bool is_large_form(const std::string& key, const Json& form) {
  return weight_of(form, key.size()) > import_bytes;
}

std::vector<std::string> value_updates(const std::string& key, const Json& present, const Json& wanted) {
  formats_step(name_in(key),
               parse_json(json_text({{"formats", wanted.value("formats", Json::array())},
                                     {"places", wanted.value("places", Json::array())}})),
               OtherFormats::keep);  // Refuses bad ones before anything is written.
  PieceCutter cutter(wanted);
  const TypedObjects there = objects_in_form(present, {});
  cutter.cut_place(PieceTarget(key), there, objects_in_form(wanted, there));
  return std::move(cutter).finish();
}

std::vector<std::string> erasure_updates(const std::string& key, const Json& present) {
  PieceCutter cutter(Json::object());
  cutter.cut_place(PieceTarget(key), objects_in_form(present, {}), {});
  return std::move(cutter).finish();
}

std::vector<std::string> format_updates(const std::string& key, const Json& present, const Json& wanted) {
  const auto entries = [](const Json& form, const char* member) {
    return form.contains(member) ? form[member] : Json::array();
  };
  const auto piece = [&key](const char* member, const Json& entry) {
    return Json{{"restore", key}, {member, Json::array({entry})}};
  };
  UpdateBodies updates;
  // Making a string a text writes the whole string again.
  const std::size_t strings = std::max<std::size_t>(entries(wanted, "places").size(), 1);
  const std::size_t place_weight =
      wanted.contains("places") ? json_text(wanted["value"]).size() / strings : 0;
  for (const Json& place : entries(wanted, "places")) updates.add(piece("places", place), place_weight);
  if (wanted.contains("formats"))
    for (const Json& format : format_edits(entries(present, "formats"), wanted["formats"]))
      updates.add(piece("formats", format), 0);
  return std::move(updates).finish();
}

}  // namespace syncline::service
