// Watches for the drop of a keyspace.
#include <memory>
#include <utility>

#include "store/replica/replica_state.h"

namespace syncline {

Subscription Keyspace::watch_drop(std::function<void()> notify) {
  auto watcher = std::make_shared<Watcher>();
  watcher->signal = std::move(notify);
  const auto lock = state_->mutex.lock();
  if (state_->closed()) return {};
  slot_->watchers.add_for_drops(watcher);
  return Subscription(std::shared_ptr<void>(watcher.get(), [state = state_, slot = slot_, watcher](void*) {
    auto held = state->mutex.lock();
    slot->watchers.remove_for_drops(watcher);
    watcher->ended = true;
    state->watch_queue.wait_for(held, *watcher);
  }));
}

}  // namespace syncline
