// Lets the application drive a wait by itself; see store/polled.h.
//
// Internal to store/.
#pragma once

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "store/core/keyspaces/turn.h"
#include "store/core/watch/wait.h"
#include "store/polled.h"

namespace syncline {

// What all such calls have in common: their end in time, and their result.
class PolledCall {
 public:
  using Millis = std::chrono::milliseconds;

  virtual ~PolledCall() = default;

  std::optional<Result<void>> poll() {
    if (result_) return result_;
    if (gate().is_barred()) return Result<void>(tl::unexpected(gate().refusal()));
    if (std::exchange(phase_, Phase::asked_again) != Phase::idle) return std::nullopt;
    const absl::Cleanup rests = [this] { phase_ = Phase::idle; };
    while (!result_ && std::exchange(phase_, Phase::stepping) == Phase::asked_again) result_ = step(now());
    return result_;
  }
  Millis deadline() const { return result_ ? Millis::max() : std::min(end_, next_step()); }
  ReplicaGate& gate() const { return turns_->gate(); }

 protected:
  PolledCall(std::shared_ptr<Turns> turns, Millis timeout)
      : turns_(std::move(turns)), end_(now() + clamped_timeout(timeout)) {}

  const std::shared_ptr<Turns>& turns() const { return turns_; }
  // Returns when the timeout ends.
  Millis end() const { return end_; }

 private:
  // idle -> stepping -> idle. A step calls watchers and `wake` functions, which may poll: then another step
  // follows.
  enum class Phase { idle, stepping, asked_again };

  // Returns the result, or nothing while the call is open. Must return a result from end() on.
  virtual std::optional<Result<void>> step(Millis now) = 0;
  virtual Millis next_step() const { return Millis::max(); }
  Millis now() const { return gate().now().monotonic; }

  std::shared_ptr<Turns> turns_;
  Millis end_;
  std::optional<Result<void>> result_;
  Phase phase_ = Phase::idle;
};

class PolledWait final : public PolledCall {
 public:
  PolledWait(std::shared_ptr<Turns> replica, AwaitedState awaited, Millis timeout)
      : PolledCall(std::move(replica), timeout), awaited_(std::move(awaited)) {}
  ~PolledWait() override {
    if (!awaited_.why_not) return;
    Turn turn(turns());
    awaited_.why_not = nullptr;
    turn.finish();
  }

 private:
  std::optional<Result<void>> step(Millis now) override {
    Turn turn(turns());
    return turn.finish(awaited_.look(turn.lock(), now >= end()));
  }

  AwaitedState awaited_;
};

// What the application gets. It may destroy this in any callback, so the call itself ends where it can.
template <class T>
class PolledHandle final : public Polled<T> {
 public:
  PolledHandle(std::shared_ptr<PolledCall> call, AwaitedValue<T> value)
      : call_(std::move(call)), value_(std::move(value)) {}
  ~PolledHandle() override { call_->gate().destroy_after_lock(std::move(call_)); }

  std::optional<Result<T>> poll() override {
    const AwaitedValue<T> value = value_;
    const auto waited = std::shared_ptr(call_)->poll();
    return waited ? std::optional(value.result(*waited)) : std::nullopt;
  }
  std::chrono::milliseconds deadline() const override { return call_->deadline(); }

 private:
  std::shared_ptr<PolledCall> call_;
  AwaitedValue<T> value_;
};

template <class T>
std::unique_ptr<Polled<T>> begin_polled(std::shared_ptr<Turns> turns, AwaitedValue<T> awaited,
                                        std::chrono::milliseconds timeout) {
  auto call = std::make_shared<PolledWait>(std::move(turns), std::exchange(awaited.state, {}), timeout);
  return std::make_unique<PolledHandle<T>>(std::move(call), std::move(awaited));
}

}  // namespace syncline
