// Separates the code of a C++ file from its comments.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace syncline::tidy {

// Returns the file without comments, and without the content of literals except in #include "...". Spaces
// replace what was left out, so the result is as long as the file and has the same line breaks.
std::string code_of(std::string_view text);

// Returns whether `c` can be part of a name.
bool is_word(char c);

// Returns whether the file with this path from the root belongs to the library.
bool is_in_library(std::string_view path);

// Returns the begin of a message about this line: "path:line: ".
std::string at_line(std::string_view path, std::size_t line);

}  // namespace syncline::tidy
