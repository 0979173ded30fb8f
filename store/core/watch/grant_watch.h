// Tells the watchers of Grants::watch().
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "store/core/access/replica_gate.h"
#include "store/core/callbacks/watch_queue.h"
#include "sync/replica/known_grants.h"

namespace syncline {

class GrantWatch {
 public:
  explicit GrantWatch(WatchQueue& queue) : queue_(queue) {}

  void add(const WriteAccess& access, std::shared_ptr<Watcher> watcher) {
    if (watchers_.empty()) told_ = access.engine().grants().revision();
    watchers_.push_back(std::move(watcher));
  }
  void remove(const std::shared_ptr<Watcher>& watcher) { std::erase(watchers_, watcher); }
  void tend(const WriteAccess& access) {
    if (watchers_.empty()) return;
    const std::uint64_t revision = access.engine().grants().revision();
    if (std::exchange(told_, revision) != revision) queue_.add_hint(watchers_);
  }

 private:
  WatchQueue& queue_;
  std::vector<std::shared_ptr<Watcher>> watchers_;
  std::uint64_t told_ = 0;
};

}  // namespace syncline
