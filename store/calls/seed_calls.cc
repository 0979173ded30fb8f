// Writes defaults that exist once, however many replicas write them.

#include <utility>

#include "store/access/write_inside.h"
#include "store/calls/replica_state.h"
#include "store/keyspace.h"
#include "sync/seed.h"

namespace syncline {

Result<Version> Keyspace::seed(absl::FunctionRef<void(Update&)> write) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  auto access = slot_->enter(turn.lock());
  if (!access) return turn.fail(access.error());
  KeyspaceState* const keyspace = slot_->find(*access);
  const auto seed = Seed::make(name(), access->engine().options(),
                               [&](Transaction& transaction) { write_inside(*access, transaction, write); });
  if (!seed) return turn.fail(seed.error());
  // Apps seed at every start, also while the disk is full.
  if (!access->engine().version(*keyspace).includes(seed->version())) {
    if (const auto why = turn->committer.refusal(*access)) return turn.fail(*why);
    const std::size_t before = access->engine().leaf_memory_bytes(*keyspace);
    const Result<Version> applied = access->engine().seed(*keyspace, *seed);
    turn->committer.note_growth(before, access->engine().leaf_memory_bytes(*keyspace));
    turn->links.wake_later();
    const Result<void> stored = turn->committer.commit(std::move(*access), Need::when_due).stored;
    if (!applied) return turn.fail(applied.error());
    if (!stored) return turn.fail(stored.error());
    if (applied->empty()) return turn.finish(Version());  // The role forbids it.
  } else if (!access->engine().persisted_version(*keyspace).includes(seed->version())) {
    // Another caller or a peer brought the seed, and it isn't on disk yet.
    if (const Result<void> stored = turn->committer.commit(std::move(*access), Need::when_due).stored;
        !stored)
      return turn.fail(stored.error());
  }
  return turn.finish(seed->version());
}

}  // namespace syncline
