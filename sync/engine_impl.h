// The inside of the engine, which Session uses too. Internal to sync/.
#pragma once

#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "crdt/hlc.h"
#include "crdt/sequence/index_cache.h"
#include "sync/beacons/beacons.h"
#include "sync/delivery/delivery_desk.h"
#include "sync/delivery/turned_away.h"
#include "sync/edits/edit_desk.h"
#include "sync/engine.h"
#include "sync/event_queue.h"
#include "sync/grants/grant_desk.h"
#include "sync/holding.h"
#include "sync/id_source.h"
#include "sync/keyspace_table.h"
#include "sync/keyspace_work.h"
#include "sync/name_quotas.h"
#include "sync/own/relayed_requests.h"
#include "sync/own/sent_rounds.h"
#include "sync/pass/merging.h"
#include "sync/rules/rules_desk.h"
#include "sync/stability/listed_members.h"
#include "sync/state/keyspace_state.h"
#include "sync/transaction_scratch.h"

namespace syncline {

// What peers may begin here.
struct Admission {
  HeldKeyspaces holding;
  NameQuotas quotas;
  std::set<ActorId> abandoned_orders;  // See Council::abandon().
};

// Records that the store hasn't confirmed yet.
struct PendingRecords {
  struct InFlight {
    std::uint64_t sequence = 0;
    std::vector<KeyspaceState*> keyspaces;  // Sorted by name.
    std::vector<std::string> dropped;       // The names of keyspaces that it drops.
  };
  std::deque<InFlight> in_flight;
  std::vector<std::string> dropped;  // Dropped keyspaces that the next record must name.
  std::uint64_t sequence = 0;        // Of the newest record.
};

// What Engine::show_persisted() needs.
struct PersistedReads {
  bool is_on = false;
  // The index of one text or list as it is on disk, because the shared indexes follow newer changes.
  const KeyspaceState* keyspace = nullptr;
  std::string object;
  std::optional<sequence::Index> index;
};

inline bool is_keyspace_name(std::string_view name) { return !name.empty() && name.size() <= 1024; }

// A session, as the engine sees it.
class KeyspaceUser {
 public:
  // Gives up all references to a keyspace that is about to be destroyed. Then the engine's last keyspace
  // moves to its place.
  virtual void let_go(OpenKeyspace& keyspace) = 0;

 protected:
  ~KeyspaceUser() = default;
};

struct Engine::Impl {
  Impl(EngineOptions options, LeafSource* source);
  Result<void> restore(Head head);
  std::unique_ptr<OpenKeyspace> make_keyspace(std::string name);
  void note_named_writer(OpenKeyspace& keyspace) const;

  // Fails as `too_large` if the open transaction exceeds a limit. A writer must push each change whole, so
  // what its rows take besides keys and payloads counts, too.
  Result<void> check_limits(bool is_writer) const;

  // Returns whether write rules bind the open transaction: those of this replica, or of a caller.
  bool is_judged(const OpenKeyspace& keyspace) {
    return write_rules.judge_in(keyspace) != nullptr || scratch.judge != nullptr;
  }
  // Returns false if these rules forbid a row. The transaction then has the error.
  bool obeys_rules(const OpenKeyspace& keyspace, const Transaction& open, std::span<const RowView> rows);
  // Adds the edit record to the open transaction if its keyspace is judged.
  void record_if_judged(const OpenKeyspace& keyspace, Transaction& open);

  // Returns the actor to write under. Draws one if there is none.
  std::uint32_t writer(OpenKeyspace& keyspace);

  // Fails as `malformed` if the keyspace is agreed and this actor may not write to it.
  Result<void> check_order(const OpenKeyspace& keyspace, const ActorId& actor) const;
  // Like check_order(), for all actors of a version.
  Result<void> check_orders(const OpenKeyspace& keyspace, const LocalVersion& version) const;

  // Applies a change from a peer, and all changes that waited for it. Its actors are the keyspace's indices;
  // for `strangers` see ChangeApplier::apply_or_buffer(). Fails as `malformed` if no correct peer makes such
  // a change, and as `storage` or `damaged` if a leaf can't be read. A change that fails has no effect.
  Result<Applied> receive_change(OpenKeyspace& keyspace, const ChangeView& change,
                                 std::span<const ActorId> strangers, Origin origin, Time now);
  // Merges a complete pass, and adds its actors to the keyspace. Returns false if a digest pass missed a
  // difference; then nothing was merged. Fails like take().
  Result<bool> merge_pass(OpenKeyspace& keyspace, StagedPass& pass, Time now);
  Result<void> drain(OpenKeyspace& keyspace);
  Result<void> remove_again(OpenKeyspace& keyspace, std::vector<std::pair<std::string, IndexedDot>> dots,
                            Time now);
  // Gives up our actor if a peer has changes of it that we never made (R-ID-3).
  void check_amnesia(OpenKeyspace& keyspace, const LocalVersion& peer);

  // ---- passes that may be too large for memory (large_passes.cc) ----
  // Adds a chunk to the pass that the keyspace receives. Before the closing chunk, set the pass's digests. If
  // the pass has a `merge` after it, call merge_slice() until that returns true, and merge_pass() at once
  // then. Fails as `limit` or `malformed`; then drop the pass.
  Result<void> stage_chunk(OpenKeyspace& keyspace, StagedPass& pass, StagedChunk chunk, bool is_closing,
                           Time now);
  Result<void> begin_slices(OpenKeyspace& keyspace, StagedPass& pass, StagedChunk closing, Time now);
  // Fails as `storage` or `damaged` if the disk does; then drop the pass.
  Result<bool> merge_slice(StagedPass& pass);
  bool awaits_slice() const;

  // ---- own work (taking_back.cc) ----
  // Compares our unsent changes with what a peer has under the same actors. If the peer has other changes
  // there, moves ours to a fresh actor and returns false; all sessions are invalid then. On error the disk
  // failed, and nothing was moved.
  Result<bool> compare_own_work(OpenKeyspace& keyspace, const std::vector<Prints::Known>& theirs, Time now);
  // Makes all sessions invalid.
  void begin_sessions_anew();

  // ---- fronts (lending.cc) ----
  // Returns the slot's loan without its version. The next record stores it.
  Result<Loan> lend(OpenKeyspace& keyspace, std::uint32_t slot);
  // Like receive_change(), for a change of the slot's actor or a seed. `front` is the store id of the sender.
  Result<void> receive_from_front(OpenKeyspace& keyspace, const ChangeView& change,
                                  std::span<const ActorId> strangers, std::uint64_t front, Time now);
  // Retires the lent actors if a peer has changes of one that no front brought.
  void check_lent(OpenKeyspace& keyspace, const LocalVersion& peer);

  // ---- what hubs let this replica do (deliveries.cc) ----
  void note_access(OpenKeyspace& keyspace, Access access);
  // Writes changes of this replica again that hubs lack although their versions cover them.
  Result<void> write_again(OpenKeyspace& keyspace, std::vector<OnlyHere> dots, Time now);

  // Acknowledges what is on disk, if it is time to do so.
  void acknowledge(OpenKeyspace& keyspace, Time now);
  // Merges what a peer knows about acknowledgements.
  void merge_acknowledgements(OpenKeyspace& keyspace, const Acknowledgements& theirs, Time now);
  void cut_stable(OpenKeyspace& keyspace, std::uint64_t revision, Time now);

  // Returns whether to open a keyspace that a peer with these rules lists and this replica doesn't have. Sets
  // `lacks_room` if only a limit forbids it.
  bool takes_offer(std::string_view name, const AccessRules& peer, Time now, bool& lacks_room);
  // Returns whether to drop the changes that peers send, and to ask them for none.
  bool takes_nothing(const OpenKeyspace& keyspace) const {
    return read_only || admission.holding.is_leaving(keyspace.name()) ||
           admission.holding.is_paused(keyspace.name());
  }
  // Returns whether this actor may begin to write. There is a limit for all actors of one name.
  bool may_begin(const OpenKeyspace& keyspace, const ActorId& actor, Time now);
  // Like may_begin(), for a new seed that a peer of this name brings.
  bool may_seed(const OpenKeyspace& keyspace, const ActorId& seed, const ActorPrefix& name, Time now);
  void notice(Notice::Kind kind, const KeyspaceState& keyspace, std::string detail);
  // Reports that the change or write with this dot has a timestamp that is too far ahead.
  void report_clock(const KeyspaceState& keyspace, std::string_view dot, std::uint64_t stamp, Time now);
  // Reports leaves that turned out to be lost.
  void report_lost(const KeyspaceState& keyspace);
  // Queues the events of a keyspace, and cuts its log to the limit.
  void queue_events(OpenKeyspace& keyspace);
  // Like cut_log_to(). Counts and reports what was dropped.
  void cut_log(OpenKeyspace& keyspace, std::size_t bytes, std::size_t unsent_bytes);
  void fail_commit(const Error& error);

  EngineOptions options;
  LeafSource* source;
  Hlc clock;
  IdSource ids;
  KeyspaceWork work;
  OwnNames names;
  FrontLinks fronts;
  SentRounds sent_rounds;
  RelayedRequests relayed;
  KeyspaceTable keyspaces;
  struct Trial {
    OpenKeyspace* keyspace = nullptr;
    bool is_stored = false;  // A record of it is on disk.
  } trial;                   // See Engine::begin_trial().
  PendingRecords records;
  PersistedReads persisted;
  TransactionScratch scratch;
  ListedMembers members;
  Doubts doubts;
  Admission admission;
  Beacons beacons{keyspaces, work.changes, ids};
  DeliveryDesk desk{keyspaces, work.changes, names, options.stores_pending};
  TurnedAway turned_away;
  ToldFacts told;
  GrantDesk grants{told};
  EditDesk edits{told};
  rules::RulesDesk write_rules{told, names, edits};
  EventQueue events;
  EngineMetrics metrics;
  bool read_only = false;
  std::list<KeyspaceUser*> sessions;
  std::uint64_t generation = 0;  // Grows whenever all sessions become invalid.
  std::uint64_t drops = 0;       // How many keyspaces were dropped.
  std::size_t moves = 0;         // How many moves of own changes to a fresh actor aren't on disk yet.
  std::uint64_t news = 0;        // See Engine::news().
};

}  // namespace syncline
