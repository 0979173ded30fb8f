// Applies a seed (sync/seed.h) that this replica has made itself. A front's seed counts as its keeper's.
//
// The log has it as an own change, so that this replica pushes it and keeps it until peers have it. But it is
// no own work in the sense of sync/own/own_work.h. A peer with the same dots has the same change, so a seed
// is never compared and never moves to a fresh actor.
#include "fmt/core.h"
#include "sync/seed.h"
#include "sync/seed_id.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

Result<void> KeyspaceState::apply_seed(const Seed& seed) {
  const std::vector<RowView> rows = seed.rows();
  const ChangeView change{ActorTable::none, 1, 0, {}, rows, need_runs(rows)};
  if (touches_lost(change))
    return failure(Errc::damaged, fmt::format("the seed touches a damaged leaf of keyspace \"{}\": connect "
                                              "this replica to a peer, which repairs it",
                                              name));
  return apply_from_peer(change, seed.actor(), Origin::here);
}

bool KeyspaceState::is_seed(const LogEntry& entry) const {
  return entry.whole && entry.hlc == 0 && has_seed_mark(actors[entry.actor]);
}

bool KeyspaceState::has_seeded(std::uint32_t actor) const {
  if (!has_seed_mark(actors[actor])) return false;
  const auto entry = log.find(actor, 1);
  return entry && entry->is_own();
}

std::size_t KeyspaceState::seed_count() const {
  std::size_t count = 0;
  for (std::uint32_t actor = 0; actor < actors.size(); ++actor)
    if (has_seed_mark(actors[actor])) ++count;
  return count;
}

}  // namespace syncline
