// Tells watchers and links what has changed in the engine's beacons.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "store/core/access/replica_gate.h"
#include "store/core/callbacks/watch_queue.h"
#include "store/core/links/links.h"

namespace syncline {

class PresenceWatch {
 public:
  PresenceWatch(WatchQueue& queue, Links& links) : queue_(queue), links_(links) {}

  void add(const std::string& keyspace, std::shared_ptr<Watcher> watcher);
  void remove(const std::string& keyspace, const std::shared_ptr<Watcher>& watcher);
  // Lets the engine tend its beacons. If any have changed, wakes the links and queues calls of watchers.
  void tend(const WriteAccess& access);
  // Queues a call of each watcher of this keyspace.
  void notify(std::string_view keyspace) const;

 private:
  WatchQueue& queue_;
  Links& links_;
  std::map<std::string, std::vector<std::shared_ptr<Watcher>>, std::less<>> watchers_;  // By keyspace.
  std::uint64_t revision_seen_ = 0;                                                     // Of the BeaconTable.
};

}  // namespace syncline
