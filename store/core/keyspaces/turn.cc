#include "store/core/keyspaces/turn.h"

#include <utility>

namespace syncline {

void Turn::finish(Notifier::Room room) {
  if (lock_.is_barred()) return;
  turns_->committer_.call_leader();
  turns_->notifier_.tell(lock_, caller_, room);
}

Result<void> Turn::finish_update(WriteAccess access, Notifier::Room room) {
  turns_->notifier_.of_app().note_change();
  Result<void> stored = turns_->committer_.end_update(std::move(access));
  if (lock_.is_held()) finish(room);
  return stored;
}

}  // namespace syncline
