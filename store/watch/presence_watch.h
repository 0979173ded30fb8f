// Tells watchers and links what has changed in the engine's beacons. store/watch/presence_calls.cc has the code.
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

namespace syncline {

struct ReplicaState;
struct Watcher;

class PresenceWatch {
 public:
  void add(const std::string& keyspace, std::shared_ptr<Watcher> watcher);
  void remove(const std::string& keyspace, const std::shared_ptr<Watcher>& watcher);
  // Lets the engine tend its beacons. If any have changed, wakes the links and queues calls of watchers.
  void tend(ReplicaState& state);
  // Queues a call of each watcher of this keyspace.
  void notify(ReplicaState& state, std::string_view keyspace) const;

 private:
  std::map<std::string, std::vector<std::shared_ptr<Watcher>>, std::less<>> watchers_;  // By keyspace.
  std::uint64_t revision_seen_ = 0;                                                     // Of the BeaconTable.
};

}  // namespace syncline
