// What hubs let this replica do; see docs/security.md.
#include <utility>

#include "store/keyspace.h"
#include "store/agreed/voter_facts.h"
#include "store/replica/replica_state.h"

namespace syncline {

Result<void> Replica::write_as(const ActorPrefix& prefix, std::vector<ActorPrefix> former) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  Turn turn(state_);
  if (const auto idle = turn.await_writer(); !idle) return turn.fail(idle.error());
  if (auto logs = turn->need_logs(); !logs) return turn.fail(logs.error());
  const auto moved = turn->engine->write_as(prefix, turn->now(), std::move(former), votes_to_keep(*turn));
  const auto stored = turn->share_commit(ReplicaState::Commit::now);
  return turn.finish(moved ? stored : moved);
}

Access Keyspace::access() const {
  const auto lock = state_->mutex.lock();
  const KeyspaceState* const keyspace = state_->find(*slot_);
  return keyspace == nullptr ? Access::none : state_->engine->access(*keyspace);
}

std::uint64_t Keyspace::pending_changes() const {
  const auto lock = state_->mutex.lock();
  const KeyspaceState* const keyspace = state_->find(*slot_);
  if (keyspace == nullptr) return 0;
  static_cast<void>(state_->need_logs());  // Without the logs, the count is too small, but not 0.
  return state_->engine->pending_changes(*keyspace);
}

std::vector<Dot> Keyspace::refused() const {
  const auto lock = state_->mutex.lock();
  const KeyspaceState* const keyspace = state_->find(*slot_);
  return keyspace == nullptr || !state_->need_logs() ? std::vector<Dot>()
                                                     : state_->engine->refused(*keyspace);
}

}  // namespace syncline
