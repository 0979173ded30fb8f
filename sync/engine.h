// The engine holds all keyspaces of one replica and merges changes into them.
//
// It does no I/O, reads no clock, draws no random number and calls nobody back. Callers pass in the time and
// random bits, and poll for work. After each call that may have changed something, the caller must:
//   1. call poll_record() until it returns nothing, and commit each record to the store, in order;
//   2. call handle_persisted() or handle_failed() for each record;
//   3. call poll_event() until it returns nothing.
//
// Only this replica's own users see changes that aren't on disk yet. Sessions see persisted data only, so
// nothing leaves the process before it is on disk (I4). An engine without a LeafSource keeps everything in
// memory. Then every change counts as persisted at once, and there are no records.
//
// Internal to the library. Not thread-safe: the engine belongs to one Replica, whose lock guards it.
#pragma once

#include <absl/functional/function_ref.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "crdt/error.h"
#include "crdt/export.h"
#include "crdt/row.h"
#include "crdt/version.h"
#include "sync/access_rules.h"
#include "sync/daily_quota.h"
#include "sync/delivery.h"
#include "sync/doubts.h"
#include "sync/events.h"
#include "sync/keyspace_reading.h"
#include "sync/leaf_source.h"
#include "sync/loan.h"
#include "sync/member_list.h"
#include "sync/member_share.h"
#include "sync/pass_progress.h"
#include "sync/record.h"
#include "sync/reports.h"
#include "sync/time.h"
#include "sync/transaction.h"
#include "sync/tuning.h"

namespace syncline {

namespace rules {
class KnownRules;
}

class Audiences;
class Beacons;
class DeliveryTracker;
class FollowedSum;
class JudgedKeyspaces;
class KnownGrants;
class HeldKeyspaces;
class KeyspaceState;
class LeafListener;
class RefusedChanges;
class SpareIds;
class ToldFacts;
class WatchedLeaves;
class Seed;
class RemovedKeys;
enum class Origin : std::uint8_t;

// The system keyspace with the list of members. A replica opens it as soon as a peer lists it.
inline constexpr std::string_view members_keyspace = "syncline.members";
// The system keyspace with the addresses of hubs. Only hubs share it.
inline constexpr std::string_view hubs_keyspace = "syncline.hubs";
// The system keyspace with the work that was set aside. No link shares it.
inline constexpr std::string_view aside_keyspace = "syncline.aside";
// The system keyspace with notes about dropped keyspaces.
inline constexpr std::string_view dropped_keyspace = "syncline.dropped";
// The system keyspace with what hubs have told this replica, such as its roles.
inline constexpr std::string_view told_keyspace = "syncline.told";
// Returns whether a keyspace has facts about this store. No link serves it, and apps don't see it.
inline bool is_local_keyspace(std::string_view name) {
  return name == aside_keyspace || name == dropped_keyspace || name == told_keyspace;
}

using EngineEvent = std::variant<LeavesChanged, Notice, Asked, KeyspacesOffered>;

// The result of one call of Engine::scrub().
struct ScrubProgress {
  std::size_t leaves = 0;  // Leaves that this call read.
  bool finished = false;   // The walk has read all leaves. The next call starts a new walk.
  bool sound = true;       // False if the leaves don't match their digest.
};

class SYNCLINE_EXPORT Engine : public KeyspaceReading {
 public:
  // Creates an empty engine that keeps all leaves in memory.
  explicit Engine(EngineOptions options);
  // Continues with the data of a store. Reads leaves through `source`, which must outlive the engine. Fails
  // as `damaged` if `head` can't be the sum of an engine's records; the error says why. Doesn't read the
  // leaves to check that.
  static Result<std::unique_ptr<Engine>> restore(const EngineOptions& options, LeafSource& source, Head head);
  // Adds the logs that the heads left out. A keyspace that isn't in `logs` has an empty log. Call it before
  // sessions begin. Until then, passes may be larger, a reused dot may go unnoticed, and no log is cut. Fails
  // as `damaged` like restore(), but keeps the logs before the damaged one.
  Result<void> restore_logs(std::vector<KeyspaceLog> logs);
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  // Returns the keyspace of this name, and creates it if there is none. The pointer is valid until the
  // keyspace is dropped, and only for this engine. Fails as `invalid_argument` if the name is empty or too
  // long, and as `limit` if there are too many keyspaces.
  Result<KeyspaceState*> open_keyspace(std::string_view name);
  // Returns null if there is no keyspace of this name.
  KeyspaceState* find_keyspace(std::string_view name);
  // Returns the names of all keyspaces, sorted.
  std::vector<std::string> keyspace_names() const;
  std::size_t keyspace_count() const;
  // Like keyspace_names(), for those with this prefix. After the first call, O(log keyspaces + names).
  std::vector<std::string> keyspace_names_under(std::string_view prefix) const;
  // Deletes this replica's copy of the keyspace. Peers keep theirs. If it is opened again, it writes under a
  // fresh actor. Sessions tell their peers and go on.
  Result<void> drop_keyspace(std::string_view name);
  // Returns whether the next record drops this keyspace. Until then, it can't be opened again.
  bool awaits_drop(std::string_view name) const;
  // Like open_keyspace() for a new name, but the keyspace stays only if its first change succeeds. Let no
  // session work until end_trial(). Fails as `invalid_argument` for a known name, and during another trial.
  Result<KeyspaceState*> begin_trial(std::string_view name);
  // Returns whether end_trial() could still discard this keyspace.
  bool is_on_trial(const KeyspaceState& keyspace) const;
  // Keeps the keyspace of begin_trial() if `keeps` is set or a record of it is on disk, and returns true.
  // Otherwise discards it, as if it had never been opened. No record of it may then be on its way.
  bool end_trial(bool keeps);

  // Begins a change, and takes its timestamp from `now.wall`. Until it is committed or destroyed, call
  // nothing else on the engine. A second begin() makes both changes fail as `invalid_argument`.
  Transaction begin(KeyspaceState& keyspace, Time now);
  // Applies the change, and returns a version that includes it. An empty change has no effect. On error
  // nothing was written.
  Result<Version> commit(Transaction&& transaction);
  // Applies the seed (sync/seed.h), unless the keyspace has it already. Returns a version that includes it.
  // Does nothing, and returns an empty version, if this replica's role may not write one of its keys.
  // Fails like commit(), and as `invalid_argument` if the seed was made for another keyspace.
  Result<Version> seed(KeyspaceState& keyspace, const Seed& seed);

  // Like scan_prefix(), for all leaves.
  Result<void> scan(const KeyspaceState& keyspace, std::string_view from,
                    absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> visit) const;

  // Like for_each_live(), but gives sorted runs.
  void runs_of(const KeyspaceState& keyspace, std::string_view value, std::vector<DotRun>& runs) const;

  // Runs `other_reads`, after which the last result of index() is still valid.
  void keep_index_during(absl::FunctionRef<void()> other_reads);

  // Returns whether the engine has no LeafSource.
  bool is_in_memory() const;
  // Returns whether find(), the scans, and kept_sum() of a sum that isn't behind change nothing. Several
  // threads may then call them at once.
  bool can_share_reads(const KeyspaceState& keyspace) const;

  // While `on`, find(), scan(), index(), version(), digests(), touched_since(), changed_since() and repairs()
  // show only what is on disk. They may then also be called while a transaction waits for LeafSource::find().
  // Write nothing meanwhile.
  void show_persisted(bool on);
  // Returns whether all changes of the keyspace are on disk.
  bool is_persisted(const KeyspaceState& keyspace) const;

  // Like version(), digests() includes changes that aren't on disk yet. The persisted ones don't.
  Version persisted_version(const KeyspaceState& keyspace) const;
  DigestPair digests(const KeyspaceState& keyspace) const;
  DigestPair persisted_digests(const KeyspaceState& keyspace) const;
  // Draws the ids of new actors with this prefix, because hubs accept no others from this replica
  // (sync/access_rules.h). Moves changes that no peer has to such an actor. All sessions become invalid if
  // there were any. `former` are prefixes of former names, which hubs accept from this replica, too. Fails as
  // `storage` or `damaged` if the disk does.
  //
  // The keyspaces in `kept`, which is sorted, keep the actors that they have.
  Result<void> write_as(const ActorPrefix& prefix, Time now, std::vector<ActorPrefix> former = {},
                        const std::vector<std::string>& kept = {});
  // Put a device's prefix into told(), and take it from there. Until write_as(), new actors have that prefix.
  void keep_name();
  void restore_name();
  // Notes that this replica is a hub. Otherwise, a replica with a name counts as a device, which may have to
  // push each of its changes. Call it before write_as().
  void declare_hub();
  bool is_hub() const;
  // Notes that this replica ends with its process. Its logs are then bounded by its data, like a device's.
  void declare_ephemeral();
  bool is_ephemeral() const;
  // Returns whether the engine was made by restore().
  bool has_store() const;
  // Returns what hubs let this replica do in the keyspace. `carry` if none said anything yet.
  Access access(const KeyspaceState& keyspace) const;
  // Returns the last dots of own changes that hubs refuse, because this replica may only read.
  std::vector<Dot> refused(const KeyspaceState& keyspace) const;
  // Returns own_actor(), and draws one first if there is none. The next record stores it. No other replica
  // ever inherits this actor.
  ActorId reserve_actor(KeyspaceState& keyspace);
  // Returns whether a front can go on with its data under this loan. If not, drop the keyspace and open it
  // again. `store` is the first half of SessionSetup::node. Fails as `invalid_argument` if the engine has a
  // store, or if the keyspace has data and has never borrowed.
  Result<bool> can_continue(const KeyspaceState& keyspace, const Loan& loan, std::uint64_t store) const;
  // Writes under the loan's actor from now on. Call it only if can_continue() returned true. Commits fail as
  // `no_peer` until the keyspace has the actor's earlier changes.
  void borrow(KeyspaceState& keyspace, const Loan& loan);
  bool is_borrowed(const KeyspaceState& keyspace) const;
  // Returns everything but the leaves, for a new store that receives a copy of the keyspace. The copy has no
  // own actor, and only the part of the log that purge() would keep. Call it only when all changes are
  // persisted, and the logs are restored.
  KeyspaceRecord head_record(KeyspaceState& keyspace) const;
  // Returns the number of rows that this replica or its fronts wrote, and no peer is known to have on disk.
  std::uint64_t pending(const KeyspaceState& keyspace) const;
  // Like pending(), but counts changes. Those that the log lacks count as one for each actor. O(changes).
  std::uint64_t pending_changes(const KeyspaceState& keyspace) const;
  // Returns the timestamp of the change that made the dot, by its writer's hybrid logical clock. Returns
  // nothing if the log no longer has the change.
  std::optional<std::uint64_t> made_at(const KeyspaceState& keyspace, const Dot& dot) const;
  // Returns the leaves touched by dots that `since` lacks, sorted. Fails as `version_too_old` if the log
  // doesn't reach back that far.
  Result<std::vector<std::string>> touched_since(const KeyspaceState& keyspace, const Version& since) const;
  // Like touched_since(), but where the log doesn't reach, finds the leaves by their live dots. That reads
  // all leaves. Fails as `version_too_old` only if the log may lack an erasure and `since` isn't empty, or
  // like check_none_lost().
  Result<std::vector<std::string>> changed_since(const KeyspaceState& keyspace, const Version& since) const;
  // Fails as `version_too_old` if `since` has changes that this store has made and lost.
  Result<void> check_none_lost(const KeyspaceState& keyspace, const Version& since) const;
  // Notes that an empty keyspace replaces one that had so many repairs. The replacement counts as one more.
  void note_replaced(KeyspaceState& keyspace, std::uint64_t repairs);
  // Computes the digests from all leaves. This is slow; it is meant for tests and checks.
  Result<DigestPair> recompute_digests(const KeyspaceState& keyspace) const;
  // The number of live leaves, and an estimate of their memory, and the size of the log as its limits count
  // it.
  std::size_t leaf_count(const KeyspaceState& keyspace) const;
  std::size_t leaf_memory_bytes(const KeyspaceState& keyspace) const;
  std::size_t log_bytes(const KeyspaceState& keyspace) const;
  // Cuts the recent log to at most `bytes`. Peers that would have needed more of it get a larger pass. With
  // `keeps_unsent`, keeps own changes that no peer has, up to EngineOptions::log_unsent_bytes_max.
  void cut_log(KeyspaceState& keyspace, std::size_t bytes, bool keeps_unsent = false);
  // Makes has_events() true whenever all logs together have grown by `bytes`, until take_log_growth().
  void watch_log_growth(std::size_t bytes);
  bool take_log_growth();
  // Frees the indexes of texts and lists. The next use builds them again. No transaction may be open.
  void drop_indexes();
  // Drops all logs and unfinished passes, because they may have erased values. Keeps the own changes that a
  // device may still have to push, and returns their number. Sessions may become invalid, see generation().
  // Call it only when all changes are persisted. A log that isn't restored yet stays, and counts as kept.
  std::uint64_t purge();

  // ---- members and stability (sync/stability/stability.h) ----
  // Sets the replicas that have to acknowledge from now on. The list must be on disk already.
  void set_members(MemberList members);
  // Like set_members(), but the ids in `shares` count only for the keyspaces of their share. The share of an
  // id must never change.
  void set_members_with_shares(MemberList members, std::map<ActorId, MemberShare> shares);
  const MemberList& members() const;
  // Returns the members that count for this keyspace.
  const MemberList& members_of(const KeyspaceState& keyspace) const;
  // Makes this replica another member from its next write to the list on.
  void retire_member_id();
  // Acknowledges what is on disk, if it is time to do so. Sessions call this for the keyspaces that they
  // share.
  void acknowledge(KeyspaceState& keyspace, Time now);
  // Returns what every member is known to have on disk. Empty while that is unknown.
  Version stable_version(const KeyspaceState& keyspace) const;
  // Returns the version up to which types may garbage-collect their markers. This is stable_version() if this
  // replica has everything that the members had together when they acknowledged it, and otherwise empty. So
  // this replica has every change whose writer didn't know that version.
  Version collectable_version(const KeyspaceState& keyspace) const;
  // Returns whether every member is known to have `version` on disk. O(entries of `version`).
  bool is_stable(const KeyspaceState& keyspace, const Version& version) const;
  // Returns zero if everything on this disk is stable, and otherwise the time since the members last finished
  // an epoch. Returns nothing before their first one.
  std::optional<std::chrono::milliseconds> stability_age(const KeyspaceState& keyspace, Time now) const;
  // Returns the members that haven't acknowledged in the open epoch, as places in members_of().
  std::vector<std::size_t> unacknowledged(const KeyspaceState& keyspace) const;

  // Returns where this store may lack what it once acknowledged. Sessions mark their answers there. The
  // engine itself neither changes nor stores the doubts.
  Doubts& doubts();

  // Sets whether changes of this keyspace raise LeavesChanged events.
  void watch(KeyspaceState& keyspace, bool on);
  // Like watch(keyspace, true), but the events name only these leaves. The caller may change them between
  // calls of the engine.
  void watch_only(KeyspaceState& keyspace, std::shared_ptr<const WatchedLeaves> leaves);
  // Reports the changed leaves of all keyspaces to `listener` from now on, or to nobody if it is null.
  void listen(LeafListener* listener);
  // Visits the leaves whose newest values aren't on disk, in order. Returns false if they are more than
  // `leaves_max`, or unknown because of a large pass.
  bool for_each_unpersisted(const KeyspaceState& keyspace, std::size_t leaves_max,
                            absl::FunctionRef<void(std::string_view leaf)> visit) const;

  // Reports that the store can't read a leaf, or reads something that was never written (R-DUR-6). The engine
  // notices it by itself if LeafSource::find() fails as `damaged`, or returns bytes that can't be a leaf. A
  // store that notices it in another way calls this, if possible before sessions begin.
  //
  // Until the leaf is repaired:
  // - reads, scans and writes that touch it fail as `damaged`;
  // - peers get no pass that would need it, so they never take it for removed;
  // - changes from peers that touch it wait for a later pass;
  // - sessions ask peers for a copy.
  //
  // Then a record writes or erases the leaf, and a `leaf_mended` notice follows. The repair reads all leaves
  // once. The store must leave the leaf out of scan(). After a restart it must fail find() as `damaged`, or
  // call this again. It forgets the damage when it commits a record that has the leaf.
  //
  // Returns false if the engine knows of the damage, or if a pending record writes the leaf anyway. Fails as
  // `invalid_argument` if `leaf` isn't a leaf key.
  Result<bool> distrust(KeyspaceState& keyspace, std::string_view leaf);
  // Like distrust(), for a store that has lost all leaves from `from` on that are below `end`, and doesn't
  // know their keys. An empty `end` is above all keys. Ranges must not overlap, and the repair takes a full
  // pass.
  //
  // `leaf` is any leaf key in the range. The next record that has it replaces the whole range. After a
  // restart before that record, the store must call this again.
  Result<bool> distrust_range(KeyspaceState& keyspace, std::string_view leaf, std::string_view from,
                              std::string_view end);
  // Continues a walk over all leaves, and reads at most `leaves_max` of them. At its end, compares the leaves
  // with the keyspace's digest. Call it now and then. Writes may come in between; a failed commit restarts
  // the walk.
  //
  // If the leaves don't match, a notice reports it, and sessions repair the keyspace with a peer. A repair
  // removes nothing. Until then, peers get no pass of this keyspace. Leaves that can't be read count as lost,
  // see distrust(). O(leaves read).
  Result<ScrubProgress> scrub(KeyspaceState& keyspace, std::size_t leaves_max);
  // Lets the next scrub() of the keyspace begin with its first leaf.
  void restart_scrub(KeyspaceState& keyspace);
  // Returns the lost leaves that wait for repair, sorted.
  std::vector<std::string> lost_leaves(const KeyspaceState& keyspace) const;
  // Returns whether the leaves were found not to match the digest, and no repair has ended that.
  bool is_unsound(const KeyspaceState& keyspace) const;
  // Takes the lost leaves for absent, and makes the digest match the others. This isn't a removal: a peer
  // that still has them brings them back in a repair. One hidden change tells the peers so. Fails like
  // scan(). O(leaves).
  Result<void> give_up_lost_at(KeyspaceState& keyspace, Time now);
  // Like give_up_lost_at(), with the time of the newest change that the engine has seen.
  Result<void> give_up_lost(KeyspaceState& keyspace);

  // Returns whether poll_record() would return a record.
  bool has_record() const;
  // Returns the next transaction for the store, or nothing. Commit records in this order.
  std::optional<Record> poll_record();
  // Reports that a record is durable. From now on, sessions may send what it contains.
  void handle_persisted(std::uint64_t sequence);
  // Reports that a record couldn't be committed. Undoes this record and everything after it. Destroy all
  // sessions. Each keyspace that lost something draws a fresh actor at its next write. A voter keeps its id.
  void handle_failed(const Error& error);
  // While `on`, drops what peers send and asks them for nothing, but still sends them what is here. Use it
  // while the store can't write. Later passes bring what was dropped. The caller must refuse local changes
  // itself.
  void set_read_only(bool on);
  // Returns a number that grows whenever data is taken back: when a commit fails, own changes move to a fresh
  // actor, or a keyspace is dropped. Except after a drop, all sessions that were created before are invalid
  // then; destroy them.
  std::uint64_t generation() const;
  // Returns whether own changes have moved to a fresh actor and the record of the move isn't on disk yet.
  // Commit it at once, for sessions send nothing until then.
  bool is_moving() const;

  // Returns the passes that are arriving, or that wait, sorted by keyspace. O(keyspaces).
  std::vector<PassProgress> passes(Time now) const;
  // Returns whether work on a large pass waits for a record that isn't on disk yet. Commit it at once.
  bool awaits_slice() const;
  // Returns whether tidy() has work. Until that is done, reads are slower and the store is larger.
  bool is_untidy() const;
  // Moves or deletes a slice of what large passes left in the store. No reader notices it. Fails as `storage`
  // or `damaged` if the store can't be read; nothing changes then.
  Result<void> tidy();

  // From now on, opens each keyspace that a peer lists if its name begins with one of `prefixes`. Stops while
  // there are `keyspaces_max` keyspaces or more. A dropped keyspace stays closed until open_keyspace().
  void hold(std::vector<std::string> prefixes, std::size_t keyspaces_max);
  // Returns whether hold() covers this name.
  bool holds(std::string_view name) const;
  // Returns what this replica holds, and what it hands over. For store/.
  HeldKeyspaces& holding();

  // Returns the write rules that bind this replica. For store/.
  rules::KnownRules& rules_desk();
  // Returns which keyspaces are judged, and the name in their edit records. For store/.
  JudgedKeyspaces& edit_desk();

  // Returns what replicas show each other while they are connected. For store/.
  Beacons& beacons();
  // Returns what finds the sessions that have new work. For store/.
  Audiences& audiences();

  // Returns what computes the states of delivery. For store/.
  DeliveryTracker& delivery_desk();
  // Returns what moves and restores the work of a device. For store/.
  RefusedChanges& refused_changes();
  // Returns the ids that past writers have left to this replica. For store/.
  SpareIds& spare_ids();
  // Return what this replica knows about grants, and all that it stores of what hubs have said. For store/.
  KnownGrants& grants();
  ToldFacts& told();
  // Returns the refused work of devices whose links this hub has ended in the last ten minutes.
  std::vector<RefusedWork> turned_away(Time now) const;

  // Returns a number that grows when peers brought something that other peers may lack: a change, a pass, or
  // an acknowledgement. If it grew during a call, wake the other sessions.
  std::uint64_t news() const;
  // Calls `visit` with the names of the keyspaces that have changed since the call that returned `since`.
  std::uint64_t for_each_changed(std::uint64_t since, absl::FunctionRef<void(std::string_view)> visit);
  // Calls `visit` with the names of the keyspaces that were opened since keyspace_count() was `count`. A drop
  // makes that count useless, so also compare drops(), which counts them.
  void for_each_opened(std::size_t count, absl::FunctionRef<void(std::string_view)> visit) const;
  std::uint64_t drops() const;
  // Begins or ends a pause in which the keyspace takes no changes from peers. They keep their changes, and
  // send them again. Returns false if it was so already.
  bool pause_intake(const std::string& keyspace, bool is_paused);

  // Returns false if poll_event() would return nothing. Costs much less.
  bool has_events() const;
  // Returns the next event, or nothing.
  std::optional<EngineEvent> poll_event();
  const EngineMetrics& metrics() const;
  const EngineOptions& options() const;

  // Returns the wall time of the newest change that this replica has made or received, or 0.
  std::chrono::milliseconds changed_at();
  // Returns on how many writers the next change of a keyspace depends, by the state on disk.
  static std::size_t frontier_size(const KeyspaceState& keyspace);
  // Like kept_sum(), but returns the whole sum until the next call, or null.
  const FollowedSum* followed_sum(const KeyspaceState& keyspace, std::string_view prefix) const;
  // Fails as commit() would, but writes nothing. End the transaction afterwards. A transaction
  // without writes needs no access.
  Result<void> rehearse(KeyspaceState& keyspace, Transaction& open);
  // See Intake::removed_keys().
  std::vector<RemovedKeys>& removed_keys();
  // Makes the links list a keyspace, if it is open, although it has no changes. Wake them afterwards.
  void note_use(std::string_view keyspace);
  // Repairs all lost leaves of a keyspace with what its store still has of them, if that fits the digest.
  // Returns whether it did. Fails like a scan.
  Result<bool> take_remains(KeyspaceState& keyspace, std::map<std::string, std::string, std::less<>> remains);
  // Like restore_logs(), for the next part of each log. The parts count only after join_logs(). After
  // an error, only restore_logs() can try again.
  Result<void> gather_logs(std::vector<KeyspaceLog> logs);
  Result<void> join_logs();

 private:
  friend class Council;
  friend class KeyspaceReading;
  friend class PastedKeyspace;
  friend class Seed;
  friend struct EngineParts;
  struct Impl;
  explicit Engine(std::unique_ptr<Impl> impl);
  Result<OpenKeyspace*> add_keyspace(std::string_view name);
  Result<void> restore_head(KeyspaceState& keyspace, KeyspaceHead& head);
  // Fails as `too_large` if the open transaction exceeds a limit. A writer must push each change whole, so
  // what its rows take besides keys and payloads counts, too.
  Result<void> check_limits(bool is_writer) const;
  bool has_unrecorded_drops() const;
  // Begins a change by this actor, without a limit for its size. End it with apply().
  Transaction begin_as(KeyspaceState& keyspace, const ActorId& writer, std::uint64_t hlc);
  // Applies the change. Returns a version that includes it. On error nothing was written.
  Result<Version> commit_row(const Transaction& open, const RowView& row, const FoundLeaf& leaf);
  Result<Version> commit_rows(const Transaction& open);
  Result<Version> apply(const Transaction& transaction, Origin origin);

  std::unique_ptr<Impl> impl_;
};

}  // namespace syncline
