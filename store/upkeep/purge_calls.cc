// Removes erased and overwritten values from a replica's store; see docs/operate/removing.md.
#include "store/attachments/file_connector.h"
#include "store/core/chores/hidden_sweep.h"
#include "store/core/replica_state.h"
#include "store/core/watch/companion.h"

namespace syncline {

Result<Purged> Replica::purge() {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  const Result<std::uint64_t> hidden =
      sweep_hidden_leaves(turns_of(state_), state_->committer, state_->links, state_->log, SweepFor::purge);
  if (!hidden) return tl::unexpected(hidden.error());
  settle_conflicts(state_);
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.fail(turn.lock().refusal());
  Result<Purged> purged = turn->chores.purge(turn.lock());
  if (purged)
    if (const auto removed = turn->notifier.companions().remove_closed_files(turn->file); !removed)
      purged = tl::unexpected(removed.error());
  if (purged) purged->hidden_kept = *hidden;
  const auto companions = turn.finish(turn->notifier.companions().all());
  for (const auto& companion : companions) {
    if (!purged) break;
    if (const auto done = companion->purge(); !done) purged = tl::unexpected(done.error());
  }
  if (FileDriver* const driver = turn->files.driver(); purged && driver != nullptr)
    if (const auto done = driver->purge(*purged); !done) purged = tl::unexpected(done.error());
  return purged;
}

void Replica::declare_hub() {
  CallTurn turn(state_);
  if (const auto access = turn.access()) {
    access->engine().declare_hub();
    turn->files.tend(*access);
  }
  turn.finish();
}

}  // namespace syncline
