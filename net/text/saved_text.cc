#include "net/text/saved_text.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <system_error>
#include <utility>

#include "crdt/sequence/utf8.h"
#include "net/system/system.h"

namespace syncline {
namespace {

enum class Encoding { utf8, utf16_little, utf16_big };
enum class Separators { end_lines, stay };  // What U+2028 and U+2029 do.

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

// All these files begin with ASCII, so UTF-16 has a zero in its first bytes.
Encoding encoding_of(std::string_view bytes) {
  if (bytes.starts_with("\xff\xfe")) return Encoding::utf16_little;
  if (bytes.starts_with("\xfe\xff")) return Encoding::utf16_big;
  if (bytes.substr(0, 8).find('\0') == std::string_view::npos) return Encoding::utf8;
  std::array<std::size_t, 2> zeros{};
  for (std::size_t at = 0; at < bytes.size(); ++at)
    if (bytes[at] == '\0') ++zeros[at % 2];
  return zeros[0] > zeros[1] ? Encoding::utf16_big : Encoding::utf16_little;
}

void append_code_point(std::string& text, char32_t point) {
  constexpr std::array<char32_t, 4> leads = {0x00, 0xc0, 0xe0, 0xf0};
  const std::size_t more = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  text += static_cast<char>(leads[more] | point >> (6 * more));
  for (std::size_t left = more; left > 0; --left)
    text += static_cast<char>(0x80 | (point >> (6 * (left - 1)) & 0x3f));
}

// Writes a zero for what isn't UTF-16, so that the caller finds its line.
std::string from_utf16(std::string_view bytes, Encoding encoding, bool is_end = true) {
  const std::size_t high = encoding == Encoding::utf16_big ? 0 : 1;
  const auto unit = [&](std::size_t at) -> char32_t {
    if (at + 1 >= bytes.size()) return 0;
    return char32_t{static_cast<std::uint8_t>(bytes[at + high])} << 8 |
           static_cast<std::uint8_t>(bytes[at + 1 - high]);
  };
  std::string text;
  for (std::size_t at = 0; at < bytes.size(); at += 2) {
    // Some tools end each file with the single byte of a newline.
    if (bytes.substr(at) == "\n" && (text.empty() || static_cast<std::uint8_t>(text.back()) < 0x80)) break;
    char32_t point = unit(at);
    if (point >> 10 == 0x36 && unit(at + 2) >> 10 == 0x37) {
      at += 2;
      point = 0x10000 + ((point & 0x3ff) << 10 | (unit(at) & 0x3ff));
    }
    const bool is_half = point >> 11 == 0x1b;
    // The two bytes of " \n" or "e\n" would pass for one character, and hide the lines of appended UTF-8.
    const bool hides_newline = is_end && point >= 0x100 && at + 2 == bytes.size() && bytes.back() == '\n';
    append_code_point(text, is_half || hides_newline ? 0 : point);
  }
  return text;
}

// Returns the size of the line break with which the text begins, or 0.
std::size_t line_break_size(std::string_view text) {
  // A file that was converted twice has "\r\r\n".
  for (const std::string_view each : {"\n", "\r\n", "\r\r\n", "\r", "\u2028", "\u2029"})
    if (text.starts_with(each)) return each.size();
  return 0;
}

Result<std::string> decode_lines(std::string_view bytes, Separators separators) {
  const Encoding encoding = encoding_of(bytes);
  const std::string converted = encoding == Encoding::utf8 ? std::string() : from_utf16(bytes, encoding);
  std::string_view rest = encoding == Encoding::utf8 ? bytes : converted;
  while (rest.starts_with(utf8_mark)) rest.remove_prefix(utf8_mark.size());
  while (rest.ends_with('\x1a')) rest.remove_suffix(1);  // The `copy` of Windows appends Ctrl-Z.
  std::string text;
  text.reserve(rest.size());
  while (!rest.empty()) {
    if (rest.front() == '\0') {
      return failure(
          Errc::invalid_argument,
          fmt::format("line {}: this isn't text, or its encoding changes here: save the whole file "
                      "as UTF-8",
                      1 + std::count(text.begin(), text.end(), '\n')));
    }
    const bool stays = (rest.front() >= ' ' && rest.front() <= '~') ||
                       (separators == Separators::stay && rest.front() != '\r');
    const std::size_t size = stays ? 0 : line_break_size(rest);
    text += size > 0 ? '\n' : rest.front();
    rest.remove_prefix(std::max<std::size_t>(size, 1));
  }
  return text;
}

}  // namespace

Result<std::string> read_saved(std::string_view what, const std::string& file) {
  const auto unreadable = [&](const std::string& cause) {
    return failure(Errc::invalid_argument, fmt::format("{} can't be read: {} ({})", what, file, cause));
  };
  auto bytes = os::read_until_end(file, saved_bytes_max);
  if (!bytes) return unreadable(bytes.error().message());
  if (bytes->size() > saved_bytes_max)
    return unreadable(fmt::format("it has more than {} MiB", saved_bytes_max >> 20));
  return std::move(*bytes);
}

Result<std::string> decode_saved(std::string_view bytes) {
  return decode_lines(bytes, Separators::end_lines);
}

Result<std::string> decode_saved_json(std::string_view bytes) {
  return decode_lines(bytes, Separators::stay);
}

std::string SavedStream::add(std::string_view bytes) {
  head_ += bytes.substr(0, head_bytes - head_.size());
  held_ += bytes;
  if (head_.size() < head_bytes) return {};
  const Encoding encoding = encoding_of(head_);
  if (encoding == Encoding::utf8) return std::exchange(held_, {});
  // Holds back what may be the end of the file, and never cuts a pair of surrogates.
  std::size_t cut = (held_.size() - 4) / 2 * 2;
  if (cut > 0 &&
      static_cast<std::uint8_t>(held_[cut - (encoding == Encoding::utf16_big ? 2 : 1)]) >> 2 == 0x36)
    cut -= 2;
  std::string text = from_utf16(std::string_view(held_).substr(0, cut), encoding, false);
  held_.erase(0, cut);
  return text;
}

std::string SavedStream::finish() {
  const Encoding encoding = encoding_of(head_);
  const std::string rest = std::exchange(held_, {});
  return encoding == Encoding::utf8 ? rest : from_utf16(rest, encoding);
}

std::size_t character_size(std::string_view text) {
  if (text.empty()) return 0;
  if (static_cast<std::uint8_t>(text.front()) < 0x80) return 1;
  return !continues_character(text.front()) && sequence::begins_with_wide(text) ? unit_size(text.front()) : 0;
}

std::size_t blank_size(std::string_view text) {
  const std::size_t size = character_size(text);
  if (size == 0) return text.starts_with('\xa0') ? 1 : 0;  // The non-breaking space of Latin-1.
  char32_t point = static_cast<std::uint8_t>(text.front()) & (size == 1 ? 0x7fU : 0x7fU >> size);
  for (const char byte : text.substr(1, size - 1))
    point = point << 6 | (static_cast<std::uint8_t>(byte) & 0x3fU);
  const auto has_it = [point](const auto& range) { return range.first <= point && point <= range.second; };
  return std::any_of(blank_ranges.begin(), blank_ranges.end(), has_it) ? size : 0;
}

}  // namespace syncline
