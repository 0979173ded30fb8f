// Removes erased and overwritten values from a replica's store; see docs/operations.md.
#include "store/file/sqlite_store.h"
#include "store/chores/hidden_sweep.h"
#include "store/replica/replica_state.h"
#include "store/watch/companion.h"

namespace syncline {
namespace {

Result<void> commit_purged(ReplicaState& state) {
  if (const auto refused = state.admit_removal()) return tl::unexpected(*refused);
  return state.drain_engine(ReplicaState::Commit::now);
}

Result<Purged> purge_state(ReplicaState& state) {
  if (state.closed()) return failure(Errc::closed, "the replica was closed");
  auto done = commit_purged(state);
  if (!done) return tl::unexpected(done.error());
  const Purged purged{.changes_kept = state.engine->purge()};
  if (!state.links.follows(state.engine->generation()))
    state.links.follow(state.engine->generation(), {Errc::closed, "this replica was purged: connect again"});
  done = commit_purged(state);
  while (done && state.engine->is_untidy()) {  // What large passes left may have erased values, too.
    done = state.engine->tidy();
    if (done) done = commit_purged(state);
  }
  if (done && state.file.store()) done = state.file.store()->compact();
  if (!done && done.error().code == Errc::disk_full && state.file.store())
    done.error().detail =
        "the disk is too full for the purge, which needs room for two copies of the data that remains: "
        "erase or drop more data, or make room on the disk";
  state.writer.ask_soon();
  state.file.report_damage(*state.engine, state.log);
  if (done) done = state.companions.remove_closed_files(state);
  if (!done) return tl::unexpected(done.error());
  return purged;
}

}  // namespace

Result<Purged> Replica::purge() {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  const Result<std::uint64_t> hidden = sweep_hidden_leaves(state_);
  if (!hidden) return tl::unexpected(hidden.error());
  Turn turn(state_);
  Result<Purged> purged = purge_state(*turn);
  if (purged) purged->hidden_kept = *hidden;
  const auto companions = turn.finish(turn->companions.all());
  for (const auto& companion : companions) {
    if (!purged) break;
    if (const auto done = companion->purge(); !done) purged = tl::unexpected(done.error());
  }
  return purged;
}

void Replica::declare_hub() {
  const auto lock = state_->mutex.lock();
  if (!state_->closed()) state_->engine->declare_hub();
}

}  // namespace syncline
