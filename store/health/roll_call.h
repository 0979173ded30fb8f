// Asks all linked hubs what they have, and catches up with them. Afterwards, a sweep knows each renewal that
// they had when the call began, and what their clocks showed then.
//
// An open link proves neither. It may be dead, or this process may have been frozen for hours.
//
// In a cluster with relays, only those call. Each also asks the other relays to call their followers; see
// RollAnswers.
//
// Internal to the library. Look at it under the replica's lock. It may end anywhere.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "store/core/links/questions.h"
#include "store/health/sync_point.h"
#include "sync/link/relay_message.h"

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
  // without a transport, before the first sync, or on a follower. May give links work, so wake them
  // afterwards.
  std::optional<Turnouts> look(const SyncPoint::Facts& facts, Time now);

 private:
  // After this time, a hub that is stuck counts as silent.
  static constexpr std::chrono::minutes patience{1};

  struct Hub : AskedPeer {
    std::uint64_t call = 0;  // The number under which this relay was asked for a tally, or 0.
    std::optional<RelayTally> tally{};

    void begin(Links& links);
    // Returns whether the tally is still to come.
    bool await_tally();
  };

  static Turnout turnout_of(const std::string& keyspace, const std::vector<const Hub*>& hubs,
                            const Transports& transports, Time began);

  std::set<std::string, std::less<>> keyspaces_;
  std::optional<Time> began_;
  QuestionTable<Hub> hubs_;  // Those that were linked at the first look.
};

}  // namespace syncline
