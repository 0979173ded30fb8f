// Parses the JSON that C callers pass, and prints the JSON that they receive.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "bindings/call.h"
#include "store/core/json/json.h"

namespace syncline::bindings {

inline Json parse(sl_text text) {
  check_values(view(text));
  Json json = Json::parse(view(text), nullptr, false);
  if (json.is_discarded()) refuse_text(text, "JSON, with quotes around each string");
  take(check_integers(view(text)));
  return json;
}

// These two read the most common arguments, for which parse() takes longer than the write itself. They return
// nothing for any other JSON: a string must be ASCII without escapes, and no white space may surround it.
inline std::optional<std::string_view> plain_string(std::string_view json) {
  if (json.size() < 2 || json.front() != '"' || json.back() != '"') return std::nullopt;
  const std::string_view inside = json.substr(1, json.size() - 2);
  const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
  return std::all_of(inside.begin(), inside.end(), is_plain) ? std::optional(inside) : std::nullopt;
}
inline std::optional<std::int64_t> plain_integer(std::string_view json) {
  if (json != "0" && (json.starts_with('0') || json.starts_with("-0"))) return std::nullopt;
  std::int64_t integer = 0;
  const auto read = std::from_chars(json.data(), json.data() + json.size(), integer);
  return read.ec == std::errc() && read.ptr == json.data() + json.size() ? std::optional(integer)
                                                                         : std::nullopt;
}

inline Value parse_value(sl_text text) {
  if (const auto string = plain_string(view(text))) return Value(*string);
  if (const auto integer = plain_integer(view(text))) return Value(*integer);
  auto value = value_from(parse(text));
  if (!value) refuse_text(text, R"(a single value such as 3 or "apples")");
  return *std::move(value);
}

// Replaces bytes that aren't UTF-8, as in a peer's message. Data has none, because value_to_json() encodes
// them.
inline std::string dump(const Json& json) { return dump_json(json); }

}  // namespace syncline::bindings
