// The parts of a replica, which a Replica, its handles and its links share. store/open/ puts them together.
//
// Only the files named *_calls.cc, which define the calls of those handles, include this header. A part gets
// the parts that it needs from its constructor, and the engine from an access.
//
// Internal to store/.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "store/core/access/replica_gate.h"
#include "store/core/async/async_work.h"
#include "store/core/chores/chores.h"
#include "store/core/commit/agreements.h"
#include "store/core/commit/committer.h"
#include "store/core/keyspaces/rights_giver.h"
#include "store/core/keyspaces/rights_heirs.h"
#include "store/core/keyspaces/turn.h"
#include "store/core/keyspaces/updater.h"
#include "store/core/links/named_links.h"
#include "store/core/slots/slot_table.h"
#include "store/core/watch/close_watch.h"
#include "store/core/watch/notifier.h"
#include "store/replica.h"
#include "sync/names/keyspace_prefixes.h"

namespace syncline {

class Drops;
class Evictions;
class FileConnector;
class FinishedRestores;
class GrantAuthority;
class OrderChanges;
class Quorums;
class ReplicaHealth;
class SettingAside;
class WorkMover;
struct VoterUpkeep;

struct ReplicaState final : private CommitListener, public std::enable_shared_from_this<ReplicaState> {
  using NodeId = std::array<std::uint8_t, 16>;

  // Takes what it needs from `options`. `store` is null unless the replica is in a file.
  ReplicaState(ReplicaOptions& options, std::shared_ptr<SqliteStore> store, const NodeId& id);
  ~ReplicaState() override;
  ReplicaState(const ReplicaState&) = delete;
  ReplicaState& operator=(const ReplicaState&) = delete;

  // Makes the engine, from `head` if there is a store. Takes the rest of `options`.
  Result<void> open(ReplicaOptions& options, Head head);
  // Ends everything. Returns when no callback runs on another thread. Call it without the lock.
  void close();
  OrderChanges order_changes();

  const NodeId node;  // Identifies this replica to its peers. The first half is the id of its store.
  const KeyspacePrefixes judged;  // ReplicaOptions::judged, for calls without the lock.
  // Each part knows only parts above it.
  Timekeeper keeper;
  ReplicaLog log;
  ScrubbedFile file;
  ReplicaGate gate;
  Links links;
  Agreements agreements;
  AsideList aside;
  Committer committer;
  SlotTable keyspaces;
  Notifier notifier;
  Turns turns;
  Updater updater;
  GatheredAdds gathered{keeper, updater, committer, notifier.companions(), log};
  AsyncWork async;
  RightsGiver rights;
  RightsHeirs heirs;
  Chores chores;
  CloseWatch before_close{log};
  NamedLinks named_links;

  // ---- the subjects, which the core only names; store/open/ makes them ----
  struct Subjects;
  const std::unique_ptr<Subjects> subjects;
  Quorums& quorums;
  FileConnector& files;
  Drops& drops;
  SettingAside& setting_aside;
  WorkMover& mover;
  Evictions& evictions;
  FinishedRestores& restores;
  std::weak_ptr<GrantAuthority> grant_authority;  // Empty unless this is a hub with grants.
  std::string deletion_hold;                      // See UpkeepAdmin::hold_deletions().
  // Both are null before open().
  std::shared_ptr<ReplicaHealth> health;
  std::shared_ptr<VoterUpkeep> voter_upkeep;

 private:
  std::function<Time()> guard_clock(std::function<Time()> clock);
  void close_parts(ReplicaLock& lock);
  Result<void> restore(const EngineOptions& options, std::shared_ptr<RecordStore> store, Head head);

  bool handle_events(const WriteAccess& access) override;
  bool tend_members(const WriteAccess& access) override;
  void handle_awaited_commit(const WriteAccess& access) override;
  void handle_undone(const Error& why) override { keyspaces.note_undone(why); }
  void handle_untidy() override { chores.note_untidy(); }
};

inline std::shared_ptr<Turns> turns_of(const std::shared_ptr<ReplicaState>& state) {
  return {state, &state->turns};
}

// Call it, without the lock, before a call that must cover all earlier writes.
inline void write_gathered(const std::shared_ptr<ReplicaState>& state) {
  if constexpr (os::has_threads) state->gathered.write(turns_of(state));
}
// Like that, before a change of one keyspace.
inline void write_gathered(const std::shared_ptr<ReplicaState>& state, const KeyspaceSlot& slot) {
  if constexpr (os::has_threads)
    if (state->gathered.has_sum_in(slot)) write_gathered(state);
}

// Stores a current ConflictIndex, so that its notes name no key that is gone. Call it without the lock.
void settle_conflicts(const std::shared_ptr<ReplicaState>& state);

// Returns a watcher whose calls run where the user of this handle needs them.
std::shared_ptr<Watcher> watcher_for(const detail::ReplicaHandle& state, std::function<void()> signal = {});
// Returns what ends a watch, on any thread and in any callback. `remove` takes the watcher off its list.
Subscription subscription_of(const detail::ReplicaHandle& state, std::shared_ptr<Watcher> watcher,
                             std::function<void(ReplicaLock&)> remove);

// The Turn of a public call. Reach the parts through it, because another thread may destroy the Replica while
// the call waits.
class CallTurn : public Turn {
 public:
  explicit CallTurn(const std::shared_ptr<ReplicaState>& state, const LinkState* caller = nullptr)
      : CallTurn(state.get(), turns_of(state), caller) {}

  ReplicaState* operator->() const { return state_; }

 private:
  // The handle may be gone once the lock is taken, so both pointers are read before.
  CallTurn(ReplicaState* state, std::shared_ptr<Turns> turns, const LinkState* caller)
      : Turn(std::move(turns), caller), state_(state) {}

  ReplicaState* state_;
};

}  // namespace syncline
