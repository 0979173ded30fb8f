// How far the thread of a bridge has come. The application may wait for that, with or without a thread.
//
// Internal to bridges/. Any thread may call it.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <utility>

#include "bridges/shared_value.h"
#include "store/dependents/dependent.h"
#include "store/dependents/wait_list.h"

namespace syncline::bridges {

template <class T>
class AwaitedProgress {
 public:
  using Enough = std::function<bool(const T&)>;
  // One wait. Its functions run only while the bridge exists.
  struct Goal {
    std::chrono::milliseconds timeout;
    Enough enough;
    std::function<Error()> why_late;
  };

  // `bridge` must own this value.
  explicit AwaitedProgress(const Dependent& bridge) : bridge_(bridge) {}

  T get() const { return state_.get().value; }
  // Calls change(T&), and ends the waits that have enough.
  template <class Change>
  void change(const Change& change) {
    state_.change([&change](State& state) { change(state.value); });
    finish_waits();
  }
  // Fails the waits that don't have enough, also later ones.
  void close(const Error& why) {
    state_.change([&why](State& state) { state.end = why; });
    waits_.close(why);
  }

  Result<void> wait(const Goal& goal) const {
    if (goal.enough(get())) return {};
    if (auto outside = bridge_.check_outside(); !outside) return outside;
    bool has_enough = false;
    state_.wait(std::min(goal.timeout, timeout_max), [&](const State& state) {
      has_enough = goal.enough(state.value);
      return has_enough || state.end;
    });
    if (has_enough) return {};
    return tl::unexpected(state_.get().end.value_or(goal.why_late()));
  }

  PendingCall wait_async(const Goal& goal, Completion<void> done) {
    const auto why_late = [weak = bridge_.weak_from_this(), explain = goal.why_late] {
      const auto kept = weak.lock();
      return kept ? explain() : Error{Errc::closed, "the bridge was stopped"};
    };
    const Promise<void> promise =
        bridge_.replica().template begin_wait<void>(goal.timeout, std::move(done), why_late);
    promise->post([this, promise, goal, kept = bridge_.shared_from_this()] {  // After the queued updates.
      if (goal.enough(get())) promise.finish({});
      waits_.add(promise, goal.enough);
      if (goal.enough(get())) promise.finish({});  // The value may have changed before add().
    });
    return promise.pending();
  }

 private:
  static constexpr std::chrono::milliseconds timeout_max = std::chrono::hours(24 * 365);

  struct State {
    T value{};
    std::optional<Error> end{};
  };

  void finish_waits() {
    std::optional<T> value;  // It is read under the list's lock, so it is newer than each wait.
    waits_.finish_if([&](const Enough& enough) { return enough(value ? *value : value.emplace(get())); });
  }

  const Dependent& bridge_;
  SharedValue<State> state_;
  WaitList<Enough> waits_;
};

}  // namespace syncline::bridges
