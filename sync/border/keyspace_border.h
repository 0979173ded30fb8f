// What changes in the gossip of one keyspace if one end isn't trusted. It encloses a KeyspaceGossip, and
// answers its questions (sync/gossip/border.h). Each part uses only those above it:
//
//   GuardedKeyspace  what each end may do, and what a device may see
//   RivalOrders      closes the link to a peer that follows another order of an agreed keyspace
//   OwnWorkJudge     holds back a device's changes that the hub's write rules forbid
//   Uplink           gets a device's changes to its hub
//   TransferGuard    checks state that an untrusted peer brings
//   DeliveryCheck    finds out why a device's changes don't arrive
//
// Links between hubs have a border, too, because a hub may have been a device before. Internal to sync/.
#pragma once

#include <chrono>
#include <optional>

#include "sync/border/delivery_check.h"
#include "sync/border/guarded_keyspace.h"
#include "sync/border/own_work_judge.h"
#include "sync/border/rival_orders.h"
#include "sync/border/transfer_guard.h"
#include "sync/border/uplink.h"
#include "sync/gossip/keyspace_gossip.h"

namespace syncline {

class KeyspaceBorder final : public GossipBorder, public GossipListener {
 public:
  using Millis = std::chrono::milliseconds;

  // `kept` and `cuts` are for the gossip.
  KeyspaceBorder(LinkContext& link, const RivalOrders::Siblings& siblings, OpenKeyspace& state,
                 const KeyspaceTerms& terms, ByteReader& kept, CutTalk::Kept cuts, EngineParts& parts);

  const GuardedKeyspace& keyspace() const { return keyspace_; }
  KeyspaceGossip& gossip() { return gossip_; }
  const DeliveryCheck& delivery() const { return delivery_; }
  // Returns whether the peer, a hub, still lacks a change that it got and didn't accept.
  bool is_stuck() const { return uplink_.is_stuck(); }
  // Returns whether the link carries no changes of this keyspace, because the peer follows a rival order.
  bool is_apart() const { return keyspace_.has_order && rivals_.has_rival(); }

  // ---- the border's own turns, around those of the gossip ----
  void after_begin_equal();
  void after_unpack() { delivery_.resume(); }
  void after_status(const Status& status, Time now);
  void after_equal_tick(Time now);
  void after_want();
  void before_sending(Time now);
  // Judges new changes, and updates the link's obstacles. Call it after each change.
  void refresh();
  // Returns when to call handle_due() and KeyspaceGossip::evaluate() if nothing happens before.
  Millis due() const;
  void handle_due(Time now);

  // ---- the gossip's questions ----
  std::string_view why_closed() const override;
  bool takes_state() const override { return keyspace_.takes_passes(); }
  bool takes_state_of(const ActorId& actor) const override;
  bool is_in_doubt() const override;
  bool is_quiet() const override;

  std::uint64_t shown_end(std::uint64_t end, Time now) override;
  bool may_send(const LogEntry& entry) const override { return uplink_.may_send(entry); }
  Turn turn_of(const Outgoing& delta, Time now) override { return uplink_.turn_of(delta, now); }
  bool may_send_state() const override { return judge_.lets_all_out(); }

  Result<void> check(const ChangeView& delta, const IndexedDot& first) override;
  bool admits(const ChangeView& delta, const IndexedDot& first, Time now) override;
  bool charge_for(const IndexedDot& first, Time now) override;

  bool review(Time now) override;
  bool wants_leaves() const override { return transfers_.wants_leaves(); }
  bool wants_full_state() const override { return transfers_.wants_full_state(); }
  void amend(Want& want, StagedPass& pass) override { transfers_.amend(want, pass); }
  Result<ChunkFate> screen(const Chunk& chunk, StagedChunk& staged, StagedPass& pass, Time now) override {
    return transfers_.screen(chunk, staged, pass, now);
  }

  void before_merge(const ChangeView* delta) override;
  Result<void> after_merge(Time now) override;

  // ---- the gossip's news ----
  void note_peer_has(const LocalVersion& version) override { keyspace_.note_on_hub(version); }
  void note_peer_has(const IndexedDot& last) override { keyspace_.note_on_hub(last); }
  void note_push_sent() override;
  void note_delta_received(const IndexedDot& last) override;
  void note_transfer_merged(const StagedPass& merged) override { transfers_.note_ended(&merged); }
  void note_nothing_lacking() override { transfers_.note_ended(nullptr); }
  void note_transfer_denied(const Error& error) override { transfers_.refuse_by_rule(error.detail); }
  void note_caught_up() override { delivery_.handle_merged_pass(); }

 private:
  bool gives_pass() const { return !gossip_.sender().is_idle(); }
  bool rests_after_failures(Time now) const;
  bool has_stray_mark(const ChangeView& delta) const;

  LinkContext& link_;
  OwnActors& own_;
  const Doubts& doubts_;

  GuardedKeyspace keyspace_;
  KeyspaceGossip gossip_;
  RivalOrders rivals_;
  OwnWorkJudge judge_;
  Uplink uplink_;
  TransferGuard transfers_;
  DeliveryCheck delivery_;

  bool is_over_quota_ = false;                // The quota has refused the delta that is being received.
  std::optional<LocalVersion> before_marks_;  // Our version before a merge that may bring stray loss marks.
};

}  // namespace syncline
