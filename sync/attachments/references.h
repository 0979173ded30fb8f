// Finds references to files in stored bytes.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "sync/attachment.h"

namespace syncline {

// The most bytes that a reference has before its type.
inline constexpr std::size_t reference_head_bytes_max =
    FileReference::bytes_max - FileReference::type_bytes_max;

// Reads the result of hash_text().
SYNCLINE_EXPORT std::optional<FileHash> hash_from_text(std::string_view text);

// Appends the file of each reference that begins in `bytes`. Ignores types, because JSON may escape them.
SYNCLINE_EXPORT void find_references(std::string_view keyspace, std::string_view bytes,
                                     std::vector<FileId>& found);

}  // namespace syncline
