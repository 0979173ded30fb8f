// How a part that stands on a replica, such as a node or a bridge, keeps it. The application may move or
// close its Replica at any time.
//
// Internal to the library. Any thread may call it.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "crdt/export.h"
#include "store/core/async/promise.h"
#include "store/replica.h"

namespace syncline {

// Watchers and completions that begin through this object or its keyspaces are the library's: they run at
// once, on the thread that commits. So keep them quick, and never give these handles to the application.
class SYNCLINE_EXPORT SharedReplica {
 public:
  explicit SharedReplica(const Replica& replica) : SharedReplica(detail::ReplicaHandle::of(replica)) {}
  explicit SharedReplica(const Keyspace& keyspace) : SharedReplica(keyspace.state_) {}
  explicit SharedReplica(const detail::ReplicaHandle& handle);

  static Keyspace for_library(Keyspace keyspace);

  // Return a Replica that doesn't close anything. It lives as long as a copy of this object.
  Replica& operator*() const { return *replica_; }
  Replica* operator->() const { return replica_.get(); }

  // ---- these take no lock ----
  // Returns `closed` if the replica was closed or is inherited.
  std::optional<Error> ended() const;
  // Returns whether this is a forked child of the process that opened the replica.
  bool is_inherited() const;
  // Returns whether this thread runs a function of the application under the replica's lock.
  bool is_inside() const;
  bool has_executor() const;
  // Fails with `no_peer` while reads do so, because the replica awaits its first sync.
  Result<void> check_loaded() const;
  // Runs `work` now. If is_inside(), runs it when this thread has released the lock.
  void after_lock(std::function<void()> work) const;

  // Queues `job` for the executor, or else runs it here. Drops it if the replica has an executor and is
  // closed, because the executor may be gone. CallbackGate guards such jobs.
  void run_for_app(std::function<void()> job) const;

  // Blocks until the wait has a result.
  Result<void> wait(AwaitedState awaited, std::chrono::milliseconds timeout) const;
  // Makes the waits for peers look again, because something has happened outside the replica.
  void note_progress() const;

  // Calls `notify` before the replica closes: on the closing thread, without the lock, the newest first.
  Subscription watch_close(std::function<void()> notify) const;

  // Like Replica::find_keyspace(), but also returns a keyspace that was opened and is gone. Calls on it say
  // why. The handle is the application's.
  std::optional<Keyspace> known_keyspace(std::string_view name) const;
  // Closes the replica as its destructor would, while other threads may be in calls. Call it once, and not
  // inside an update or a read.
  void close_replica() const;

  // Begins a call of the application.
  template <class T>
  Promise<T> begin_call(Completion<T> done) const {
    return {detail::ReplicaHandle(state(), detail::ReplicaHandle::User::app), std::move(done)};
  }

 private:
  const detail::ReplicaHandle& state() const { return detail::ReplicaHandle::of(*replica_); }

  std::shared_ptr<Replica> replica_;
};

}  // namespace syncline
