// Lets a thread give up a wait that belongs to no replica, such as one for a queue.
#pragma once

#include <algorithm>
#include <chrono>

#include "absl/functional/function_ref.h"
#include "crdt/error.h"
#include "store/core/access/interruption.h"

namespace syncline {

// Makes `wait` obey the thread's Interruption: calls it with short timeouts while it fails with `timeout`.
inline Result<void> wait_in_slices(std::chrono::milliseconds timeout,
                                   absl::FunctionRef<Result<void>(std::chrono::milliseconds)> wait) {
  using std::chrono::milliseconds;
  Interruption* const interruption = Interruption::of_this_thread();
  if (interruption == nullptr) return wait(timeout);
  const auto end = Interruption::Clock::now() + timeout;
  for (;;) {
    const auto left = std::chrono::ceil<milliseconds>(end - Interruption::Clock::now());
    Result<void> waited = wait(std::clamp(left, milliseconds(0), Interruption::period));
    if (waited || waited.error().code != Errc::timeout || left <= Interruption::period) return waited;
    interruption->check();
    if (Interruption::has_come()) return waited;
  }
}

}  // namespace syncline
