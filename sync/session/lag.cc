// Computes how far a peer is behind.
#include <algorithm>

#include "crdt/hlc.h"
#include "sync/session/session_impl.h"

namespace syncline {
namespace {

// Adds a keyspace's changes that are on disk here and that the peer lacks.
void add_missing(const KeyspaceState& keyspace, const LocalVersion& peer, PeerLag& lag) {
  std::uint64_t rows = 0;
  for (const IndexedDot& entry : keyspace.persisted_version().since(peer))
    rows += entry.counter - peer[entry.actor];
  LogEntry oldest;
  for (std::uint64_t number = keyspace.persisted_log_end(); rows > 0 && number > keyspace.log.begin();
       --number) {
    const LogEntry entry = keyspace.log[number - 1];
    if (entry.last() <= peer[entry.actor]) continue;
    rows -= std::min<std::uint64_t>(rows, entry.count);
    lag.changes += entry.whole ? 1 : entry.count;
    oldest = entry;
  }
  lag.changes += rows;  // The log no longer has them.
  if (rows > 0 || !oldest.whole) return;
  const std::chrono::milliseconds made = Hlc::to_wall(oldest.hlc);
  lag.since = lag.since ? std::min(*lag.since, made) : made;
}

}  // namespace

PeerLag Session::lag() const {
  PeerLag lag;
  if (impl_->is_void()) return lag;
  impl_->look_for_changes();
  for (const std::uint32_t number : impl_->shared.restless) {
    const Impl::Shared* const each = impl_->shared.slots[number].open.get();
    if (each != nullptr && each->peer.has_version())
      add_missing(each->state, each->peer.version().known, lag);
  }
  return lag;
}

PeerLag lag_behind(const KeyspaceState& keyspace, const Version& version) {
  LocalVersion known;
  for (const auto& [id, counter] : version.entries())
    if (const std::uint32_t actor = keyspace.actors.find(id); actor != ActorTable::none)
      known.raise(actor, counter);
  PeerLag lag;
  add_missing(keyspace, known, lag);
  return lag;
}

std::optional<PeerCopy> Session::peer_copy(std::string_view keyspace) const {
  if (impl_->is_void()) return std::nullopt;
  const KeyspaceState* const state = impl_->engine.find_keyspace(keyspace);
  const std::uint32_t number = state == nullptr ? KeyspaceLists::none : impl_->lists.at_place(state->place);
  if (number == KeyspaceLists::none) return std::nullopt;
  impl_->look_for_changes();
  const Impl::Slot& slot = impl_->shared.slots[number];
  if (slot.is_unmet) return PeerCopy();
  if (slot.open == nullptr || slot.open->is_equal)  // Only an equal keyspace is put to rest.
    return PeerCopy{true, impl_->engine.persisted_version(*state), state->persisted_digests()};
  PeerCopy copy{.digests = slot.open->peer.digests()};
  if (slot.open->peer.has_version()) copy.version = peer_version(keyspace);
  return copy;
}

}  // namespace syncline
