// Remembers how far this store has sent the rounds of its latest passes.
//
// Running copies of a machine have one node id. So a peer may ask one copy to continue a pass that the other
// one began. The first chunks would then bring the other copy's changes under this store's dots.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "sync/state/local_version.h"

namespace syncline {

class SentRounds {
 public:
  // Beyond this limit, the oldest round is forgotten. Its pass may then have to start again.
  static constexpr std::size_t rounds_max = 256;

  // Notes that the round that began at version `start` was sent up to this leaf.
  void note(const std::string& keyspace, const LocalVersion& start, std::string_view leaf) {
    if (has(keyspace, start, leaf)) return;
    std::erase_if(rounds_,
                  [&](const Round& round) { return round.keyspace == keyspace && round.start == start; });
    if (rounds_.size() == rounds_max) rounds_.erase(rounds_.begin());
    rounds_.push_back({keyspace, start, std::string(leaf)});
  }
  // Returns whether this store has sent such a round at least up to this leaf.
  bool has(const std::string& keyspace, const LocalVersion& start, std::string_view leaf) const {
    return std::any_of(rounds_.begin(), rounds_.end(), [&](const Round& round) {
      return round.keyspace == keyspace && leaf <= round.last_leaf && round.start == start;
    });
  }
  // Forgets all rounds, because their dots may now name other changes.
  void clear() { rounds_.clear(); }

 private:
  struct Round {
    std::string keyspace;
    LocalVersion start;
    std::string last_leaf;
  };

  std::vector<Round> rounds_;
};

}  // namespace syncline
