#include "store/core/watch/notifier.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "store/core/watch/typed_changes.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/names/holding.h"
#include "sync/names/names.h"
#include "sync/replica/known_grants.h"

namespace syncline {

// ---- watches ----

ReadAccess view_of_start(const WriteAccess& access, const KeyspaceState* keyspace) {
  const bool is_ahead = keyspace != nullptr && !access.engine().is_persisted(*keyspace);
  return {access, is_ahead ? ReadAccess::View::persisted : ReadAccess::View::newest};
}

// Writes may go on during the commit. They have events, so the watcher can start from the state on disk.
Result<void> Notifier::prepare_watch(ReplicaLock& lock, KeyspaceSlot& slot, const Watcher& watcher) {
  Result<void> done;
  for (UpdateTokens::Life life = 0; done;) {
    auto access = slot.enter(lock);
    if (!access || life == slot.life()) break;
    if (committer_.is_busy_with_others(*access, slot.keyspace(*access))) break;
    life = slot.life();  // It changes if the keyspace is dropped meanwhile.
    slot.watchers.expect(watcher);
    access->engine().watch_only(slot.keyspace(*access), slot.watchers.leaves());
    done = committer_.commit(std::move(*access), Need::durable).stored;
    slot.watchers.stop_expecting(watcher);
  }
  const auto access = lock.access();
  if (!access) return tl::unexpected(access.error());
  committer_.report(*access);
  if (slot.watchers.empty() && slot.is_found()) access->engine().watch(slot.keyspace(*access), false);
  return done;
}

void Notifier::begin_watch(const WriteAccess& access, KeyspaceSlot& slot,
                           const std::shared_ptr<Watcher>& watcher) {
  KeyspaceState* const keyspace = slot.find(access);
  const ReadAccess start = view_of_start(access, keyspace);
  drop_unwatched_indexes(slot);
  slot.watchers.add(watcher, keyspace == nullptr ? Version() : start.engine().version(*keyspace));
  // A locked keyspace needs events for the changes that arrive together with its access.
  if (KeyspaceState* const here = access.engine().find_keyspace(slot.name))
    access.engine().watch_only(*here, slot.watchers.leaves());
}

void Notifier::end_watch(ReplicaLock& lock, KeyspaceSlot& slot, const std::shared_ptr<Watcher>& watcher) {
  slot.watchers.remove(watcher);
  drop_unwatched_indexes(slot);
  if (slot.watchers.empty() && slot.is_found()) {
    const WriteAccess access = lock.open_access();
    access.engine().watch(slot.keyspace(access), false);
  }
}

// No events keep these indexes up to date.
void Notifier::drop_unwatched_indexes(const KeyspaceSlot& slot) {
  const auto watched = slot.watchers.leaves();
  indexes_.drop_if([&](const void* owner, const std::optional<sequence::Index>& index) {
    return owner == &slot && (!index || watched == nullptr || !watched->has(index->object));
  });
}

// ---- events ----

void Notifier::add_changes(const WriteAccess& access, std::vector<LeavesChanged> changes) {
  // The engine may have newer changes, which wait for the next commit.
  const ReadAccess on_disk(access, ReadAccess::View::persisted);
  std::stable_sort(changes.begin(), changes.end(),
                   [](const LeavesChanged& a, const LeavesChanged& b) { return a.keyspace < b.keyspace; });
  for (auto begin = changes.begin(); begin != changes.end();) {
    const auto end = std::find_if(begin, changes.end(), [&](const LeavesChanged& change) {
      return change.keyspace != begin->keyspace;
    });
    KeyspaceSlot* const slot = keyspaces_.find_slot(begin->keyspace);
    if (slot != nullptr && !slot->watchers.empty() && slot->find(access) != nullptr) {
      if (os::has_threads && of_app_.is_full()) limit_backlog(access, *slot);
      for (TypedChange& change :
           typed_changes(on_disk.engine(), slot->keyspace(access), *slot, {begin, end}, indexes_))
        queue_.add(slot->watchers, std::move(change));
    }
    begin = end;
  }
}

// Links never wait for watchers. Instead, a keyspace whose watchers are far behind takes nothing from peers
// until they have caught up. Agreed keyspaces go on, because other replicas wait for their votes.
void Notifier::limit_backlog(const WriteAccess& access, KeyspaceSlot& slot) {
  constexpr std::size_t full_keyspaces_max = 8;
  const std::size_t share = of_app_.events() / full_keyspaces_max > events_max_ ? 0 : events_max_;
  if (slot.watchers.backlog(of_app_) <= share || !has_delivery(slot.name) || is_agreed(slot.name)) return;
  if (!access.engine().pause_intake(slot.name, true)) return;
  log_.add(LogLevel::warning,
           "watchers are far behind, so changes of peers wait: make the watchers faster, or raise events_max",
           {{"keyspace", slot.name}});
  queue_.add_job(of_app_, [this, &slot] {
    auto lock = gate_.lock();
    if (!lock.is_open()) return;
    lock.open_access().engine().pause_intake(slot.name, false);
    links_.wake_later();
    wake_links(lock);
  });
}

// The data of a hub lives on at other hubs, so a program that exports its events must not erase it.
std::optional<TypedChange> Notifier::prepare_drop(const WriteAccess& access, KeyspaceSlot& slot) {
  if (!os::has_threads || slot.watchers.empty() || slot.watchers.hear_of_drops() || access.engine().is_hub())
    return std::nullopt;
  const KeyspaceState* const keyspace = slot.find(access);
  if (keyspace == nullptr) return std::nullopt;
  const ReadAccess on_disk = view_of_start(access, keyspace);
  Result<TypedChange> removal = typed_removal(on_disk.engine(), *keyspace, slot, indexes_);
  return removal ? std::optional(*std::move(removal)) : std::nullopt;  // Damage must not prevent a drop.
}

void Notifier::add_drop(KeyspaceSlot& slot, std::optional<TypedChange> removal) {
  slot.watchers.forget_version();
  if (removal) queue_.add(slot.watchers, *std::move(removal));
  queue_.add_drop(slot.watchers);
  presence_.notify(slot.name);
  indexes_.drop(&slot);
  if (os::has_threads) waits_.note_change(slot);
}

// To watchers and tables, a lock looks like a drop, and its end like a first sync.
void Notifier::follow_locks(const WriteAccess& access) {
  committer_.report(access);
  KnownGrants& grants = access.engine().grants();
  for (const std::string& name : grants.take_lock_news()) {
    const bool locks = grants.is_locked(name) && access.engine().find_keyspace(name) != nullptr;
    if (locks == keyspaces_.is_locked(name)) continue;
    KeyspaceSlot& slot = keyspaces_.slot(name);
    std::optional<TypedChange> removal = locks ? prepare_drop(access, slot) : std::nullopt;
    keyspaces_.set_locked(slot, locks);
    locks ? add_drop(slot, std::move(removal)) : add_unlock(access, slot);
    companions_.note_all(name);
    log_.add(LogLevel::info, locks ? "locked a keyspace that the hub denies" : "unlocked a keyspace",
             {{"keyspace", name}});
  }
}

// In the npm package, a lock ends all watches.
void Notifier::add_unlock(const WriteAccess& access, KeyspaceSlot& slot) {
  const KeyspaceState* const keyspace = slot.find(access);
  if (!os::has_threads || keyspace == nullptr) return;
  waits_.note_change(slot);
  if (slot.watchers.empty()) return;
  const ReadAccess on_disk = view_of_start(access, keyspace);
  Result<TypedChange> all = typed_replay(on_disk.engine(), *keyspace, {}, {});
  if (!all) return;  // The app's next read reports the damage.
  const Version version = on_disk.engine().version(*keyspace);
  for (const auto& [actor, counter] : version.entries()) all->raised.push_back({actor, counter});
  queue_.add(slot.watchers, *std::move(all));
}

void Notifier::tell(ReplicaLock& lock, const LinkState* caller, Room room) {
  if (lock.is_open()) {
    const WriteAccess access = lock.open_access();
    if (access.engine().grants().has_lock_news()) follow_locks(access);
    presence_.tend(access);
    deliveries_.tend(access);
    grants_.tend(access);
    if (os::has_threads && !waits_.empty()) {
      if (links_.must_wake()) waits_.note_news();
      waits_.tend(lock);
      caller = nullptr;  // A wait may have a question for it.
    }
    if (lock.is_open()) links_.wake_devices_later(lock.open_access().engine());
  }
  // Taken before the lock is released, so that the thread that committed calls the watchers.
  const bool tells_library = queue_.take_news(of_library_);
  const bool tells_app = queue_.take_news(of_app_);
  lock.notify_change();
  agreements_.notify();
  if (log_.has_lines()) log_.write(lock.to_release());
  if (links_.must_wake()) links_.wake(lock.to_release(), caller, log_);
  if (log_.has_lines()) log_.write(lock.to_release());
  lock.to_release().unlock();
  if (tells_library) {
    of_library_.deliver();
    of_library_.await_room();
  }
  if (!tells_app) return;
  of_app_.deliver();
  if (!os::has_threads || room != Room::needed) return;
  if (os::Thread::is_ours()) of_app_.await_quick_jobs();  // A bridge reports its progress next.
  of_app_.await_room();
}

void Notifier::post(CallbackQueue::Job job) {
  of_app_.add(std::move(job));
  gate_.after_lock([this] { of_app_.hand_off(); });
}

// ---- waiting ----

Result<void> Notifier::wait(AwaitedState awaited, std::chrono::milliseconds timeout) {
  if (gate_.is_barred()) return tl::unexpected(gate_.refusal());
  const auto deadline = std::chrono::steady_clock::now() + clamped_timeout(timeout);
  auto lock = gate_.lock();
  std::optional<Result<void>> result;
  for (bool is_late = false; !(result = awaited.look(lock, is_late));) {
    // The wait may have asked peers. Waking links releases the lock, so look again.
    if (wake_links(lock)) continue;
    is_late = !lock.wait_for_change(deadline);
  }
  // A device may have withdrawn questions to its hub, which should hear of that at once.
  const auto is_to_hub = [](const auto& link) { return link->session && link->session->is_to_active_hub(); };
  if (links_.must_wake() && std::any_of(links_.all().begin(), links_.all().end(), is_to_hub))
    wake_links(lock);
  lock.to_release().unlock();
  if (*result && !os::Thread::is_ours()) of_app_.await_quick_jobs();
  return std::move(*result);
}

void Notifier::close() {
  of_app_.end_subscriptions();
  of_library_.end_subscriptions();
  if (os::has_threads) waits_.close();
  companions_.close();
}

}  // namespace syncline
