// Gives back the memory of caches.
#include "store/core/replica_state.h"
#include "store/core/watch/companion.h"
#include "store/disk/file/sqlite_store.h"
#include "store/system/machine.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

// Keeps the changes that are on their way to peers, and those that no peer has.
void trim_logs(Engine& engine) {
  constexpr std::size_t kept_bytes = std::size_t{64} * 1024;
  for (const std::string& name : engine.keyspace_names())
    if (!is_agreed(name) && !has_votes(name)) engine.cut_log(*engine.find_keyspace(name), kept_bytes, true);
}

}  // namespace

// A store's recent logs and the indexes of watched texts stay, because peers and watchers need them.
Result<void> Replica::trim_memory() {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  const auto access = turn.access();
  if (!access) return turn.fail(access.error());
  access->engine().drop_indexes();
  if (!turn->committer.has_store()) trim_logs(access->engine());
  if (turn->file.store()) turn->file.store()->trim_memory();
  const auto companions = turn.finish(turn->notifier.companions().all());
  for (const auto& companion : companions) companion->trim_memory();
  os::release_free_memory();
  return {};
}

}  // namespace syncline
