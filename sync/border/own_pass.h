// An own pass brings a hub the changes of a device that may only write, and whose log no longer has them.
//
// The device offers it, and the hub promises to ask for it (link_obstacles.h). The hub accepts only what
// pushes could have brought: new dots of the device's name, and removals. No dot gets another actor, so
// nothing counts twice if an acknowledgement is lost or a backup of the device returns.
//
// Internal to sync/.
#pragma once

#include <cstdint>

#include "sync/border/guarded_keyspace.h"
#include "sync/gossip/peer_knowledge.h"
#include "sync/pass/staged_pass.h"

namespace syncline {

// Answers the peer's offer, if it has made one. Returns whether this hub takes an own pass now.
bool answer_own_pass(const GuardedKeyspace& keyspace, const PeerKnowledge& peer, Time now);

enum class OwnChunk : std::uint8_t {
  fits,
  untimely,  // It brings nothing new, or what the hub can't take now, such as changes of other names.
  forged,    // It gives a dot of another name a second value or leaf.
};

// Checks a chunk before it joins the pass. Fails if the keyspace's leaves can't be read.
Result<OwnChunk> check_own_chunk(const GuardedKeyspace& keyspace, const StagedPass& pass,
                                 const StagedChunk& chunk, Time now);

}  // namespace syncline
