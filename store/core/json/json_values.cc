// Converts values and names to JSON and back. docs/guide.md describes the mapping.
#include <absl/strings/escaping.h>

#include <charconv>
#include <cmath>

#include "crdt/document/json_scalars.h"
#include "store/core/json/json.h"

namespace syncline {
namespace {

std::string base64(std::string_view bytes) { return absl::Base64Escape({bytes.data(), bytes.size()}); }

// Checks by RFC 3629: shortest forms, no surrogates, nothing above U+10FFFF.
bool is_utf8(std::string_view bytes) {
  for (std::size_t i = 0; i < bytes.size();) {
    const auto at = [&](std::size_t k) -> unsigned { return static_cast<unsigned char>(bytes[k]); };
    const unsigned lead = at(i);
    const std::size_t size = lead < 0x80         ? 1
                             : lead >> 5 == 0x6  ? 2
                             : lead >> 4 == 0xe  ? 3
                             : lead >> 3 == 0x1e ? 4
                                                 : 0;
    if (size == 0 || size > bytes.size() - i) return false;
    unsigned point = size == 1 ? lead : lead & (0x7fU >> size);
    for (std::size_t k = 1; k < size; ++k) {
      if (at(i + k) >> 6 != 0x2) return false;
      point = point << 6 | (at(i + k) & 0x3fU);
    }
    constexpr unsigned least[] = {0, 0, 0x80, 0x800, 0x10000};
    if (point < least[size] || point > 0x10ffff || (point >= 0xd800 && point <= 0xdfff)) return false;
    i += size;
  }
  return true;
}

Json real_to_json(double real) {
  if (std::isfinite(real)) return real;
  return {{"$real", std::isnan(real) ? "NaN" : real > 0 ? "Infinity" : "-Infinity"}};
}

std::optional<std::string> from_base64(const Json& json) {
  std::string bytes;
  if (!json.is_string() || !absl::Base64Unescape(json.get_ref<const std::string&>(), &bytes))
    return std::nullopt;
  return bytes;
}

std::optional<Value> real_from(const Json& json) {
  if (const auto raw = raw_text(json)) return real_from(Json::parse(*raw, nullptr, false));
  if (json.is_number()) return Value(json.get<double>());
  if (json == "-0") return Value(-0.0);
  if (json == "NaN") return Value(std::nan(""));
  if (json == "Infinity") return Value(HUGE_VAL);
  return json == "-Infinity" ? std::optional(Value(-HUGE_VAL)) : std::nullopt;
}

std::optional<Value> integer_from(const Json& json) {
  if (!json.is_string()) return std::nullopt;
  const auto& digits = json.get_ref<const std::string&>();
  const char* const end = digits.data() + digits.size();
  std::int64_t integer = 0;
  const auto read = std::from_chars(digits.data(), end, integer);
  return read.ec == std::errc() && read.ptr == end ? std::optional(Value(integer)) : std::nullopt;
}

}  // namespace

std::string member_name(std::string_view bytes) {
  if (!is_utf8(bytes)) return "$base64:" + base64(bytes);
  return bytes.starts_with('$') ? "$" + std::string(bytes) : std::string(bytes);
}

Json value_to_json(const Value& value) {
  switch (value.kind()) {
    case Value::Kind::null:
      break;
    case Value::Kind::boolean:
      return *value.boolean();
    case Value::Kind::integer:
      return *value.integer();
    case Value::Kind::real:
      return real_to_json(*value.real());
    case Value::Kind::text:
      if (is_utf8(*value.text())) return *value.text();
      return {{"$text", base64(*value.text())}};
    case Value::Kind::blob:
      return {{"$base64", base64(value.blob()->bytes)}};
  }
  return nullptr;
}

std::optional<std::string> name_of(const std::string& member) {
  constexpr std::string_view coded = "$base64:";
  if (member.starts_with(coded)) return from_base64(member.substr(coded.size()));
  if (member.starts_with("$$")) return member.substr(1);
  return member.starts_with('$') ? std::nullopt : std::optional(member);
}

std::optional<Value> value_from(const Json& json) {
  if (const auto raw = raw_text(json)) {
    const bool is_number = document::number_size(*raw) == raw->size() && check_integers(*raw);
    return is_number ? value_from(Json::parse(*raw, nullptr, false)) : std::nullopt;
  }
  if (json.is_null()) return Value();
  if (json.is_boolean()) return Value(json.get<bool>());
  if (json.is_number_unsigned() && json.get<std::uint64_t>() >> 63 != 0) return std::nullopt;
  if (json.is_number_integer()) return Value(json.get<std::int64_t>());
  if (json.is_number_float()) return Value(json.get<double>());
  if (json.is_string()) return Value(json.get_ref<const std::string&>());
  if (!json.is_object() || json.size() != 1) return std::nullopt;
  const auto member = json.begin();
  if (member.key() == "$real") return real_from(*member);
  if (member.key() == "$int") return integer_from(*member);
  auto bytes = member.key() == "$base64" || member.key() == "$text" ? from_base64(*member) : std::nullopt;
  if (!bytes) return std::nullopt;
  return member.key() == "$text" ? Value(std::move(*bytes)) : Value(Blob{std::move(*bytes)});
}

}  // namespace syncline
