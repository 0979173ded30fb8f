// Ways to answer LeafSource::step_back() for one layer of leaves. Of several layers, the greatest answer
// counts.
//
// Internal to Syncline.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "crdt/error.h"

namespace syncline {

// Steps back in an ordered map whose keys are leaves. O(log leaves + count).
template <class Map>
std::string_view step_back_in(const Map& leaves, std::string_view end, std::size_t count) {
  auto at = leaves.lower_bound(end);
  for (; count > 0; --count, --at)
    if (at == leaves.begin()) return {};
  return at->first;
}

using ForwardScan = absl::FunctionRef<Result<void>(
    std::string_view from, absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> visit)>;

// Steps back in leaves that can only be scanned forward. Takes at most one short scan for each bit of a key.
std::string step_back_by_bisection(ForwardScan scan, std::string_view end, std::size_t count);

}  // namespace syncline
