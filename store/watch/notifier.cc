#include "store/watch/notifier.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/watch/typed_changes.h"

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
  if (keyspace != nullptr) access.engine().watch_only(*keyspace, slot.watchers.leaves());
}

void Notifier::end_watch(ReplicaLock& lock, KeyspaceSlot& slot, const std::shared_ptr<Watcher>& watcher) {
  slot.watchers.remove(watcher);
  drop_unwatched_indexes(slot);
  if (slot.watchers.empty() && slot.is_found()) {
    const WriteAccess access = lock.open_access();
    access.engine().watch(slot.keyspace(access), false);
  }
  silence(lock, *watcher);
}

void Notifier::silence(ReplicaLock& lock, Watcher& watcher) {
  watcher.ended = true;
  queue_.wait_for(lock.to_release(), watcher);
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
      for (TypedChange& change :
           typed_changes(on_disk.engine(), slot->keyspace(access), *slot, {begin, end}, indexes_))
        queue_.add(slot->watchers, std::move(change));
    }
    begin = end;
  }
}

void Notifier::add_drop(KeyspaceSlot& slot) {
  slot.watchers.forget_version();
  queue_.add_drop(slot.watchers);
  presence_.notify(slot.name);
  indexes_.drop(&slot);
}

void Notifier::tell(ReplicaLock& lock, const LinkState* caller) {
  if (lock.is_open()) {
    const WriteAccess access = lock.open_access();
    presence_.tend(access);
    deliveries_.tend(access);
    grants_.tend(access);
  }
  lock.notify_change();
  agreements_.notify();
  if (log_.has_lines()) log_.write(lock.to_release());
  if (links_.must_wake()) links_.wake(lock.to_release(), caller, log_);
  if (queue_.has_waiting()) {
    for (std::string& thrown : queue_.deliver(lock.to_release()))
      log_.add(LogLevel::error, "a watcher threw", {{"what", std::move(thrown)}});
  }
  if (log_.has_lines()) log_.write(lock.to_release());
}

// ---- waiting ----

Result<void> Notifier::wait(KeyspaceSlot& slot, std::chrono::milliseconds timeout, WhyNot why_not) {
  if (gate_.is_inside()) return tl::unexpected(inside_error());
  constexpr std::chrono::milliseconds longest = std::chrono::hours(24 * 365);  // Longer ones overflow.
  const auto deadline = std::chrono::steady_clock::now() + std::min(timeout, longest);
  auto lock = gate_.lock();
  for (bool late = false;;) {
    const auto access = slot.enter(lock);
    if (!access) return tl::unexpected(access.error());
    auto reason = [&] {
      const ReadAccess view(*access, slot.view);
      return why_not(*access);
    }();
    if (!reason) return {};
    if (late) return tl::unexpected(std::move(*reason));
    // `why_not` may have asked peers. Waking links releases the lock, so look again.
    if (wake_links(lock)) continue;
    late = !lock.wait_for_change(deadline);
  }
}

void Notifier::close() {
  queue_.close();
  companions_.close();
}

}  // namespace syncline
