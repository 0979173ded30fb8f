// What a store does if its files may have been copied while they were written; see README.md.
#include <utility>

#include "fmt/core.h"
#include "store/disk/file/compacting.h"
#include "store/disk/file/damage/salvage.h"
#include "store/disk/file/foreign_merge.h"
#include "store/disk/file/sqlite_store.h"

namespace syncline {
namespace {

bool has_fact(SqliteDatabase& database, std::string_view name) {
  return database.connection().integer(fmt::format("SELECT 1 FROM meta WHERE name = '{}'", name)) == 1;
}

// Makes a salvaged copy consistent, and lists the keyspaces that still don't match their digests. A
// quarantine would keep them from being compared.
Result<void> settle_mixed_copy(SqliteDatabase& copy, const CopyCheckLog& log) {
  Result<void> done = mark_log(copy.connection());
  if (done) done = copy.connection().execute("DELETE FROM quarantine");
  if (done) done = erase_foreign_rows(copy);
  if (done) done = settle_merged(copy);
  const auto checked = done.and_then([&] { return check_copy(copy, log); });
  if (!checked) return tl::unexpected(checked.error());
  // Earlier releases know only the first row.
  auto list = copy.connection().prepare(
      "INSERT OR REPLACE INTO meta VALUES ('unsound ' || hex(?1), ?1), ('mixed ' || hex(?1), ?1)");
  if (!list) return tl::unexpected(list.error());
  for (const auto* const names : {&checked->unequal, &checked->unproven})
    for (const std::string_view name : *names)
      if (auto listed = list->bind(name).run(); !listed) return listed;
  return {};
}

}  // namespace

// Runs before the store renews its side files. So if the process ends here, the next opening checks again.
Result<void> SqliteStore::check_if_copied() {
  if (!copy_check_ || proven_.has_same_files() || database_->files().has_met_damage()) return {};
  const CopyCheckLog& log = copy_check_->log;
  if (log)
    log(LogLevel::info, "the store's files may have been copied, so it is checked before it is used",
        {{"path", database_->path()}});
  const auto checked = check_copy(*database_, log);
  if (!checked) return tl::unexpected(checked.error());
  const bool has_bad_page = database_->files().has_met_damage();
  // The migration of an older format has removed the mark of a clean close. But an open store has a log.
  const bool is_migrated = has_fact(*database_, "bundling keyspace");
  const bool was_closed = has_fact(*database_, "closed") || (is_migrated && !origin_facts_.log);
  if (auto ended = database_->end_reading(); !ended) return ended;
  database_->files().forget_damage();  // Reads and scrubs find it again, and report it.
  forget_cached_pages();
  if (!was_closed && copy_check_->handle_live_copy) copy_check_->handle_live_copy(database_->path());
  if (has_bad_page && (was_closed || checked->has_whole_tree)) {
    if (log) log(LogLevel::error, "pages of the store fail their checksums: scrub it", {});
    return {};
  }
  if (checked->has_whole_tree && checked->unequal.empty()) {
    if (log && checked->unproven.empty()) log(LogLevel::info, "the store has passed its check", {});
    if (log && !checked->unproven.empty()) log(LogLevel::error, "the store has damaged data: scrub it", {});
    return {};
  }
  if (!copy_check_->only_reads) return rebuild_mixed(log);
  mixed_.insert(checked->unequal.begin(), checked->unequal.end());
  if (!checked->has_whole_tree)  // A search may miss rows that a scan has found.
    for (const auto& [name, known] : numbers_.keyspaces) mixed_.insert(name);
  return {};
}

// Writing to a tree that mixes states would destroy further rows, and no peer can repair pages.
Result<void> SqliteStore::rebuild_mixed(const CopyCheckLog& log) {
  if (log) log(LogLevel::warning, "the store was copied while it was written, so it is rebuilt", {});
  const auto draft = Draft::beside(database_->path(), 0600);
  const auto settle = [&](SqliteDatabase& copy) { return settle_mixed_copy(copy, log); };
  Result<void> done = draft ? salvage_mixed(*database_, **draft, settle) : tl::unexpected(draft.error());
  if (done) done = write_draft_back(**draft, *database_);
  database_->files().forget_damage();
  // This comes before the merge, because SQLite reports the pages of that commit only with its next
  // statement.
  if (done) done = load_damage();
  if (done) done = database_->merge_log(SQLITE_CHECKPOINT_TRUNCATE);
  if (!done)
    return failure(done.error().code,
                   fmt::format("{} was copied while it was written, and {}", database_->path(),
                               done.error().code == Errc::disk_full
                                   ? "its repair needs room for two more copies: make room"
                                   : "can't be repaired: " + done.error().detail));
  if (log && mixed_.empty()) log(LogLevel::info, "the store has passed its check", {});
  if (log && !mixed_.empty())
    log(LogLevel::error, "keyspaces mix several states, and can't be used until a peer has repaired them",
        {{"count", std::to_string(mixed_.size())}, {"first", *mixed_.begin()}});
  return {};
}

// The code isn't `damaged`, because the engine would then report a single leaf as lost.
Result<void> SqliteStore::check_not_barred(std::string_view keyspace) const {
  if (mixed_.empty() || !copy_check_ || !copy_check_->only_reads || !mixed_.contains(std::string(keyspace)))
    return {};
  return failure(
      Errc::storage,
      fmt::format("keyspace \"{}\" mixes several states, because its store was copied while it was "
                  "written: use another backup, or restore this one and follow its findings",
                  keyspace));
}

}  // namespace syncline
