#include "sync/own/deliveries.h"

#include <algorithm>
#include <utility>

namespace syncline {

// See Deliveries::take_bytes().
bool is_written_as_device(const KeyspaceHead& keyspace) { return keyspace.unsent.ends_with('\0'); }

bool Deliveries::set_access(Access access) {
  if (std::exchange(access_, access) == access) return false;
  keyspace_.note_change();  // Sessions with other hubs may have to deliver changes now.
  keyspace_.note_unrecorded();
  return true;
}

std::optional<std::uint64_t> Deliveries::note_received(std::uint64_t store, const LocalVersion& hub) {
  const auto known =
      std::find_if(hubs_.begin(), hubs_.end(), [&](const Hub& each) { return each.store == store; });
  if (known != hubs_.end()) {
    std::rotate(known, known + 1, hubs_.end());
  } else {
    if (hubs_.size() == hubs_max) hubs_.erase(hubs_.begin());
    hubs_.push_back({store, {}});
  }
  hubs_.back().version.merge(hub);
  std::optional<std::uint64_t> lacking;
  for (const IndexedDot& entry : keyspace_.persisted_version().since(hub)) {
    if (!writers_.is_mine(entry.actor)) continue;
    const auto number = keyspace_.log().find_number(entry.actor, hub[entry.actor] + 1);
    if (number && keyspace_.log()[*number].whole) lacking = std::min(lacking.value_or(*number), *number);
  }
  return lacking;
}

std::size_t Deliveries::count_hubs(const IndexedDot& dot) const {
  return static_cast<std::size_t>(
      std::count_if(hubs_.begin(), hubs_.end(), [&](const Hub& each) { return each.version.contains(dot); }));
}

}  // namespace syncline
