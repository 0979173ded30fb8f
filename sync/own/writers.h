// The actors that write to one keyspace for this replica: its own, and those that it lends to fronts. Knows
// which of their changes no peer has. Internal to sync/.
#pragma once

#include "sync/own/front_links.h"
#include "sync/own/lent_actors.h"
#include "sync/own/own_work.h"
#include "sync/state/keyspace_queries.h"

namespace syncline {

// The names under which this replica writes; see Engine::write_as() and declare_hub().
struct OwnNames {
  std::optional<ActorPrefix> writes_as;
  std::vector<ActorPrefix> wrote_as;
  bool is_hub = false;
  std::optional<ActorPrefix> stored{};  // The device's name in its last run.
  bool is_ephemeral = false;

  const std::optional<ActorPrefix>& for_new_actors() const { return writes_as ? writes_as : stored; }
};

class Writers {
 public:
  // For `stores_pending`, see EngineOptions.
  Writers(KeyspaceState& keyspace, OwnWork& own_work, const OwnNames& names, FrontLinks& fronts,
          bool stores_pending)
      : keyspace_(keyspace),
        own_work_(own_work),
        names_(names),
        fronts_(fronts),
        stores_pending_(stores_pending) {}

  const OwnWork& work() const { return own_work_; }
  const LentActors& lent() const { return lent_; }
  // Returns the actor under which this replica writes, or ActorTable::none before it wrote.
  std::uint32_t self() const { return own_work_.actor(); }
  // Returns whether the actor belongs to this replica's name or a former one, though perhaps to another
  // store, or has_seeded(). A hub accepts the changes of these actors from this replica.
  bool is_mine(std::uint32_t actor) const;
  // Returns whether the actor belongs to the name that this replica has now.
  bool is_mine_now(std::uint32_t actor) const;
  // Writes under this actor from now on, and retires the lent ones. The next record says so.
  void write_as(std::uint32_t actor) {
    retire_lent();
    own_work_.write_as(actor);
    may_hand_on_ = is_inherited_ = false;
    keyspace_.note_unrecorded();
  }
  // Gives up the actor but keeps all changes. The next write draws a fresh one. The next record says so.
  void forget_self() { write_as(ActorTable::none); }
  // Notes a change of this replica or of a front, after it was applied.
  void note_change(const ChangeView& change);

  // ---- handing the actor on to another replica; see sync/replica/spare_ids.h ----
  // Like write_as(), for an actor whose changes up to this dot an earlier replica has made and delivered.
  void inherit(const IndexedDot& last);
  bool is_inherited() const { return is_inherited_; }
  // Lets the present actor be handed on, until keep_back(), a write to a bounded counter, or write_as().
  void allow_handing_on() { may_hand_on_ = true; }
  void keep_back() { may_hand_on_ = false; }
  // Returns whether that is allowed, and peers have all own changes.
  bool may_hand_on() const;

  // ---- fronts ----
  void lend(std::uint32_t slot, const ActorId& actor) { lent_.add(slot, keyspace_.actors().intern(actor)); }
  void note_front(std::uint32_t actor, std::uint64_t front) { lent_.note_front(actor, front); }
  // Gives up all lent actors, if there are any. All links to fronts end then.
  void retire_lent();
  // Returns whether this front lacks earlier changes of the actor that it has borrowed.
  bool awaits_keeper() const {
    return own_work_.borrowed_at() && keyspace_.version()[self()] < *own_work_.borrowed_at();
  }
  // Calls retire_lent() if the keyspace has changes of a lent actor that no front brought.
  void retire_if_foreign() {
    for (const LentActors::Lent& each : lent_.all())
      if (lent_.is_foreign({each.actor, keyspace_.version()[each.actor]})) return retire_lent();
  }

  // ---- what peers have ----
  // Notes that a peer over an open link has this version on disk.
  void handle_received(const LocalVersion& peer);
  void note_acknowledged(const LocalVersion& peer);
  // See Engine::pending().
  std::uint64_t pending() const;
  std::vector<IndexedRange> pending_dots() const;
  // Returns whether no change has left the keyspace or reached it. Its leaves and its seeds then stand for
  // all of its work, so its log may drop the rest: see TakingBack and sync/border/own_pass.h.
  bool is_unshared() const;

  // ---- records ----
  Result<void> restore(const KeyspaceHead& head);
  // Returns KeyspaceRecord::writers.
  std::string begin_record();
  void handle_persisted() { recorded_.erase(recorded_.begin()); }
  void undo();

 private:
  KeyspaceState& keyspace_;
  OwnWork& own_work_;
  const OwnNames& names_;
  FrontLinks& fronts_;
  LentActors lent_;
  std::vector<OwnWork::Stretches> recorded_{1};  // The unsent changes on disk, and in each record on its way.
  const bool stores_pending_;
  bool has_stored_pending_ = false;  // The last record says that peers lack own changes.
  bool may_hand_on_ = false;
  bool is_inherited_ = false;
};

}  // namespace syncline
