#include "store/health/wide_frontiers.h"

#include "sync/engine.h"
#include "sync/names/spare_id.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

WideFrontiers::Found WideFrontiers::look(Engine& engine, Millis now) {
  seen_until_ = engine.for_each_changed(seen_until_, [&](std::string_view name) {
    const KeyspaceState* const keyspace = engine.find_keyspace(name);
    if (keyspace != nullptr && may_have_spare_ids(name) && !traffic_.contains(name))
      traffic_.emplace(name, Traffic{now, keyspace->log().end()});
  });
  Found found;
  for (auto each = traffic_.begin(); each != traffic_.end();) {
    auto& [name, traffic] = *each;
    const KeyspaceState* const keyspace = engine.find_keyspace(name);
    const bool is_over = now - traffic.since >= round_ * 7 / 8;  // A timer may be early.
    if (keyspace == nullptr || (is_over && keyspace->log().end() <= traffic.log_end)) {
      each = traffic_.erase(each);
      continue;
    }
    if (is_over) {
      const auto changes = static_cast<Millis::rep>(keyspace->log().end() - traffic.log_end);
      const bool is_busy = changes * round_ > static_cast<Millis::rep>(changes_min_) * (now - traffic.since);
      traffic = {now, keyspace->log().end(), is_busy};
    }
    found.is_busy = found.is_busy || traffic.is_busy;
    if (traffic.is_busy && Engine::frontier_size(*keyspace) > frontier_max) found.to_mark.push_back(name);
    ++each;
  }
  return found;
}

}  // namespace syncline
