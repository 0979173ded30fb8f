// The calls by which a node reuses writers' ids; see NodeOptions::reuse_ids.
#include <algorithm>
#include <functional>
#include <memory>
#include <tuple>
#include <utility>
#include <vector>

#include "store/core/replica_state.h"
#include "store/health/replica_health.h"
#include "sync/engine.h"
#include "sync/replica/spare_ids.h"
#include "sync/session.h"
#include "sync/session/health_exchange.h"
#include "sync/session/id_exchange.h"

namespace syncline {
namespace {

// Returns the hubs that take spare ids and stay. The lasting ones come first, and then the relays, which
// new instances ask. Within each kind, the random ids of the nodes decide, so that a killed hub takes few
// spare ids along.
std::vector<std::shared_ptr<LinkState>> heirs_of_ids(const Links& links) {
  std::vector<std::shared_ptr<LinkState>> heirs = links.all();
  std::erase_if(heirs, [](const auto& link) {
    if (!link->session || link->error || !link->session->is_to_hub()) return true;
    const Session& hub = *link->session;
    const bool leaves = hub.health() != nullptr && hub.health()->is_peer_leaving();
    const IdExchange* const ids = hub.spare_ids();
    return leaves || ids == nullptr || !ids->is_mutual();
  });
  std::ranges::sort(heirs, {}, [](const auto& link) {
    const Session& hub = *link->session;
    NodeName distance{};
    std::ranges::transform(link->own_node, hub.peer_node(), distance.begin(), std::bit_xor<std::uint8_t>());
    const LinkPace::Peer role = hub.role_of_peer();
    const bool is_relay = role == LinkPace::Peer::active_relay || role == LinkPace::Peer::fellow_relay;
    return std::tuple(hub.is_to_ephemeral() || hub.is_to_memory(), !is_relay, distance);
  });
  return heirs;
}

// A file that is opened again must not resume an id that another replica has got.
void retire_own_ids(ReplicaLock& lock, Committer& committer) {
  WriteAccess access = lock.open_access();
  if (committer.refusal(access)) return;
  const std::vector<SpareId> retired = access.engine().spare_ids().retire(access.now().wall);
  if (retired.empty()) return;
  const Committed done = committer.commit(std::move(access), Need::durable);
  if (!done.stored || !done.access) return;
  for (const SpareId& id : retired) done.access->engine().spare_ids().add(id, done.access->now().wall);
}

}  // namespace

void HealthAdmin::begin_reusing_ids() const {
  if (auto lock = state_->gate.lock(); lock.is_open())
    lock.open_access().engine().spare_ids().begin(state_->keeper.wall_time());
}

void HealthAdmin::hand_on_ids() const {
  CallTurn turn(state_);
  if (turn.is_open() && !heirs_of_ids(turn->links).empty()) retire_own_ids(turn.lock(), turn->committer);
  if (!turn.is_open()) return turn.finish();
  for (const auto& link : heirs_of_ids(turn->links))
    if (link->session->spare_ids()->give_all(turn->keeper.now())) turn->links.wake_later(link);
  turn.open_access().engine().spare_ids().end();
  turn.finish();
}

IdFacts HealthAdmin::id_facts() const {
  const auto lock = state_->gate.lock();
  return lock.is_open() ? state_->health->id_census().facts(state_->keeper.now().monotonic) : IdFacts();
}

}  // namespace syncline
