// Converts between UTF-8 and code points, which are what positions in a Text count.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace pad {

inline constexpr char32_t replacement = U'\ufffd';

constexpr bool is_control(char32_t character) {
  return character < 0x20 || (character >= 0x7f && character < 0xa0);
}

// Removes the first character from `bytes` and returns it. Returns `replacement` for bytes that aren't UTF-8.
// Returns nothing if the character isn't complete yet.
std::optional<char32_t> take_character(std::string_view& bytes);
std::u32string decode(std::string_view bytes);
std::string encode(std::u32string_view characters);

// Returns how many columns of a terminal the character takes: 0, 1 or 2. Returns nothing if it isn't safe to
// print.
std::optional<std::size_t> width_of(char32_t character);

}  // namespace pad
