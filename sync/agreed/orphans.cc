#include "sync/agreed/orphans.h"

#include <optional>
#include <string_view>
#include <utility>

#include "sync/agreed/order_state.h"

namespace syncline {

std::vector<std::string> Orphans::find(const Engine& engine, const KeyspaceState& votes,
                                       const OwnRequests& own, Scope scope, std::chrono::milliseconds now) {
  due_ = now + patience;
  const auto before = std::exchange(seen_, {});
  const std::optional<ActorId> self = engine.own_actor(votes);
  const auto is_orphan = [&](std::string_view leaf, const LiveDotView& live) {
    if (live.dot.actor == self) {
      const auto request = Request::from_bytes(live.bytes);
      return !request || !own.has(request->id.number);
    }
    if (scope == Scope::own) return false;
    seen_.emplace(leaf, live.dot);
    const auto earlier = before.find(leaf);
    return earlier != before.end() && earlier->second == live.dot;
  };
  std::vector<std::string> orphans;
  const std::string prefix = leaf_prefix(Place(), request_type);
  // If the disk fails, the next search finds the rest.
  static_cast<void>(engine.scan(votes, prefix, [&](std::string_view leaf, std::string_view value) {
    if (!leaf.starts_with(prefix)) return false;
    bool found = false;
    engine.for_each_live(votes, value,
                         [&](const LiveDotView& live) { found = found || is_orphan(leaf, live); });
    if (found) orphans.emplace_back(leaf);
    return true;
  }));
  return orphans;
}

}  // namespace syncline
