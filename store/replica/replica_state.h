// The state that a Replica, its handles and its links share: the engine, the lock, and a part for each
// subject.
//
// Internal to store/.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "store/chores/collecting_schedule.h"
#include "store/chores/timekeeper.h"
#include "store/commit/commit_queue.h"
#include "store/commit/commit_schedule.h"
#include "store/commit/record_writer.h"
#include "store/delivery/aside_list.h"
#include "store/delivery/delivery_watch.h"
#include "store/leases/seen_leases.h"
#include "store/replica.h"
#include "store/agreed/agreements.h"
#include "store/chores/collecting_walk.h"
#include "store/watch/companions.h"
#include "store/replica/known_cluster.h"
#include "store/replica/links.h"
#include "store/quorum/members.h"
#include "store/watch/presence_watch.h"
#include "store/quorum/recovery.h"
#include "store/replica/replica_log.h"
#include "store/access/replica_mutex.h"
#include "store/chores/scrubbed_file.h"
#include "store/chores/tidying.h"
#include "store/watch/watch_queue.h"
#include "store/watch/sequence_events.h"

namespace syncline {

// One name of a keyspace. Handles point to it. Lives as long as the ReplicaState.
struct KeyspaceSlot {
  std::string name;
  // Whether reads show only what is on disk. They see newer data with a commit window, and where voters have
  // stored it. Never changes, so a reader may check it without the lock.
  bool shows_persisted = false;
  // The engine's keyspace, or null with the reason in `problem`.
  KeyspaceState* keyspace = nullptr;
  Error problem{Errc::closed, "the keyspace isn't open"};
  Watchers watchers;
  UpdateTokens::Life life = 0;  // Changes when the keyspace is dropped, so that older tokens become void.
  bool is_whole = false;        // It is known to wait for no data from before a drop (former_data.h).
  // Why updates that had already returned were undone. flush() reports it.
  std::optional<Error> undone;
  std::unique_ptr<CollectingWalk> collecting;  // Null before the first walk.
  std::unique_ptr<SeenLeases> leases;          // Null until a call of hold() has failed.
};

struct ReplicaState {
  using NodeId = std::array<std::uint8_t, 16>;
  // Takes what it needs from `options`. `store` is null unless the replica is in a file. Set `engine` next.
  ReplicaState(ReplicaOptions& options, std::shared_ptr<SqliteStore> store, const NodeId& id);

  const bool has_store;
  ReplicaMutex mutex;  // Guards everything below.
  Timekeeper keeper;
  ReplicaLog log;
  std::function<std::int64_t(const RightsAsked&)> give_rights;
  CommitSchedule schedule;
  CommitQueue callers;
  RecordWriter writer;
  ScrubbedFile file;
  Tidying tidying;
  std::unique_ptr<Engine> engine;  // Reads from the store. Null after the replica was closed.
  Agreements agreed;
  std::map<std::string, KeyspaceSlot, std::less<>> slots;
  Links links;
  KnownCluster cluster;
  const NodeId node;  // Identifies this replica to its peers. The first half is the id of its store.
  Members members;
  Recovery recovery;
  CollectingSchedule collecting;
  WatchQueue watch_queue;
  PresenceWatch presence;
  DeliveryWatch delivery_watch;
  AsideList aside;
  WatchedIndexes watched_indexes;  // Their owners are slots.
  Companions companions;

  // ---- call all below under the lock ----
  Time now() const { return keeper.now(); }
  bool closed() const { return engine == nullptr; }
  // Returns the slot's keyspace, or null if there is none. Finds it again after it was dropped and created.
  KeyspaceState* find(KeyspaceSlot& slot) const;
  KeyspaceSlot& slot(std::string_view name);
  // Returns KeyspaceSlot::shows_persisted of a keyspace.
  bool shows_persisted(std::string_view name) const;

  // Commits what the engine wants on disk, or schedules the commit, and handles the engine's events. Call it
  // after each call that may have changed the engine. On error, the engine has undone everything that wasn't
  // on disk, and all links are unusable.
  //
  // Releases the lock while it waits, and shares the commit with other callers. Afterwards anything may have
  // changed, and the replica may be closed.
  using Commit = CommitSchedule::Urgency;
  Result<void> share_commit(Commit commit = Commit::when_due);
  // Like share_commit(), but lets only readers in. For a replica that isn't in a file, and to open,
  // purge or close one.
  Result<void> drain_engine(Commit commit = Commit::when_due);
  // Like share_commit(), but if another thread waits for the disk, leaves the work to a later call.
  Result<void> commit_soon(Commit commit);
  // Makes sure that a commit follows soon, even if no call asks for one.
  void commit_later();
  // Like share_commit(), but writes the record before it releases the lock. Calls `when_written` in between,
  // with the result of writing: the store then has exactly the engine's state. Call Turn::await_writer()
  // first.
  using WhenWritten = absl::FunctionRef<void(const Result<void>&)>;
  Result<void> commit_alone(WhenWritten when_written);
  // Commits a record with facts of `cluster`, and releases the lock meanwhile. Call Turn::await_writer()
  // first.
  Result<void> commit_facts(const Record& record);
  // Returns when each change of the slot's keyspace is either on disk and told, or will have the events that
  // this watcher needs. May release the lock, so the keyspace may be gone then.
  Result<void> prepare_watch(KeyspaceSlot& slot, const Watcher& watcher);
  // Waits with other callers for the next commit; see CommitQueue::wait().
  std::optional<Result<void>> await_commit();
  // Returns why nothing can be written now, or nothing. Asks the store again from time to time.
  std::optional<Error> refusal();
  // Like refusal(), for a change that frees room. A full disk doesn't refuse it. Keep the lock until the
  // engine has the change.
  std::optional<Error> admit_removal();
  // Like refusal(), for an update that may turn out to free room. Call screen_update() before its commit.
  std::optional<Error> update_refusal();
  // Fails the transaction if the disk is full, unless it only removes data.
  void screen_update(Transaction& transaction);
  // Loads the recent logs, unless that was done before. Call it before writing, connecting to peers, or
  // asking what changed. Fails like LogBudget::load().
  Result<void> need_logs();

  // Returns when the next chore is due, by Timekeeper::chore_time().
  std::chrono::milliseconds next_chore() const;
  // Does the chores that are due: commits gathered updates, and checks the next slice of the file.
  void do_chores();
  // Checks the next slice of the file. Returns false if this was the last one.
  Result<bool> scrub();
  // Makes a check of the file due, because a read found damage.
  void scrub_soon();

  // Drops these keyspaces with one commit; see Replica::drop_keyspace(). Before it releases the lock, it
  // calls `when_gone`, which may open them again. Call Turn::await_writer() first.
  Result<void> drop(
      std::span<const std::string> names, absl::FunctionRef<void()> when_gone = [] {});
  // If the disk failed when this keyspace was dropped, tries that commit again. May release the lock.
  void finish_drop(std::string_view name);

  // Collects markers in one keyspace; see Keyspace::collect(). The slot's keyspace must exist.
  Result<Collected> collect(KeyspaceSlot& slot, std::size_t leaves_max);
  // Collects markers in the next keyspace if that is due.
  void collect_in_time();

  // Ends everything. Returns when no watcher is running; releases the lock meanwhile.
  void close(ReplicaMutex::Lock& lock);

 private:
  // What a commit does with the lock while it waits for the disk.
  enum class Hold { keep, release };

  Result<void> drain(Commit when, Hold hold);
  CommitSchedule::Situation step_council(Commit when);
  Result<void> carry_out(CommitSchedule::Action action, Hold hold);
  void report();
  void report_problems();
  void commit_within(std::chrono::milliseconds patience);
  void put_off();
  Result<void> commit(Hold hold);
  Result<void> begin_commit();
  Result<void> complete(Hold hold);
  void end_commit(const Result<void>& done, bool has_waited);
  void free_log_room();
  void fail_commit(const Error& error);
  bool handle_events();
  void queue_changes(std::vector<LeavesChanged> changes);
  bool answer(const Asked& asked);
  void tend_members(Hold hold);
  void close_store();
};

inline Error inside_error() {
  return Error{Errc::invalid_argument, "no call on the replica inside an update, a read or a visit"};
}

inline Error system_error() {
  return Error{Errc::invalid_argument,
               "the list of members is changed by Replica::add_member() and remove_member() only"};
}

inline Error aside_error() {
  return Error{Errc::invalid_argument,
               "only the replica changes this keyspace; Replica::dismiss() removes work that was set aside"};
}

// While this exists and `is_on`, the engine shows only what is on disk.
class PersistedView {
 public:
  explicit PersistedView(Engine& engine, bool is_on = true) : engine_(is_on ? &engine : nullptr) {
    if (engine_ != nullptr) engine_->show_persisted(true);
  }
  ~PersistedView() {
    if (engine_ != nullptr) engine_->show_persisted(false);
  }
  PersistedView(const PersistedView&) = delete;
  PersistedView& operator=(const PersistedView&) = delete;

 private:
  Engine* engine_;
};

// A call that may change something. Holds the lock until finish().
class Turn {
 public:
  // `caller` is the link that makes the call, if any.
  explicit Turn(std::shared_ptr<ReplicaState> state, const LinkState* caller = nullptr)
      : state_(std::move(state)), caller_(caller), lock_(state_->mutex.lock()) {}
  // Each call must end with finish(), unless a function of the application has thrown.
  ~Turn() {
    if (!lock_.owns_lock()) return;
    SYNCLINE_ASSERT(std::uncaught_exceptions() > 0);
    call_leader();
  }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

  ReplicaState& operator*() const { return *state_; }
  ReplicaState* operator->() const { return state_.get(); }
  ReplicaMutex::Lock& lock() { return lock_; }

  // Releases the lock until no commit is running. Meanwhile other callers begin none, so that this one
  // doesn't starve. Fails if the replica is closed then.
  Result<void> await_writer();

  // Tells everybody what the call changed: writes the log, wakes links, and calls watchers, all without the
  // lock. Doesn't wake `caller`, which looks for work itself.
  void finish();
  // Like finish(), and returns `result`, which was computed under the lock.
  template <class T>
  T finish(T result) {
    finish();
    return result;
  }
  // Like finish(), for a call that fails.
  tl::unexpected<Error> fail(const Error& why) {
    finish();
    return tl::unexpected(why);
  }
  // Like share_commit() and then finish(). Leaves the commit to a writer that waits for the lock, if any.
  Result<void> finish_update();

 private:
  void call_leader() {
    if (!state_->writer.is_busy()) state_->callers.call_leader();
  }

  std::shared_ptr<ReplicaState> state_;
  const LinkState* caller_;
  ReplicaMutex::Lock lock_;
};

// Returns the events for changes of one keyspace, in order. Changes that no reader can notice have no events.
// The engine must have the state after the last change. Sorts the leaves of each change. O(leaves · log
// leaves).
std::vector<TypedChange> typed_changes(const Engine& engine, const KeyspaceSlot& slot,
                                       std::span<LeavesChanged> changes, WatchedIndexes& indexes);
// Returns what changed after `since` under keys that start with `prefix`, as one change with the values of
// now. Newer changes must be hidden by a PersistedView. Fails as `version_too_old` if the log doesn't reach
// back so far, and if the disk does.
Result<TypedChange> typed_replay(const Engine& engine, const KeyspaceState& keyspace, std::string_view prefix,
                                 const Version& since);

// See Keyspace::to_json().
std::string to_json(Reader& reader, std::string_view prefix, JsonTypes types);

}  // namespace syncline
