// Tells the application and the links what has changed. Owns all watches, and the events that wait for them.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "store/core/callbacks/watch_queue.h"
#include "store/core/commit/committer.h"
#include "store/core/slots/slot_table.h"
#include "store/core/watch/companions.h"
#include "store/core/watch/delivery_watch.h"
#include "store/core/watch/grant_watch.h"
#include "store/core/watch/open_waits.h"
#include "store/core/watch/presence_watch.h"
#include "store/core/watch/sequence_events.h"

namespace syncline {

// A watch starts from the state on disk. While the result exists, the engine shows that state.
ReadAccess view_of_start(const WriteAccess& access, const KeyspaceState* keyspace);

class Notifier {
 public:
  // Whether a call waits while too many events wait for watchers.
  enum class Room { needed, ignored };

  Notifier(const ReplicaOptions& options, ReplicaGate& gate, Timekeeper& keeper, Committer& committer,
           SlotTable& keyspaces, Agreements& agreements, Links& links, ReplicaLog& log)
      : gate_(gate),
        committer_(committer),
        keyspaces_(keyspaces),
        agreements_(agreements),
        links_(links),
        log_(log),
        events_max_(options.events_max),
        of_app_(log, {"sl-callbacks", options.executor, options.host_runs, options.events_max}),
        of_library_(log, {.events_max = options.events_max}),
        waits_(keeper, keyspaces),
        presence_(queue_, links),
        deliveries_(queue_, committer),
        companions_(committer) {
    indexes_.keep_older(options.engine.index_memory_bytes, [](const std::optional<sequence::Index>& index) {
      return index ? index->rough_bytes() : 0;
    });
  }

  // These two need no lock.
  CallbackQueue& of_app() { return of_app_; }
  CallbackQueue& of_library() { return of_library_; }
  OpenWaits& waits() { return waits_; }
  PresenceWatch& presence() { return presence_; }
  DeliveryWatch& deliveries() { return deliveries_; }
  GrantWatch& grants() { return grants_; }
  Companions& companions() { return companions_; }

  // ---- watches ----
  // Returns when each change of the slot's keyspace is either on disk and told, or will have the events that
  // this watcher needs. The keyspace may be gone then.
  Result<void> prepare_watch(ReplicaLock& lock, KeyspaceSlot& slot, const Watcher& watcher);
  // Call prepare_watch() first, and keep the lock since then.
  void begin_watch(const WriteAccess& access, KeyspaceSlot& slot, const std::shared_ptr<Watcher>& watcher);
  // Queues what happened before a watch began, only for this watcher.
  void replay(KeyspaceSlot& slot, const std::shared_ptr<Watcher>& watcher, TypedChange missed) {
    queue_.replay(slot.watchers, watcher, std::move(missed));
  }
  void end_watch(ReplicaLock& lock, KeyspaceSlot& slot, const std::shared_ptr<Watcher>& watcher);
  void watch_offers(std::shared_ptr<Watcher> watcher) { queue_.watch_offers(std::move(watcher)); }
  void end_offers(const std::shared_ptr<Watcher>& watcher) { queue_.end_offers(watcher); }

  // ---- events ----
  void add_changes(const WriteAccess& access, std::vector<LeavesChanged> changes);
  void add_offer(const std::vector<std::string>& names) { queue_.add_offer(names); }
  void add_signal(const std::shared_ptr<Watcher>& watcher) { queue_.add_signal({&watcher, 1}); }
  // Returns what the watchers must hear of a drop as events, if anything. Call it while the data is there.
  std::optional<TypedChange> prepare_drop(const WriteAccess& access, KeyspaceSlot& slot);
  void add_drop(KeyspaceSlot& slot, std::optional<TypedChange> removal);
  // Tells everybody what a call changed: writes the log, wakes links, and calls watchers, all without the
  // lock. Doesn't wake `caller`, which looks for work itself. The lock stays released.
  void tell(ReplicaLock& lock, const LinkState* caller, Room room);
  // Runs a job for the application soon, after all earlier ones. Call it without the lock, or inside.
  void post(CallbackQueue::Job job);

  // ---- waiting ----
  // Wakes the links if they have new work. Returns whether it released the lock for that.
  bool wake_links(ReplicaLock& lock) {
    return !lock.is_barred() && links_.wake(lock.to_release(), nullptr, log_);
  }
  // Blocks until the wait has a result. Takes the lock itself.
  Result<void> wait(AwaitedState awaited, std::chrono::milliseconds timeout);
  template <class T>
  Result<T> wait(AwaitedValue<T> awaited, std::chrono::milliseconds timeout) {
    return awaited.result(wait(std::exchange(awaited.state, {}), timeout));
  }

  // Ends all watches and waits, and tells the companions.
  void close();

 private:
  void follow_locks(const WriteAccess& access);
  void add_unlock(const WriteAccess& access, KeyspaceSlot& slot);
  void drop_unwatched_indexes(const KeyspaceSlot& slot);
  void limit_backlog(const WriteAccess& access, KeyspaceSlot& slot);

  ReplicaGate& gate_;
  Committer& committer_;
  SlotTable& keyspaces_;
  Agreements& agreements_;
  Links& links_;
  ReplicaLog& log_;

  const std::size_t events_max_;
  CallbackQueue of_app_;
  CallbackQueue of_library_;
  OpenWaits waits_;
  WatchQueue queue_;
  WatchedIndexes indexes_;  // Their owners are slots.
  PresenceWatch presence_;
  DeliveryWatch deliveries_;
  GrantWatch grants_{queue_};
  Companions companions_;
};

}  // namespace syncline
