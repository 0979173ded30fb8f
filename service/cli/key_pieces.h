// Cuts the import of a key into updates, if one change can't hold it. Their operations are pieces
// (service/data/restoring.h).
//
// The updates write only what differs. So an import that is repeated continues where it stopped, and what
// both the old and the new value have is never absent from a set or a map.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "store/core/json/json.h"

namespace syncline::service {

// An import makes one change of about this much data.
inline constexpr std::size_t import_bytes = std::size_t{256} * 1024;

// Returns whether the form needs several changes of `import_bytes`.
bool is_large_form(const std::string& key, const Json& form);

// Returns whether an import of `wanted` would replace another value. A part of a large key, as an interrupted
// import leaves it, is no other value. The arguments are those of value_updates().
bool has_other_value(const std::string& key, const Json& present, const Json& wanted);

// Both functions return bodies for POST /v1/update. `key` is a member_name(), and `present` is the key's form
// with all types, or null. They throw a Refusal if `wanted` doesn't fit its types.
std::vector<std::string> value_updates(const std::string& key, const Json& present, const Json& wanted);
// Call it when the key has its value.
std::vector<std::string> format_updates(const std::string& key, const Json& present, const Json& wanted);
// Like value_updates(), but leaves nothing under the key.
std::vector<std::string> erasure_updates(const std::string& key, const Json& present);

}  // namespace syncline::service
