// Which leaves the watchers of one keyspace need to hear of.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>

#include "crdt/leaf_key.h"
#include "sync/prefix_map.h"

namespace syncline {

class WatchedLeaves {
 public:
  // Adds a watcher of the keys with this prefix, which needs at most `leaves_max` leaves of one change.
  void add(std::string_view prefix, std::size_t leaves_max) {
    ++watchers_[escaped(prefix)];
    limits_.insert(leaves_max);
  }
  // Takes back one add() with these arguments.
  void remove(std::string_view prefix, std::size_t leaves_max) {
    if (const auto found = watchers_.find(escaped(prefix)); --found->second == 0) watchers_.erase(found);
    limits_.erase(limits_.find(leaves_max));
  }

  bool has(std::string_view leaf) const {
    return any_prefix_of(watchers_, leaf, [](std::size_t) { return true; });
  }
  // Returns beyond how many leaves of one change no watcher needs them.
  std::size_t leaves_max() const { return limits_.empty() ? 0 : *limits_.rbegin(); }

 private:
  static std::string escaped(std::string_view prefix) {
    std::string start;
    append_escaped_prefix(start, prefix);
    return start;
  }

  PrefixMap<std::size_t> watchers_;  // How many there are, by what their leaves start with.
  std::multiset<std::size_t> limits_;
};

}  // namespace syncline
