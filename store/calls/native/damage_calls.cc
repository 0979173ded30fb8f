// Gives up data that no peer repairs.
#include <algorithm>
#include <string>
#include <utility>

#include "store/calls/replica_state.h"
#include "store/file/sqlite_store.h"
#include "sync/names/names.h"
#include "sync/state/keyspace_queries.h"
#include "sync/state/keyspace_state.h"

namespace syncline {
namespace {

// The engine also takes a missing key near the damage for lost, once it is read. Such keys can make up for
// the leaves that a stale page hides, so only the store's number of damaged rows tells.
bool lacks_unknown_leaves(const KeyspaceState& keyspace, const SqliteStore& store) {
  const LeafStore& leaves = keyspace.leaves();
  const auto rows = static_cast<std::size_t>(
      std::ranges::count(store.quarantined(), keyspace.name(), &QuarantinedLeaf::keyspace));
  if (leaves.lost().has_ranges() || leaves.lost().waiting() <= rows) return false;
  const auto sound = count_sound_leaves(keyspace);
  return sound && *sound + rows < leaves.count();
}

}  // namespace

Result<void> Replica::give_up_damage(std::string_view name) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  const std::string quoted = '"' + std::string(name) + '"';
  if (is_agreed(name) || has_votes(name))
    return failure(Errc::unsupported, "voters must not decide on a part of " + quoted +
                                          ": connect another hub, or restore a backup");
  CallTurn turn(state_);
  auto access = turn.access();
  if (!access) return turn.fail(access.error());
  Engine& engine = access->engine();
  KeyspaceState* const keyspace = engine.find_keyspace(name);
  if (keyspace == nullptr)
    return turn.fail({Errc::invalid_argument, "this replica has no keyspace " + quoted});
  if (const auto why = turn->committer.admit_removal(*access)) return turn.fail(*why);
  turn->file.report_damage(engine, turn->log);
  if (engine.lost_leaves(*keyspace).empty() && !engine.is_unsound(*keyspace))
    return turn.finish(Result<void>());
  if (turn->file.store() && lacks_unknown_leaves(*keyspace, *turn->file.store())) keyspace->distrust();
  if (const auto done = engine.give_up_lost_at(*keyspace, access->now()); !done)
    return turn.fail(done.error());
  turn->links.wake_later();
  return turn.finish(turn->committer.commit(std::move(*access), Need::durable).stored);
}

Result<void> Replica::give_up_lost_commits() {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  if (const auto access = turn.access(); !access) return turn.fail(access.error());
  return turn.finish(turn->file.store() ? turn->file.store()->give_up_lost_commits() : Result<void>());
}

}  // namespace syncline
