// Tells a link that there is work, by calling its `wake`: without the replica's lock, and never on two
// threads at once.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <functional>
#include <thread>
#include <utility>

#include "store/core/access/replica_log.h"
#include "store/core/access/replica_mutex.h"

namespace syncline {

class Waker {
 public:
  explicit Waker(std::function<void()> wake) : wake_(std::move(wake)) {}

  // Calls `wake`, unless the link knows of work already. Releases the lock meanwhile. If `wake` is running,
  // the thread that runs it calls it once more.
  void call(ReplicaMutex::Lock& lock, ReplicaLog& log);
  // The link found no more work, so it must be told of new work.
  void rest() { knows_ = false; }
  // Makes sure that `wake` isn't called again.
  void cancel() { ended_ = true; }
  // Makes sure that `wake` isn't running and won't run. Doesn't wait on the thread that runs it.
  void end(ReplicaMutex::Lock& lock);

 private:
  // idle -> running -> idle. call() meanwhile: running -> run_again -> running.
  enum class State { idle, running, run_again };

  std::function<void()> wake_;
  State state_ = State::idle;
  std::thread::id thread_;  // The thread that runs `wake`, unless idle.
  bool knows_ = false;      // call() came after the last rest().
  bool ended_ = false;
  ReplicaSignal returned_;  // `wake` has returned.
};

}  // namespace syncline
