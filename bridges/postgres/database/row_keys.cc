#include "bridges/postgres/database/row_keys.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "crdt/sequence/utf8.h"

namespace syncline::postgres {
namespace {

constexpr std::array<const char*, 11> key_type_names = {
    "int2", "int4", "int8", "uuid", "text", "bpchar", "date", "time", "timestamp", "timestamptz", "numeric"};

void append_escaped_part(std::string& out, std::string_view text) {
  for (const char c : text) {
    if (escaped_characters.find(c) == std::string_view::npos) {
      out += c;
    } else {
      out += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
  }
}

std::optional<std::string> unescaped_part(std::string_view part) {
  std::string text;
  for (std::size_t i = 0; i < part.size(); ++i) {
    auto code = static_cast<unsigned char>(part[i]);
    if (code == '%' && i + 2 < part.size()) {
      std::from_chars(&part[i + 1], &part[i + 1] + 2, code, 16);
      i += 2;
    }
    text += static_cast<char>(code);
  }
  if (escaped_part(text) != part) return std::nullopt;
  return text;
}

// In `shape`, 9 stands for a digit, and x for a hexadecimal one.
bool has_shape(std::string_view text, std::string_view shape) {
  return std::ranges::equal(text, shape, [](char c, char wanted) {
    const bool is_digit = c >= '0' && c <= '9';
    return wanted == '9' ? is_digit : wanted == 'x' ? is_digit || (c >= 'a' && c <= 'f') : c == wanted;
  });
}

template <class Number>
Number number_at(std::string_view text) {
  Number number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

template <class Number>
bool is_number(std::string_view text) {
  return std::to_string(number_at<Number>(text)) == text;
}

bool is_decimal(std::string_view text) {
  constexpr std::size_t digits_max = 1'000;
  const auto has_only_digits = [](std::string_view part) {
    return !part.empty() && part.size() <= digits_max &&
           part.find_first_not_of("0123456789") == std::string_view::npos;
  };
  if (text.starts_with('-')) text.remove_prefix(1);
  const std::string_view whole = text.substr(0, text.find('.'));
  return has_only_digits(whole) && (whole == "0" || whole.front() != '0') &&
         (whole == text || has_only_digits(text.substr(whole.size() + 1)));
}

bool is_date(std::string_view text) {
  using std::chrono::day, std::chrono::month, std::chrono::year;
  return has_shape(text, "9999-99-99") && !text.starts_with("0000") &&
         (year(number_at<int>(text)) / month(number_at<unsigned>(text.substr(5))) /
          day(number_at<unsigned>(text.substr(8))))
             .ok();
}

bool is_time(std::string_view text) {
  constexpr std::string_view longest = "99:99:99.999999";
  if (text.size() < 8 || !has_shape(text, longest.substr(0, text.size()))) return false;
  if (text.size() > 8 && (text.back() == '0' || text.back() == '.')) return false;
  return text.substr(0, 2) < "24" && text[3] < '6' && text[6] < '6';
}

bool is_timestamp(std::string_view text) {
  return text.size() > 11 && is_date(text.substr(0, 10)) && text[10] == 'T' && is_time(text.substr(11));
}

bool is_key_value(KeyType type, std::string_view text) {
  constexpr std::string_view utc = "+00:00";
  switch (type) {
    case KeyType::int2:
      return is_number<std::int16_t>(text);
    case KeyType::int4:
      return is_number<std::int32_t>(text);
    case KeyType::int8:
      return is_number<std::int64_t>(text);
    case KeyType::numeric:
      return is_decimal(text);
    case KeyType::uuid:
      return has_shape(text, "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx");
    case KeyType::text:
    case KeyType::bpchar:
      return sequence::measure(text).utf8 == text.size() && text.find('\0') == std::string_view::npos &&
             (type == KeyType::text || !text.ends_with(' '));
    case KeyType::date:
      return is_date(text);
    case KeyType::time:
      return is_time(text);
    case KeyType::timestamp:
      return is_timestamp(text);
    case KeyType::timestamptz:
      return text.ends_with(utc) && is_timestamp(text.substr(0, text.size() - utc.size()));
  }
  return false;
}

}  // namespace

std::optional<KeyType> key_type_named(std::string_view name) {
  if (name == "varchar") return KeyType::text;
  for (std::size_t i = 0; i < key_type_names.size(); ++i)
    if (name == key_type_names[i]) return static_cast<KeyType>(i);
  return std::nullopt;
}

const char* sql_name(KeyType type) { return key_type_names[static_cast<std::size_t>(type)]; }

std::string escaped_part(std::string_view text) {
  std::string part;
  append_escaped_part(part, text);
  return part;
}

void append_key_part(std::string& key, KeyType type, std::string_view text) {
  key += '/';
  if (type == KeyType::bpchar) text = text.substr(0, text.find_last_not_of(' ') + 1);
  const bool is_moment = type == KeyType::timestamp || type == KeyType::timestamptz;
  // A key spells a time like the document's member does, so that an app can make one from the other.
  if (const std::size_t gap = text.find(' '); is_moment && gap != std::string_view::npos) {
    key.append(text.substr(0, gap)).push_back('T');
    text.remove_prefix(gap + 1);
  }
  append_escaped_part(key, text);
  if (type == KeyType::timestamptz && text.ends_with("+00")) key += ":00";
}

std::optional<std::vector<std::string>> parse_key_parts(std::string_view parts,
                                                        std::span<const KeyType> types) {
  std::vector<std::string> values;
  for (const KeyType type : types) {
    const bool is_last = values.size() + 1 == types.size();
    const std::size_t end = is_last ? parts.size() : parts.find('/');
    if (end == std::string_view::npos) return std::nullopt;
    auto value = unescaped_part(parts.substr(0, end));
    if (!value || !is_key_value(type, *value)) return std::nullopt;
    values.push_back(std::move(*value));
    parts.remove_prefix(is_last ? end : end + 1);
  }
  return values;
}

}  // namespace syncline::postgres
