// Tells watchers of changes in the states of delivery, the work that was set aside, and the need to log in.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/core/callbacks/watch_queue.h"
#include "store/core/commit/committer.h"
#include "sync/delivery.h"

namespace syncline {

class DeliveryWatch {
 public:
  DeliveryWatch(WatchQueue& queue, Committer& committer) : queue_(queue), committer_(committer) {}

  // Says whether something that follows from the states of delivery has changed since the last call.
  using HasChanged = std::function<bool(const WriteAccess&)>;

  // The watcher gets one signal for each state that take() has for it. With `has_changed`, it gets one
  // whenever that returns true instead.
  void add(const WriteAccess& access, std::shared_ptr<Watcher> watcher, HasChanged has_changed);
  void add_for_aside(std::shared_ptr<Watcher> watcher) { of_aside_.push_back(std::move(watcher)); }
  void add_for_login(std::shared_ptr<Watcher> watcher) { of_login_.push_back(std::move(watcher)); }
  void remove(ReplicaLock& lock, const std::shared_ptr<Watcher>& watcher);
  // Finds the states that have changed, and queues calls of watchers.
  void tend(const WriteAccess& access) {
    if (!hearers_.empty()) find_changes(access);
  }
  std::optional<Delivery> take(const Watcher& watcher);
  void notify_aside() const;
  void notify_login() const;

 private:
  struct Hearer {
    std::shared_ptr<Watcher> watcher;
    std::map<std::string, Delivery> untold;  // A slow watcher gets only the newest state of a keyspace.
    HasChanged has_changed;
  };

  void find_changes(const WriteAccess& access);

  WatchQueue& queue_;
  Committer& committer_;
  std::vector<Hearer> hearers_;
  std::map<std::string, Delivery> last_;  // By keyspace.
  std::vector<std::shared_ptr<Watcher>> of_aside_;
  std::vector<std::shared_ptr<Watcher>> of_login_;
};

}  // namespace syncline
