// One keyspace inside the engine. Applies changes, merges passes, and hands out records.
//
// The parts have types of their own: the leaves (leaf_store.h) and their digests (leaf_digests.h), the
// version (keyspace_version.h), the recent log (recent_log.h), and what is on disk (keyspace_records.h).
//
// The engine owns it, and sessions use it. Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/error.h"
#include "sync/change_order.h"
#include "sync/delivery/delivery_facts.h"
#include "sync/own/deliveries.h"
#include "sync/own/lent_actors.h"
#include "sync/own/offline_prints.h"
#include "sync/own/own_work.h"
#include "sync/pass/lost_copies.h"
#include "sync/pass/pass_pause.h"
#include "sync/pass/pass_slot.h"
#include "sync/pass/staged_pass.h"
#include "sync/stability/stability.h"
#include "sync/state/actor_table.h"
#include "sync/state/change_feed.h"
#include "sync/state/early_changes.h"
#include "sync/state/keyspace_records.h"
#include "sync/state/keyspace_version.h"
#include "sync/state/leaf_digests.h"
#include "sync/state/leaf_store.h"
#include "sync/state/recent_log.h"
#include "sync/state/safe_changes.h"
#include "wire/message.h"

namespace syncline {

namespace rules {
class Judge;
}

struct ActorPrefix;
struct EngineOptions;
struct KeyspaceWork;
struct NumberedRow;
class OpenIndexes;
struct PassBasis;
class Seed;

// What became of a change from a peer.
enum class Applied { now, duplicate, reused, waits, dropped };

// Passes that come from peers. A keyspace takes in one at a time.
struct IncomingPasses {
  PassSlot slot;
  std::unique_ptr<LostCopies> copies;  // May be null.
  std::unique_ptr<PassPause> pause;    // Null unless there was no room for a pass since the last merged one.
  std::size_t stored_rows = 0;         // How many staged rows the store has, or is about to get.
  // Grows with each merged pass. Pushes can't pass on what a pass brought, because the log has no changes of
  // it.
  std::uint64_t merged = 0;
  std::uint64_t repairs = 0;  // See Engine::repairs(). If it grows, outgoing passes start again.
};

class KeyspaceState : public ChangeOrder::Item {
 public:
  // Keeps leaves in memory if `source` is null. Adds itself to `work`, which must outlive it.
  KeyspaceState(std::string name, const EngineOptions& options, LeafSource* source, KeyspaceWork& work);
  ~KeyspaceState();
  // Continues from what a store has, and takes the log out of `head`. Fails as `damaged` if this can't be the
  // sum of an engine's records.
  Result<void> restore(KeyspaceHead& head);
  // Adds the stored log that restore() left out, before the entries that were appended since. Fails like
  // restore(), and then has no effect.
  Result<void> restore_log(std::vector<LogRecord>& records);

  const LocalVersion& version() const { return version_.get(); }
  DigestPair digests() const { return {version_.digest(), leaf_digests.shown()}; }
  // Returns the actor under which this replica writes, or ActorTable::none before it wrote.
  std::uint32_t self() const { return own_work.actor(); }
  bool in_memory() const { return leaves.in_memory(); }
  // Returns the indexes of texts and lists, which all keyspaces of the engine share.
  OpenIndexes& indexes() const;
  // Makes sessions look at this keyspace, because peers may have to hear something new or a leaf was lost.
  void note_change();
  // Makes sessions and the next record look at `delivery`, which has changed.
  void note_delivery() {
    note_change();
    note_unrecorded();
  }

  // ---- changes ----
  // Applies a change whose turn it is. Reads all leaves before it writes any, so if the disk fails, the state
  // stays as it was. `known` has the leaf of each row, or is empty if the caller hasn't found them all.
  Result<void> apply(const ChangeView& change, Origin origin, std::span<const FoundLeaf* const> known = {});
  // Like apply(), for the usual change: it has one row, and the caller has found its leaf.
  void apply_one_row(const ChangeView& change, Origin origin, const FoundLeaf& leaf);
  // Takes a change from a peer. Applies it, keeps it until its turn comes, or finds that it is known. Actors
  // are this keyspace's indices. Indices from actors.size() on refer to `strangers`, which are actors that
  // the keyspace doesn't know. If the change's own actor is a stranger, it must be the first one. Fails as
  // `malformed` if no correct peer makes such a change.
  Result<Applied> apply_or_buffer(const ChangeView& change, std::span<const ActorId> strangers,
                                  Origin origin);
  // Applies the waiting changes whose turn has come. Returns how many.
  Result<std::size_t> drain_early();
  // Returns whether the change is the next one of its actor, and all that it depends on is here.
  bool is_due(const ChangeView& change) const;
  // Returns what a change depends on if it is made now.
  std::vector<IndexedDot> dependencies() const {
    return version_.ends_with(self()) ? std::vector<IndexedDot>() : version_.dependencies(self());
  }
  // Returns the fingerprint of a whole change. Copies of a store tell their changes apart by it.
  ChangePrint print_of(const LogEntry& entry) const;
  // Returns whether the log has this dot at another leaf. Then two changes used one dot (I5).
  bool is_named_elsewhere(std::string_view leaf, IndexedDot dot) const;

  // ---- seeds (seeding.cc) ----
  // Applies a seed that the keyspace lacks. Fails like apply(), and as `damaged` if it touches a lost leaf.
  Result<void> apply_seed(const Seed& seed);
  bool is_seed(const LogEntry& entry) const;
  // Returns whether the actor is a seed that this replica made itself, and that the log still has.
  bool has_seeded(std::uint32_t actor) const;
  // Returns how many seeds the keyspace has. O(actors).
  std::size_t seed_count() const;

  // ---- digest passes (keyspace_digests.cc) ----
  // Returns the digests of ranges of what is on disk. The first call reads all leaves.
  Result<const RangeDigests*> persisted_ranges();
  // Returns what the result of a digest pass over these ranges will be compared with. For its symbols, the
  // leaves that `pass` has staged take the place of ours.
  Result<std::unique_ptr<PassBasis>> make_basis(const StagedPass& pass, const RangeList& differing,
                                                std::uint64_t salt);
  // Returns the leaves that had these symbols when the basis of `pass` was made. Fails as `malformed` if a
  // symbol belongs to no leaf.
  Result<std::vector<std::string>> leaves_named(const StagedPass& pass,
                                                const std::vector<std::uint64_t>& names);
  // Returns whether chunks of the parked pass are neither in memory nor on disk yet, and a digest pass needs
  // them.
  bool awaits_parked_chunks() const;
  // Continues a walk over all leaves, see Engine::scrub().
  Result<LeafDigests::Scrubbed> scrub(std::size_t leaves_max);

  // ---- passes (merging.cc) ----
  // Returns whether the log names the leaf of every persisted dot that `base` lacks.
  bool names_all_since(const LocalVersion& base) const;
  // Merges a complete pass, leaf by leaf, each against the version of its own chunk. Then logs the rows and
  // raises the version. The keyspace must know the actors of the pass, see StagedPass::use_actors_of(). Reads
  // all leaves before it writes any, so if the disk fails, the state stays as it was. Fails as `malformed` if
  // the pass doesn't match the sender's digests. Frees leaves that it no longer needs.
  //
  // A repair removes nothing, because the versions can't be trusted (I6). If the log says that a dot was
  // removed, the dot is in `resurrected`. The engine then removes it again by an ordinary change, which every
  // replica can follow.
  struct OnlyHere {
    std::string leaf;
    std::uint64_t stamp = 0;
    std::string payload;
  };
  struct Merged {
    std::uint64_t kept = 0;
    std::uint64_t reused = 0;  // Dots that live at two leaves, so they were used twice.
    std::uint64_t mended = 0;  // Lost leaves that were repaired.
    bool disagrees = false;    // A digest pass missed a difference. Nothing was merged.
    std::vector<std::pair<std::string, IndexedDot>> resurrected;
    std::vector<OnlyHere> only_here;  // Removed here, because the sender has removed it and takes no repair.
  };
  Result<Merged> merge_pass(StagedPass& pass);
  // Ends the pass that is being received, if there is one. See PassSlot::vacate().
  void end_inbound(PassSlot::Chunks chunks = PassSlot::Chunks::drop) {
    if (passes.slot.vacate(chunks)) stage_for_record({}, true);
  }
  // Ends the pass that is being received if its ticket has expired.
  void expire_inbound(std::chrono::milliseconds now) {
    if (passes.slot.expire(now)) stage_for_record({}, true);
  }
  // Stores a chunk of the pass that is being received. With `clear`, first deletes what is stored of another.
  void stage_for_record(std::string bytes, bool clear);

  // ---- passes that may be too large for memory (large_passes.cc) ----
  PassRoom& pass_room() const;
  // Stages StagedPass::switch_mark().
  void mark_switch(StagedPass& pass);
  // Returns the staging area, which then waits for the next record. The store must have a PassStaging.
  StagingArea& await_staging();
  // Like StagingArea::tidy(). There must be an area.
  Result<bool> tidy_slice();
  // Returns whether a large pass has taken effect, and the record that says so isn't on disk yet.
  bool is_showing_pass() const;
  // Notes that a pass was dropped for lack of room.
  void pause_passes(Error why, std::chrono::milliseconds now);
  // Returns how far the pass is that arrives or waits, if there is one.
  std::optional<PassProgress> pass_progress(std::chrono::milliseconds now) const;

  // ---- own work (taking_back.cc) ----
  // Returns the place in the log from which our unsent changes can't go to a peer, because the peer has other
  // changes under the same dots. `theirs` are the peer's fingerprints. Returns nothing if all changes can go.
  std::optional<std::uint64_t> find_conflict(const std::vector<Prints::Known>& theirs) const;
  // Takes back our unsent changes from that place in the log on. Writes their net effect again, as one change
  // by `fresh`. Returns how many changes it took back. If the disk fails, nothing happens.
  // If no change has ever left the keyspace or reached it, and its leaves have at most `purged_bytes_max`,
  // also takes back the changes that a purge dropped from the log.
  Result<std::size_t> take_back(std::uint64_t from, const ActorId& fresh, std::uint64_t hlc,
                                std::size_t purged_bytes_max = 0);
  // Notes that a peer over an open link has this version on disk.
  void handle_received(const LocalVersion& peer);
  // Notes that all sessions end.
  void end_sessions() {
    own_work.close_all_links();
    safe.clear();
    passes.copies.reset();  // The version may have gone back.
  }
  // Remembers the fingerprints of our unsent changes. Peers receive them together with the changes.
  void add_own_prints();
  // Takes the fingerprints that a peer sent with changes or with a pass.
  void take_prints(std::vector<Prints::Known> theirs);
  std::uint32_t newest_own_print() const;
  // Notes what a hub lets this replica do. Returns whether this is news. The next record says so.
  bool set_access(Access access);
  // Returns whether the actor belongs to this replica's name or a former one, though perhaps to another
  // store, or has_seeded(). A hub accepts the changes of these actors from this replica.
  bool is_mine(std::uint32_t actor) const;
  // Returns whether the actor belongs to the name that this replica has now.
  bool is_mine_now(std::uint32_t actor) const;
  // Returns how many actors with this prefix the keyspace knows.
  std::size_t actors_of(const ActorPrefix& writers) const;
  // Notes that a hub has this version on disk; `store` identifies the hub. Returns the number of the first
  // log entry that the hub lacks and that only this replica can bring, or nothing.
  std::optional<std::uint64_t> note_deliveries(std::uint64_t store, const LocalVersion& hub);
  // Returns fingerprints of the actor's changes above `counter` that are on disk, at most Prints::prints_max.
  std::vector<ChangePrint> persisted_prints(std::uint32_t actor, std::uint64_t counter) const;
  // Returns whether the log has more than `bytes_max`, because own changes wait for a hub.
  bool is_backlog_full(std::size_t bytes_max) const {
    return log.bytes() > bytes_max && deliveries.is_open(log[log.begin()]);
  }
  // Writes under this actor from now on, and retires the lent ones. The next record says so.
  void write_as(std::uint32_t actor) {
    retire_lent();
    own_work.write_as(actor);
    note_unrecorded();
  }
  // Gives up the actor but keeps all changes. The next write draws a fresh one. The next record says so.
  void forget_self() { write_as(ActorTable::none); }

  // ---- fronts, and what peers have acknowledged (lending.cc) ----
  // Makes the next record include this keyspace, even if the loan isn't new.
  void note_loan() { note_unrecorded(); }
  // Gives up all lent actors, if there are any. All links to fronts end then.
  void retire_lent();
  // Returns whether this front lacks earlier changes of the actor that it has borrowed.
  bool awaits_keeper() const { return own_work.borrowed_at() && version()[self()] < *own_work.borrowed_at(); }
  // Notes that a peer over an open link has this version on disk.
  void note_acknowledged(const LocalVersion& peer);
  // See Engine::pending().
  std::uint64_t pending() const;
  std::vector<IndexedRange> pending_dots() const;

  // ---- purges (purging.cc) ----
  // Drops all log entries but own changes that only this replica can deliver. Returns whether the entries
  // that stay got other numbers. All sessions must end then.
  bool purge_log();
  // Returns the entries that purge_log() would keep.
  std::vector<LogRecord> purged_log() const;
  // Notes that the keyspace is written under this replica's name. The store of a device remembers that, so
  // that a purge keeps its changes even before it has met a hub.
  void note_named_writer();

  // ---- records (persistence.cc) ----
  // Returns whether anything is new since the last record.
  bool has_record() const { return !in_memory() && records_.has_unrecorded(); }
  // Returns whether a failed commit can affect this keyspace.
  bool has_unpersisted() const { return has_record() || records_.has_in_flight(); }
  // Returns what is new since the last record, or nothing.
  std::optional<KeyspaceRecord> take_record(std::uint64_t sequence);
  // Notes that a record is on disk. Returns whether own changes moved to a fresh actor by it.
  bool handle_persisted(std::uint64_t sequence);
  // Goes back to what is on disk. The next write draws a fresh actor, unless the keyspace has votes.
  void undo();
  // Drops the oldest log entries until the log has at most `bytes`. Stops at an own change that no peer has
  // if the log has at most `unsent_bytes`, or `undelivered_bytes` if only this replica can bring the change
  // to a hub. Returns how many entries it dropped.
  std::size_t cut_log(std::size_t bytes, std::size_t unsent_bytes, std::size_t undelivered_bytes);
  // Drops the oldest log entries that `stable` covers, until the log has at most `bytes`. Returns how many.
  std::size_t cut_log_within(const LocalVersion& stable, std::size_t bytes);

  // ---- what is on disk; in memory, everything counts as persisted ----
  // Returns whether everything that this replica shows its own users is on disk.
  bool is_persisted() const { return in_memory() || digests() == records_.persisted().digests; }
  const LocalVersion& persisted_version() const {
    return in_memory() ? version() : records_.persisted().version;
  }
  DigestPair persisted_digests() const { return in_memory() ? digests() : records_.persisted().digests; }
  // Returns the frontier, sorted: the actors whose last change no other change there depends on. Returns
  // nothing if they are too many for a message.
  std::vector<std::uint32_t> persisted_frontier() const {
    return in_memory() ? version_.frontier() : records_.persisted().frontier;
  }
  // Returns the actors that wrote last: at most `count`, sorted by index. O(actors).
  std::vector<std::uint32_t> latest_actors(std::size_t count) const {
    return version_.latest_actors(persisted_version(), count);
  }
  std::uint64_t persisted_log_end() const {
    return in_memory() ? log.end() : std::min(log.end(), records_.persisted().log_end);
  }
  // Like IncomingPasses::merged, but counts only what is on disk.
  std::uint64_t persisted_passes() const { return in_memory() ? passes.merged : records_.persisted().passes; }
  std::uint64_t persisted_repairs() const {
    return in_memory() ? passes.repairs : records_.persisted().repairs;
  }
  // Returns the digest pair that this replica had on disk at this context digest. Remembers the last 64.
  std::optional<DigestPair> persisted_pair_at(const Digest& context) const;

  // ---- parts that others use directly ----
  const std::string name;
  std::uint32_t place = 0;  // Its index in the engine's KeyspaceTable.
  ActorTable actors;
  LeafStore leaves;
  LeafDigests leaf_digests;
  RecentLog log;
  EarlyChanges early;
  IncomingPasses passes;
  OwnWork own_work;
  LentActors lent;
  Deliveries deliveries;
  DeliveryFacts delivery;
  SafeChanges safe;
  OfflinePrints prints;
  Stability stability;
  std::chrono::milliseconds log_needed_until{0};  // For a long pass to a peer; see cut_stable().
  ChangeFeed feed;
  // The cache of RulesDesk::judge_in().
  mutable struct Judged {
    std::shared_ptr<const rules::Judge> judge;
    std::uint64_t revision = 0;
  } judged;

 private:
  friend class SlicedMerge;
  struct Merging;
  struct TakingBack;

  // ---- writing ----
  void raise_version(std::uint32_t actor, std::uint64_t counter);
  void lower_version(std::uint32_t actor, std::uint64_t counter);
  void merge_version(const LocalVersion& theirs, const std::vector<std::uint32_t>& their_frontier);
  void put_leaf(std::string_view leaf, const FoundLeaf& found, std::string_view value);
  // Like put_leaf(), but also updates the digests.
  void write_merged(std::string_view leaf, const FoundLeaf& found, std::string_view merged);
  bool begin_change(const ChangeView& change, Origin origin);
  void log_change(const ChangeView& change, Origin origin);
  void end_change(const ChangeView& change, Origin origin);
  void note_own(const ChangeView& change);
  // Applies all rows of a change that touch one leaf.
  void apply_rows(std::uint32_t actor, std::span<const NumberedRow> rows, const LeafHash& leaf,
                  const FoundLeaf& found);
  std::uint64_t content_hash(const ChangeView& change) const;
  // In memory, notes that the newest change counts as persisted.
  void handle_written();
  void note_unrecorded();

  // ---- changes from peers ----
  bool touches_lost(const ChangeView& change) const;
  bool removes_only_known(const ChangeView& change) const;
  Result<void> check_removed(const ChangeView& change) const;
  // Applies a change from a peer whose turn it is. The keyspace learns the change's actor by it.
  Result<void> apply_from_peer(ChangeView change, const ActorId& actor, Origin origin);
  Result<std::size_t> take_early(EarlyChanges::Iterator& it);

  // ---- the parts of merge_pass() ----
  Result<void> check_context(const LocalVersion& theirs, const DigestPair& digests) const;
  Result<void> check_digests(const StagedPass& pass) const;
  Result<bool> basis_agrees(const StagedPass& pass) const;
  Result<void> merge_leaves(Merging& merging);
  Result<void> merge_leaf(Merging& merging, std::string_view leaf, std::string_view theirs,
                          const LocalVersion& theirs_version);
  std::string_view merge_values(Merging& merging, std::string_view leaf, std::string_view mine,
                                std::string_view theirs, const LocalVersion& theirs_version);
  Result<void> merge_absent(Merging& merging);
  Result<void> merge_touched(Merging& merging);
  void load_leaves(StagedPass& pass);
  bool was_removed_by_log(Merging& merging, IndexedDot dot) const;
  bool is_live_elsewhere(Merging& merging, std::string_view leaf, IndexedDot dot) const;
  void log_pass(const StagedPass& pass, const LocalVersion& before);
  Merged end_merge(Merging& merging, const std::vector<std::uint32_t>& their_frontier);
  // Repair lost leaves meanwhile, see mending.cc.
  Result<void> begin_repair();
  Result<void> prepare_mending(Merging& merging) const;
  void mend(Merging& merging);
  // Makes sure that no copy of the lost leaves is accepted just because it fits the digest.
  void forget_what_was_lost();

  // ---- the parts of take_back() ----
  std::uint64_t unsent_begin() const;
  Result<void> read_purged(TakingBack& taking, std::size_t bytes_max) const;
  Result<void> read_removed_of_seed(TakingBack& taking, std::uint32_t seed) const;
  void read_unsent(TakingBack& taking, std::uint64_t from) const;
  Result<void> replay_lost(TakingBack& taking) const;
  Result<std::string> read_leaf(const TakingBack& taking, std::string_view key) const;
  Result<void> read_leaves(TakingBack& taking, const ActorId& fresh) const;
  Result<void> read_sequences(TakingBack& taking, const ActorId& fresh) const;
  void undo_unsent(TakingBack& taking, std::uint64_t from);
  void cut_taken_back(const TakingBack& taking, std::uint64_t from);

  // ---- persistence ----
  Result<void> restore_own_work(const KeyspaceHead& head);
  Result<void> restore_writers(const KeyspaceHead& head);
  std::string take_writers();
  Result<void> restore_staging(const KeyspaceHead& head);
  Result<StagedPass> read_spilled();
  void open_staging(StagingArea::State stored);
  KeyspaceRecords::Snapshot snapshot() const;
  void remember_pair();
  bool outlives_purge(const LogEntry& entry) const;
  void cut_oldest(const LogEntry& oldest);

  KeyspaceWork& work_;
  KeyspaceVersion version_;
  KeyspaceRecords records_;
  bool has_stored_pending_ = false;  // The last record says that peers lack own changes.
};

}  // namespace syncline
