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
#include "store/commit/committer.h"
#include "store/delivery/delivery_watch.h"
#include "store/grants/grant_watch.h"
#include "store/keyspaces/slot_table.h"
#include "store/watch/companions.h"
#include "store/watch/presence_watch.h"
#include "store/watch/sequence_events.h"
#include "store/watch/watch_queue.h"

namespace syncline {

// A watch starts from the state on disk. While the result exists, the engine shows that state.
ReadAccess view_of_start(const WriteAccess& access, const KeyspaceState* keyspace);

class Notifier {
 public:
  using WhyNot = absl::FunctionRef<std::optional<Error>(const WriteAccess&)>;

  Notifier(std::size_t events_max, ReplicaGate& gate, Committer& committer, SlotTable& keyspaces,
           Agreements& agreements, Links& links, ReplicaLog& log)
      : gate_(gate),
        committer_(committer),
        keyspaces_(keyspaces),
        agreements_(agreements),
        links_(links),
        log_(log),
        queue_(events_max),
        presence_(queue_, links),
        deliveries_(queue_, committer),
        companions_(committer) {}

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
  void end_offers(ReplicaLock& lock, const std::shared_ptr<Watcher>& watcher) {
    queue_.end_offers(lock.to_release(), watcher);
  }
  // Makes sure that a watcher isn't running and won't run. Doesn't wait on the thread that runs it.
  void silence(ReplicaLock& lock, Watcher& watcher);

  // ---- events ----
  void add_changes(const WriteAccess& access, std::vector<LeavesChanged> changes);
  void add_offer(std::vector<std::string> names) { queue_.add_offer(std::move(names)); }
  void add_signal(const std::shared_ptr<Watcher>& watcher) { queue_.add_signal({&watcher, 1}); }
  void add_drop(KeyspaceSlot& slot);
  // Tells everybody what a call changed: writes the log, wakes links, and calls watchers, all without the
  // lock. Doesn't wake `caller`, which looks for work itself.
  void tell(ReplicaLock& lock, const LinkState* caller);

  // ---- waiting ----
  // Wakes the links if they have new work. Returns whether it released the lock for that.
  bool wake_links(ReplicaLock& lock) { return links_.wake(lock.to_release(), nullptr, log_); }
  // Waits until `why_not` returns nothing. After the timeout, fails with the last reason that it returned.
  // Takes the lock itself. `why_not` sees what readers of the keyspace see.
  Result<void> wait(KeyspaceSlot& slot, std::chrono::milliseconds timeout, WhyNot why_not);

  // Drops all events that wait, and tells the companions.
  void close();
  // Waits until no watcher is running. Doesn't wait on the thread that runs one.
  void wait_idle(ReplicaLock& lock) { queue_.wait_idle(lock.to_release()); }

 private:
  void drop_unwatched_indexes(const KeyspaceSlot& slot);

  ReplicaGate& gate_;
  Committer& committer_;
  SlotTable& keyspaces_;
  Agreements& agreements_;
  Links& links_;
  ReplicaLog& log_;

  WatchQueue queue_;
  WatchedIndexes indexes_;  // Their owners are slots.
  PresenceWatch presence_;
  DeliveryWatch deliveries_;
  GrantWatch grants_{queue_};
  Companions companions_;
};

}  // namespace syncline
