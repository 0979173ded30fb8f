#include "store/disk/file/sqlite_backup.h"

#include <utility>

#include "store/disk/file/compacting.h"
#include "store/disk/file/sqlite_staging.h"
#include "store/disk/file/sqlite_write.h"
#include "store/system/files.h"

namespace syncline {
namespace {

constexpr int backup_step_pages = 256;

}  // namespace

Result<std::unique_ptr<Draft>> begin_backup_draft(const std::string& path) {
  for (const char* const end : {"", "-wal", "-journal", "-compact", "-compact-journal"})
    os::remove_file(path + ".part" + end);
  return Draft::beside(path, os::private_rights);
}

Result<std::unique_ptr<SqliteBackup>> SqliteBackup::begin(std::shared_ptr<SqliteStore> store, Engine& engine,
                                                          std::string path) {
  if (os::exists(path))
    return failure(Errc::invalid_argument, path + " already exists, and a backup overwrites nothing");
  std::unique_ptr<SqliteBackup> backup(new SqliteBackup(std::move(store), engine, std::move(path)));
  auto draft = begin_backup_draft(backup->path_);
  if (!draft) return tl::unexpected(draft.error());
  backup->draft_ = std::move(*draft);
  backup->files_ = std::make_unique<CheckedFiles>(backup->store_->database().options().vfs);
  auto to = Connection::open(backup->draft_->name(), backup->files_->vfs());
  if (!to) return tl::unexpected(to.error());
  backup->to_ = std::move(*to);
  backup->copy_ =
      sqlite3_backup_init(backup->to_->get(), "main", backup->store_->database().connection().get(), "main");
  if (backup->copy_ == nullptr) return tl::unexpected(sqlite_error(backup->to_->get(), "the backup"));
  return backup;
}

SqliteBackup::~SqliteBackup() {
  if (copy_ != nullptr) sqlite3_backup_finish(copy_);
}

bool SqliteBackup::needs_commit() const {
  if (is_salvaged_) return true;
  const auto pages = store_->database().connection().integer("PRAGMA page_count");
  const int copied = sqlite3_backup_pagecount(copy_) - sqlite3_backup_remaining(copy_);
  return !pages || *pages - copied <= backup_step_pages;
}

Result<bool> SqliteBackup::copy_pages() {
  const int code = sqlite3_backup_step(copy_, backup_step_pages);
  is_salvaged_ = !store_->check_pages();  // The copy's pages have new checksums, which would hide the damage.
  if (code == SQLITE_OK || is_salvaged_) return true;
  // Only this call tells the connection why a step failed.
  const bool done = sqlite3_backup_finish(std::exchange(copy_, nullptr)) == SQLITE_OK && code == SQLITE_DONE;
  if (!done) return tl::unexpected(sqlite_error(to_->get(), "the backup"));
  to_.reset();
  damage_.quarantined = store_->quarantined();
  return false;
}

Result<bool> SqliteBackup::salvage_rows() {
  sqlite3_backup_finish(std::exchange(copy_, nullptr));
  to_.reset();
  auto draft = begin_backup_draft(path_);
  if (!draft) return tl::unexpected(draft.error());
  draft_ = std::move(*draft);
  auto lost = store_->salvage_into(*draft_);
  if (!lost) return tl::unexpected(lost.error());
  damage_.quarantined = std::move(*lost);
  return false;
}

Result<bool> SqliteBackup::step() {
  if (auto more = is_salvaged_ ? salvage_rows() : copy_pages(); more != false) return more;
  has_mixed_ = !store_->mixed().empty();
  damage_.unsound.assign(store_->unsound().begin(), store_->unsound().end());
  for (const std::string& name : engine_.keyspace_names()) {
    KeyspaceRecord head = engine_.head_record(*engine_.find_keyspace(name));
    if (head.log.empty() && head.prints.empty()) continue;
    KeyspaceRecord& kept = kept_.emplace_back();
    kept.name = name;
    kept.log = std::move(head.log);
    kept.prints = std::move(head.prints);
  }
  return false;
}

std::size_t SqliteBackup::changes_kept() const {
  std::size_t changes = 0;
  for (const KeyspaceRecord& part : kept_) changes += part.log.size();
  return changes;
}

Result<void> SqliteBackup::replace_logs(SqliteDatabase& copy) const {
  auto find = copy.connection().prepare("SELECT id FROM keyspaces WHERE name = ?");
  if (!find) return tl::unexpected(find.error());
  auto done = copy.begin_writing();
  if (done) done = copy.connection().execute("DELETE FROM log; DELETE FROM staged");
  if (done) done = settle_merged(copy);
  std::int64_t number = 0;
  for (const KeyspaceRecord& part : kept_) {
    if (!done) return done;
    done = find->bind(SqlText{part.name}).each([&] {
      const std::int64_t id = find->integer(0);
      auto written = write_prints(copy, id, part);
      for (const LogRecord& entry : part.log)
        if (written) written = append_log_entry(copy, ++number, id, entry);
      return written;
    });
  }
  return done ? copy.commit() : done;
}

Result<void> SqliteBackup::finish() {
  auto copied = SqliteStore::open(
      {.path = draft_->name(), .vfs = store_->database().options().vfs, .side_files = false});
  if (!copied) return tl::unexpected(copied.error());
  auto done = end_logging((*copied)->database());
  if (done) done = (*copied)->forget_identity();
  if (done) done = replace_logs((*copied)->database());
  if (done) done = (*copied)->sweep_dropped();
  return done ? publish_rows(**copied, *draft_, path_) : done;
}

}  // namespace syncline
