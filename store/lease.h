// A key that one replica holds at a time: for a lock, an election, or a service that registers itself.
//
//   auto printer = registry.hold("lock/printer", "Ada's till", 10s, 1min);
//   if (printer) print(page, printer->fence());
//
// With a timeout of 0, hold() takes the key only if it is free now. The voters always get a third of the
// `ttl` to answer.
//
// The lease renews itself every third of its `ttl`. If its process dies, sleeps or is cut off, another
// replica can hold the key soon after `ttl`. This needs no common time: clocks may run up to 5 % fast or
// slow.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>

#include "../crdt/export.h"
#include "update.h"

namespace syncline {

class LeaseHolder;

// Holds a key until it is destroyed. Keyspace::hold() returns it.
//
// Any thread may call it. It has a thread of its own. It may outlive the replica, and is lost then. After a
// move, and in a forked child, it isn't valid, and its end releases nothing.
class SYNCLINE_EXPORT [[nodiscard]] Lease {
 public:
  static constexpr std::chrono::milliseconds ttl_min = std::chrono::milliseconds(100);
  static constexpr std::chrono::milliseconds ttl_max = std::chrono::hours(24);

  Lease(Lease&&) noexcept;
  Lease& operator=(Lease&&) noexcept;
  // Releases the key. This takes one agreed change. If the voters don't answer, waits for at most `ttl`; then
  // the key is free a little later. Inside an update, this follows the update. In a callback on a node's
  // thread, it doesn't wait.
  ~Lease();

  // Returns whether this replica surely still holds the key. After false, it never returns true again.
  //
  // A process can be delayed between this check and what it does next. So pass fence() to systems outside,
  // and use require() inside the keyspace.
  bool valid() const;
  // Returns how long valid() stays true without a further renewal. Zero once the lease is lost.
  std::chrono::milliseconds valid_for() const;
  // Returns a number that is greater for each later holder. Send it along with each request to another
  // system. That system must refuse requests with a smaller number than it has seen.
  std::uint64_t fence() const;
  // Call it in the function that you pass to agree() on the lease's keyspace. Makes that change fail with
  // `aborted`, without an effect, unless the lease still holds its key when the change is decided.
  void require(Update& tx) const;
  // Calls `notify` once when the lease is lost, not when it is released. If it is already lost, calls it at
  // once. Otherwise calls it on the lease's thread, soon after valid() became false. With
  // ReplicaOptions::executor, it runs there in both cases. `notify` may destroy the lease. The log gets what
  // it throws. Replaces the function of an earlier call.
  void on_lost(std::function<void()> notify);
  // Stops renewing the lease, but never releases the key: it is free again soon after `ttl`. Call it if
  // another process still relies on valid_for(). Afterwards, the lease isn't valid.
  void abandon();

 private:
  friend class LeaseContest;
  friend class LeaseHolder;
  explicit Lease(std::shared_ptr<LeaseHolder> holder);
  std::shared_ptr<LeaseHolder> holder_;
};

}  // namespace syncline
