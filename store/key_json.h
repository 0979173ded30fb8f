// Converts one key of a keyspace to JSON, for programs that pass single keys on.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "../crdt/export.h"
#include "keyspace.h"

namespace syncline {

// Returns everything under this key as JSON text, or nothing if there is nothing. Unlike Keyspace::to_json(),
// ignores longer keys that start with `key`. Call it inside Keyspace::read(), which says whether it failed.
SYNCLINE_EXPORT std::optional<std::string> key_to_json(Reader& reader, std::string_view key,
                                                       JsonTypes types = JsonTypes::where_needed);

}  // namespace syncline
