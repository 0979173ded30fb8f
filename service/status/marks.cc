#include "service/status/marks.h"

#include <algorithm>
#include <utility>

namespace syncline::service {

Result<void> Marks::check(const std::string& id, const Replica& replica, SyncScope scope,
                          std::shared_ptr<UnsentWork> unsent) {
  const std::lock_guard lock(mutex_);
  const auto found = std::ranges::find(marks_, id, &Mark::id);
  if (found != marks_.end()) {
    found->point.terms() = std::move(scope.terms);
    marks_.splice(marks_.end(), marks_, found);
  } else {
    if (marks_.size() == count_max) marks_.pop_front();
    marks_.push_back({id, SyncPoint(std::move(scope)), std::move(unsent)});
  }
  return HealthAdmin(replica).check(marks_.back().point, marks_.back().unsent.get());
}

}  // namespace syncline::service
