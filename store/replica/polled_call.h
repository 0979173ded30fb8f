// What all calls that don't block have in common: their end in time, and their result.
//
// Internal to store/.
#pragma once

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "store/polled.h"
#include "store/replica/turn.h"

namespace syncline {

template <class T>
class PolledCall : public Polled<T> {
 public:
  using Millis = std::chrono::milliseconds;

  std::optional<Result<T>> poll() final {
    if (result_) return result_;
    if (turns_->gate().is_inside()) return Result<T>(tl::unexpected(inside_error()));
    if (std::exchange(phase_, Phase::asked_again) != Phase::idle) return std::nullopt;
    const absl::Cleanup rests = [this] { phase_ = Phase::idle; };
    while (!result_ && std::exchange(phase_, Phase::stepping) == Phase::asked_again) result_ = step(now());
    return result_;
  }
  Millis deadline() const final { return result_ ? Millis::max() : std::min(end_, next_step()); }

 protected:
  PolledCall(std::shared_ptr<Turns> turns, Millis timeout)
      : turns_(std::move(turns)), end_(now() + std::clamp(timeout, Millis(0), timeout_max)) {}

  const std::shared_ptr<Turns>& turns() const { return turns_; }
  // Returns when the timeout ends.
  Millis end() const { return end_; }

 private:
  static constexpr Millis timeout_max = std::chrono::hours(24 * 365);  // Longer ones may overflow.
  // idle -> stepping -> idle. A step calls watchers and `wake` functions, which may poll: then another step
  // follows.
  enum class Phase { idle, stepping, asked_again };

  // Returns the result, or nothing while the call is open. Must return a result from end() on.
  virtual std::optional<Result<T>> step(Millis now) = 0;
  virtual Millis next_step() const { return Millis::max(); }
  Millis now() const { return turns_->gate().now().monotonic; }

  std::shared_ptr<Turns> turns_;
  Millis end_;
  std::optional<Result<T>> result_;
  Phase phase_ = Phase::idle;
};

}  // namespace syncline
