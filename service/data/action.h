// Parses the arguments that many operations have. The parsers throw a Refusal.
#pragma once

#include <initializer_list>
#include <string>

#include "service/data/key_form.h"
#include "service/data/refusal.h"
#include "store/core/operations/operation.h"

namespace syncline::service {

using operations::Action;

inline std::string name_in(const Json& json) {
  auto name = json.is_string() ? name_of(json.get_ref<const std::string&>()) : std::nullopt;
  if (!name) throw invalid(json_text(json) + " isn't a name: use a string, and double a leading $");
  return std::move(*name);
}

inline Value value_in(const Json& json) {
  auto value = value_from(json);
  if (!value) throw invalid("a value must be a string, a number of 64 bits, true, false or null");
  return std::move(*value);
}

inline Action add_to_counter(const Json& json) {
  const std::optional<std::int64_t> amount = value_in(json).integer();
  if (!amount || *amount == INT64_MIN) throw invalid("a counter takes integers, not " + json_text(json));
  return operations::Add{*amount};
}

// Returns whether the object has all `needed` members, and no others than the `allowed` ones.
inline bool has_members(const Json& object, std::initializer_list<const char*> needed,
                        std::initializer_list<const char*> allowed = {}) {
  const auto count = [&](std::initializer_list<const char*> names) {
    std::size_t found = 0;
    for (const char* const name : names) found += object.count(name);
    return found;
  };
  return count(needed) == needed.size() && needed.size() + count(allowed) == object.size();
}

}  // namespace syncline::service
