// Finds out whether the voters of an agreed keyspace can decide, and says why not.
//
// Internal to the library and service/.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "crdt/export.h"
#include "store/replica.h"

namespace syncline {

class SYNCLINE_EXPORT VoterReport {
 public:
  // A call that waited in vain counts for this long, unless something is decided sooner.
  static constexpr std::chrono::minutes stall_time{1};

  // What the replica knows about its cluster.
  struct View {
    std::chrono::milliseconds now{0};   // On the monotonic clock.
    std::vector<std::string> stores{};  // That are connected through a hub, sorted.
    bool is_device = false;             // A device sees only its own hubs.
    bool has_link = false;
  };
  enum class Reach : std::uint8_t { connected, away, silent, unknown };

  VoterReport(std::string keyspace, Voting voting, const View& view);

  const std::string& keyspace() const { return keyspace_; }
  const Voting& voting() const { return voting_; }
  // Returns how each of voting().voters is.
  const std::vector<Reach>& reach() const { return reach_; }
  std::size_t count(Reach reach) const;
  bool is_voter() const;
  // Returns false if a majority is known to be missing, or if a call has just waited in vain.
  bool can_decide() const { return has_majority() && !is_stalled_; }
  // Returns whether this store has lost its vote, or whether voters that run without theirs leave no
  // majority.
  bool lacks_votes() const { return has_lost_vote() || (count(Reach::silent) > 0 && !has_majority()); }
  std::vector<Finding> findings() const;

 private:
  bool has_majority() const;
  bool has_lost_vote() const;

  std::string keyspace_;
  Voting voting_;
  std::vector<Reach> reach_;
  bool is_stalled_;
};

}  // namespace syncline
