#include "store/system/shared_readers.h"

#include <algorithm>

#include "store/system/spin.h"

namespace syncline {

// A reader writes its count and then reads the flag, and the holder does the opposite. All four steps are
// sequentially consistent, so at least one thread sees the other.
SharedReaders::Entry::Entry(SharedReaders& readers)
    : readers_(readers), count_(readers.count_of_this_thread()) {
  ++count_;
  is_admitted_ = readers_.are_admitted_;
}

SharedReaders::Entry::~Entry() {
  --count_;
  if (readers_.are_admitted_) return;
  const std::lock_guard guard(readers_.guard_);
  readers_.left_.notify_one();
}

std::atomic<unsigned>& SharedReaders::count_of_this_thread() {
  static std::atomic<std::size_t> threads = 0;
  thread_local const std::size_t place = threads++ % counts_max;
  return counts_[place].readers;
}

void SharedReaders::close_and_wait() {
  are_admitted_ = false;
  const auto have_left = [this] {
    return std::all_of(counts_.begin(), counts_.end(), [](const Count& each) { return each.readers == 0; });
  };
  if (have_left() || os::spin_until(have_left)) return;
  std::unique_lock guard(guard_);
  left_.wait(guard, have_left);
}

}  // namespace syncline
