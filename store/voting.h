// What a replica knows about the voters of an agreed keyspace; see Replica::voting().
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "../crdt/dot.h"

namespace syncline {

struct Voter {
  enum class State {
    self,      // It is this replica.
    linked,    // It runs, and has a link to this replica.
    unlinked,  // It has no link to this replica. It may still be reached through a hub.
    silent,    // Its store is linked, but doesn't vote: it was restored or copied, or its disk is full.
    unknown,   // It hasn't said where it runs.
  };
  ActorId id{};
  State state = State::unknown;
  std::string store{};  // As Replica::member_id() returns it there. Empty if the state is `unknown`.
};

struct Voting {
  std::vector<Voter>
      voters{};  // Empty if the keyspace isn't here yet, or if a system outside keeps its order.
  // The voter that this store was, before it lost the proof that it has all its votes; see Replica::vouch().
  std::optional<ActorId> lost_vote{};
  // When a call on this replica last waited in vain, on the monotonic clock of Replica::now(). Empty if
  // something was decided since.
  std::optional<std::chrono::milliseconds> undecided_at{};
  bool is_founded_twice = false;  // A linked peer follows another order; see Replica::rejoin().
};

}  // namespace syncline
