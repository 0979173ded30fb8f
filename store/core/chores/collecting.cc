// Garbage collection: removes markers that all members have, old hidden edits, and the shares of erased
// counters.
#include <utility>

#include "store/core/chores/chores.h"
#include "store/core/commit/told_store.h"
#include "store/keyspace.h"
#include "sync/engine.h"
#include "sync/names/names.h"
#include "sync/replica/spare_ids.h"

namespace syncline {
namespace {

// Returns how much it has removed. The spare ids come first, because an own change may take one of them.
Result<std::size_t> remove_due(const WriteAccess& access, KeyspaceState& keyspace,
                               const CollectingWalk::Due& due, std::chrono::milliseconds wall) {
  Engine& engine = access.engine();
  std::size_t removed = due.leaves.size();
  for (const auto& [id, leaves] : due.of_spare_ids) {
    if (const auto done = engine.spare_ids().remove_as(keyspace, id, leaves, wall); !done)
      return tl::unexpected(done.error());
    removed += leaves.size();
  }
  if (!due.has_own_change()) return removed;
  Transaction transaction = engine.begin(keyspace, access.now());
  transaction.make_no_edit_record();
  document::SinkOf sink(transaction);
  for (const auto& [path, edits] : due.hidden_edits) {
    document::Writing(sink, Place::at(path)).remove_hidden(edits);
    removed += edits.size();
  }
  for (const std::string& leaf : due.leaves) transaction.remove(transaction.open(leaf));
  for (const auto& [object, garbage] : due.sequences)
    removed += sequence::remove_garbage(transaction, object, garbage);
  return engine.commit(std::move(transaction)).map([removed](const Version& /*version*/) { return removed; });
}

}  // namespace

Result<WriteAccess> Chores::save_conflicts(WriteAccess access, ConflictIndex::Notes which) {
  if (!conflicts_.save(access, which)) return {std::move(access)};
  return committer_.commit(std::move(access), Need::when_due).access;
}

void Chores::collect_in_time(WriteAccess access) {
  const std::size_t leaves = collecting_.due(access.now().monotonic);
  if (leaves == 0) return;
  if (auto later = save_conflicts(std::move(access), ConflictIndex::Notes::overdue))
    collect_next(std::move(*later), leaves);
}

void Chores::collect_next(WriteAccess access, std::size_t leaves) {
  // A hub may hold spare ids for a keyspace that its app never opens.
  if (const auto name = access.engine().spare_ids().next_keyspace()) keyspaces_.slot(*name);
  KeyspaceSlot* const next = keyspaces_.next_slot(collecting_);
  // On error, the disk has failed. Collecting continues when it works again.
  if (next != nullptr && next->find(access) != nullptr)
    static_cast<void>(collect(std::move(access), *next, leaves));
}

Result<Collected> Chores::collect(WriteAccess access, KeyspaceSlot& slot, std::size_t leaves_max) {
  if (const auto why = committer_.refusal(access)) return tl::unexpected(*why);
  if (is_agreed(slot.name)) return Collected{0, true};  // Its changes are decided by voters only.
  KeyspaceState& keyspace = slot.keyspace(access);
  if (slot.collecting == nullptr)
    slot.collecting = std::make_unique<CollectingWalk>(
        HiddenEditAges(load_note(access.engine(), hidden_edit_notes, slot.name)));
  const std::chrono::milliseconds wall = access.now().wall;
  const Version spare_ids = access.engine().spare_ids().writable(keyspace, wall);
  const auto due = slot.collecting->next(access.engine(), keyspace, spare_ids, leaves_max,
                                         std::chrono::floor<std::chrono::seconds>(wall));
  if (!due) return tl::unexpected(due.error());
  const bool finished = slot.collecting->finished();
  // A long walk may not end before a restart, so each slice stores what it has found.
  const bool has_note = slot.collecting->ages().take_change() && committer_.has_store();
  if (has_note) save_note(access.engine(), hidden_edit_notes, slot.name, slot.collecting->ages().to_bytes());
  if (!has_note && !due->has_own_change() && due->of_spare_ids.empty()) return Collected{0, finished};
  const Result<std::size_t> removed = remove_due(access, keyspace, *due, wall);
  const Result<void> stored = committer_.commit(std::move(access), Need::when_due).stored;
  links_.wake_later();
  if (!stored) return tl::unexpected(stored.error());
  if (!removed) return tl::unexpected(removed.error());
  return Collected{*removed, finished};
}

}  // namespace syncline
