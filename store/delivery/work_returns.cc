#include "store/delivery/work_returns.h"

#include <algorithm>
#include <utility>

#include "sync/delivery/delivery_tracker.h"
#include "sync/grants/told_facts.h"

namespace syncline {
namespace {

std::uint64_t revision_of_rules_and_hubs(Engine& engine) {
  return engine.told().revision() + engine.delivery_desk().revision();
}

}  // namespace

std::optional<WorkReturns::Due> WorkReturns::find_due(const WriteAccess& access) {
  Engine& engine = access.engine();
  follow_list(engine);
  for (auto& [id, candidate] : candidates_) {
    const KeyspaceState* const keyspace = engine.find_keyspace(candidate.keyspace);
    if (keyspace == nullptr) continue;
    if (candidate.later.have_replaced(*keyspace)) return Due{id, true};
    if (candidate.tried_at != revision_of_rules_and_hubs(engine) &&
        has_caught_up(engine, *keyspace, access.now()))
      return Due{id, false};
  }
  return std::nullopt;
}

void WorkReturns::note_tried(Engine& engine, std::uint64_t id) {
  if (const auto found = candidates_.find(id); found != candidates_.end())
    found->second.tried_at = revision_of_rules_and_hubs(engine);
}

void WorkReturns::follow_list(Engine& engine) {
  // A move or a failed commit rewinds logs, and may free the id of an item.
  if (std::exchange(generation_, engine.generation()) != engine.generation()) {
    candidates_.clear();
    list_revision_.reset();
  }
  if (std::exchange(list_revision_, list_.revision()) == list_.revision()) return;
  const std::vector<std::uint64_t> ids = list_.with_tickets(engine);
  std::erase_if(candidates_, [&](const auto& each) { return !std::ranges::binary_search(ids, each.first); });
  for (const std::uint64_t id : ids) {
    if (candidates_.contains(id)) continue;
    const auto entry = list_.find(engine, id);
    const KeyspaceState* const keyspace = entry ? engine.find_keyspace(entry->item.keyspace) : nullptr;
    if (keyspace != nullptr)
      candidates_.emplace(id, Candidate{entry->item.keyspace, {entry->work, *keyspace, entry->ticket.after}});
  }
}

// Only the hubs' changes show whether a copy of this store has brought the work back already.
bool WorkReturns::has_caught_up(Engine& engine, const KeyspaceState& keyspace, Time now) const {
  if (engine.delivery_desk().state_of(keyspace, now).state != Delivery::State::synced) return false;
  const Version version = engine.version(keyspace);
  return std::ranges::all_of(links_.all(), [&](const auto& link) {
    return !link->session || version.includes(link->session->peer_version(keyspace.name()));
  });
}

}  // namespace syncline
