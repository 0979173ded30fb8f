#include "store/replica/turn.h"

#include <utility>

namespace syncline {

void Turn::finish() {
  turns_->committer_.call_leader();
  turns_->notifier_.tell(lock_, caller_);
  lock_.to_release().unlock();
}

Result<void> Turn::finish_update(WriteAccess access) {
  Result<void> stored = turns_->committer_.end_update(std::move(access));
  if (lock_.is_held()) finish();
  return stored;
}

}  // namespace syncline
