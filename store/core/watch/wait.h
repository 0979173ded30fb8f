// What a call waits for. Its blocking form, its *_async() form and its Polled all use this one description.
//
// Internal to the library.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "crdt/error.h"

namespace syncline {

struct KeyspaceSlot;
class ReplicaLock;
class WriteAccess;

struct AwaitedState {
  // What can change the answer of `why_not`.
  enum class Trigger {
    nothing,
    data,   // A change of the keyspace.
    peers,  // Any change, or a message of a peer.
  };

  KeyspaceSlot* slot = nullptr;  // If it is set, the wait fails unless this keyspace exists.
  Trigger trigger = Trigger::nothing;
  // Returns nothing once the state has come, and `timeout` while it still may. It may ask peers. Then it must
  // also be destroyed under the lock, where it withdraws its questions.
  std::function<std::optional<Error>(const WriteAccess&)> why_not{};
  Errc passing = Errc::timeout;  // Another error of `why_not` that doesn't end the wait.
  bool awaits_unlock = false;    // `why_not` also runs while the keyspace is locked.

  // Returns the result of the wait, or nothing if it goes on. Always has a result if it `is_late`. Keeps the
  // lock, and destroys `why_not` at the end.
  std::optional<Result<void>> look(ReplicaLock& lock, bool is_late);
};

// A wait with a result, which `why_not` writes to `*value`.
template <class T>
struct AwaitedValue {
  AwaitedState state{};
  std::shared_ptr<T> value = std::make_shared<T>();

  Result<T> result(const Result<void>& waited) const {
    return waited ? Result<T>(tl::in_place, *value) : tl::unexpected(waited.error());
  }
};

template <>
struct AwaitedValue<void> {
  AwaitedState state{};

  static Result<void> result(const Result<void>& waited) { return waited; }
};

// Returns a timeout that can be added to any clock.
inline std::chrono::milliseconds clamped_timeout(std::chrono::milliseconds timeout) {
  return std::clamp<std::chrono::milliseconds>(timeout, {}, std::chrono::hours(24 * 365 * 100));
}

}  // namespace syncline
