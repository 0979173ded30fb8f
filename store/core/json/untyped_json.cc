// Finds JSON without types that only a document can hold as it is.
#include <algorithm>

#include "store/core/json/json.h"
#include "sync/tuning.h"

namespace syncline {
namespace {

bool names_types(const Json& json) {
  return json.is_structured() &&
         (json.contains("$types") || std::any_of(json.begin(), json.end(), names_types));
}

std::size_t escaped_size_of(std::string_view text) {
  return text.size() + static_cast<std::size_t>(std::count(text.begin(), text.end(), '\0')) + 2;
}

// Follows what write_json() does with a new place: a value becomes a register, an array a set, and an object
// a map.
bool fits_other_types(const Json& json, std::size_t path_bytes, std::size_t depth, const LeafLimits& limits) {
  const auto key_fits = [&](std::string_view element) {
    return depth <= limits.path_depth_max &&
           path_bytes + 1 + escaped_size_of(element) <= limits.key_bytes_max;
  };
  if (const auto value = value_from(json))
    return key_fits({}) && value->to_bytes().size() <= limits.value_bytes_max;
  if (json.is_array()) {
    return std::all_of(json.begin(), json.end(), [&](const Json& element) {
      const auto value = value_from(element);
      return value && key_fits(value->to_bytes());
    });
  }
  if (!json.is_object()) return false;
  const auto members = json.items();
  return std::all_of(members.begin(), members.end(), [&](const auto& member) {
    const auto name = name_of(member.key());
    return name && depth + 1 < leaf_depth_max &&
           fits_other_types(member.value(), path_bytes + 1 + escaped_size_of(*name), depth + 1, limits);
  });
}

}  // namespace

bool is_untyped_container(const Json& json) {
  return json.is_structured() && !value_from(json) && !names_types(json);
}

bool has_array(const Json& json) {
  return json.is_array() || (json.is_object() && std::any_of(json.begin(), json.end(), has_array));
}

bool reads_differently(const Json& json) {
  if (!json.is_structured() || json.contains("$types")) return false;
  return json.is_array() || json.empty() || std::any_of(json.begin(), json.end(), reads_differently);
}

bool needs_document(const Json& json, Place key, const LeafLimits& limits) {
  return !fits_other_types(json, key.path().size(), 0, limits) && !names_types(json);
}

}  // namespace syncline
