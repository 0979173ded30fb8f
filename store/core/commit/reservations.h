// The callers that need a moment at which no commit is running. They get it in the order of their arrival.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "store/core/access/replica_mutex.h"

namespace syncline {

class Reservations {
 public:
  bool empty() const { return served_ == issued_; }

  // Releases the lock until all earlier callers have gone on and `is_free` returns true.
  void wait(ReplicaMutex::Lock& lock, absl::FunctionRef<bool()> is_free) {
    const std::uint64_t ticket = issued_++;
    changed_.wait(lock, [&] { return served_ == ticket && is_free(); });
    ++served_;
    changed_.notify_all();
  }
  // Makes the waiting callers ask `is_free` again.
  void notify() { changed_.notify_all(); }

 private:
  ReplicaSignal changed_;
  std::uint64_t issued_ = 0;
  std::uint64_t served_ = 0;
};

}  // namespace syncline
