// Presence: what replicas show each other in a keyspace while they are connected. See sync/beacons/.
#include <memory>
#include <utility>

#include "fmt/core.h"
#include "store/replica/replica_state.h"
#include "sync/beacons/beacons.h"

namespace syncline {

static_assert(Keyspace::presence_bytes_max == Beacon::value_bytes_max);

void PresenceWatch::add(const std::string& keyspace, std::shared_ptr<Watcher> watcher) {
  watchers_[keyspace].push_back(std::move(watcher));
}

void PresenceWatch::remove(const std::string& keyspace, const std::shared_ptr<Watcher>& watcher) {
  std::erase(watchers_[keyspace], watcher);
  if (watchers_[keyspace].empty()) watchers_.erase(keyspace);
}

void PresenceWatch::tend(ReplicaState& state) {
  if (state.closed()) return;
  Beacons& beacons = state.engine->beacons();
  const BeaconTable& table = beacons.table();
  if (!table.empty()) beacons.tend(state.now().monotonic);
  if (revision_seen_ == table.revision()) return;
  state.links.wake_later();
  table.for_each_changed(std::exchange(revision_seen_, table.revision()),
                         [&](const std::string& keyspace, bool for_readers) {
                           if (for_readers) notify(state, keyspace);
                         });
}

void PresenceWatch::notify(ReplicaState& state, std::string_view keyspace) const {
  const auto found = watchers_.find(keyspace);
  if (found != watchers_.end()) state.watch_queue.add_signal(found->second);
}

Result<void> Keyspace::set_presence(std::string_view value) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  if (value.size() > presence_bytes_max)
    return failure(Errc::too_large,
                   fmt::format("a presence has at most {} bytes, not {}: write larger values to the keyspace",
                               presence_bytes_max, value.size()));
  if (!has_beacons(slot_->name))
    return failure(Errc::invalid_argument,
                   fmt::format("keyspace \"{}\" belongs to Syncline, and has no presence", slot_->name));
  Turn turn(state_);
  const KeyspaceState* const keyspace = turn->find(*slot_);
  if (keyspace == nullptr) return turn.fail(slot_->problem);
  turn->engine->beacons().set_own(*keyspace, std::string(value), turn->now().monotonic);
  return turn.finish(Result<void>());
}

void Keyspace::clear_presence() {
  Turn turn(state_);
  if (!turn->closed()) turn->engine->beacons().clear_own(slot_->name);
  turn.finish();
}

std::vector<PeerPresence> Keyspace::others_present() const {
  const auto lock = state_->mutex.lock();
  std::vector<PeerPresence> others;
  if (state_->closed()) return others;
  for (const auto& [key, entry] : state_->engine->beacons().table().entries(slot_->name))
    if (entry.shown() && !entry.is_own()) others.push_back({key.name, key.sender, entry.shown()->value});
  return others;
}

Subscription Keyspace::watch_presence(std::function<void()> notify) {
  auto watcher = std::make_shared<Watcher>();
  watcher->signal = std::move(notify);
  const auto lock = state_->mutex.lock();
  if (state_->closed()) return {};
  state_->presence.add(slot_->name, watcher);
  return Subscription(std::shared_ptr<void>(watcher.get(), [state = state_, slot = slot_, watcher](void*) {
    auto held = state->mutex.lock();
    state->presence.remove(slot->name, watcher);
    watcher->ended = true;
    state->watch_queue.wait_for(held, *watcher);
  }));
}

}  // namespace syncline
