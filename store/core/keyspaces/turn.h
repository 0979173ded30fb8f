// A call that may change something: it holds the lock, and at its end tells everybody what it changed.
//
// Internal to store/.
#pragma once

#include <exception>
#include <memory>
#include <utility>

#include "store/core/access/replica_gate.h"
#include "store/core/commit/committer.h"
#include "store/core/watch/notifier.h"

namespace syncline {

// What each Turn of a replica needs. A shared pointer to it keeps all parts of the replica alive.
class Turns {
 public:
  Turns(ReplicaGate& gate, Committer& committer, Notifier& notifier)
      : gate_(gate), committer_(committer), notifier_(notifier) {}

  ReplicaGate& gate() const { return gate_; }

 private:
  friend class Turn;

  ReplicaGate& gate_;
  Committer& committer_;
  Notifier& notifier_;
};

class Turn {
 public:
  // Takes the lock. `caller` is the link that makes the call, if any.
  explicit Turn(std::shared_ptr<Turns> turns, const LinkState* caller = nullptr)
      : turns_(std::move(turns)), caller_(caller), lock_(turns_->gate_) {}
  // Each call must end with finish(), unless a function of the application has thrown.
  ~Turn() {
    if (!lock_.is_held() || lock_.is_barred()) return;
    SYNCLINE_ASSERT(std::uncaught_exceptions() > 0);
    turns_->committer_.call_leader();
  }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

  ReplicaLock& lock() { return lock_; }
  bool is_open() const { return lock_.is_open(); }
  Result<WriteAccess> access() { return lock_.access(); }
  WriteAccess open_access() { return lock_.open_access(); }

  // Calls Notifier::tell(), and releases the lock.
  void finish(Notifier::Room room = Notifier::Room::ignored);
  // Like finish(), and returns `result`, which was computed under the lock.
  template <class T>
  T finish(T result) {
    finish();
    return result;
  }
  // Like finish(), for a call that fails.
  tl::unexpected<Error> fail(const Error& why) {
    finish();
    return tl::unexpected(why);
  }
  // Commits an update, and finishes. Leaves both to a writer that waits for the lock, if any.
  Result<void> finish_update(WriteAccess access, Notifier::Room room = Notifier::Room::needed);

 private:
  std::shared_ptr<Turns> turns_;  // A watcher may destroy the last handle during finish().
  const LinkState* caller_;
  ReplicaLock lock_;
};

}  // namespace syncline
