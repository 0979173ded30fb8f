// The JSON for the parts of texts and lists. The C interface and the HTTP API share it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <variant>
#include <vector>

#include "store/json.h"

namespace syncline::bindings {

// Names an element of a list by its position, such as 0, or by its id, as in {"id":"5f0c..."}.
class ElementName {
 public:
  static constexpr const char* forms = R"(a position such as 0, or {"id":ID})";

  // Returns nothing if the JSON has neither form.
  static std::optional<ElementName> from(const Json& json) {
    const bool has_id = json.size() == 1 && json.contains("id") && json["id"].is_string();
    if (has_id) return ElementName(json["id"].get<std::string>());
    if (json.is_number_unsigned()) return ElementName(json.get<std::size_t>());
    return std::nullopt;
  }

  // Returns the element, or nothing if the list doesn't have it.
  template <LeafReader R>
  std::optional<ListItem> item(R& reader, Place list) const {
    const auto at = find(reader, list);
    return at ? std::optional(sequence::list_items(reader, list, *at, 1).at(0)) : std::nullopt;
  }
  // Returns the element's position. Fails the change with `invalid_argument` if the list doesn't have it.
  std::size_t position(Transaction& leaves, Place list) const {
    if (const auto at = find(leaves, list)) return *at;
    leaves.fail(
        refused(Errc::invalid_argument, "edit", Type::list, list,
                "it has no element " + id_.value_or(std::to_string(position_)) + ", so read it again"));
    return 0;
  }
  // Returns the path of the object that is the element. Fails the change unless the object has this type.
  std::string path(Transaction& leaves, Place list, Type type) const {
    return child_path(list, Type::list, sequence::list_id(leaves, list, position(leaves, list), type));
  }

 private:
  explicit ElementName(std::size_t at) : position_(at) {}
  explicit ElementName(std::string id) : id_(std::move(id)) {}

  template <LeafReader R>
  std::optional<std::size_t> find(R& reader, Place place) const {
    const List::View<ReadHome<R>> list(ReadHome<R>(reader, place.path()));
    if (id_) return list.find(*id_);
    return position_ < list.size() ? std::optional(position_) : std::nullopt;
  }

  std::size_t position_ = 0;  // Only used without an id.
  std::optional<std::string> id_;
};

// One step from a key towards a nested object: a name in a map, or an element of a list.
using PathStep = std::variant<std::string, ElementName>;

// Returns the path at which the steps end, or nothing if a list lacks an element. Names are those in or_maps.
template <LeafReader R>
std::optional<std::string> path_to_read(R& reader, std::string_view key, const std::vector<PathStep>& steps) {
  std::string path = Place(key).path();
  for (const PathStep& step : steps) {
    if (const auto* const name = std::get_if<std::string>(&step)) {
      path = child_path(Place::at(path), Type::or_map, *name);
    } else if (const auto item = std::get<ElementName>(step).item(reader, Place::at(path))) {
      path = child_path(Place::at(path), Type::list, item->id);
    } else {
      return std::nullopt;
    }
  }
  return path;
}

inline constexpr const char* expand_names = "none, before, after or both";
inline std::optional<Expand> expand_named(std::string_view name) {
  if (name == "none") return Expand::none;
  if (name == "before") return Expand::before;
  if (name == "after") return Expand::after;
  if (name == "both") return Expand::both;
  return std::nullopt;
}

inline Json item_to_json(const ListItem& item) {
  if (item.type) return {{"id", item.id}, {"type", type_name(*item.type)}};
  return {{"id", item.id}, {"value", value_to_json(item.value)}};
}

inline Json items_to_json(const std::vector<ListItem>& items) {
  Json all = Json::array();
  for (const ListItem& item : items) all.push_back(item_to_json(item));
  return all;
}

// Returns the elements of the list at which the steps end.
inline Json read_items(Reader& reader, std::string_view key, const std::vector<PathStep>& steps) {
  const auto path = path_to_read(reader, key, steps);
  return path ? items_to_json(sequence::list_items(reader, Place::at(*path))) : Json::array();
}

// Returns the formats of the text at which the steps end.
inline Json read_spans(Reader& reader, std::string_view key, const std::vector<PathStep>& steps) {
  Json all = Json::array();
  const auto path = path_to_read(reader, key, steps);
  if (!path) return all;
  for (const TextSpan& span : Reader::View<Text>(ReadHome<Reader>(reader, *path)).spans()) {
    all.push_back({{"begin", span.range.begin},
                   {"end", span.range.end},
                   {"attribute", value_to_json(span.attribute)},
                   {"value", value_to_json(span.value)}});
  }
  return all;
}

// Adds the members "edits" and "new_spans" to the JSON of an event of a text or list.
inline void add_edits_to_json(const Event& event, Json& json) {
  Json& edits = json["edits"] = Json::array();
  const auto add = [&](std::size_t at, std::size_t erased, Json inserted) {
    edits.push_back({{"at", at},
                     {"erase", erased == Event::everything ? Json("all") : Json(erased)},
                     {"insert", std::move(inserted)}});
  };
  for (const TextEdit& edit : event.text) add(edit.at, edit.erased, edit.inserted);
  for (const ListEdit& edit : event.list) add(edit.at, edit.erased, items_to_json(edit.inserted));
  if (event.has_new_spans) json["new_spans"] = true;
}

// Keeps only each writer's newest write of a text or list, because each character is a write. Like that of a
// counter, the write's `element` is then its writer.
inline std::vector<LiveWrite> condensed(std::vector<LiveWrite> writes) {
  std::vector<LiveWrite> kept;
  std::map<std::tuple<std::vector<std::string>, Type, ActorId>, std::size_t> positions;
  for (LiveWrite& write : writes) {
    std::size_t at = kept.size();
    if (is_sequence(write.type)) {
      write.element = write.dot.actor.view();
      at = positions.try_emplace({write.path, write.type, write.dot.actor}, at).first->second;
    }
    if (at == kept.size()) {
      kept.push_back(std::move(write));
    } else if (kept[at].dot.counter < write.dot.counter) {
      kept[at] = std::move(write);
    }
  }
  return kept;
}

}  // namespace syncline::bindings
