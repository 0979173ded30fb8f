#include "crdt/value.h"

#include <bit>
#include <charconv>
#include <cmath>
#include <ostream>

#include "crdt/value_traits.h"

namespace syncline {
namespace {

// In the order of the kinds. Tags are part of the formats on wire and disk, so they never change. No value
// has tag 0x18, which mv_logic.h uses.
enum Tag : std::uint8_t {
  tag_null = 0x01,
  tag_false = 0x02,
  tag_true = 0x03,
  tag_zero = 0x0c,  // Plus n for a positive integer of n bytes, minus n for a negative one.
  tag_real = 0x15,
  tag_text = detail::text_tag,
  tag_blob = 0x17,
};
constexpr int integer_bytes_max = 8;
constexpr std::uint64_t sign_bit = std::uint64_t{1} << 63;
constexpr std::uint64_t canonical_nan = 0x7ff8'0000'0000'0000;

int bytes_needed(std::uint64_t value) { return (static_cast<int>(std::bit_width(value)) + 7) / 8; }

// Appends the tag, and the lowest `count` bytes of the number, the highest first.
void append_number(std::string& out, int tag, std::uint64_t number, int count) {
  char bytes[1 + integer_bytes_max];
  bytes[0] = static_cast<char>(tag);
  for (int at = count; at > 0; --at, number >>= 8) bytes[at] = static_cast<char>(number);
  out.append(bytes, 1 + static_cast<std::size_t>(count));
}

std::uint64_t big_endian(std::string_view bytes) {
  std::uint64_t value = 0;
  for (const char byte : bytes) value = value << 8 | static_cast<std::uint8_t>(byte);
  return value;
}

// Returns a number whose lowest `count` bytes are all ones.
std::uint64_t ones(int count) { return ~std::uint64_t{0} >> (64 - 8 * count); }

void append_integer(std::string& out, std::int64_t value) {
  const bool negative = value < 0;
  const auto bits = static_cast<std::uint64_t>(value);
  const std::uint64_t magnitude = negative ? 0 - bits : bits;
  const int count = bytes_needed(magnitude);
  const std::uint64_t coded = negative ? ones(count) - magnitude : magnitude;
  append_number(out, negative ? tag_zero - count : tag_zero + count, coded, count);
}

void append_real(std::string& out, double value) {
  const std::uint64_t bits = std::isnan(value) ? canonical_nan : std::bit_cast<std::uint64_t>(value);
  // As bits, negative doubles have the reverse order, so they are inverted. The top bit puts positive ones
  // above.
  append_number(out, tag_real, (bits & sign_bit) != 0 ? ~bits : bits | sign_bit, 8);
}

tl::unexpected<Error> not_canonical(const char* what) {
  return failure(Errc::malformed, std::string("value: ") + what);
}

Result<Value> take_integer(int signed_count, std::string_view content) {
  const bool negative = signed_count < 0;
  const int count = negative ? -signed_count : signed_count;
  if (content.size() != static_cast<std::size_t>(count)) return not_canonical("integer of another length");
  if (count == 0) return Value(std::int64_t{0});
  const std::uint64_t coded = big_endian(content);
  const std::uint64_t magnitude = negative ? ones(count) - coded : coded;
  if (bytes_needed(magnitude) != count) return not_canonical("integer longer than need be");
  if (magnitude > (negative ? sign_bit : sign_bit - 1)) return not_canonical("integer beyond 64 bits");
  return Value(static_cast<std::int64_t>(negative ? 0 - magnitude : magnitude));
}

Result<Value> take_real(std::string_view content) {
  if (content.size() != 8) return not_canonical("real of another length");
  const std::uint64_t coded = big_endian(content);
  const std::uint64_t bits = (coded & sign_bit) != 0 ? coded & ~sign_bit : ~coded;
  const auto value = std::bit_cast<double>(bits);
  if (std::isnan(value) && bits != canonical_nan) return not_canonical("another NaN");
  return Value(value);
}

std::string real_text(double value) {
  char buffer[32];
  const auto written = std::to_chars(buffer, buffer + sizeof buffer, value);
  std::string text(buffer, written.ptr);
  if (text.find_first_of(".en") == std::string::npos) text += ".0";  // Unlike an integer.
  return text;
}

std::string blob_text(std::string_view bytes) {
  constexpr char digits[] = "0123456789abcdef";
  std::string text = "0x";
  for (const char byte : bytes) {
    text += digits[static_cast<std::uint8_t>(byte) >> 4];
    text += digits[static_cast<std::uint8_t>(byte) & 0xf];
  }
  return text;
}

}  // namespace

void Value::append_bytes(std::string& out) const {
  switch (kind()) {
    case Kind::null:
      if (is_out_of_range())  // from_bytes() refuses these bytes.
        return append_number(out, tag_zero + integer_bytes_max, std::get_if<Empty>(&data_)->number,
                             integer_bytes_max);
      out.push_back(static_cast<char>(tag_null));
      return;
    case Kind::boolean:
      out.push_back(static_cast<char>(*boolean() ? tag_true : tag_false));
      return;
    case Kind::integer:
      append_integer(out, *integer());
      return;
    case Kind::real:
      append_real(out, *real());
      return;
    case Kind::text:
      out.push_back(static_cast<char>(tag_text));
      out.append(*text());
      return;
    case Kind::blob:
      out.push_back(static_cast<char>(tag_blob));
      out.append(blob()->bytes);
      return;
  }
}

std::string Value::to_bytes() const {
  std::string out;
  if (const std::string* t = text()) out.reserve(1 + t->size());
  if (const Blob* b = blob()) out.reserve(1 + b->bytes.size());
  append_bytes(out);
  return out;
}

Result<Value> Value::from_bytes(std::string_view bytes) {
  if (bytes.empty()) return not_canonical("no tag");
  const auto tag = static_cast<std::uint8_t>(bytes.front());
  const std::string_view content = bytes.substr(1);
  if (tag >= tag_zero - integer_bytes_max && tag <= tag_zero + integer_bytes_max)
    return take_integer(int{tag} - int{tag_zero}, content);
  switch (tag) {
    case tag_real:
      return take_real(content);
    case tag_text:
      return Value(content);
    case tag_blob:
      return Value(Blob{std::string(content)});
    case tag_null:
    case tag_false:
    case tag_true:
      break;
    default:
      return not_canonical("unknown tag");
  }
  if (!content.empty()) return not_canonical("bytes left over");
  Result<Value> value;  // Null.
  if (tag != tag_null) *value = tag == tag_true;
  return value;
}

bool Value::read_into(std::optional<Value>& out, std::string_view bytes) {
  if (bytes.starts_with(static_cast<char>(tag_text))) {
    out.emplace(bytes.substr(1));
    return true;
  }
  auto value = from_bytes(bytes);
  if (value) out.emplace(std::move(*value));
  return value.has_value();
}

bool Value::are_canonical(std::string_view bytes) {
  return bytes.starts_with(static_cast<char>(tag_text)) || bytes.starts_with(static_cast<char>(tag_blob)) ||
         from_bytes(bytes).has_value();
}

bool Value::is_out_of_range(std::string_view bytes) {
  return bytes.size() == 1 + integer_bytes_max && bytes[0] == tag_zero + integer_bytes_max &&
         big_endian(bytes.substr(1)) >= sign_bit;
}

std::string detail::out_of_range_text(std::string_view bytes) {
  return std::to_string(big_endian(bytes.substr(1))) +
         " is above 2^63 - 1, where integers end; store it as text, or cast it to std::int64_t";
}

std::string to_string(const Value& value) {
  switch (value.kind()) {
    case Value::Kind::null:
      if (value.is_out_of_range()) return std::to_string(big_endian(value.to_bytes().substr(1)));
      break;
    case Value::Kind::boolean:
      return *value.boolean() ? "true" : "false";
    case Value::Kind::integer:
      return std::to_string(*value.integer());
    case Value::Kind::real:
      return real_text(*value.real());
    case Value::Kind::text:
      return *value.text();
    case Value::Kind::blob:
      return blob_text(value.blob()->bytes);
  }
  return "null";
}

std::ostream& operator<<(std::ostream& out, const Value& value) { return out << to_string(value); }

}  // namespace syncline
