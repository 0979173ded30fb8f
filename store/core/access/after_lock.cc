#include "store/core/access/after_lock.h"

namespace syncline {

void AfterLock::add(std::function<void()> work) {
  const std::lock_guard lock(mutex_);
  work_.emplace_back(std::this_thread::get_id(), std::move(work));
  has_work_ = true;
}

void AfterLock::run_own() {
  decltype(work_) own;
  {
    const std::lock_guard lock(mutex_);
    for (auto& each : std::exchange(work_, {}))
      (each.first == std::this_thread::get_id() ? own : work_).push_back(std::move(each));
    has_work_ = !work_.empty();
  }
  for (const auto& each : own) each.second();
}

}  // namespace syncline
