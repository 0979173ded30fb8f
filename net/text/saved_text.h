// Reads the files that operators write and copy: policies, tokens, secrets and PEM.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "crdt/error.h"
#include "crdt/export.h"

namespace syncline {

inline constexpr std::size_t saved_bytes_max = std::size_t{64} << 20;

// Returns the bytes of a file. Fails with `invalid_argument`, which names the file and the cause. `what` says
// what the file is for, such as "the policy".
SYNCLINE_EXPORT Result<std::string> read_saved(std::string_view what, const std::string& file);

// Returns the text as UTF-8 without a byte order mark, with "\n" at the ends of lines. Takes UTF-8, and
// UTF-16 that begins with its mark. Fails with `invalid_argument` for all other bytes, and for a zero.
SYNCLINE_EXPORT Result<std::string> decode_saved(std::string_view bytes);
// Like decode_saved(), but keeps the separators U+2028 and U+2029, which a string of JSON may contain.
SYNCLINE_EXPORT Result<std::string> decode_saved_json(std::string_view bytes);

// Returns the size of the first character if it shows as a gap or not at all, and otherwise 0.
SYNCLINE_EXPORT std::size_t blank_size(std::string_view text);
// Returns the size of the first character, or 0 if the text doesn't begin with valid UTF-8.
SYNCLINE_EXPORT std::size_t character_size(std::string_view text);

}  // namespace syncline
