#include "store/core/watch/open_waits.h"

#include <algorithm>

namespace syncline {

OpenWaits::Id OpenWaits::add(ReplicaLock& lock, AwaitedState awaited, Millis end, Then then) {
  const Id id = ++last_id_;
  if (awaited.trigger != AwaitedState::Trigger::nothing) groups_[group_of(awaited)].insert(id);
  by_end_.emplace(end, id);
  all_.emplace(id, Entry{std::move(awaited), end, std::move(then)});
  look(lock, id, false);
  return id;
}

void OpenWaits::finish(Id id, Result<void> result) {
  auto found = all_.extract(id);
  if (!found) return;
  Entry& entry = found.mapped();
  by_end_.erase({entry.end, id});
  if (const auto group = groups_.find(group_of(entry.awaited)); group != groups_.end()) {
    group->second.erase(id);
    if (group->second.empty()) groups_.erase(group);
  }
  if (sequels_.empty()) keeper_.reconsider();
  sequels_.emplace_back([then = std::move(entry.then), result = std::move(result)] { then(result); });
}

void OpenWaits::close() {
  while (!all_.empty()) finish(all_.begin()->first, tl::unexpected(closed_error()));
}

void OpenWaits::look(ReplicaLock& lock, Id id, bool is_late) {
  const auto found = all_.find(id);
  if (found == all_.end()) return;
  if (auto result = found->second.awaited.look(lock, is_late)) finish(id, std::move(*result));
}

void OpenWaits::note_change(const KeyspaceSlot& slot) {
  has_news_ = true;
  if (groups_.contains(&slot)) triggered_.push_back(&slot);
}

void OpenWaits::tend(ReplicaLock& lock) {
  changes_seen_ = lock.open_access().engine().for_each_changed(changes_seen_, [this](std::string_view name) {
    has_news_ = true;
    if (const KeyspaceSlot* const slot = keyspaces_.find_slot(name)) note_change(*slot);
  });
  if (std::exchange(has_news_, false)) triggered_.push_back(nullptr);
  for (const Group each : std::exchange(triggered_, {})) {
    const auto group = groups_.find(each);
    if (group == groups_.end()) continue;
    if (group->second.size() <= looks_at_once) {
      for (const Id id : std::vector(group->second.begin(), group->second.end())) look(lock, id, false);
    } else if (left_.insert(each).second) {
      keeper_.reconsider(next_sweep_);
    }
  }
}

OpenWaits::Millis OpenWaits::due() const {
  if (!sequels_.empty() || !sweep_.empty()) return Millis(0);
  return std::min(by_end_.empty() ? Timekeeper::never : by_end_.begin()->first,
                  left_.empty() ? Timekeeper::never : next_sweep_);
}

void OpenWaits::run(ReplicaLock& lock) {
  const Millis now = keeper_.chore_time();
  for (std::size_t i = 0; i < looks_at_once && !by_end_.empty() && by_end_.begin()->first <= now; ++i)
    look(lock, by_end_.begin()->second, true);
  if (sweep_.empty() && next_sweep_ <= now) {
    for (const Group each : std::exchange(left_, {}))
      if (const auto group = groups_.find(each); group != groups_.end())
        sweep_.insert(sweep_.end(), group->second.rbegin(), group->second.rend());
    // The pause grows with the sweep, so sweeps take a small part of the time however busy the replica is.
    next_sweep_ = now + Millis(static_cast<Millis::rep>(sweep_.size() / looks_at_once));
  }
  for (std::size_t i = 0; i < looks_at_once && !sweep_.empty(); ++i, sweep_.pop_back())
    look(lock, sweep_.back(), false);
}

}  // namespace syncline
