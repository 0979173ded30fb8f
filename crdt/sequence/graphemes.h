// Finds the boundaries of visible characters: the extended grapheme clusters of Unicode Standard Annex #29.
//
// A flag, an emoji with a skin tone or with joiners, a letter with its accents, and CRLF are one each. All
// texts must be valid UTF-8, and must begin at a boundary.
#pragma once

#include <cstddef>
#include <string_view>

#include "crdt/export.h"

namespace syncline::sequence {

// Returns the bytes of the first visible character. `text` must not be empty.
SYNCLINE_EXPORT std::size_t grapheme_size(std::string_view text);

// Returns the last boundary that isn't behind byte `at`. The end of the text is a boundary.
SYNCLINE_EXPORT std::size_t grapheme_floor(std::string_view text, std::size_t at);

}  // namespace syncline::sequence
