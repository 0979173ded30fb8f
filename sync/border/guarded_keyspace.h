// A shared keyspace with its terms: what each end of the link may do there, and what a device may see.
//
// Internal to sync/.
#pragma once

#include <cstdint>

#include "sync/border/rules_border.h"
#include "sync/gossip/linked_keyspace.h"
#include "sync/names/names.h"

namespace syncline {

// What is settled when both ends have listed a keyspace.
struct KeyspaceTerms {
  std::uint32_t number = 0;     // Its number on the link.
  std::uint32_t mine = 0;       // Its index in the list that we sent.
  Access peer = Access::carry;  // What the peer may do here.
  Access here = Access::carry;  // What this replica may do at the peer.
};

class GuardedKeyspace : public LinkedKeyspace {
 public:
  GuardedKeyspace(LinkContext& on, OpenKeyspace& keyspace, GossipBorder& its_border,
                  GossipListener& its_listener, const KeyspaceTerms& settled)
      : LinkedKeyspace(on, keyspace, its_border, its_listener, settled.number, settled.mine),
        terms(settled) {}

  // ---- what the peer may do (guarded_keyspace.cc) ----
  // Returns whether the peer may pass on what others wrote, and speak for this keyspace.
  bool believes() const { return terms.peer == Access::carry; }
  bool takes_passes() const { return believes() || link.peer.is_adopted(state.name()); }
  Result<void> check_pushed(const IndexedDot& dot, const ChangeView& change) const;
  Result<void> check_votes_stay(const ChangeView& change) const;
  bool keeps_members(const ChangeView& change) const;
  // Returns whether the peer's answer about what it has on disk counts. A limited hub can be a member.
  bool takes_answers() const {
    return believes() || (state.name() == members_keyspace && link.peer.is_hub());
  }
  bool may_begin(const IndexedDot& dot, Time now) const;

  // Returns whether two hubs with all rights exchange an app's data here, without an order. Nothing then
  // waits for what they know of each other, unless it asks.
  bool is_among_equals() const {
    return is_plain && is_hub() && terms.here == Access::carry && !link.is_inner();
  }

  // ---- what devices may see (devices.cc) ----
  // Returns whether the peer is another hub, so that its copy makes a change safe.
  bool is_hub() const { return believes() && !link.peer.is_attached() && !link.options.attached; }
  // Note what the peer has on disk, if it is a hub.
  void note_on_hub(const LocalVersion& version) const;
  void note_on_hub(const IndexedDot& last) const;
  // Returns the end of the part of the log that the peer may see.
  std::uint64_t shown_log_end(Time now) const;

  // ---- agreed keyspaces that were founded twice (rival_orders.cc) ----
  // Returns whether the actor writes another order than the one that this replica follows.
  bool is_rival(std::uint32_t actor) const;

  const KeyspaceTerms terms;
  const bool has_order = is_agreed(state.name()) || has_votes(state.name());
  const bool is_plain = !has_order && !state.name().starts_with("syncline.");
  rules::RulesBorder write_rules{link, state, terms.peer};

 private:
  bool is_lent_to_peer(std::uint32_t actor) const;
  void show_to_devices() const;
};

}  // namespace syncline
