// Members are the replicas that count for stability: data is stable when all of them have it.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "../crdt/dot.h"
#include "../sync/member_share.h"

namespace syncline {

// One entry of the list of members. See Replica::add_member().
struct Member {
  std::string id{};     // Replica::member_id() of its store.
  std::string label{};  // For people.
  // The ids under which this store writes, as it says itself. Empty until the store has learned that it is on
  // the list. After a crash or a restore, a new id replaces the old one. If there are several, copies of the
  // store are in use, and all of them must acknowledge.
  std::vector<ActorId> incarnations{};
  bool self = false;
  // The keyspaces for which it counts, as it says itself: all, unless ReplicaOptions::hold has prefixes
  // there.
  MemberShare share{};
};

// How many members, or how many hubs, must have a change; see Keyspace::confirm().
class Quorum {
 public:
  static constexpr Quorum members(std::size_t count) { return {count, 0}; }
  static constexpr Quorum majority() { return {1, 2}; }
  static constexpr Quorum all() { return {0, 1}; }
  // Needs no members: any hubs count, also ephemeral ones. The replica that waits never counts itself, so one
  // hub is enough for a change to outlast that replica. `count` must be from 1 to `hubs_max`.
  static constexpr Quorum hubs(std::size_t count) { return {count, of_hubs}; }
  static constexpr std::size_t hubs_max = 1'024;

  constexpr bool counts_hubs() const { return share_ == of_hubs; }
  // Returns how many that is out of `members`.
  constexpr std::size_t of(std::size_t members) const {
    return fixed_ + (share_ == 0 || counts_hubs() ? 0 : members / share_);
  }

 private:
  static constexpr std::size_t of_hubs = SIZE_MAX;  // A value of `share_`.

  constexpr Quorum(std::size_t fixed, std::size_t share) : fixed_(fixed), share_(share) {}
  std::size_t fixed_;
  std::size_t share_;  // One in so many members, in addition to `fixed_`. 0 for none.
};

// The result of Keyspace::confirm(). With Quorum::hubs(), it counts the other hubs that this replica knows
// of.
struct Reached {
  std::size_t held_by = 0;  // Members that have the version on disk.
  std::size_t of = 0;       // Members that count for the keyspace.
};

// How far a keyspace is stable. See Keyspace::stability().
struct StabilityReport {
  std::size_t members = 0;               // That count for it. With 0, stability is unknown.
  std::vector<std::string> waiting_for;  // Ids of members that haven't acknowledged yet.
  // How long the oldest data that isn't stable has been on this disk; zero if all of it is stable. Empty
  // until all members of this list have acknowledged once.
  std::optional<std::chrono::milliseconds> age;
};

// The result of Keyspace::collect().
struct Collected {
  std::size_t leaves = 0;  // Leaves whose markers were removed.
  bool finished = false;   // The last leaf was reached. The next call starts at the first one.
};

}  // namespace syncline
