// A call that waits for peers without blocking a thread. See Keyspace::begin_confirm().
#pragma once

#include <chrono>
#include <optional>

#include "../crdt/error.h"

namespace syncline {

// The caller drives it like a Replica::Link. Call poll() at once, after the replica's links have received or
// run, after Replica::run(), and when deadline() has come. Afterwards, send what the links have.
//
// Destroying it gives the call up; an agreed change may then still take effect. It may outlive the replica.
// Use it on one thread at a time. Inside a function that runs under the replica's lock, poll() fails with
// `invalid_argument`. In an event loop, prefer the calls with a completion (store/pending.h).
template <class T>
class Polled {
 public:
  Polled() = default;
  virtual ~Polled() = default;
  Polled(const Polled&) = delete;
  Polled& operator=(const Polled&) = delete;
  Polled(Polled&&) = delete;
  Polled& operator=(Polled&&) = delete;

  // Does what can be done now. Returns nothing while the call is open, and from then on always its result.
  // Never waits for the network, but may commit and call watchers.
  [[nodiscard]] virtual std::optional<Result<T>> poll() = 0;
  // Returns when poll() is next due if nothing arrives, on the monotonic clock of Replica::now(). Returns
  // milliseconds::max() once there is a result.
  [[nodiscard]] virtual std::chrono::milliseconds deadline() const = 0;
};

}  // namespace syncline
