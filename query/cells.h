// Looks up the value of one column under one key, whatever types lie on its path.
//
// Internal to query/.
#pragma once

#include <string_view>
#include <vector>

#include "crdt/value.h"
#include "query/declaration.h"
#include "store/reader.h"

namespace syncline::querying {

// Returns a value as SQL has it: a boolean as 1 or 0, and NaN as null.
Value cell_of(Value value);
// Returns a scalar for its canonical JSON. An array, an object or a number beyond a double stays JSON text.
Value cell_of_json(std::string_view json);

// Returns the types that readers see at a place. A document comes first, and the others by their numbers.
std::vector<Type> types_for_cells(Reader& reader, Place place);
// Returns the column's value from the first of the key's `types` that has its place, or null.
Value look_up_cell(Reader& reader, Place key, const std::vector<Type>& types, const DeclaredColumn& column);

}  // namespace syncline::querying
