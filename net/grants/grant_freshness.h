// Knows whether a hub may rely on its copy of the grants. Any thread may call it.
//
// A new or restored hub would let a removed creator in. Such a store has a new id as a voter, so the hub
// notes under which id it has caught up. After an ordinary restart, it needs no majority.
#pragma once

#include <atomic>
#include <chrono>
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

  // Notes in the store that it was restored. A program that knows this from an earlier opening calls it.
  SYNCLINE_EXPORT static void note_restore(Replica& replica);

  // Returns whether the store or its links show that this hub isn't the only one.
  static bool knows_other_hubs(Replica& replica);

  State state() const { return state_; }
  // Returns whether the store was restored, and no voter has decided anything since.
  bool is_restored() const { return is_restored_ && state_ != State::current; }
  // Like is_restored(), but also true for a hub that has only loaded the grants from others, which may have
  // been restored. A voter that was moved has its own copy.
  bool may_have_restored_copy() const;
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
  // for the first change, because until then other hubs may turn up with the true grants. After a
  // restore, it pauses the roles.
  Result<void> prepare_change(std::chrono::milliseconds timeout);

 private:
  bool is_alone();
  bool shows_restore();
  void forget_restore();
  std::string own_mark();

  Replica& replica_;
  const ReplicaGrants host_;
  mutable std::mutex naming_;  // Guards `keyspace_`.
  std::string keyspace_;
  std::atomic<bool> knows_hubs_;
  std::atomic<State> state_{State::behind};
  std::atomic<bool> is_restored_{false};
  std::mutex preparing_;
};

}  // namespace syncline::granting
