// What the checks of one life have found.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace syncline::lives {

struct Violation {
  std::string check;  // A row of the oracle's table and a kind, such as "ready/refused".
  std::string detail;
};

struct Verdict {
  std::vector<Violation> violations{};  // The first one of each check.
  std::uint64_t trace = 0;              // Equal for equal runs.

  bool has(std::string_view check) const {
    return std::ranges::any_of(violations, [&](const Violation& each) { return each.check == check; });
  }
};

}  // namespace syncline::lives
