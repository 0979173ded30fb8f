// Reads and writes the fields of etcd's JSON, which leaves out all that is zero or empty.
//
// Internal to bridges/etcd/.
#pragma once

#include <absl/strings/escaping.h>

#include <charconv>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

namespace syncline::etcd {

using Json = nlohmann::json;

inline std::string coded(std::string_view bytes) { return absl::Base64Escape({bytes.data(), bytes.size()}); }

// Returns the bytes of a field, which are empty if it is missing. Returns nothing if it isn't Base64.
inline std::optional<std::string> bytes_in(const Json& object, const char* field) {
  std::string bytes;
  const auto found = object.find(field);
  if (found == object.end()) return bytes;
  if (found->is_string() && absl::Base64Unescape(found->get_ref<const std::string&>(), &bytes)) return bytes;
  return std::nullopt;
}

inline std::string text_in(const Json& object, const char* field) {
  const auto found = object.find(field);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

// Returns a number, which etcd writes as text.
inline std::int64_t number_in(const Json& object, const char* field) {
  const std::string text = text_in(object, field);
  std::int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

inline bool is_true(const Json& object, const char* field) {
  const auto found = object.find(field);
  return found != object.end() && *found == true;
}

inline const Json& object_in(const Json& object, const char* field) {
  static const Json& none = *new Json(Json::object());  // A mirror may run while the program exits.
  const auto found = object.find(field);
  return found != object.end() && found->is_object() ? *found : none;
}

inline const Json& array_in(const Json& object, const char* field) {
  static const Json& none = *new Json(Json::array());
  const auto found = object.find(field);
  return found != object.end() && found->is_array() ? *found : none;
}

}  // namespace syncline::etcd
