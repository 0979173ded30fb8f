// The devices whose links this hub has ended although they have work for it. The hub either doesn't let them
// in, or failed to store their changes.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "sync/delivery.h"

namespace syncline {

class TurnedAway {
 public:
  using Millis = std::chrono::milliseconds;
  static constexpr std::size_t entries_max = 256;  // Beyond it, the oldest is dropped.
  static constexpr Millis lifetime = std::chrono::minutes(10);

  void add(RefusedWork work, Millis now) {
    remove(work.device, work.node, work.keyspace);
    if (entries_.size() == entries_max) entries_.erase(entries_.begin());
    entries_.emplace_back(std::move(work), now);
  }
  // Removes the entry of a device, also from an earlier run on the same store.
  void remove(std::string_view device, const std::array<std::uint8_t, 16>& node, std::string_view keyspace) {
    std::erase_if(entries_, [&](const auto& entry) {
      const RefusedWork& work = entry.first;
      return work.device == device && work.keyspace == keyspace &&
             std::equal(node.begin(), node.begin() + 8, work.node.begin());
    });
  }
  std::vector<RefusedWork> list(Millis now) const {
    std::vector<RefusedWork> recent;
    for (const auto& [work, time] : entries_)
      if (now - time < lifetime) recent.push_back(work);
    return recent;
  }

 private:
  std::vector<std::pair<RefusedWork, Millis>> entries_;  // Oldest first.
};

}  // namespace syncline
