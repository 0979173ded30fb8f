#include "demos/pad/unicode.h"

#include <locale.h>
#include <wchar.h>

namespace pad {
namespace {

// Returns how many bytes follow the first byte of this character.
unsigned tail_size(char32_t character) {
  return character < 0x80 ? 0 : character < 0x800 ? 1 : character < 0x10000 ? 2 : 3;
}

}  // namespace

std::optional<char32_t> take_character(std::string_view& bytes) {
  if (bytes.empty()) return std::nullopt;
  const auto byte = [&](std::size_t at) -> char32_t { return static_cast<unsigned char>(bytes[at]); };
  const unsigned tail = byte(0) < 0xc2 || byte(0) > 0xf4 ? 0 : byte(0) < 0xe0 ? 1 : byte(0) < 0xf0 ? 2 : 3;
  char32_t character = tail == 0 ? byte(0) : byte(0) & (0x3fU >> tail);
  std::size_t size = 1;
  for (; size <= tail; ++size) {
    if (size == bytes.size()) return std::nullopt;
    if ((byte(size) & 0xc0) != 0x80) break;
    character = character << 6 | (byte(size) & 0x3f);
  }
  bytes.remove_prefix(size);
  const bool exists = character < 0xd800 || (character > 0xdfff && character <= 0x10ffff);
  return exists && size > tail && tail_size(character) == tail ? character : replacement;
}

std::u32string decode(std::string_view bytes) {
  std::u32string characters;
  while (const auto character = take_character(bytes)) characters += *character;
  if (!bytes.empty()) characters += replacement;
  return characters;
}

std::string encode(std::u32string_view characters) {
  constexpr char32_t first_bits[] = {0, 0xc0, 0xe0, 0xf0};
  std::string bytes;
  for (const char32_t character : characters) {
    unsigned tail = tail_size(character);
    bytes += static_cast<char>(first_bits[tail] | character >> (6 * tail));
    while (tail-- > 0) bytes += static_cast<char>(0x80 | (character >> (6 * tail) & 0x3f));
  }
  return bytes;
}

std::optional<std::size_t> width_of(char32_t character) {
  const bool turns_direction =
      (character >= 0x202a && character <= 0x202e) || (character >= 0x2066 && character <= 0x2069);
  if (is_control(character) || turns_direction) return std::nullopt;
  if (character < 0x80) return 1;
  // The user's locale may know only ASCII, as in many containers.
  static const locale_t utf8 = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  const locale_t before = ::uselocale(utf8);
  const int width = ::wcwidth(static_cast<wchar_t>(character));
  ::uselocale(before);
  return width < 0 ? std::nullopt : std::optional(static_cast<std::size_t>(width));
}

}  // namespace pad
