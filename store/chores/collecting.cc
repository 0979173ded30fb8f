// Garbage collection: removes markers that all members have.
#include <utility>

#include "store/chores/chores.h"
#include "store/keyspace.h"
#include "sync/names/names.h"

namespace syncline {

void Chores::collect_in_time(WriteAccess access) {
  if (access.engine().members().empty()) return;
  const std::size_t leaves = collecting_.due(access.now().monotonic);
  if (leaves == 0) return;
  KeyspaceSlot* const next = keyspaces_.next_slot(collecting_);
  // On error, the disk has failed. Collecting continues when it works again.
  if (next != nullptr && next->find(access) != nullptr)
    static_cast<void>(collect(std::move(access), *next, leaves));
}

Result<Collected> Chores::collect(WriteAccess access, KeyspaceSlot& slot, std::size_t leaves_max) {
  if (const auto why = committer_.refusal(access)) return tl::unexpected(*why);
  if (is_agreed(slot.name)) return Collected{0, true};  // Its changes are decided by voters only.
  KeyspaceState& keyspace = slot.keyspace(access);
  if (slot.collecting == nullptr) slot.collecting = std::make_unique<CollectingWalk>();
  const auto due = slot.collecting->next(access.engine(), keyspace, leaves_max);
  if (!due) return tl::unexpected(due.error());
  const bool finished = slot.collecting->finished();
  if (due->leaves.empty() && due->sequences.empty()) return Collected{0, finished};
  Transaction transaction = access.engine().begin(keyspace, access.now());
  transaction.make_no_edit_record();
  for (const std::string& leaf : due->leaves) transaction.remove(transaction.open(leaf));
  std::size_t removed = due->leaves.size();
  for (const auto& [object, garbage] : due->sequences)
    removed += sequence::remove_garbage(transaction, object, garbage);
  if (const auto written = access.engine().commit(std::move(transaction)); !written)
    return tl::unexpected(written.error());
  const Result<void> stored = committer_.commit(std::move(access), Need::when_due).stored;
  links_.wake_later();
  if (!stored) return tl::unexpected(stored.error());
  return Collected{removed, finished};
}

}  // namespace syncline
