// The only way to a replica's engine. The gate hands out the lock, and the lock hands out accesses.
//
// A signature shows what a function does with the lock. With `const WriteAccess&`, it keeps the lock. With
// `WriteAccess` or `ReplicaLock&`, it may release the lock, and then anything may change: a keyspace may be
// dropped, and the replica may be closed.
//
// Internal to store/.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

#include "crdt/error.h"
#include "store/core/access/after_lock.h"
#include "store/core/access/replica_mutex.h"
#include "store/core/access/timekeeper.h"
#include "store/system/forks.h"
#include "sync/engine.h"

namespace syncline {

Error closed_error();
// Returns the error for a call that ReplicaGate::is_inside() forbids.
Error inside_error();

class ReplicaLock;
class WriteAccess;

class ReplicaGate {
 public:
  explicit ReplicaGate(const Timekeeper& keeper) : keeper_(keeper) {}

  // Call it before a second thread knows the replica.
  void open(std::unique_ptr<Engine> engine) {
    engine_ = std::move(engine);
    state_ = State::open;
  }
  // Destroys the engine, and wakes the threads that wait for a change.
  void close(WriteAccess access);

  // Takes the lock. If is_barred(), the result shows a closed replica instead.
  ReplicaLock lock();
  // Returns whether this thread is running a function that the replica called under the lock.
  bool is_inside() const { return mutex_.is_inside(); }
  // Returns whether this is a forked child. There, any lock may be held for ever, and the files are the
  // parent's.
  bool is_inherited() const { return process_.is_inherited(); }
  // Returns whether this thread can't take the lock.
  bool is_barred() const { return is_inside() || is_inherited(); }
  bool is_closed() const { return state_ != State::open; }
  // Returns the error for a call that finds the gate barred or closed.
  Error refusal() const;
  // Runs `work` now. If is_inside(), runs it when this thread's call on the replica ends.
  void after_lock(std::function<void()> work);
  // Like after_lock(), for an object whose destructor takes the lock. A forked child never destroys it.
  void destroy_after_lock(std::shared_ptr<void> object);
  // Like WriteAccess::inside(), for a caller that has the lock but no access.
  [[nodiscard]] Inside inside() { return Inside(mutex_); }
  // Reads the replica's clock. The app's own clock needs the lock, like its other functions.
  Time now();

 private:
  friend class LockedRead;
  friend class LongWrite;
  friend class ReadAccess;
  friend class ReplicaLock;
  friend class SharedRead;
  friend class WriteAccess;

  // unopened -> open -> closed. A Replica that was moved from has an unopened gate.
  enum class State { unopened, open, closed };

  // Notes a call that is barred, and returns a lock for it that guards nothing.
  [[gnu::cold]] std::unique_ptr<FairLock> turn_away();

  const Timekeeper& keeper_;
  const os::ProcessMark process_;
  std::atomic<State> state_ = State::unopened;
  AfterLock after_lock_;
  ReplicaMutex mutex_;
  std::unique_ptr<Engine> engine_;  // Null while the gate is closed.
};

// Holds the lock of a replica that may be closed. If it is_barred(), touch none of the replica's parts.
class ReplicaLock {
 public:
  explicit ReplicaLock(ReplicaGate& gate);
  ~ReplicaLock();
  ReplicaLock(const ReplicaLock&) = delete;
  ReplicaLock& operator=(const ReplicaLock&) = delete;

  bool is_held() const { return lock_.owns_lock(); }
  bool is_open() const { return !is_barred() && gate_.engine_ != nullptr; }
  bool is_barred() const { return stand_in_ != nullptr; }
  // Returns why is_open() is false.
  Error refusal() const { return gate_.refusal(); }
  // Fails with refusal().
  Result<WriteAccess> access();
  // Like access(), for a caller that knows that the replica is open.
  WriteAccess open_access();

  // Wakes the threads in wait_for_change().
  void notify_change() { gate_.mutex_.notify_change(); }

  // ---- each of these ends all accesses so far ----
  // Releases the lock until notify_change() is called. Returns false if `deadline` came first.
  bool wait_for_change(ReplicaSignal::Deadline deadline) {
    return gate_.mutex_.wait_for_change(to_release(), deadline);
  }
  // Returns the bare lock, for a function that releases it.
  ReplicaMutex::Lock& to_release() {
    ++period_;
    return lock_;
  }

 private:
  friend class LongWrite;
  friend class ReadAccess;
  friend class WriteAccess;

  ReplicaGate& gate_;
  const std::unique_ptr<FairLock> stand_in_;
  ReplicaMutex::Lock lock_;
  std::size_t period_ = 0;  // Changes whenever the lock may be released.
};

// Proves that the replica is open, and that this thread has kept the lock since it got the access. A wait
// consumes it. To use an access from before a wait ends the process.
class WriteAccess {
 public:
  WriteAccess(WriteAccess&& other) noexcept : lock_(other.lock_), period_(other.period_--) {}
  WriteAccess& operator=(WriteAccess&&) = delete;
  WriteAccess(const WriteAccess&) = delete;
  WriteAccess& operator=(const WriteAccess&) = delete;

  // Returns false after a move, and if the lock may have been released since this access began.
  bool is_current() const { return period_ == lock_->period_; }
  Engine& engine() const {
    SYNCLINE_ASSERT(is_current());
    return *lock_->gate_.engine_;
  }
  Time now() const { return lock_->gate_.keeper_.now(); }
  // Returns now().wall, and reads no other clock.
  std::chrono::milliseconds wall_time() const { return lock_->gate_.keeper_.wall_time(); }
  // Keep the result while a function of the application runs.
  [[nodiscard]] Inside inside() const { return Inside(lock_->gate_.mutex_); }

  // Ends all accesses so far, even if no wait follows. So each test finds a stale one, without a race.
  ReplicaLock& give_up() && {
    SYNCLINE_ASSERT(is_current());
    ++lock_->period_;
    return *lock_;
  }

 private:
  friend class LongWrite;
  friend class ReadAccess;
  friend class ReplicaLock;

  explicit WriteAccess(ReplicaLock& lock) : lock_(&lock), period_(lock.period_) {}

  ReplicaLock* lock_;
  std::size_t period_;
};

// Exists while the app writes an update. The writer then pauses for readers, but not for functions of the
// app.
class LongWrite {
 public:
  explicit LongWrite(const WriteAccess& access)
      : pausing_(access.lock_->gate_.mutex_.base(), FairLock::app_function) {}

 private:
  FairLock::Pausing pausing_;
};

inline ReplicaLock ReplicaGate::lock() { return ReplicaLock(*this); }

inline Result<WriteAccess> ReplicaLock::access() {
  if (!is_open()) return tl::unexpected(refusal());
  return open_access();
}

inline WriteAccess ReplicaLock::open_access() {
  SYNCLINE_ASSERT(is_held() && is_open());
  return WriteAccess(*this);
}

}  // namespace syncline
