// Writes defaults that exist once, however many replicas write them.
#include <algorithm>

#include "store/keyspace.h"
#include "store/replica/replica_state.h"
#include "sync/seed.h"

namespace syncline {

Result<Version> Keyspace::seed(absl::FunctionRef<void(Update&)> write) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  Turn turn(state_);
  KeyspaceState* const keyspace = turn->find(*slot_);
  if (keyspace == nullptr) return turn.fail(slot_->problem);
  const auto seed = Seed::make(name(), turn->engine->options(), [&](Transaction& transaction) {
    const Inside inside(turn->mutex);
    Update update(transaction);
    write(update);
  });
  if (!seed) return turn.fail(seed.error());
  // Apps seed at every start, also while the disk is full.
  if (!turn->engine->version(*keyspace).includes(seed->version())) {
    if (const auto why = turn->refusal()) return turn.fail(*why);
    const std::size_t before = turn->engine->leaf_memory_bytes(*keyspace);
    const Result<Version> applied = turn->engine->seed(*keyspace, *seed);
    turn->schedule.add(std::max(turn->engine->leaf_memory_bytes(*keyspace), before) - before);
    turn->links.wake_later();
    const Result<void> stored = turn->share_commit();
    if (!applied) return turn.fail(applied.error());
    if (!stored) return turn.fail(stored.error());
  } else if (!turn->engine->persisted_version(*keyspace).includes(seed->version())) {
    // Another caller or a peer brought the seed, and it isn't on disk yet.
    if (const Result<void> stored = turn->share_commit(); !stored) return turn.fail(stored.error());
  }
  return turn.finish(seed->version());
}

}  // namespace syncline
