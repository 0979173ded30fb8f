// Removes erased and overwritten values from a replica's store.
#include <utility>

#include "store/core/chores/chores.h"
#include "store/core/commit/told_store.h"
#include "store/disk/file/sqlite_store.h"

namespace syncline {

Result<void> Chores::commit_purged(WriteAccess access) {
  if (const auto refused = committer_.admit_removal(access)) return tl::unexpected(*refused);
  return committer_.commit(std::move(access), Need::exclusive).stored;
}

Result<Purged> Chores::purge(ReplicaLock& lock) {
  if (!lock.is_open()) return tl::unexpected(closed_error());
  Engine& engine = lock.open_access().engine();  // No other thread can close the replica meanwhile.
  // No hidden edit is left, and a note may name a keyspace that was dropped.
  for (const auto& [name, note] : load_notes(engine, hidden_edit_notes).value_or(StoredNotes()))
    if (!committer_.admit_removal(lock.open_access())) save_note(engine, hidden_edit_notes, name, {});
  auto done = commit_purged(lock.open_access());
  if (!done) return tl::unexpected(done.error());
  const Purged purged{.changes_kept = engine.purge()};
  if (!links_.follows(engine.generation()))
    links_.follow(engine.generation(), {Errc::closed, "this replica was purged: connect again"});
  done = commit_purged(lock.open_access());
  while (done && engine.is_untidy()) {  // What large passes left may have erased values, too.
    done = engine.tidy();
    if (done) done = commit_purged(lock.open_access());
  }
  if (done && file_.store()) done = file_.store()->compact();
  if (!done && done.error().code == Errc::disk_full && file_.store())
    done.error().detail =
        "the disk is too full for the purge, which needs room for two copies of the data that remains: "
        "erase or drop more data, or make room on the disk";
  committer_.note_room();
  file_.report_damage(engine, log_);
  if (!done) return tl::unexpected(done.error());
  return purged;
}

}  // namespace syncline
