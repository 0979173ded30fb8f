// Gets a device's own changes to one hub, in one keyspace.
//
// A hub asks no device for state, so anti-entropy doesn't repair a lost push in this direction. Instead, the
// device watches what the hub lacks. It pushes that again (redelivery.h), or offers a state transfer of only
// its own changes (own_pass.h), or names the obstacle.
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "sync/border/guarded_keyspace.h"
#include "sync/border/own_work_judge.h"
#include "sync/border/redelivery.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/gossip/keyspace_gossip.h"

namespace syncline {

class Uplink {
 public:
  using Millis = std::chrono::milliseconds;

  Uplink(GuardedKeyspace& keyspace, KeyspaceGossip& gossip, const OwnWorkJudge& judge,
         DeliveryTracker& delivery)
      : link_(keyspace.link),
        delivery_(delivery),
        keyspace_(keyspace),
        peer_(gossip.peer()),
        status_(gossip.status()),
        gate_(gossip.gate()),
        pusher_(gossip.pusher()),
        judge_(judge) {}

  // ---- for the pusher; see GossipBorder ----
  bool may_send(const LogEntry& entry) const;
  GossipBorder::Turn turn_of(const GossipBorder::Outgoing& delta, Time now);

  // ---- what the hub lacks ----
  // Does what is due, and looks whether another hub takes the changes. Also call it at each tick: no other
  // link wakes this one.
  void handle_due(Time now);
  // Notes which of our changes the hub has, and sends those again that it doesn't get in another way.
  void tend_deliveries(Time now);
  // Call it when the hub has answered a numbered question. A reserve hub that believes this device then
  // learns what it lacks, and fetches that unless the active hub passes it on within `pass_grace`.
  void show_awaited_changes();
  // Returns why the hub doesn't take the own changes that it lacks, although this replica may write.
  std::optional<Obstacle> obstacle() const;
  // Returns whether the peer is the reserve hub of this device, and no hub has the device's newest change.
  // Then the active hub may stand still, so the reserve hub gets the change after `pass_grace`.
  bool must_help() const;
  // Returns when to call handle_due() if nothing happens before.
  Millis due() const;
  // Returns whether the hub still lacks a change that it got and didn't accept.
  bool is_stuck() const { return redelivery_.is_stuck(); }

 private:
  // Something that the hub lacks and that no push can bring.
  struct Gap {
    Obstacle obstacle;
    Millis ask_at{};  // Until then, another hub may fill the gap. Agenda::never if no question is planned.
    std::uint64_t question = 0;
  };

  bool prefers_pass() const;
  bool has_seed_to_push() const;
  bool leaves_to_active_hub() const;
  bool awaits_pass(Time now);
  void redeliver(std::optional<std::uint64_t> lacking, Time now);
  Millis patience_for(std::optional<std::uint64_t> lacking, bool was_sent) const;
  void look_at_other_hubs(Time now);
  std::optional<Obstacle> find_gap() const;
  void watch_gap(Time now);
  void report_refusal(std::uint64_t place, Obstacle obstacle);

  LinkContext& link_;
  DeliveryTracker& delivery_;
  GuardedKeyspace& keyspace_;
  const PeerKnowledge& peer_;
  StatusSender& status_;
  const OwnWorkGate& gate_;
  Pusher& pusher_;
  const OwnWorkJudge& judge_;

  Redelivery redelivery_;
  std::uint64_t question_ = 0;  // The last one that `redelivery_` has asked for.
  std::optional<Gap> gap_;
  bool has_pushed_large_ = false;
  // When a large change stops waiting for the hub's promise of a pass.
  Millis push_large_at_ = Agenda::never;
  std::optional<Millis> unserved_since_;  // Since then, no look has found an active hub that takes changes.
  bool is_last_resort_ = false;           // That had lasted for a tick at the last look.
  Millis checked_ = Millis::min();        // The time of the last handle_due().
};

}  // namespace syncline
