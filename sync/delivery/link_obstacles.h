// The obstacles on one link between a device and a hub, by keyspace.
//
//            on the hub                              on the device
//   found    why it doesn't take the peer's changes  why this hub doesn't take its changes
//   said     what the device can't see for itself    why none of its hubs takes them
//   heard    what the device has said                what the hub has said
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sync/delivery.h"

namespace syncline {

class LinkObstacles {
 public:
  struct Entry {
    std::optional<Obstacle> found;
    std::optional<Obstacle> said;
    std::optional<Obstacle> heard;

    bool empty() const { return !found && !said && !heard; }
  };

  Entry of(std::string_view keyspace) const {
    const auto entry = entries_.find(keyspace);
    return entry == entries_.end() ? Entry() : entry->second;
  }
  const std::map<std::string, Entry, std::less<>>& all() const { return entries_; }

  // Return whether this is news.
  bool set_found(const std::string& keyspace, std::optional<Obstacle> obstacle) {
    return set(keyspace, &Entry::found, obstacle);
  }
  bool set_heard(const std::string& keyspace, std::optional<Obstacle> obstacle) {
    return set(keyspace, &Entry::heard, obstacle);
  }
  // Plans to tell the peer, if this is news.
  void say(const std::string& keyspace, std::optional<Obstacle> obstacle) {
    if (set(keyspace, &Entry::said, obstacle)) unsent_.insert(keyspace);
  }
  // Forgets a keyspace that one side has withdrawn. The peer does so, too.
  void forget(const std::string& keyspace) {
    entries_.erase(keyspace);
    unsent_.erase(keyspace);
  }

  // Returns what to send next, in about so many bytes.
  std::vector<Keyspaces::Refusal> take_unsent(std::size_t bytes_max) {
    constexpr std::size_t entry_bytes = 24;  // The most that an entry takes besides its name.
    std::vector<Keyspaces::Refusal> refusals;
    for (std::size_t bytes = 0; !unsent_.empty() && bytes < bytes_max; unsent_.erase(unsent_.begin())) {
      const std::string& name = *unsent_.begin();
      refusals.push_back({name, number_of(of(name).said)});
      bytes += name.size() + entry_bytes;
    }
    return refusals;
  }

 private:
  bool set(const std::string& keyspace, std::optional<Obstacle> Entry::*field,
           std::optional<Obstacle> obstacle) {
    if (of(keyspace).*field == obstacle) return false;
    Entry& entry = entries_[keyspace];
    entry.*field = obstacle;
    if (entry.empty()) entries_.erase(keyspace);
    return true;
  }

  std::map<std::string, Entry, std::less<>> entries_;  // Only of keyspaces on the device's list.
  std::set<std::string> unsent_;
};

}  // namespace syncline
