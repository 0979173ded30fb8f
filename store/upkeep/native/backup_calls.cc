// Copies a replica while it is in use.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "store/attachments/file_connector.h"
#include "store/attachments/native/file_backup.h"
#include "store/attachments/native/file_workers.h"
#include "store/core/chores/hidden_sweep.h"
#include "store/core/commit/told_store.h"
#include "store/core/replica_state.h"
#include "store/disk/file/backup_reader.h"
#include "store/disk/file/sqlite_backup.h"
#include "store/health/health_admin.h"
#include "store/health/replica_health.h"
#include "store/upkeep/native/record_backup.h"
#include "sync/grants/told_facts.h"

namespace syncline {
namespace {

Result<bool> copy_step(WriteAccess access, Committer& committer, const ScrubbedFile& file,
                       SqliteBackup& backup) {
  const auto copy = [&]() -> Result<bool> {
    if (file.store()->hides_commit())
      return failure(Errc::storage, "a commit failed during the backup: make the backup again");
    return backup.step();
  };
  if (!backup.needs_commit()) return copy();
  auto idle = committer.await_idle(std::move(access).give_up());
  if (!idle) return tl::unexpected(idle.error());
  Result<bool> more;
  const auto when_written = [&](const WriteAccess&, const Result<void>& written) {
    if (written) more = copy();
  };
  const Committed done = committer.commit(std::move(*idle), Need::alone, when_written);
  return done.stored ? more : tl::unexpected(done.stored.error());
}

// Only the cache has the right pages of an overwritten file. A page that has left the cache never returns, so
// data that fits its digests now was right when the backup read it.
Result<void> check_unmixed(Engine& engine) {
  for (const std::string& name : engine.keyspace_names()) {
    KeyspaceState& keyspace = *engine.find_keyspace(name);
    engine.restart_scrub(keyspace);
    if (!engine.scrub(keyspace, SIZE_MAX) || engine.is_unsound(keyspace) ||
        !engine.lost_leaves(keyspace).empty())
      return failure(
          Errc::damaged,
          "no backup was made, because keyspace \"" + name +
              "\" was lost when the store's file was overwritten: restore an earlier copy, or rely on peers");
  }
  return {};
}

// This backup reads the engine, which must have nothing that waits for a commit.
Result<bool> copy_step(WriteAccess access, Committer& committer, const ScrubbedFile& file,
                       RecordBackup& backup) {
  Committed shared = committer.commit(std::move(access), Need::durable);
  if (!shared.access) return tl::unexpected(shared.access.error());
  if (!shared.stored) return tl::unexpected(shared.stored.error());
  const Committed rest = committer.commit(std::move(*shared.access), Need::exclusive);
  if (!rest.stored) return tl::unexpected(rest.stored.error());
  Result<bool> more = backup.step(*rest.access);
  if (more == true || !file.store() || !file.store()->is_overwritten()) return more;
  return check_unmixed(rest.access->engine()).and_then([&] { return more; });
}

struct MadeBackup {
  DamagedData damage;
  bool is_salvaged = false;
  bool has_mixed = false;
};
MadeBackup made_by(const SqliteBackup& backup) {
  return {backup.damage(), backup.is_salvaged(), backup.has_mixed()};
}
MadeBackup made_by(const RecordBackup&) { return {}; }

// Copies a replica a step at a time, releasing the lock between steps. `begin` makes the copy's Backup.
template <class Begin>
Result<MadeBackup> back_up(const std::shared_ptr<Turns>& turns, Committer& committer,
                           const ScrubbedFile& file, ReplicaLog& log, Begin&& begin) {
  typename std::invoke_result_t<Begin, const WriteAccess&>::value_type backup;
  const auto step = [&](Turn& turn) -> Result<bool> {
    auto access = turn.access();
    if (!access) return tl::unexpected(access.error());
    // A backup must rescue the data even if the logs can't be read.
    if (const auto logs = backup ? Result<void>() : committer.need_logs(*access); !logs)
      log.add(LogLevel::error, "the backup lacks any changes that wait for a hub",
              {{"detail", logs.error().detail}});
    if (!backup) {
      auto begun = begin(*access);
      if (!begun) return tl::unexpected(begun.error());
      backup = std::move(*begun);
    }
    return copy_step(std::move(*access), committer, file, *backup);
  };
  for (bool more = true; more;) {
    Turn turn(turns);
    const auto stepped = turn.finish(step(turn));
    if (!stepped) return tl::unexpected(stepped.error());
    if (auto saved = backup->save_step(); !saved) return tl::unexpected(saved.error());
    more = *stepped;
  }
  if (backup->changes_kept() > 0) {
    log.write_now(LogLevel::warning,
                  "the backup has changes that wait for a hub, and these may have erased values",
                  {{"changes", std::to_string(backup->changes_kept())}});
  }
  return backup->finish().map([&] { return made_by(*backup); });
}

// A full or failed disk also ends readiness. But that replica has the data, and a backup rescues it.
Result<void> prepare_backup(const detail::ReplicaHandle& state, const BackupOptions& options) {
  if (state->gate.is_barred()) return tl::unexpected(state->gate.refusal());
  write_gathered(state);
  const HeldData held = options.force ? HeldData::cluster : HealthAdmin(state).held_data();
  if (held == HeldData::own)
    state->log.write_now(LogLevel::warning,
                         "the backup has this replica's own writes, but not yet its cluster's data", {});
  if (held != HeldData::none) return {};
  return failure(Errc::no_peer,
                 "no backup was made, because this new replica hasn't received its cluster's data yet: wait "
                 "until it is ready, or force the backup");
}

// Lets the backup say whether the replica had its cluster's data. A backup must rescue the data even if this
// fails.
void store_readiness(const detail::ReplicaHandle& state) {
  CallTurn turn(state);
  auto access = turn.access();
  if (!access || turn->committer.refusal(*access)) return turn.finish();
  Engine& engine = access->engine();
  Joining& joining = turn->health->joining();
  joining.mark_store();
  const bool keeps_facts = joining.lacks_data() || engine.find_keyspace(told_keyspace) != nullptr;
  if (keeps_facts && engine.told().has_unsaved() && save_told(engine))
    static_cast<void>(turn->committer.commit(std::move(*access), Need::durable));
  turn.finish();
}

Result<MadeBackup> back_up_store(const detail::ReplicaHandle& state, const std::string& path) {
  store_readiness(state);
  // A backup must rescue the data even if this fails.
  if (const auto swept =
          sweep_hidden_leaves(turns_of(state), state->committer, state->links, state->log, SweepFor::backup);
      !swept)
    state->log.write_now(LogLevel::warning, "the backup may have edits inside erased elements of lists",
                         {{"detail", swept.error().detail}});
  settle_conflicts(state);
  bool in_file = false;
  bool may_be_mixed = false;
  {
    const auto lock = state->gate.lock();
    // After a failed sync, the file's pages have a commit that was undone.
    in_file = state->file.store() != nullptr && !state->file.store()->hides_commit();
    may_be_mixed = state->file.store() != nullptr && state->file.store()->is_overwritten();
  }
  const auto of_file = [&](const WriteAccess& access) {
    return SqliteBackup::begin(state->file.store(), access.engine(), path);
  };
  const auto of_records = [&](const WriteAccess& access) {
    return RecordBackup::begin(access, state->keyspaces, state->committer.cluster(), path);
  };
  const auto run = [&](const auto& begin) {
    return back_up(turns_of(state), state->committer, state->file, state->log, begin);
  };
  Result<MadeBackup> done = in_file && !may_be_mixed ? run(of_file) : run(of_records);
  if (done && !done->damage.empty())
    state->log.write_now(LogLevel::error, "the backup has damaged data",
                         {{"values", std::to_string(done->damage.quarantined.size())},
                          {"keyspaces", std::to_string(done->damage.unsound.size())}});
  if (done || done.error().code != Errc::disk_full) return done;
  return failure(Errc::disk_full, "the disk is too full for the backup " + path +
                                      ", which needs room for a copy of the store: make room, or close "
                                      "the store and copy its files to another disk");
}

std::vector<FileRecord> records_of_stored_files(const detail::ReplicaHandle& state) {
  std::vector<FileRecord> records;
  const auto lock = state->gate.lock();
  const FileExchange* const files = state->files.exchange();
  if (files == nullptr || state->files.driver() == nullptr) return records;
  for (const FileId& file : files->stored())
    records.push_back(files->record(file).value_or(FileRecord{file}));
  return records;
}

Result<void> back_up_files(const detail::ReplicaHandle& state, const std::string& path) {
  std::vector<FileRecord> files = records_of_stored_files(state);
  if (!state->gate.lock().is_open()) return tl::unexpected(closed_error());
  if (files.empty()) return {};
  // Leaves erased files out, unless damage hides the references.
  if (const auto used =
          open_backup(path).and_then([](const Replica& copy) { return copy.files().referenced(); }))
    std::erase_if(files, [&](const FileRecord& each) {
      return each.was_referenced && !std::binary_search(used->begin(), used->end(), each.file);
    });
  if (files.empty()) return {};
  const auto counts_on = [&](const FileId& file) {  // A device may evict a file meanwhile.
    const auto lock = state->gate.lock();
    const FileExchange* const exchange = state->files.exchange();
    return exchange == nullptr || exchange->status(file).is_readable;
  };
  const auto copied =
      copy_files_beside(path, FileWorkers::of(state->files).folder(), std::move(files), counts_on);
  if (copied) return {};
  if (!state->gate.lock().is_open()) return tl::unexpected(closed_error());
  return failure(copied.error().code, "the backup " + path +
                                          " was written, but not all of its attached files (" +
                                          copied.error().detail + "): keep your older backups");
}

Result<MadeBackup> make_backup(const detail::ReplicaHandle& state, const std::string& path) {
  bool copies_files = false;
  {
    const auto lock = state->gate.lock();
    copies_files = !state->files.is_deletion_paused();  // Such a caller copies the files itself.
    state->files.pause_for_backup(true);
  }
  Result<MadeBackup> made = back_up_store(state, path);
  if (made && copies_files) made = back_up_files(state, path).map([&] { return *made; });
  const auto lock = state->gate.lock();
  state->files.pause_for_backup(false);
  return made;
}

}  // namespace

Result<void> Replica::backup(const std::string& path) { return backup_with(path, {}); }

Result<void> Replica::backup_with(const std::string& path, const BackupOptions& options) {
  if (auto allowed = prepare_backup(state_, options); !allowed) return allowed;
  const auto made = make_backup(state_, path);
  if (!made) return tl::unexpected(made.error());
  if (made->has_mixed)
    return failure(Errc::damaged, "the backup " + path + " was written, but keyspace \"" +
                                      made->damage.unsound.front() +
                                      "\" doesn't match its digest: keep your older backups");
  if (!made->is_salvaged || made->damage.quarantined.empty()) return {};
  const QuarantinedLeaf& first = made->damage.quarantined.front();
  return failure(Errc::damaged,
                 "the backup " + path + " was written, but lacks the data of damaged pages, first at \"" +
                     first.key + "\" in keyspace \"" + first.keyspace + "\": keep your older backups");
}

Result<DamagedData> Replica::checked_backup(const std::string& path, const BackupOptions& options) {
  if (const auto allowed = prepare_backup(state_, options); !allowed) return tl::unexpected(allowed.error());
  // A backup must rescue the data even if this fails.
  if (const auto checked = state_->chores.scrub_all(turns_of(state_));
      !checked && checked.error().code != Errc::unsupported)
    log(LogLevel::warning, "the store can't be checked before its backup",
        {{"detail", checked.error().detail}});
  return make_backup(state_, path).map([](const MadeBackup& made) { return made.damage; });
}

}  // namespace syncline
