#include "net/text/saved_text.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdint>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/strings/str_replace.h"
#include "crdt/sequence/utf8.h"
#include "net/system/system.h"

namespace syncline {
namespace {

constexpr std::string_view utf8_mark = "\xef\xbb\xbf";

// Spaces, characters without width, and marks for the direction of writing. The joiners U+200C and U+200D are
// missing, because they belong to words.
constexpr std::array<std::pair<char32_t, char32_t>, 12> blank_ranges = {{{0x09, 0x09},
                                                                         {0x0b, 0x0d},
                                                                         {0x20, 0x20},
                                                                         {0xa0, 0xa0},
                                                                         {0xad, 0xad},
                                                                         {0x2000, 0x200b},
                                                                         {0x200e, 0x200f},
                                                                         {0x202a, 0x202f},
                                                                         {0x205f, 0x2060},
                                                                         {0x2066, 0x2069},
                                                                         {0x3000, 0x3000},
                                                                         {0xfeff, 0xfeff}}};

// Takes a file that begins with the mark of UTF-16.
std::optional<std::string> from_utf16(std::string_view bytes) {
  const std::size_t high = bytes.front() == '\xfe' ? 0 : 1;
  std::u16string units;
  for (std::size_t at = 0; at + 1 < bytes.size(); at += 2)
    units += static_cast<char16_t>(static_cast<std::uint8_t>(bytes[at + high]) << 8 |
                                   static_cast<std::uint8_t>(bytes[at + 1 - high]));
  // The two bytes of " \n" or "e\n" would pass for one character, and hide the lines of appended UTF-8.
  const bool hides_newline = bytes.back() == '\n' && units.back() != u'\n';
  return bytes.size() % 2 != 0 || hides_newline ? std::nullopt : os::utf8_of(units);
}

// Returns whether a name may be a secret, a token or a key that was passed instead of its file.
bool may_be_content(std::string_view name) {
  constexpr std::size_t word_bytes_max = 24;
  if (name.find('\n') != std::string_view::npos) return true;
  if (name.starts_with('/') || name.starts_with('.')) return false;
  const auto is_in_word = [](char c, bool) { return std::isalnum(static_cast<unsigned char>(c)) != 0; };
  return std::search_n(name.begin(), name.end(), word_bytes_max, true, is_in_word) != name.end();
}

}  // namespace

Result<std::string> read_saved(std::string_view what, const std::string& file) {
  const auto unreadable = [&](const std::string& cause) {
    return failure(Errc::invalid_argument, fmt::format("{} can't be read: {} ({})", what, file, cause));
  };
  auto bytes = os::read_until_end(file, saved_bytes_max);
  if (!bytes && may_be_content(file))
    return failure(Errc::invalid_argument,
                   fmt::format("{} can't be read: {:.4}... ({}): name a file, instead of passing its content",
                               what, file, bytes.error().message()));
  if (!bytes) return unreadable(bytes.error().message());
  if (bytes->size() > saved_bytes_max)
    return unreadable(fmt::format("it has more than {} MiB", saved_bytes_max >> 20));
  return std::move(*bytes);
}

Result<std::string> decode_saved(std::string_view bytes) {
  return decode_saved_json(bytes).map([](const std::string& text) {
    return absl::StrReplaceAll(text, {{"\u2028", "\n"}, {"\u2029", "\n"}});
  });
}

Result<std::string> decode_saved_json(std::string_view bytes) {
  std::optional<std::string> converted;
  if (bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff")) {
    converted = from_utf16(bytes);
    if (!converted)
      return failure(
          Errc::invalid_argument,
          "line 1: its mark says UTF-16, but not all of the file is: save the whole file as UTF-8");
    bytes = *converted;
  }
  while (bytes.starts_with(utf8_mark)) bytes.remove_prefix(utf8_mark.size());
  while (bytes.ends_with('\x1a')) bytes.remove_suffix(1);  // The `copy` of Windows appends Ctrl-Z.
  // A file that was converted twice has "\r\r\n".
  std::string text =
      absl::StrReplaceAll({bytes.data(), bytes.size()}, {{"\r\r\n", "\n"}, {"\r\n", "\n"}, {"\r", "\n"}});
  std::size_t line = 1;
  for (std::string_view rest = text; !rest.empty(); rest.remove_prefix(character_size(rest))) {
    if (rest.front() == '\0' || character_size(rest) == 0)
      return failure(Errc::invalid_argument,
                     fmt::format("line {}: this isn't UTF-8: save the whole file as UTF-8", line));
    if (rest.front() == '\n') ++line;
  }
  return text;
}

std::size_t character_size(std::string_view text) {
  if (text.empty()) return 0;
  if (static_cast<std::uint8_t>(text.front()) < 0x80) return 1;
  return !continues_character(text.front()) && sequence::begins_with_wide(text) ? unit_size(text.front()) : 0;
}

std::size_t blank_size(std::string_view text) {
  const std::size_t size = character_size(text);
  if (size == 0) return 0;
  char32_t point = static_cast<std::uint8_t>(text.front()) & (size == 1 ? 0x7fU : 0x7fU >> size);
  for (const char byte : text.substr(1, size - 1))
    point = point << 6 | (static_cast<std::uint8_t>(byte) & 0x3fU);
  const auto has_it = [point](const auto& range) { return range.first <= point && point <= range.second; };
  return std::any_of(blank_ranges.begin(), blank_ranges.end(), has_it) ? size : 0;
}

}  // namespace syncline
