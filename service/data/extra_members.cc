#include "service/data/extra_members.h"

#include <absl/algorithm/container.h>
#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>
#include <string_view>

namespace syncline::service {
namespace {

constexpr std::string_view members_of_writes[] = {"value", "type", "formats", "places"};
constexpr std::string_view members_of_reads[] = {"spans", "items", "writes", "writes_total"};

// Returns whether at most one letter was added, left out, replaced, or swapped with the next one.
bool is_near_miss(std::string_view typed, std::string_view meant) {
  while (!typed.empty() && meant.starts_with(typed.front())) typed.remove_prefix(1), meant.remove_prefix(1);
  while (!typed.empty() && meant.ends_with(typed.back())) typed.remove_suffix(1), meant.remove_suffix(1);
  const bool is_swap =
      typed.size() == 2 && std::equal(typed.rbegin(), typed.rend(), meant.begin(), meant.end());
  return is_swap || (typed.size() <= 1 && meant.size() <= 1);
}

}  // namespace

std::string check_members(const Json& form) {
  std::string warning;
  if (!form.contains("value")) return warning;  // Operations::write() has advice for that.
  for (const auto& member : form.items()) {
    const std::string& name = member.key();
    if (absl::c_linear_search(members_of_writes, name) || absl::c_linear_search(members_of_reads, name))
      continue;
    const std::string lower = absl::AsciiStrToLower(name);
    for (const std::string_view meant : members_of_writes) {
      if (is_near_miss(lower, meant))
        throw invalid(fmt::format(R"(there is no member {}: did you mean "{}"?)", json_text(name), meant));
    }
    if (warning.empty())
      warning = fmt::format("unknown members were ignored, such as {:.100}", json_text(name));
  }
  return warning;
}

}  // namespace syncline::service
