#include "store/access/read_pacers.h"

#include <algorithm>
#include <utility>

namespace syncline {
namespace {

// A pause costs two switches of threads.
constexpr std::chrono::microseconds reading_between_pauses{100};

}  // namespace

// A lone thread never admits shared readers for its brief reads, because each that gives up wastes work.
LockedRead::LockedRead(ReadAccess& access, FairLock::Rank rank)
    : access_(access), lock_(access.gate_.mutex_.base()), rank_(rank) {
  const FairLock::Turn turn = access.reading_->turn();
  if (rank == FairLock::Rank::brief && turn != FairLock::Turn::as_guest) rank_ = FairLock::Rank::of_library;
  if (rank != FairLock::Rank::brief || turn != FairLock::Turn::at_once) admit_shared_readers();
}

// No writer lends the lock of a replica in memory, so no change is half made.
void LockedRead::admit_shared_readers() {
  if (os::has_threads && access_.engine().is_in_memory()) lock_.shared_readers().admit();
}

bool LockedRead::step(std::size_t leaves) {
  if (std::exchange(steps_, steps_ + leaves) < brief_steps_max && steps_ >= brief_steps_max)
    admit_shared_readers();
  if (rank_ == FairLock::Rank::brief) return !has_given_up();
  if (!lock_.has_guests(rank_)) return true;
  const Clock::time_point now = Clock::now();
  if (!pause_at_) pause_at_ = now + reading_between_pauses;
  return now < *pause_at_;
}

bool LockedRead::pause() {
  if (!os::has_threads || has_given_up()) return false;
  const Clock::time_point began = Clock::now();
  access_.show_persisted(false);
  access_.engine_->keep_index_during([this] { lock_.let_guests_in(rank_); });
  access_.show_persisted(true);
  admit_shared_readers();
  const Clock::time_point now = Clock::now();
  pause_at_ = now + std::max<Clock::duration>(now - began, reading_between_pauses);
  return true;
}

bool LockedRead::may_change(Cache cache) {
  if (os::has_threads && cache == Cache::shared) lock_.shared_readers().exclude();
  return true;
}

}  // namespace syncline
