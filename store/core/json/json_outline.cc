// Describes the JSON of a list's element for the matching of crdt/sequence/matching.h.
#include <functional>

#include "store/core/json/json.h"

namespace syncline {
namespace {

// Returns the JSON in one spelling: without names of types, and without the empty objects that no reader
// sees.
Json plain_json(const Json& json) {
  if (const auto value = value_from(json)) return value_to_json(*value);
  if (!json.is_structured()) return json;
  if (const auto typed = json.find("$types"); typed != json.end() && typed->is_object() && typed->size() == 1)
    return plain_json(typed->front());
  Json plain = json.is_array() ? Json::array() : Json::object();
  for (const auto& member : json.items()) {
    Json inner = plain_json(member.value());
    if (json.is_array()) {
      plain.push_back(std::move(inner));
    } else if (!inner.is_structured() || !inner.empty()) {
      plain[member.key()] = std::move(inner);
    }
  }
  return plain;
}

}  // namespace

sequence::ElementOutline outline_of(std::optional<Type> type, const Json& content) {
  const auto text = type == Type::document ? raw_text(content) : std::nullopt;
  const auto tree = document::JsonTree::parse(text.value_or(""));
  const Json plain = plain_json(tree ? exact_json(tree->root()) : content);
  std::string whole = (type ? type_name(*type) : "") + ':' + dump_json(plain);
  if (!type || !plain.is_structured()) return {type, std::move(whole)};
  const auto id = plain.find("id");
  std::vector<std::size_t> parts;
  for (const auto& member : plain.items())
    parts.push_back(
        std::hash<std::string>()((plain.is_object() ? member.key() : "") + ':' + dump_json(member.value())));
  return {type, std::move(whole), id != plain.end() && !id->is_null() ? dump_json(*id) : "",
          std::move(parts)};
}

}  // namespace syncline
