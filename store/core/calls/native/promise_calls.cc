#include <utility>

#include "store/core/access/guarded.h"
#include "store/core/async/promise.h"
#include "store/core/replica_state.h"

namespace syncline {

Error OpenCall::cancelled_error() { return {Errc::aborted, "the call was cancelled"}; }

Result<void> OpenCall::begin() {
  if (replica_->gate.is_inherited()) return tl::unexpected(replica_->gate.refusal());
  Result<void> begun = replica_->async.begin_call();
  return replica_->gate.is_closed() ? tl::unexpected(replica_->gate.refusal()) : std::move(begun);
}

void OpenCall::complete(std::function<void()> completion) {
  auto job = [state = replica_.get(), completion = std::move(completion)] {
    state->async.end_call();
    const auto thrown = guarded(completion);
    if (thrown && !state->gate.is_inherited())
      state->log.write_now(LogLevel::error, "a completion threw", {{"what", *thrown}});
  };
  if (replica_->gate.is_inherited()) return job();
  if (is_waiting_) end_wait();
  if (replica_.user() == detail::ReplicaHandle::User::library) return job();
  replica_->notifier.post(std::move(job));
}

PendingCall OpenCall::pending() {
  return PendingCall([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self && self->is_open() && !self->replica_->gate.is_inherited() &&
        !self->is_cancelled_.exchange(true))
      self->end_wait();
  });
}

void OpenCall::end_wait() {
  replica_->async.add([this, self = shared_from_this()] {
    CallTurn turn(replica_);
    turn->notifier.waits().finish(wait_, tl::unexpected(cancelled_error()));
    turn.finish(std::exchange(part_, {})).cancel();
  });
}

void OpenCall::follow(const PendingCall& part) {
  {
    const auto lock = replica_->gate.lock();
    part_ = part;
  }
  if (is_cancelled_) part.cancel();
}

OpenCall::Millis OpenCall::now() const {
  return replica_->keeper.host_runs() ? replica_->gate.now().monotonic : replica_->keeper.chore_time();
}

// The system's time is rounded down, and no wait may end early.
OpenCall::Millis OpenCall::end_after(Millis timeout) const {
  return is_open() ? now() + clamped_timeout(timeout) + Millis(replica_->keeper.host_runs() ? 0 : 1)
                   : Millis(0);
}

void OpenCall::post(std::function<void()> step) {
  if (is_open()) replica_->async.add(std::move(step));
}

void OpenCall::await(AwaitedState awaited, Millis end, Then then) {
  is_waiting_ = true;
  Then sequel = [self = shared_from_this(), then = std::move(then)](Result<void> waited) {
    self->is_waiting_ = false;
    then(std::move(waited));
  };
  post([this, awaited = std::move(awaited), end, sequel = std::move(sequel)]() mutable {
    CallTurn turn(replica_);
    if (!turn.is_open()) return sequel(turn.fail(closed_error()));
    if (is_cancelled_ || !is_open_) return sequel(turn.fail(cancelled_error()));
    wait_ = turn->notifier.waits().add(turn.lock(), std::move(awaited), end, std::move(sequel));
    turn.finish();
  });
}

void OpenCall::block(Millis end, std::function<void(Millis)> work, Then give_up) {
  if (replica_->keeper.host_runs())
    return give_up(failure(Errc::unsupported,
                           "this call needs a thread, which ReplicaOptions::host_runs "
                           "forbids: use its blocking form"));
  const auto is_taken = std::make_shared<std::atomic<bool>>(false);
  const auto why_not = [](const WriteAccess&) {
    return Error{Errc::timeout, "earlier calls took all the time, so this one didn't begin: try again"};
  };
  // A call without time asks for what is known now. It would lose the race against its own deadline.
  constexpr Millis time_to_begin{5'000};
  const Millis last_start = end > end_after(Millis(0)) ? end : now() + time_to_begin;
  await({.why_not = why_not}, last_start, [is_taken, give_up = std::move(give_up)](Result<void> why) {
    if (!is_taken->exchange(true)) give_up(std::move(why));
  });
  auto job = [self = shared_from_this(), is_taken, end, work = std::move(work)] {
    if (self->is_cancelled() || is_taken->exchange(true)) return;
    const auto is_wanted = [&self] { return self->is_cancelled(); };
    const Interruption interruption(is_wanted);
    work(clamped_timeout(end - self->now()));
  };
  post([&queue = replica_->async.blocking(), job = std::move(job)]() mutable {
    queue.add(std::move(job));
    queue.hand_off();
  });
}

std::optional<Error> OpenCall::guard(const std::function<void()>& function) const {
  const auto thrown = guarded(function);
  if (!thrown) return std::nullopt;
  replica_->log.add(LogLevel::error, "the function of an asynchronous call threw", {{"what", *thrown}});
  return Error{Errc::aborted, "your function threw, so nothing changed: " + *thrown};
}

}  // namespace syncline
