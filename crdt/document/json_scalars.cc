#include "crdt/document/json_scalars.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <tuple>

#include "crdt/bytes.h"
#include "crdt/sequence/utf8.h"

namespace syncline::document {
namespace {

constexpr std::string_view escape_letters = "\"\\bfnrt/";
constexpr std::string_view escaped_characters = "\"\\\b\f\n\r\t/";

bool needs_escape(char c) { return static_cast<unsigned char>(c) < 0x20 || c == '"' || c == '\\'; }

// Returns how many bytes at the front of `text` are ASCII that needs no escape. Reads eight bytes at once.
std::size_t plain_ascii_size(std::string_view text) {
  constexpr std::uint64_t ones = 0x0101'0101'0101'0101;
  std::size_t size = 0;
  for (std::uint64_t word = 0; size < text.size(); size += sizeof word) {
    word = first_word({text.data() + size, text.size() - size});  // Zeros follow the end.
    // A byte that is too small for a subtraction gets its high bit set. Only later bytes suffer from the
    // borrow.
    const std::uint64_t others =
        word | (word - ones * ' ') | ((word ^ ones * '"') - ones) | ((word ^ ones * '\\') - ones);
    if (const std::uint64_t high_bits = others & ones * 0x80; high_bits != 0)
      return size + static_cast<std::size_t>(std::countr_zero(high_bits)) / 8;
  }
  return size;
}

// Takes \uXXXX from the front of `text`.
std::optional<std::uint32_t> take_code_unit(std::string_view& text) {
  constexpr std::size_t size = 6;
  if (text.size() < size || !text.starts_with("\\u")) return std::nullopt;
  std::uint32_t unit = 0;
  if (std::from_chars(text.data() + 2, text.data() + size, unit, 16).ptr != text.data() + size)
    return std::nullopt;
  text.remove_prefix(size);
  return unit;
}

void append_code_point(std::string& out, std::uint32_t point) {
  if (point < 0x80) return out.push_back(static_cast<char>(point));
  const unsigned further = point < 0x800 ? 1 : point < 0x1'0000 ? 2 : 3;
  out.push_back(static_cast<char>(0xff80U >> further | point >> 6 * further));
  for (unsigned left = further; left-- > 0;)
    out.push_back(static_cast<char>(0x80 | (point >> 6 * left & 0x3f)));
}

std::size_t digits_end(std::string_view text, std::size_t at) {
  while (at < text.size() && text[at] >= '0' && text[at] <= '9') ++at;
  return at;
}

// Returns the sign, the digits without zeros around them, and the power of ten. Returns nothing if that is
// beyond 32 bits.
std::optional<std::tuple<bool, std::string, std::int64_t>> decimal_of(std::string_view number) {
  const std::size_t letter = std::min(number.find_first_of("eE"), number.size());
  std::string_view power = number.substr(std::min(letter + 1, number.size()));
  if (power.starts_with('+')) power.remove_prefix(1);
  std::int32_t written = 0;
  if (!power.empty() && std::from_chars(power.data(), power.data() + power.size(), written).ec != std::errc())
    return std::nullopt;
  std::string digits(number.substr(0, letter));
  const auto point = static_cast<std::int64_t>(std::min(digits.find('.'), digits.size()));
  std::erase(digits, '.');
  const std::size_t first = digits.find_first_not_of("-0");
  if (first == std::string::npos) return {{false, "", 0}};
  digits = digits.substr(first, digits.find_last_not_of('0') + 1 - first);
  return {{number.front() == '-', std::move(digits), written + point - static_cast<std::int64_t>(first)}};
}

template <class Number>
std::optional<Value> whole_number(std::string_view json) {
  Number number{};
  const auto read = std::from_chars(json.data(), json.data() + json.size(), number);
  if (read.ec != std::errc() || read.ptr != json.data() + json.size()) return std::nullopt;
  return Value(number);
}

#ifndef __cpp_lib_to_chars
// libc++ may read only integers with from_chars(). strtod() gets no decimal point, which locales differ in.
template <>
std::optional<Value> whole_number<double>(std::string_view json) {
  if (json.empty() || number_size(json) != json.size()) return std::nullopt;
  const auto decimal = decimal_of(json);
  const bool is_zero = json.find_first_of("123456789") >= json.find_first_of("eE");
  if (is_zero) return Value(json.front() == '-' ? -0.0 : 0.0);
  if (!decimal) return std::nullopt;
  const auto& [is_negative, digits, power] = *decimal;
  const std::int64_t exponent = power - static_cast<std::int64_t>(digits.size());
  const std::string text = (is_negative ? "-" : "") + digits + 'e' + std::to_string(exponent);
  const double number = std::strtod(text.c_str(), nullptr);
  const bool is_out_of_range = std::isinf(number) || number == 0;
  return is_out_of_range ? std::nullopt : std::optional<Value>(number);
}
#endif

// Goes on where plain_ascii_size() has met a byte that isn't ASCII.
[[gnu::noinline]] std::size_t plain_utf8_size(std::string_view text, std::size_t size) {
  while (size < text.size() && !needs_escape(text[size])) ++size;
  return sequence::measure(text.substr(0, size)).utf8;
}

}  // namespace

[[gnu::flatten]] std::size_t plain_size(std::string_view text) {
  const std::size_t size = plain_ascii_size(text);
  const bool is_ascii = size == text.size() || static_cast<unsigned char>(text[size]) < 0x80;
  return is_ascii ? size : plain_utf8_size(text, size);
}

bool take_escape(std::string_view& text, std::string& out) {
  if (text.size() < 2 || text.front() != '\\') return false;
  if (const std::size_t letter = escape_letters.find(text[1]); letter != std::string_view::npos) {
    out.push_back(escaped_characters[letter]);
    text.remove_prefix(2);
    return true;
  }
  std::string_view rest = text;
  auto point = take_code_unit(rest);
  if (!point || (*point & 0xfc00) == 0xdc00) return false;
  if ((*point & 0xfc00) == 0xd800) {
    const auto low = take_code_unit(rest);
    if (!low || (*low & 0xfc00) != 0xdc00) return false;
    point = 0x1'0000 + ((*point & 0x3ff) << 10 | (*low & 0x3ff));
  }
  append_code_point(out, *point);
  text = rest;
  return true;
}

void append_string(std::string& out, std::string_view text) {
  out.push_back('"');
  for (;;) {
    const auto plain =
        static_cast<std::size_t>(std::find_if(text.begin(), text.end(), needs_escape) - text.begin());
    out.append(text.substr(0, plain));
    if (plain == text.size()) break;
    const char c = text[plain];
    if (const std::size_t letter = escaped_characters.find(c); letter != std::string_view::npos) {
      out.append({'\\', escape_letters[letter]});
    } else {
      out.append("\\u00").append({c < 0x10 ? '0' : '1', "0123456789abcdef"[c & 0xf]});
    }
    text.remove_prefix(plain + 1);
  }
  out.push_back('"');
}

std::string unquoted(std::string_view json) {
  std::string content;
  json = json.substr(1, json.size() - 2);
  do {
    const std::size_t plain = std::min(json.find('\\'), json.size());
    content.append(json.substr(0, plain));
    json.remove_prefix(plain);
  } while (take_escape(json, content));
  return content;
}

std::size_t number_size(std::string_view text) {
  const auto is_at = [text](std::size_t at, char c) { return at < text.size() && text[at] == c; };
  std::size_t begin = is_at(0, '-') ? 1 : 0;
  std::size_t end = is_at(begin, '0') ? begin + 1 : digits_end(text, begin);
  if (end > begin && is_at(end, '.')) end = digits_end(text, begin = end + 1);
  if (end > begin && (is_at(end, 'e') || is_at(end, 'E'))) {
    begin = end + (is_at(end + 1, '+') || is_at(end + 1, '-') ? 2 : 1);
    end = digits_end(text, begin);
  }
  return end > begin ? end : 0;
}

bool are_equal_numbers(std::string_view a, std::string_view b) {
  if (a == b) return true;
  const auto decimal = decimal_of(a);
  return decimal && decimal == decimal_of(b);
}

std::optional<std::string> json_of(const Value& value) {
  if (const std::string* const text = value.text()) {
    if (sequence::measure(*text).utf8 != text->size()) return std::nullopt;
    std::string json;
    append_string(json, *text);
    return json;
  }
  if (value.blob() != nullptr || (value.real() != nullptr && !std::isfinite(*value.real())))
    return std::nullopt;
  return to_string(value);
}

std::optional<Value> value_of(std::string_view json) {
  if (json.starts_with('"')) return Value(unquoted(json));
  if (json == "null") return Value();
  if (json == "true" || json == "false") return Value(json == "true");
  if (auto integer = whole_number<std::int64_t>(json)) return integer;
  return whole_number<double>(json);
}

}  // namespace syncline::document
