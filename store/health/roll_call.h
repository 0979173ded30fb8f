// Asks all linked hubs what they have, and catches up with them. Afterwards, a sweep knows each renewal that
// they had when the call began, and what their clocks showed then.
//
// An open link proves neither. It may be dead, or this process may have been frozen for hours.
//
// Internal to the library. Look at it under the replica's lock. It may end anywhere.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "store/health/sync_point.h"
#include "store/links/questions.h"

namespace syncline {

class RollCall {
 public:
  // The answers for one keyspace. Linked hubs that don't hold it count for nothing.
  struct Turnout {
    std::size_t answered = 0;                    // Other hubs.
    std::size_t silent = 0;                      // The other hubs that this one has met.
    bool has_ephemeral = false;                  // An ephemeral hub has answered.
    std::chrono::milliseconds slowest_clock{0};  // Of this hub and those that have answered.

    bool has_majority() const { return answered + 1 > silent; }
    bool has_half() const { return answered + 1 >= silent; }
  };
  using Turnouts = std::map<std::string, Turnout>;

  // The first look begins the call.
  explicit RollCall(std::set<std::string, std::less<>> keyspaces) : keyspaces_(std::move(keyspaces)) {}

  // Returns nothing while a hub that was asked is linked and hasn't been caught up with. Returns no turnout
  // without a transport, or before the first sync. May give links work, so wake them afterwards.
  std::optional<Turnouts> look(const SyncPoint::Facts& facts, Time now);

 private:
  // After this time, a hub that is stuck counts as silent.
  static constexpr std::chrono::minutes patience{1};

  static Turnout turnout_of(const std::string& keyspace, const std::vector<const Session*>& hubs,
                            const Transports& transports, Time began);

  std::set<std::string, std::less<>> keyspaces_;
  std::optional<Time> began_;
  QuestionTable<> hubs_;  // Those that were linked at the first look.
};

}  // namespace syncline
