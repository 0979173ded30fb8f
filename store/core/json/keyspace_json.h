// Converts a keyspace to the text of JSON.
//
// Internal to store/.
#pragma once

#include <string>
#include <string_view>

#include "store/keyspace.h"

namespace syncline {

// See Keyspace::to_json().
std::string to_json(Reader& reader, std::string_view prefix, JsonTypes types);

}  // namespace syncline
