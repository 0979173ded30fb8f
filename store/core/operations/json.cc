#include "store/core/operations/json.h"

#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "crdt/bytes.h"

namespace syncline::operations {
namespace {

// Adds the members "edits" and "new_spans" to the JSON of an event of a text or list.
void add_edits_to_json(const Event& event, Positions positions, Json& json) {
  Json& edits = json["edits"] = Json::array();
  const auto add = [&](std::size_t at, std::size_t erased, Json inserted) {
    edits.push_back({{"at", at},
                     {"erase", erased == Event::everything ? Json("all") : Json(erased)},
                     {"insert", std::move(inserted)}});
  };
  for (std::size_t i = 0; i < event.text.size(); ++i) {
    const TextEdit& edit = event.text[i];
    if (positions == Positions::code_points) {
      add(edit.at, edit.erased, edit.inserted);
    } else {
      const TextRange& erased = event.text_utf16[i];
      add(erased.begin, erased.end - erased.begin, edit.inserted);
    }
  }
  for (const ListEdit& edit : event.list) add(edit.at, edit.erased, items_to_json(edit.inserted));
  if (event.has_new_spans) json["new_spans"] = true;
}

const char* time_member(Dialect dialect) { return dialect == Dialect::http ? "time" : "time_ms"; }

// Returns the type and the place of an Event or a LiveWrite.
template <class Write>
Json place_to_json(std::string_view key, const Write& write, Dialect dialect) {
  Json json = {{"type", type_name(write.type)}};
  if (dialect == Dialect::http) {
    Json& path = json["path"] = Json::array();
    for (const std::string& name : write.path) path.push_back(member_name(name));
    if (write.type == Type::lww_map) path.push_back(member_name(write.element));
    return json;
  }
  json["place"].push_back(value_to_json(key));
  for (const std::string& name : write.path) json["place"].push_back(value_to_json(name));
  if (is_map(write.type) || write.type == Type::lww_map) {
    json["element"] = value_to_json(write.element);
  } else if (is_set(write.type)) {
    if (const auto element = Value::from_bytes(write.element)) json["element"] = value_to_json(*element);
  }
  return json;
}

}  // namespace

std::optional<ElementName> element_from(const Json& json) {
  const bool has_id = json.size() == 1 && json.contains("id") && json["id"].is_string();
  if (has_id) return ElementName(json["id"].get<std::string>());
  if (json.is_number_unsigned()) return ElementName(clamped_size(json.get<std::uint64_t>()));
  return std::nullopt;
}

std::optional<Expand> expand_named(std::string_view name) {
  if (name == "none") return Expand::none;
  if (name == "before") return Expand::before;
  if (name == "after") return Expand::after;
  if (name == "both") return Expand::both;
  return std::nullopt;
}

Json item_to_json(const ListItem& item) {
  if (item.type) return {{"id", item.id}, {"type", type_name(*item.type)}};
  return {{"id", item.id}, {"value", value_to_json(item.value)}};
}

Json items_to_json(const std::vector<ListItem>& items) {
  Json all = Json::array();
  for (const ListItem& item : items) all.push_back(item_to_json(item));
  return all;
}

Json read_items(Reader& reader, const Path& path) {
  const auto place = path.to_read(reader);
  return place ? items_to_json(sequence::list_items(reader, Place::at(*place))) : Json::array();
}

Json spans_to_json(const std::vector<TextSpan>& spans) {
  Json all = Json::array();
  for (const TextSpan& span : spans) {
    all.push_back({{"begin", span.range.begin},
                   {"end", span.range.end},
                   {"attribute", value_to_json(span.attribute)},
                   {"value", value_to_json(span.value)}});
  }
  return all;
}

Json read_spans(Reader& reader, const Path& path) {
  const auto place = path.to_read(reader);
  return place ? spans_to_json(Reader::View<Text>(ReadHome<Reader>(reader, *place)).spans()) : Json::array();
}

Json conflicts_to_json(const std::vector<DocumentConflict>& conflicts, Dialect dialect) {
  Json all = Json::array();
  for (const DocumentConflict& conflict : conflicts) {
    all.push_back({{"pointer", conflict.pointer},
                   {"value", raw_json(conflict.json)},
                   {"writer", to_string(conflict.writer)}});
    if (conflict.time) all.back()[time_member(dialect)] = conflict.time->count();
  }
  return all;
}

Json event_to_json(const Event& event, Dialect dialect, Positions positions) {
  Json json = place_to_json(event.key, event, dialect);
  if (is_sequence(event.type)) add_edits_to_json(event, positions, json);
  if (!event.patch.empty()) json["patch"] = raw_json(event.patch);
  if (event.only_conflicts) json["only_conflicts"] = true;
  if (dialect == Dialect::http) {
    json["key"] = member_name(event.key);
    return json;
  }
  if (event.before) json["before"] = value_to_json(*event.before);
  if (event.after) json["after"] = value_to_json(*event.after);
  if (event.origin) json["writer"] = to_string(*event.origin);
  if (event.time) json[time_member(dialect)] = event.time->count();
  return json;
}

Json write_to_json(std::string_view key, const LiveWrite& write, Dialect dialect) {
  Json json = place_to_json(key, write, dialect);
  json["writer"] = to_string(write.dot.actor);
  if (write.time) json[time_member(dialect)] = write.time->count();
  if (dialect == Dialect::library) return json;
  json.update({{"counter", write.dot.counter}, {"lost", write.lost}, {"values", Json::array()}});
  for (const Value& value : write.values) json["values"].push_back(value_to_json(value));
  return json;
}

std::vector<LiveWrite> condensed(std::vector<LiveWrite> writes) {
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

}  // namespace syncline::operations
