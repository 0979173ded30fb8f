#include "store/disk/file/compacting.h"

#include "store/disk/file/denied_files.h"
#include "store/disk/file/draft.h"
#include "store/disk/file/foreign_merge.h"
#include "store/disk/file/wiping.h"
#include "store/system/files.h"

namespace syncline {
namespace {

Result<std::unique_ptr<Draft>> make_compact_draft(SqliteStore& store, const std::string& path,
                                                  unsigned rights) {
  SqliteDatabase& database = store.database();
  auto draft = Draft::beside(path, rights);
  if (!draft) return draft;
  if (auto ended = database.end_reading(); !ended) return tl::unexpected(ended.error());
  // SQLite gives the copy a page cache of its own, as large as the store's is at that moment.
  auto done = database.read_once([&]() -> Result<void> {
    auto vacuum = database.connection().prepare("VACUUM INTO ?");
    if (!vacuum) return tl::unexpected(vacuum.error());
    return vacuum->bind(SqlText{(*draft)->name()}).run();
  });
  // The copy's pages have new checksums, so it would hide that rows are missing.
  if (done) done = store.check_pages();
  if (!done) return tl::unexpected(done.error());
  return draft;
}

// Deletes rows that may have erased data: bundles without a stub, and the key at which a migration goes on.
Result<void> erase_remains(SqliteDatabase& database) {
  return erase_orphaned_bundles(database).and_then(
      [&] { return database.connection().execute("DELETE FROM meta WHERE name = 'bundling leaf'"); });
}

}  // namespace

Result<void> write_draft_back(const Draft& draft, SqliteDatabase& database) {
  if (auto ended = database.end_reading(); !ended) return ended;
  const auto from = Connection::open(draft.name(), database.files().vfs());
  if (!from) return tl::unexpected(from.error());
  sqlite3* const to = database.connection().get();
  sqlite3_backup* const copy = sqlite3_backup_init(to, "main", from->get(), "main");
  if (copy != nullptr) {
    const int stepped = sqlite3_backup_step(copy, -1);
    if (sqlite3_backup_finish(copy) == SQLITE_OK && stepped == SQLITE_DONE) return {};
  }
  return tl::unexpected(sqlite_error(to, "writing the store anew"));
}

Result<void> publish_rows(SqliteStore& store, const Draft& draft, const std::string& path) {
  SqliteDatabase& database = store.database();
  Result<void> done = end_logging(database);
  if (done) done = erase_remains(database);
  if (done) done = mark_closed(database.connection());
  const auto pages = done.and_then([&] { return database.page_count(); });
  if (!pages) return tl::unexpected(pages.error());
  // A second copy is smaller, but it must leave room for the writes of the store, which may share the disk.
  if (os::free_bytes(path_of_folder(path)).value_or(0) / SqliteDatabase::page_bytes >=
      2 * unsigned_of(*pages)) {
    const auto compact = make_compact_draft(store, path, os::private_rights);
    if (compact) return (*compact)->publish();
    if (compact.error().code != Errc::disk_full) return tl::unexpected(compact.error());  // As with a quota.
  }
  done = wipe_unused_bytes(database);
  if (done) done = store.check_pages();
  return done ? draft.publish() : done;
}

Result<void> end_logging(SqliteDatabase& draft) {
  return draft.end_reading().and_then([&] { return draft.connection().execute("PRAGMA journal_mode=OFF"); });
}

Result<void> SqliteStore::compact() {
  if (state_ == State::stopped) return tl::unexpected(failure_);
  if (database_->options().path == ":memory:") return {};
  return retry_with_reserve([this]() -> Result<void> {
    if (auto swept = sweep_dropped(); !swept) return swept;
    if (auto erased = transact([this] { return erase_remains(*database_); }); !erased) return erased;
    auto draft = make_compact_draft(*this, database_->path(), 0600);
    if (!draft) return tl::unexpected(draft.error());
    Result<void> done = write_draft_back(**draft, *database_);
    draft->reset();
    if (done) done = empty_log();
    if (!done && done.error().code != Errc::disk_full) stop(done.error());
    if (done) reserve_.fit();
    scrub_from_start();
    return done ? upkeep_.plan() : done;
  });
}

Result<void> SqliteStore::keep_up() {
  if (!needs_upkeep()) return {};
  Result<void> done = finish_opening();
  if (done) done = upkeep_.task() == Upkeep::Task::rewriting ? compact() : write_upkeep_slice();
  if (!done && done.error().code == Errc::disk_full) {
    upkeep_.note_full_disk();
    make_room();
  } else if (!done && state_ != State::stopped) {
    stop(done.error());
  }
  return done;
}

Result<void> SqliteStore::write_upkeep_slice() {
  auto done = transact([this] { return upkeep_.write_slice(); });
  leaves_.forget_searches();
  if (done) done = upkeep_.plan();
  if (!done) return done;
  const bool is_last = upkeep_.task() == Upkeep::Task::none;  // Only a merge makes the file shorter.
  if (is_last || is_merge_due())
    done = database_->merge_log(is_last ? SQLITE_CHECKPOINT_TRUNCATE : SQLITE_CHECKPOINT_PASSIVE);
  reserve_.fit();
  return done;
}

}  // namespace syncline
