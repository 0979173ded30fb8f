// Keyspaces that connected peers offer and this replica doesn't have.
#include <algorithm>
#include <utility>

#include "store/core/replica_state.h"

namespace syncline {

std::vector<std::string> Replica::offered() const {
  const auto lock = state_->gate.lock();
  if (!lock.is_open()) return {};
  std::vector<std::string> names;
  for (const auto& link : state_->links.all()) {
    if (!link->session) continue;
    std::vector<std::string> more = link->session->offered();
    names.insert(names.end(), std::make_move_iterator(more.begin()), std::make_move_iterator(more.end()));
  }
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

Subscription Replica::watch_offered(std::function<void(std::span<const std::string>)> notify) {
  const auto watcher = watcher_for(state_);
  watcher->notify_offered = std::move(notify);
  const auto lock = state_->gate.lock();
  if (!lock.is_open()) return {};
  state_->notifier.watch_offers(watcher);
  return subscription_of(state_, watcher,
                         [state = state_, watcher](ReplicaLock&) { state->notifier.end_offers(watcher); });
}

}  // namespace syncline
