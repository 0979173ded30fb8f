// Decides when a replica collects by itself, and in which keyspace: see ReplicaOptions::collect_leaves.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>

namespace syncline {

class CollectingSchedule {
 public:
  // With zero, the replica never collects by itself.
  explicit CollectingSchedule(std::size_t leaves_per_second) : leaves_(leaves_per_second) {}

  // Returns how many leaves to check now: none until a second has passed since the last time.
  std::size_t due(std::chrono::milliseconds now) {
    if (leaves_ == 0 || now < next_at_) return 0;
    next_at_ = now + std::chrono::seconds(1);
    return leaves_;
  }
  // Returns the entry of `keyspaces` after the last one, in a circle. Returns the end if there are none.
  template <class Map>
  typename Map::iterator next(Map& keyspaces) {
    auto found = keyspaces.upper_bound(last_);
    if (found == keyspaces.end()) found = keyspaces.begin();
    if (found != keyspaces.end()) last_ = found->first;
    return found;
  }

 private:
  std::size_t leaves_;
  std::chrono::milliseconds next_at_{0};
  std::string last_;  // The keyspace that was checked last.
};

}  // namespace syncline
