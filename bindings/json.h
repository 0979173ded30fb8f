// Parses the JSON that C callers pass, and prints the JSON that they receive.
#pragma once

#include <string>

#include "bindings/call.h"
#include "store/json.h"

namespace syncline::bindings {

inline Json parse(sl_text text) {
  Json json = Json::parse(view(text), nullptr, false);
  if (json.is_discarded()) refuse_text(text, "JSON, with quotes around each string");
  take(check_integers(view(text)));
  return json;
}

inline Value parse_value(sl_text text) {
  auto value = value_from(parse(text));
  if (!value) refuse_text(text, R"(a single value such as 3 or "apples")");
  return *std::move(value);
}

// Replaces bytes that aren't UTF-8, as in a peer's message. Data has none, because value_to_json() encodes
// them.
inline std::string dump(const Json& json) { return dump_json(json); }

}  // namespace syncline::bindings
