// Garbage collection: removes markers that all members have.
#include "store/keyspace.h"
#include "store/replica/replica_state.h"
#include "sync/agreed/names.h"

namespace syncline {

Result<Collected> Keyspace::collect(std::size_t leaves_max) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  Turn turn(state_);
  if (turn->find(*slot_) == nullptr) return turn.fail(slot_->problem);
  return turn.finish(turn->collect(*slot_, leaves_max));
}

void ReplicaState::collect_in_time() {
  if (engine->members().empty()) return;
  const std::size_t leaves = collecting.due(now().monotonic);
  if (leaves == 0) return;
  const auto next = collecting.next(slots);
  // On error, the disk has failed. Collecting continues when it works again.
  if (next != slots.end() && find(next->second) != nullptr) static_cast<void>(collect(next->second, leaves));
}

Result<Collected> ReplicaState::collect(KeyspaceSlot& slot, std::size_t leaves_max) {
  if (const auto why = refusal()) return tl::unexpected(*why);
  if (is_agreed(slot.name)) return Collected{0, true};  // Its changes are decided by voters only.
  KeyspaceState& keyspace = *slot.keyspace;
  if (slot.collecting == nullptr) slot.collecting = std::make_unique<CollectingWalk>();
  const auto due = slot.collecting->next(*engine, keyspace, leaves_max);
  if (!due) return tl::unexpected(due.error());
  const bool finished = slot.collecting->finished();
  if (due->leaves.empty() && due->sequences.empty()) return Collected{0, finished};
  Transaction transaction = engine->begin(keyspace, now());
  for (const std::string& leaf : due->leaves) transaction.remove(transaction.open(leaf));
  std::size_t removed = due->leaves.size();
  for (const auto& [object, garbage] : due->sequences)
    removed += sequence::remove_garbage(transaction, object, garbage);
  if (const auto written = engine->commit(std::move(transaction)); !written)
    return tl::unexpected(written.error());
  const Result<void> stored = share_commit();
  links.wake_later();
  if (!stored) return tl::unexpected(stored.error());
  return Collected{removed, finished};
}

}  // namespace syncline
