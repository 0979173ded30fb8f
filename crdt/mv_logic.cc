#include "crdt/mv_logic.h"

namespace syncline {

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
  if (values.size() > 1 && type == Type::max_register) values.erase(values.begin(), values.end() - 1);
  if (values.size() > 1 && type == Type::min_register) values.erase(values.begin() + 1, values.end());
  return values;
}

}  // namespace syncline
