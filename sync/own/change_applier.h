// Applies changes to one keyspace in causal order, and notes those of this replica. Internal to sync/.
#pragma once

#include "sync/own/deliveries.h"
#include "sync/own/delivery_facts.h"
#include "sync/own/fingerprints.h"
#include "sync/own/writers.h"
#include "sync/seed.h"
#include "sync/state/early_changes.h"

namespace syncline {

// What became of a change from a peer.
enum class Applied { now, duplicate, reused, waits, dropped };

class ChangeApplier {
 public:
  // The last two arguments are those of EarlyChanges.
  ChangeApplier(KeyspaceState& keyspace, Writers& writers, OfflinePrints& prints,
                const Deliveries& deliveries, const DeliveryFacts& facts, HeldChanges& held,
                std::size_t early_bytes_max, std::uint64_t& early_total)
      : keyspace_(keyspace),
        writers_(writers),
        prints_(prints),
        deliveries_(deliveries),
        facts_(facts),
        held_(held),
        early_(early_bytes_max, early_total) {}

  // Like KeyspaceState::write_change() and write_row().
  Result<void> apply(const ChangeView& change, Origin origin, std::span<const FoundLeaf* const> known = {});
  void apply_one_row(const ChangeView& change, Origin origin, const FoundLeaf& leaf) {
    keyspace_.write_row(change, begin_change(change, origin), leaf);
    end_change(change, origin);
  }
  // Takes a change from a peer. Applies it, keeps it until its turn comes, or finds that it is known. Actors
  // are this keyspace's indices. Indices from actors.size() on refer to `strangers`, which are actors that
  // the keyspace doesn't know. If the change's own actor is a stranger, it must be the first one. Fails as
  // `malformed` if no correct peer makes such a change.
  Result<Applied> apply_or_buffer(const ChangeView& change, std::span<const ActorId> strangers,
                                  Origin origin);
  // Applies a seed that the keyspace lacks. Fails like apply(), and as `damaged` if it touches a lost leaf.
  Result<void> apply_seed(const Seed& seed);
  // Applies the waiting changes whose turn has come. Returns how many.
  Result<std::size_t> drain_early();
  bool has_early() const { return early_.size() > 0; }
  void drop_early() { early_.clear(); }

 private:
  KeyspaceState::Source begin_change(const ChangeView& change, Origin origin) {
    const bool own = origin == Origin::here;
    const OwnWork& work = writers_.work();
    SYNCLINE_ASSERT(own || work.all_sent() || work.has_link());
    // In memory, the change can't fail, and would count as persisted afterwards.
    if (prints_.has_strangers() && keyspace_.in_memory()) meet_strangers();
    // Without dependencies, an own change may follow nothing else; see stands_alone() in engine_commit.cc. A
    // front's change follows only what the front had.
    return {origin, own && (work.may_move() || is_device()),
            own && !change.dependencies.empty() && !writers_.lent().has(change.actor)};
  }
  void end_change(const ChangeView& change, Origin origin) {
    origin == Origin::here ? writers_.note_change(change) : writers_.retire_if_foreign();
    if (origin == Origin::here && is_device()) hold_unless_live(change);
    if (prints_.has_strangers()) meet_strangers();
  }
  bool is_device() const { return deliveries_.are_tracked() && !writers_.work().borrowed_at(); }
  void hold_unless_live(const ChangeView& change);
  void meet_strangers() { prints_.meet_strangers(keyspace_.actors(), keyspace_.persisted_version()); }
  bool touches_lost(const ChangeView& change) const;
  bool removes_only_known(const ChangeView& change) const;
  Result<void> check_removed(const ChangeView& change) const;
  // Applies a change from a peer whose turn it is. The keyspace learns the change's actor by it.
  Result<void> apply_from_peer(ChangeView change, const ActorId& actor, Origin origin);
  Result<std::size_t> take_early(EarlyChanges::Iterator& it);

  KeyspaceState& keyspace_;
  Writers& writers_;
  OfflinePrints& prints_;
  const Deliveries& deliveries_;
  const DeliveryFacts& facts_;
  HeldChanges& held_;
  EarlyChanges early_;
};

}  // namespace syncline
