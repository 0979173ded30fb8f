#include "service/health/check.h"

#include <algorithm>
#include <utility>

#include "fmt/core.h"
#include "service/data/duration.h"
#include "service/health/own_codes.h"

namespace syncline::service {

Check::Check(Claim claim, const Evidence::Ages& ages, std::vector<Remark> findings)
    : claim_(std::move(claim)), age_(ages.verified), findings_(std::move(findings)) {
  if (ages.advanced <= claim_.patience || !is_well()) return;
  findings_.push_back(
      {LogLevel::warning,
       fmt::format("For {}, nothing has shown that {}", duration_text(ages.advanced), claim_.text),
       claim_.advice, own_codes::unproven, claim_.name});
}

bool Check::is_well() const {
  return std::all_of(findings_.begin(), findings_.end(),
                     [](const Remark& each) { return each.level <= LogLevel::info; });
}

}  // namespace syncline::service
