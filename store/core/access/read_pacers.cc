#include "store/core/access/read_pacers.h"

#include <utility>

namespace syncline {

// In memory, a lone thread never admits shared readers for its brief reads, because each that gives up wastes
// work.
LockedRead::LockedRead(ReadAccess& access, FairLock::Claims claims)
    : access_(access), reading_(*access.reading_), is_brief_(claims == FairLock::no_claims) {
  if (!is_brief_ || reading_.has_waited()) share_memory();
}

// No writer of a replica in memory pauses, so no change is half made.
void LockedRead::share_memory() {
  if (os::has_threads && access_.engine().is_in_memory()) admit_shared_readers();
}

bool LockedRead::step(std::size_t leaves) {
  if (std::exchange(steps_, steps_ + leaves) <= brief_steps_max && steps_ > brief_steps_max) {
    share_memory();
    is_brief_ = is_brief_ && !reading_.prolong();
  }
  return !has_given_up() && !reading_.should_pause();
}

bool LockedRead::pause() {
  if (!os::has_threads || has_given_up()) return false;
  access_.show_persisted(false);
  access_.engine_->keep_index_during([this] { reading_.pause(); });
  access_.show_persisted(true);
  share_memory();
  return true;
}

bool LockedRead::may_change(Cache cache) {
  if (os::has_threads && cache == Cache::shared) access_.gate_.mutex_.base().shared_readers().exclude();
  return true;
}

}  // namespace syncline
