// Checks and measures UTF-8.
#pragma once

#include <cstdint>
#include <string_view>

#include "../run.h"

namespace syncline::sequence {

// The length of a text in the three units that editors use.
struct Length {
  std::size_t characters = 0;  // Code points.
  std::size_t utf8 = 0;
  std::size_t utf16 = 0;

  Length& operator+=(const Length& other) {
    characters += other.characters, utf8 += other.utf8, utf16 += other.utf16;
    return *this;
  }
  Length& operator-=(const Length& other) {
    characters -= other.characters, utf8 -= other.utf8, utf16 -= other.utf16;
    return *this;
  }
};

// Returns whether `bytes` begin with a character of several bytes. RFC 3629 forbids forms that are longer
// than needed, surrogates, and code points above U+10FFFF.
inline bool begins_with_wide(std::string_view bytes) {
  if (bytes.size() < 2 || bytes.size() < unit_size(bytes[0])) return false;
  const unsigned start =
      unsigned{static_cast<std::uint8_t>(bytes[0])} << 8 | static_cast<std::uint8_t>(bytes[1]);
  const auto is_in = [start](unsigned first, unsigned last) { return first <= start && start <= last; };
  return (is_in(0xc280, 0xdfbf) || is_in(0xe0a0, 0xed9f) || is_in(0xee80, 0xefbf) || is_in(0xf090, 0xf48f)) &&
         std::all_of(bytes.begin() + 1, bytes.begin() + unit_size(bytes[0]), continues_character);
}

// Like measure(), but has no shortcut for ASCII.
[[gnu::noinline]] inline Length measure_any(std::string_view bytes) {
  for (Length length;;) {
    const std::size_t ascii = ascii_prefix(bytes);
    length += {ascii, ascii, ascii};
    bytes.remove_prefix(ascii);
    if (bytes.empty() || continues_character(bytes.front()) || !begins_with_wide(bytes)) return length;
    const std::size_t size = unit_size(bytes.front());
    length += {1, size, size == 4 ? 2U : 1U};
    bytes.remove_prefix(size);
  }
}

// Like measure(), but has no shortcut for a single key.
inline Length measure_longer(std::string_view bytes) {
  const std::size_t ascii = ascii_prefix(bytes);
  const bool is_all = ascii == bytes.size() || continues_character(bytes[ascii]);
  return is_all ? Length{ascii, ascii, ascii} : measure_any(bytes);
}

// Returns the length of the valid UTF-8 at the front of `bytes`.
[[gnu::always_inline]] inline Length measure(std::string_view bytes) {
  if (bytes.empty()) return {};
  const bool is_one_key = bytes.size() == 1 && static_cast<std::uint8_t>(bytes.front()) < 0x80;
  return is_one_key ? Length{1, 1, 1} : measure_longer(bytes);
}

}  // namespace syncline::sequence
