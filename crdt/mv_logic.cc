#include "crdt/mv_logic.h"

namespace syncline {
namespace {

// Converts the double, because a double can't hold each integer above 2^53. NaN is above all numbers.
bool is_at_most_real(std::int64_t integer, double real) {
  constexpr double end = 0x1p63;
  if (!(real < end)) return true;
  if (real < -end) return false;
  const auto whole = static_cast<std::int64_t>(real);
  return integer != whole ? integer < whole : static_cast<double>(whole) <= real;
}

}  // namespace

bool ranks_below(const Value& a, const Value& b) {
  if (a.integer() != nullptr && b.real() != nullptr) return is_at_most_real(*a.integer(), *b.real());
  if (a.real() != nullptr && b.integer() != nullptr) return !is_at_most_real(*b.integer(), *a.real());
  return a < b;
}

std::vector<Value> mv_payload_values(std::string_view payload) {
  std::vector<Value> values;
  if (!payload.starts_with(several_mark)) {
    if (auto value = Value::from_bytes(payload)) values.push_back(std::move(*value));
    return values;
  }
  std::string_view last;
  for (ByteReader in(payload.substr(1)); in.left() > 0;) {
    const auto size = in.varint();
    const auto bytes = size ? in.take(*size) : std::nullopt;
    auto value =
        bytes && *bytes > last ? Value::from_bytes(*bytes) : Result<Value>(failure(Errc::malformed, {}));
    if (!value) return {};
    values.push_back(std::move(*value));
    last = *bytes;
  }
  if (values.size() < 2) values.clear();
  return values;
}

std::vector<Value> mv_values(std::span<const LiveDotView> live) {
  std::vector<Value> values;
  for (const LiveDotView& dot : live) {
    for (Value& value : mv_payload_values(dot.bytes)) values.push_back(std::move(value));
  }
  std::sort(values.begin(), values.end());
  values.erase(std::unique(values.begin(), values.end()), values.end());
  return values;
}

std::vector<Value> mv_values(Type type, std::span<const LiveDotView> live) {
  std::vector<Value> values = mv_values(live);
  if (values.size() < 2 || type == Type::mv_register) return values;
  const auto [least, greatest] = std::minmax_element(values.begin(), values.end(), ranks_below);
  return {type == Type::max_register ? *greatest : *least};
}

}  // namespace syncline
