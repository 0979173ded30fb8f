// What the gossip reports to the code around it. It needs no answer, so a reader of the protocol may skip
// these calls.
//
// Internal to sync/.
#pragma once

#include "sync/pass/staged_pass.h"
#include "wire/message.h"

namespace syncline {

class GossipListener {
 public:
  GossipListener() = default;
  GossipListener(const GossipListener&) = delete;
  GossipListener& operator=(const GossipListener&) = delete;
  virtual ~GossipListener() = default;

  virtual void note_peer_has(const LocalVersion&) {}
  virtual void note_peer_has(const IndexedDot& /*last*/) {}
  virtual void note_push_sent() {}
  virtual void note_delta_received(const IndexedDot& /*last*/) {}
  virtual void note_transfer_merged(const StagedPass&) {}
  // The peer has nothing that we lack, so no transfer is needed.
  virtual void note_nothing_lacking() {}
  // The merge has failed as `denied`, by a check that GossipBorder::screen() had added to the transfer.
  virtual void note_transfer_denied(const Error&) {}
  // A transfer was merged, and what it tells about the peer is noted.
  virtual void note_caught_up() {}
};

}  // namespace syncline
