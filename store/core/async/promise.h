// One *_async() call, from its beginning to its completion.
//
// Internal to the library. Any thread may call it, but not while it holds a lock that a callback may need.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "crdt/export.h"
#include "store/core/watch/wait.h"
#include "store/pending.h"
#include "store/replica_handle.h"

namespace syncline {

// The part of a Promise that doesn't depend on the type of the result.
class SYNCLINE_EXPORT OpenCall : public std::enable_shared_from_this<OpenCall> {
 public:
  using Millis = std::chrono::milliseconds;
  using Then = std::function<void(Result<void>)>;

  explicit OpenCall(const detail::ReplicaHandle& replica) : replica_(replica) {}

  static Error cancelled_error();

  // Fails if the replica can't take the call. Call it first.
  Result<void> begin();
  // Returns true only the first time. Then call complete().
  bool try_end() { return is_open_.exchange(false); }
  // Runs the completion where it belongs.
  void complete(std::function<void()> completion);
  bool is_open() const { return is_open_; }
  bool is_cancelled() const { return is_cancelled_; }
  PendingCall pending();

  // Return times on the clock of await().
  Millis now() const;
  Millis end_after(Millis timeout) const;
  // Runs `step` on the replica's thread and without its lock, unless the call has ended.
  void post(std::function<void()> step);
  // Calls `then` like a step when the wait has ended. A call has one wait at a time.
  void await(AwaitedState awaited, Millis end, Then then);
  // Runs `work` with the time that is left, on the thread for steps that can only block. Calls `give_up`
  // instead if the call ends before its turn.
  void block(Millis end, std::function<void(Millis)> work, Then give_up);
  // Passes a cancellation on to this call, which is a part of this one. Call it in a step.
  void follow(const PendingCall& part);
  // Runs a function of the application under the lock. If it throws, logs that and returns the error.
  std::optional<Error> guard(const std::function<void()>& function) const;

 private:
  void end_wait();

  const detail::ReplicaHandle replica_;
  std::atomic<bool> is_open_ = true;
  std::atomic<bool> is_cancelled_ = false;
  std::atomic<bool> is_waiting_ = false;
  // The replica's lock guards these two.
  std::uint64_t wait_ = 0;
  PendingCall part_;
};

// Copies share one call.
template <class T>
class Promise {
 public:
  using Millis = OpenCall::Millis;

  // The call ends at once if the replica can't take it.
  Promise(const detail::ReplicaHandle& replica, Completion<T> done)
      : call_(std::make_shared<Call>(replica, std::move(done))) {
    if (const Result<void> begun = call_->begin(); !begun) finish(tl::unexpected(begun.error()));
  }

  OpenCall* operator->() const { return call_.get(); }
  bool is_open() const { return call_->is_open(); }
  PendingCall pending() const { return call_->pending(); }

  // Ends the call. Only the first result counts.
  void finish(Result<T> result) const {
    if (!call_->try_end()) return;
    // The completion is destroyed where it has run, and also if it is dropped.
    auto ended =
        std::make_shared<std::pair<Completion<T>, Result<T>>>(std::move(call_->done), std::move(result));
    call_->complete([ended = std::move(ended)] { ended->first(std::move(ended->second)); });
  }
  // Ends the call with the result of a wait.
  PendingCall await(AwaitedValue<T> awaited, Millis timeout) const {
    AwaitedState state = std::exchange(awaited.state, {});
    call_->await(
        std::move(state), call_->end_after(timeout),
        [self = *this, awaited](const Result<void>& waited) { self.finish(awaited.result(waited)); });
    return pending();
  }
  // Ends the call with the result of its blocking form, which gets the time that is left.
  PendingCall block(Millis timeout, std::function<Result<T>(Millis)> work) const {
    call_->block(
        call_->end_after(timeout),
        [self = *this, work = std::move(work)](Millis left) { self.finish(work(left)); },
        [self = *this](const Result<void>& why) { self.finish(tl::unexpected(why.error())); });
    return pending();
  }

 private:
  struct Call : OpenCall {
    Call(const detail::ReplicaHandle& replica, Completion<T> completion)
        : OpenCall(replica), done(std::move(completion)) {}
    Completion<T> done;
  };

  std::shared_ptr<Call> call_;
};

// Begins a call that consists of one wait.
template <class T>
PendingCall await_async(const detail::ReplicaHandle& replica, AwaitedValue<T> awaited,
                        std::chrono::milliseconds timeout, Completion<T> done) {
  return Promise<T>(replica, std::move(done)).await(std::move(awaited), timeout);
}

}  // namespace syncline
