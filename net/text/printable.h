// Makes text that users or peers chose safe for terminals and logs.
#pragma once

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "net/text/saved_text.h"

namespace syncline {

struct PrintableOptions {
  std::string_view kept{};  // Control characters that stay, such as "\n" in a text of several lines.
  std::string_view mark{};  // Stands for each of the others. If it is empty, their escapes do.
};

namespace detail {

// Returns whether a character commands a terminal, ends a line, or reorders the text around it.
constexpr bool is_control_point(char32_t point) {
  return point < 0x20 || (point >= 0x7f && point <= 0x9f) || point == 0x061c || point == 0x200e ||
         point == 0x200f || (point >= 0x2028 && point <= 0x202e) || (point >= 0x2066 && point <= 0x2069);
}

// Takes one character in valid UTF-8.
constexpr char32_t code_point_of(std::string_view character) {
  char32_t point = static_cast<std::uint8_t>(character.front());
  if (character.size() > 1) point &= 0x7fU >> character.size();
  for (const char byte : character.substr(1)) point = point << 6 | (static_cast<std::uint8_t>(byte) & 0x3fU);
  return point;
}

inline std::string control_escape(char32_t point) {
  if (point == '\t') return "\\t";
  if (point == '\n') return "\\n";
  return point == '\r' ? "\\r" : fmt::format("\\u{:04x}", std::uint32_t{point});
}

}  // namespace detail

// Replaces control characters by their escapes in JSON, such as \n and \u001b, and bytes that aren't UTF-8 by
// escapes like \xff. Controls are C0, DEL, C1, the separators of lines and paragraphs, and those for the
// direction of writing. JSON without line breaks or tabs between its tokens keeps its meaning.
inline std::string printable(std::string_view text, const PrintableOptions& options = {}) {
  std::string safe;
  safe.reserve(text.size());
  const auto is_visible_ascii = [](char c) { return c >= ' ' && c <= '~'; };
  for (;;) {
    const auto visible =
        static_cast<std::size_t>(std::find_if_not(text.begin(), text.end(), is_visible_ascii) - text.begin());
    safe += text.substr(0, visible);
    text.remove_prefix(visible);
    if (text.empty()) return safe;
    const auto first = static_cast<std::uint8_t>(text.front());
    const std::size_t size = first < 0x80 ? 1 : character_size(text);
    const std::string_view next = text.substr(0, size == 0 ? 1 : size);
    text.remove_prefix(next.size());
    if (size > 0 && (!detail::is_control_point(detail::code_point_of(next)) ||
                     options.kept.find(next) != std::string_view::npos)) {
      safe += next;
    } else if (!options.mark.empty()) {
      safe += options.mark;
    } else {
      safe +=
          size == 0 ? fmt::format("\\x{:02x}", first) : detail::control_escape(detail::code_point_of(next));
    }
  }
}

}  // namespace syncline
