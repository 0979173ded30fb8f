// Presence: what replicas show each other in a keyspace while they are connected. See sync/beacons/.
#include <utility>

#include "fmt/core.h"
#include "store/core/replica_state.h"
#include "sync/beacons/beacons.h"

namespace syncline {

static_assert(Keyspace::presence_bytes_max == Beacon::value_bytes_max);

Result<void> Keyspace::set_presence(std::string_view value) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  if (value.size() > presence_bytes_max)
    return failure(Errc::too_large,
                   fmt::format("a presence has at most {} bytes, not {}: write larger values to the keyspace",
                               presence_bytes_max, value.size()));
  if (!has_beacons(slot_->name))
    return failure(Errc::invalid_argument,
                   fmt::format("keyspace \"{}\" belongs to Syncline, and has no presence", slot_->name));
  CallTurn turn(state_);
  auto access = slot_->enter(turn.lock());
  if (!access) return turn.fail(access.error());
  const KeyspaceState* const keyspace = slot_->find(*access);
  access->engine().beacons().set_own(*keyspace, std::string(value), access->now().monotonic);
  return turn.finish(Result<void>());
}

void Keyspace::clear_presence() {
  CallTurn turn(state_);
  if (auto access = turn.access()) access->engine().beacons().clear_own(slot_->name);
  turn.finish();
}

std::vector<PeerPresence> Keyspace::others_present() const {
  auto lock = state_->gate.lock();
  std::vector<PeerPresence> others;
  const auto access = lock.access();
  if (!access) return others;
  for (const auto& [key, entry] : access->engine().beacons().table().entries(slot_->name))
    if (entry.shown() && !entry.is_own()) others.push_back({key.name, key.sender, entry.shown()->value});
  return others;
}

Subscription Keyspace::watch_presence(std::function<void()> notify) {
  const auto watcher = watcher_for(state_, std::move(notify));
  const auto lock = state_->gate.lock();
  if (!lock.is_open()) return {};
  state_->notifier.presence().add(slot_->name, watcher);
  return subscription_of(state_, watcher, [state = state_, slot = slot_, watcher](ReplicaLock&) {
    state->notifier.presence().remove(slot->name, watcher);
  });
}

}  // namespace syncline
