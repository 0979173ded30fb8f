#include "crdt/sequence/graphemes.h"

#include <utf8proc.h>

#include <algorithm>
#include <cstdint>

#include "crdt/run.h"

namespace syncline::sequence {
namespace {

utf8proc_int32_t code_point_at(std::string_view text, std::size_t at) {
  utf8proc_int32_t code_point = 0;
  utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data() + at),
                   static_cast<utf8proc_ssize_t>(text.size() - at), &code_point);
  return std::max(code_point, 0);
}

// Returns whether the boundaries behind this code point can depend on those before it.
bool needs_context(utf8proc_int32_t code_point) {
  const unsigned kind = utf8proc_get_property(code_point)->boundclass;
  return kind == UTF8PROC_BOUNDCLASS_EXTEND || kind == UTF8PROC_BOUNDCLASS_ZWJ ||
         kind == UTF8PROC_BOUNDCLASS_REGIONAL_INDICATOR;
}

bool is_ascii_byte(char byte) { return static_cast<std::uint8_t>(byte) < 0x80; }

}  // namespace

std::size_t grapheme_size(std::string_view text) {
  if (text.size() > 1 && is_ascii_byte(text[0]) && is_ascii_byte(text[1]))
    return text.starts_with("\r\n") ? 2 : 1;
  utf8proc_int32_t state = 0;
  utf8proc_int32_t previous = code_point_at(text, 0);
  for (std::size_t size = unit_size(text[0]); size < text.size(); size += unit_size(text[size])) {
    const utf8proc_int32_t next = code_point_at(text, size);
    if (utf8proc_grapheme_break_stateful(previous, next, &state)) return size;
    previous = next;
  }
  return text.size();
}

// Steps back to a code point from which the rules can start, and reads forward. That code point may itself be
// inside a visible character, so only the boundaries behind it count.
std::size_t grapheme_floor(std::string_view text, std::size_t at) {
  if (at >= text.size()) return text.size();
  while (at > 0) {
    std::size_t start = at - 1;
    while (start > 0 && (continues_character(text[start]) || needs_context(code_point_at(text, start))))
      --start;
    // The rules need only the code point at `at`. Without this end, a long character would be read many
    // times.
    std::size_t end = at + 1;
    while (end < text.size() && continues_character(text[end])) ++end;
    std::size_t found = start;
    for (std::size_t next = start; next <= at; next += grapheme_size(text.substr(next, end - next)))
      found = next;
    if (found > start) return found;
    at = start;
  }
  return 0;
}

}  // namespace syncline::sequence
