// Lets the parts that stand on a replica end before it does; see SharedReplica::watch_close().
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "store/core/access/replica_gate.h"
#include "store/core/callbacks/watch_queue.h"

namespace syncline {

class CloseWatch {
 public:
  explicit CloseWatch(ReplicaLog& log) : queue_(log, {}) {}

  CallbackQueue& queue() { return queue_; }
  void add(std::shared_ptr<Watcher> watcher) { watchers_.push_back(std::move(watcher)); }
  void remove(const std::shared_ptr<Watcher>& watcher) { std::erase(watchers_, watcher); }
  // Calls each watcher once, the newest first. Releases the lock meanwhile.
  void tell(ReplicaLock& lock) {
    while (!watchers_.empty()) {
      queue_.add([watcher = std::move(watchers_.back())] { watcher->call(watcher->signal); });
      watchers_.pop_back();
      lock.to_release().mutex()->leave_for([this] { queue_.deliver(); });
    }
  }

 private:
  CallbackQueue queue_;
  std::vector<std::shared_ptr<Watcher>> watchers_;
};

}  // namespace syncline
