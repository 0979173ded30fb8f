#include "calls/place.h"

#include <utility>
#include <vector>

#include "store/core/operations/json.h"

namespace syncline::calls {

Result<operations::Path> path_from(const Json& place) {
  const auto wrong = [] {
    return failure(Errc::invalid_argument, R"(can't use this JSON: pass a place such as ["cart/42"])");
  };
  if (!place.is_array() || place.empty()) return wrong();
  if (place.size() > leaf_depth_max)
    return failure(Errc::too_large, "maps nest at most " + std::to_string(leaf_depth_max - 1) + " deep");
  const auto name_at = [&place](std::size_t at) -> std::optional<std::string> {
    const Value value = value_from(place[at]).value_or(Value());
    return value.text() ? std::optional(std::string(*value.text())) : std::nullopt;
  };
  std::vector<operations::Path::Step> steps;
  for (std::size_t i = 1; i < place.size(); ++i) {
    if (const auto element = operations::element_from(place[i])) {
      steps.emplace_back(*element);
    } else if (auto name = name_at(i)) {
      steps.emplace_back(*std::move(name));
    } else {
      return wrong();
    }
  }
  auto key = name_at(0);
  if (!key) return wrong();
  return operations::Path(*std::move(key), std::move(steps));
}

}  // namespace syncline::calls
