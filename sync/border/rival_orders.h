// Keeps two orders apart, after an agreed keyspace was founded twice.
//
// All changes of an order have one actor. So a peer follows a rival order if its version has another such
// actor than ours. Then the link carries no changes of that keyspace and none of its votes. It goes on
// carrying all other keyspaces.
//
// Internal to sync/.
#pragma once

#include "sync/border/guarded_keyspace.h"
#include "sync/gossip/peer_knowledge.h"

namespace syncline {

class RivalOrders {
 public:
  // The other keyspaces of the link. Votes have a keyspace of their own, which must ask the agreed one.
  class Siblings {
   public:
    // Returns whether the peer follows another order of this agreed keyspace, which may be null.
    virtual bool has_rival(const OpenKeyspace* agreed) const = 0;

   protected:
    ~Siblings() = default;
  };

  RivalOrders(const GuardedKeyspace& keyspace, const PeerKnowledge& peer, const Siblings& siblings)
      : keyspace_(keyspace), peer_(peer), siblings_(siblings) {}

  // Returns whether the peer's version in this very keyspace has the actor of a rival order.
  static bool is_in_version(const GuardedKeyspace& keyspace, const PeerKnowledge& peer);
  // Call it only for an agreed keyspace, or for its votes.
  bool has_rival() const;
  // Tells the application once, unless one side will give up its order by itself.
  void report();

 private:
  bool is_fault() const;

  const GuardedKeyspace& keyspace_;
  const PeerKnowledge& peer_;
  const Siblings& siblings_;
  bool is_reported_ = false;
};

}  // namespace syncline
