// Renders neighbouring records in one scan, because starting a scan costs more than reading a record.
//
// Internal to store/ and service/.
#pragma once

#include <string_view>

#include "absl/functional/function_ref.h"
#include "store/reader.h"

namespace syncline {

// The key of a flat document has no zero byte. So its path is that key, and then these bytes.
inline constexpr std::string_view flat_path_end{"\0\1\x14\0\1", 5};
static_assert(flat_path_end[2] == static_cast<char>(Type::document));

// Calls `take` for each key from the leaf `from` on, as long as leaves start with `prefix`, and until it
// returns false. Stops before the first key that has anything but a flat document
// (crdt/document/flat_rendering.h). `take` must not read. If `needs_parts`, also stops before a document
// with an array or object that is one value.
void for_each_flat_document(Reader& reader, std::string_view prefix, std::string_view from,
                            absl::FunctionRef<bool(std::string_view key, std::string_view json)> take,
                            bool needs_parts = false);

}  // namespace syncline
