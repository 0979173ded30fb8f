// Finds out whether a device's changes reach its hub in one shared keyspace. Both ends of a link have one.
//
// It takes no silence for a refusal, because the link may be slow. An obstacle needs the hub's word, or an
// answer that left the hub after the change had arrived there.
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <optional>

#include "sync/border/guarded_keyspace.h"
#include "sync/border/uplink.h"
#include "sync/delivery.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/delivery/turned_away.h"
#include "sync/gossip/own_work_gate.h"
#include "sync/gossip/peer_knowledge.h"

namespace syncline {

class KnownGrants;

class DeliveryCheck {
 public:
  DeliveryCheck(GuardedKeyspace& keyspace, const PeerKnowledge& peer, const OwnWorkGate& gate,
                const Uplink& uplink, DeliveryTracker& delivery, TurnedAway& turned_away,
                const KnownGrants& grants)
      : link_(keyspace.link),
        delivery_(delivery),
        turned_away_(turned_away),
        keyspace_(keyspace),
        peer_(peer),
        gate_(gate),
        uplink_(uplink),
        grants_(grants) {}

  // Continues in a keyspace that was at rest.
  void resume() { has_compared_ = true; }
  // Tells the desk and the link's obstacles what is known now. Call it after each change.
  void refresh();

  // ---- on a device ----
  // Returns whether the hub's version says which of our changes it has.
  bool has_compared() const { return has_compared_; }
  void handle_merged_pass();
  // Looks for a change of another writer that the hub lacks, and that this device may not pass on.
  void look_for_loss(Time now);
  // Returns whether the hub has lacked such a change for too long to be getting it from another hub.
  bool has_hub_lost_data() const { return is_old_loss_ || (loss_ && loss_->certain_at == Agenda::never); }
  // Returns when to call look_for_loss() again.
  std::chrono::milliseconds due() const { return loss_ ? loss_->certain_at : Agenda::never; }

  // ---- on a hub ----
  // Notes a pushed change with this last dot, after the engine has had its chance to apply it.
  void handle_pushed(const IndexedDot& last, bool is_over_quota);

 private:
  // The first pushed change that this hub didn't apply.
  struct Blocked {
    Dot last;
    bool is_over_quota = false;
    bool is_repeated = false;
  };

  struct Loss {
    IndexedDot first;
    std::chrono::milliseconds certain_at;  // Agenda::never once that time has come.
  };

  void check_hub();
  void compare_first();
  std::optional<Obstacle> obstacle_at_hub() const;
  void check_device();
  std::optional<Obstacle> obstacle_here() const;
  bool lacks(const Dot& dot) const;

  LinkContext& link_;
  DeliveryTracker& delivery_;
  TurnedAway& turned_away_;
  GuardedKeyspace& keyspace_;
  const PeerKnowledge& peer_;
  const OwnWorkGate& gate_;
  const Uplink& uplink_;

  bool has_compared_ = false;
  std::optional<Blocked> blocked_;
  std::optional<Loss> loss_;
  bool is_old_loss_ = false;  // The hub still lacks changes that the hub of an earlier link lacked.
  const KnownGrants& grants_;
};

}  // namespace syncline
