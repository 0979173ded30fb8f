// Decides which state a keyspace takes from a peer that it doesn't believe, and checks each chunk.
//
//   the state is                 we take it if                                       see
//   that of an adopted device    an operator has said so, once                       guarded_keyspace.cc
//   a writer's own changes       pushes could have brought them, within write rules  own_pass.h
//   a device's copy of our own   it fits our digest                                  device_copies.cc
//
// On a device, it also asks the hub for the leaves that a move past a forbidden change needs.
//
// Internal to sync/.
#pragma once

#include <string>

#include "sync/border/guarded_keyspace.h"
#include "sync/border/own_work_judge.h"
#include "sync/gossip/keyspace_gossip.h"

namespace syncline {

class TransferGuard {
 public:
  using ChunkFate = GossipBorder::ChunkFate;

  TransferGuard(GuardedKeyspace& keyspace, KeyspaceGossip& gossip, const OwnWorkJudge& judge, Intake& intake)
      : link_(keyspace.link),
        intake_(intake),
        keyspace_(keyspace),
        peer_(gossip.peer()),
        receiver_(gossip.receiver()),
        judge_(judge) {}

  // GossipBorder explains these.
  bool wants_leaves() const {
    return can_device_help() ? peer_.has_version() : judge_.wanted_copy() != nullptr;
  }
  bool wants_full_state() const;
  void amend(Want& want, StagedPass& pass) const;
  Result<ChunkFate> screen(const Chunk& chunk, StagedChunk& staged, StagedPass& pass, Time now);
  // `merged` is null if the peer has nothing that we lack.
  void note_ended(const StagedPass* merged);
  // Tells the peer that this write rule forbids its state.
  void refuse_by_rule(const std::string& sentence);

 private:
  Result<ChunkFate> screen_own_pass(const StagedChunk& staged, const StagedPass& pass, Time now) const;
  Result<ChunkFate> check_rules(const StagedChunk& staged, StagedPass& pass, bool is_closing);

  // ---- repairs by a device (device_copies.cc) ----
  bool can_device_help() const;
  ChunkFate screen_device_copy(const Chunk& chunk, StagedChunk& staged, StagedPass& pass, Time now);
  bool keep_lost_leaves(StagedChunk& staged, StagedPass& pass) const;

  LinkContext& link_;
  Intake& intake_;
  GuardedKeyspace& keyspace_;
  const PeerKnowledge& peer_;
  PassReceiver& receiver_;
  const OwnWorkJudge& judge_;
};

}  // namespace syncline
