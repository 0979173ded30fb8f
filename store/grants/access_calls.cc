// What hubs let this replica do; see docs/users/security.md.
#include <utility>

#include "store/agreed/voter_facts.h"
#include "store/core/replica_state.h"
#include "store/delivery/evictions.h"
#include "store/keyspace.h"

namespace syncline {

Result<void> Replica::write_as(const ActorPrefix& prefix, std::vector<ActorPrefix> former) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  turn->committer.load_logs(turn.lock());
  auto access = turn->committer.await_idle(turn.lock());
  if (!access) return turn.fail(access.error());
  if (auto logs = turn->committer.need_logs(*access); !logs) return turn.fail(logs.error());
  const auto moved = access->engine().write_as(prefix, access->now(), std::move(former),
                                               votes_to_keep(*access, turn->agreements));
  if (turn->file.store() != nullptr) access->engine().keep_name();
  turn->evictions.save(*access);
  const auto stored = turn->committer.commit(std::move(*access), Need::durable).stored;
  return turn.finish(moved ? stored : moved);
}

Access Keyspace::access() const {
  auto lock = state_->gate.lock();
  const auto access = slot_->enter(lock);
  return access ? access->engine().access(slot_->keyspace(*access)) : Access::none;
}

std::uint64_t Keyspace::pending_changes() const {
  auto lock = state_->gate.lock();
  state_->committer.load_logs(lock);
  const auto access = lock.access();
  if (!access || slot_->find_even_if_locked(*access) == nullptr) return 0;
  // Without the logs, the count is too small, but not 0.
  static_cast<void>(state_->committer.need_logs(*access));
  return access->engine().pending_changes(*access->engine().find_keyspace(slot_->name));
}

std::vector<Dot> Keyspace::refused() const {
  auto lock = state_->gate.lock();
  state_->committer.load_logs(lock);
  const auto access = slot_->enter(lock);
  return !access || !state_->committer.need_logs(*access)
             ? std::vector<Dot>()
             : access->engine().refused(slot_->keyspace(*access));
}

}  // namespace syncline
