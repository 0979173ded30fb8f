// Knows whether a hub may rely on its copy of the grants. Any thread may call it.
//
// A new or restored hub would let a removed creator in. Such a store has a new id as a voter, so the hub
// notes under which id it has caught up. After an ordinary restart, it needs no majority.
#pragma once

#include <atomic>
#include <mutex>
#include <string>

#include "store/grants/replica_grants.h"
#include "store/replica.h"

namespace syncline::granting {

class GrantFreshness {
 public:
  // alone -> behind -> current, or alone -> current. A drop of the keyspace leads back.
  enum class State {
    alone,    // It knows no other hub, so there is nothing to catch up with.
    behind,   // It serves the keyspaces with roles to no user.
    current,  // It has caught up once.
  };

  // `joins` says that the hub was told of other hubs.
  GrantFreshness(Replica& replica, std::string keyspace, bool joins);

  State state() const { return state_; }
  // Returns the generation of the grants that is in use.
  std::string keyspace() const;
  // Begins again with another generation.
  void move_to(std::string generation);
  // Finds the state, without asking a peer.
  void review();
  // Notes that the voters have just decided a request of this hub.
  void note_decided();
  void note_dropped() { state_ = State::behind; }
  // Makes a lone hub the voter: founds the keyspace, or takes the vote that a restore has cost. This waits
  // for the first change, because until then other hubs may turn up with the true grants.
  Result<void> prepare_change();

 private:
  bool is_alone();
  std::string own_mark();

  Replica& replica_;
  const ReplicaGrants host_;
  mutable std::mutex naming_;  // Guards `keyspace_`.
  std::string keyspace_;
  std::atomic<bool> knows_hubs_;
  std::atomic<State> state_{State::behind};
  std::mutex preparing_;
};

}  // namespace syncline::granting
