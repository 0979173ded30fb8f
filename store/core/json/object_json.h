// Converts one object or value to JSON text, without the JSON library that store/core/json/json.h needs.
//
// Internal to store/ and query/.
#pragma once

#include <string>

#include "crdt/export.h"
#include "crdt/leaf_key.h"
#include "store/reader.h"

namespace syncline {

// Returns what readers see of the object, like Keyspace::to_json() spells it.
SYNCLINE_EXPORT std::string object_json(Reader& reader, Place place, Type type);
SYNCLINE_EXPORT std::string value_json(const Value& value);

}  // namespace syncline
