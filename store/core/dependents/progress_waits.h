// Lets the application wait for a part that works on a thread of its own, such as tables or a bridge. Each
// wait is an AwaitedState of the replica, so it has the same timeouts, cancellations and interruptions as all
// others.
//
// Internal to the library. Any thread may call it.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "store/core/async/shared_replica.h"

namespace syncline {

class ProgressWaits {
 public:
  struct Goal {
    std::chrono::milliseconds timeout;
    // Returns the result, or nothing while the wait goes on. Runs under the replica's lock.
    std::function<std::optional<Result<void>>()> look;
    // Returns the error after the timeout. Runs without the lock.
    std::function<Error()> why_late;
  };

  explicit ProgressWaits(SharedReplica replica) : replica_(std::move(replica)) {}

  Result<void> wait(const Goal& goal) const {
    const AwaitedValue<std::optional<Result<void>>> awaited = awaited_of(goal);
    return result_of(goal, replica_.wait(awaited.state, goal.timeout), *awaited.value);
  }
  // Keeps `owner` until the wait has ended. Calls `begin` first, after the updates that are queued.
  PendingCall wait_async(const Goal& goal, std::shared_ptr<const void> owner, Completion<void> done,
                         std::function<void()> begin = {}) const {
    AwaitedValue<std::optional<Result<void>>> awaited = awaited_of(goal);
    const Promise<void> promise = replica_.begin_call(std::move(done));
    if (begin) promise->post([owner, begin = std::move(begin)] { begin(); });
    promise->await(std::move(awaited.state), promise->end_after(goal.timeout),
                   [promise, goal, owner = std::move(owner), seen = awaited.value](
                       const Result<void>& waited) { promise.finish(result_of(goal, waited, *seen)); });
    return promise.pending();
  }

  bool has_open() const { return open_.use_count() > 1; }
  // Makes the open waits look again.
  void note_progress() const {
    if (has_open()) replica_.note_progress();
  }

 private:
  AwaitedValue<std::optional<Result<void>>> awaited_of(const Goal& goal) const {
    AwaitedValue<std::optional<Result<void>>> awaited;
    awaited.state.trigger = AwaitedState::Trigger::peers;
    awaited.state.why_not = [look = goal.look, seen = awaited.value, open = open_](const WriteAccess&) {
      *seen = look();
      return *seen ? std::nullopt : std::optional(Error{Errc::timeout, {}});
    };
    return awaited;
  }
  static Result<void> result_of(const Goal& goal, const Result<void>& waited,
                                const std::optional<Result<void>>& seen) {
    if (seen) return *seen;
    return waited || waited.error().code != Errc::timeout ? waited : tl::unexpected(goal.why_late());
  }

  const SharedReplica replica_;
  const std::shared_ptr<const void> open_ = std::make_shared<char>();  // Each open wait has a copy.
};

}  // namespace syncline
