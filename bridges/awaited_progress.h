// How far the thread of a bridge has come. The application may wait for that, with or without a thread.
//
// Internal to bridges/. Any thread may call it.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <utility>

#include "bridges/shared_value.h"
#include "store/core/dependents/dependent.h"
#include "store/core/dependents/progress_waits.h"

namespace syncline::bridges {

template <class T>
class AwaitedProgress {
 public:
  using Enough = std::function<bool(const T&)>;
  // One wait. Its functions run only while the bridge exists, and `enough` under the replica's lock.
  struct Goal {
    std::chrono::milliseconds timeout;
    Enough enough;
    std::function<Error()> why_late;
  };

  // `bridge` must own this value.
  explicit AwaitedProgress(const Dependent& bridge) : bridge_(bridge), waits_(bridge.replica()) {}

  T get() const { return state_.get().value; }
  // Calls change(T&), and ends the waits that have enough.
  template <class Change>
  void change(const Change& change) {
    state_.change([&change](State& state) { change(state.value); });
    waits_.note_progress();
  }
  // Fails the waits that don't have enough, also later ones.
  void close(const Error& why) {
    state_.change([&why](State& state) { state.end = why; });
    waits_.note_progress();
  }

  Result<void> wait(const Goal& goal) const {
    if (goal.enough(get())) return {};
    if (auto outside = bridge_.check_outside(); !outside) return outside;
    return waits_.wait(progress_to(goal));
  }

  PendingCall wait_async(const Goal& goal, Completion<void> done) {
    return waits_.wait_async(progress_to(goal), bridge_.shared_from_this(), std::move(done));
  }

 private:
  struct State {
    T value{};
    std::optional<Error> end{};
  };

  ProgressWaits::Goal progress_to(const Goal& goal) const {
    const auto look = [this, enough = goal.enough]() -> std::optional<Result<void>> {
      const State state = state_.get();
      if (enough(state.value)) return Result<void>();
      if (state.end) return tl::unexpected(*state.end);
      return std::nullopt;
    };
    return {goal.timeout, look, goal.why_late};
  }

  const Dependent& bridge_;
  SharedValue<State> state_;
  ProgressWaits waits_;
};

}  // namespace syncline::bridges
