// Gives up data that no peer repairs.
#include <string>
#include <utility>

#include "store/calls/replica_state.h"
#include "store/file/sqlite_store.h"
#include "sync/names/names.h"

namespace syncline {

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
