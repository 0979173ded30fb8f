#include "sync/border/rival_orders.h"

#include <algorithm>

#include "sync/names/lineage.h"
#include "sync/names/names.h"

namespace syncline {

// The keyspace never learns the actor of a rival order, so that actor stays a stranger.
bool GuardedKeyspace::is_rival(std::uint32_t actor) const {
  if (!is_stranger(actor) || !is_agreed(state.name())) return false;
  const ActorId& order = names.strangers().id_of(actor);
  return is_common_actor(order) && (state.version() != LocalVersion() || link.admission.is_abandoned(order));
}

bool RivalOrders::is_in_version(const GuardedKeyspace& keyspace, const PeerKnowledge& peer) {
  if (peer.version().strangers.size() == 0) return false;
  const std::vector<IndexedDot> strangers = peer.version().strangers.since({});
  return std::any_of(strangers.begin(), strangers.end(),
                     [&](const IndexedDot& last) { return keyspace.is_rival(strangers_begin + last.actor); });
}

bool RivalOrders::has_rival() const {
  const std::string& name = keyspace_.state.name();
  return siblings_.has_rival(is_agreed(name) ? &keyspace_.state
                                             : keyspace_.link.keyspaces.find(agreed_by(name)));
}

// An empty keyspace has just given its order up. After a recovery, one side gives up its order by itself.
bool RivalOrders::is_fault() const {
  const OpenKeyspace& state = keyspace_.state;
  const std::vector<IndexedDot> here = state.version().since({});
  if (here.empty()) return false;
  const Dot own{state.actors()[here.front().actor], here.front().counter};
  const bool would_follow = keyspace_.link.peer.is_hub() && keyspace_.believes();
  const Version there = peer_.version_with_ids();
  return std::ranges::none_of(there.entries(), [&](const Version::Entry& last) {
    const Dot rival{last.first, last.second};
    return replaces_order(own, rival) || (would_follow && replaces_order(rival, own));
  });
}

void RivalOrders::report() {
  if (!is_agreed(keyspace_.state.name()) || is_reported_ || !is_fault()) return;
  is_reported_ = true;
  keyspace_.link.reports.notice(
      Notice::Kind::founded_twice, keyspace_.state,
      "a peer follows another order, and gets no changes of this keyspace: call Replica::rejoin() or "
      "run `syncline rejoin` where the wrong order is");
}

}  // namespace syncline
