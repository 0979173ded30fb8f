#include "store/disk/file/sqlite_database.h"

#include <algorithm>

#include "fmt/core.h"
#include "store/disk/file/foreign_merge.h"
#include "store/disk/file/side_files.h"
#include "store/disk/file/sqlite_schema.h"

namespace syncline {
namespace {

// Returns an error that names the process which uses the file, if the side files have it.
Error busy(const SqliteStoreOptions& options) {
  const std::string held = holder_of(options.path).value_or("open by another process");
  return Error{Errc::storage, fmt::format("{} is in use: {}", options.path, held)};
}

std::string schema_since(std::int64_t format) {
  return fmt::format("{} {} {} {} PRAGMA user_version={};", format < 2 ? store_schema_since_1 : "",
                     format < 3 ? store_schema_since_2 : "", format < 4 ? store_schema_since_3 : "",
                     store_schema_since_5, store_format);
}

Result<void> make_tables(Connection& connection) {
  return connection.execute(fmt::format("BEGIN IMMEDIATE; {} {} PRAGMA application_id={}; COMMIT",
                                        store_schema, schema_since(1), store_application_id));
}

// The old rows are valid as they are. Upkeep bundles them later.
Result<void> migrate(Connection& connection, const CheckedFiles& files, std::int64_t format) {
  auto done = connection.execute("BEGIN IMMEDIATE; SELECT * FROM meta");
  // Writing a damaged page would give it a right checksum.
  if (done && files.damaged_pages() > 0)
    done = failure(Errc::damaged, "a page of the store fails its checksum");
  if (done) done = mark_log(connection);
  if (done) done = connection.execute(schema_since(format));
  if (done)
    done =
        connection.execute("INSERT INTO meta VALUES ('bundling keyspace', 0), ('bundling rows', 0); COMMIT");
  if (!done && sqlite3_get_autocommit(connection.get()) == 0)
    static_cast<void>(connection.execute("ROLLBACK"));
  return done;
}

// Creates the tables in a new file, and updates those of an older format. Fails if it isn't a Syncline store.
// Returns the format that the file then has.
Result<int> check_format(Connection& connection, const CheckedFiles& files,
                         const SqliteStoreOptions& options) {
  const std::string& path = options.path;
  const auto id = connection.integer("PRAGMA application_id");
  const auto format = connection.integer("PRAGMA user_version");
  const auto tables = connection.integer("SELECT count(*) FROM sqlite_schema");
  for (const auto& answer : {&id, &format, &tables})
    if (!*answer) return tl::unexpected(answer->error());
  if (*id == 0 && *tables == 0) return make_tables(connection).map([] { return store_format; });
  // A later release may have other checksums, but no such number for its format.
  constexpr std::int64_t format_max = 0xffff;
  if ((*id != store_application_id || *format < 0 || *format > format_max) && files.has_met_damage() &&
      connection.integer("SELECT count(*) FROM sqlite_schema WHERE name IN ('actors', 'leaves')") == 2)
    return failure(Errc::damaged, "the header of the store fails its checksum");
  if (*id != store_application_id) return failure(Errc::storage, path + " isn't a Syncline store");
  if (!is_known_format(*format))
    return failure(Errc::unsupported,
                   fmt::format("{} has format {}; this version reads up to {}", path, *format, store_format));
  if (format_of_version(*format) >= store_format_with_bundles) return static_cast<int>(*format);
  return migrate(connection, files, format_of_version(*format)).map([] { return store_format; });
}

Result<void> set_up(Connection& connection, const SqliteStoreOptions& options) {
  int reserved = CheckedFiles::checksum_bytes;
  sqlite3_file_control(connection.get(), "main", SQLITE_FCNTL_RESERVE_BYTES, &reserved);
  // Some builds of SQLite would overwrite each page that becomes free, which doubles the cost of passing
  // rows.
  if (auto done = connection.execute(
          "PRAGMA locking_mode=EXCLUSIVE; PRAGMA mmap_size=0; PRAGMA cell_size_check=ON;"
          "PRAGMA temp_store=MEMORY; PRAGMA trusted_schema=OFF; PRAGMA secure_delete=FAST");
      !done)
    return done;
  const auto can_shrink = connection.integer("PRAGMA auto_vacuum");  // This takes the lock.
  // This lets a new file shrink, and the copies of an old one. In any other file, it would be a write.
  const char* const shrinking = can_shrink == 0 ? "PRAGMA auto_vacuum=INCREMENTAL;" : "";
  const std::string pragmas = fmt::format(
      "{} PRAGMA journal_mode=WAL; PRAGMA wal_autocheckpoint=0; PRAGMA journal_size_limit={};"
      "PRAGMA synchronous={}",
      shrinking, options.checkpoint_pages * 4096, options.relaxed ? "NORMAL" : "FULL");
  auto done = can_shrink.and_then([&](std::int64_t) { return connection.execute(pragmas); });
  // A backup's first opening changes its header, and a full disk has no room for the journal of that.
  if (!done && done.error().code == Errc::disk_full)
    done = connection.execute("PRAGMA journal_mode=MEMORY;" + pragmas);
  const int code = sqlite3_errcode(connection.get()) & 0xff;
  if (!done && (code == SQLITE_BUSY || code == SQLITE_LOCKED)) return tl::unexpected(busy(options));
  return done;
}

tl::unexpected<Error> unreadable_page() {
  return failure(Errc::storage, "a page of the store can't be read");
}

}  // namespace

Result<std::unique_ptr<SqliteDatabase>> SqliteDatabase::connect(const SqliteStoreOptions& options,
                                                                CheckedFiles::Checks checks) {
  auto files = std::make_unique<CheckedFiles>(options.vfs, !options.relaxed);
  files->set_checks(checks);
  auto connection = Connection::open(options.path, files->vfs());
  if (!connection) return tl::unexpected(connection.error());
  const Result<void> done = set_up(*connection, options);
  // A merge would remove the only trace of a loss. See release_log().
  if (files->log().found() != LogGuard::Found::empty)
    sqlite3_db_config(connection->get(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
  if (files->log().found() == LogGuard::Found::foreign)
    return failure(Errc::storage,
                   fmt::format("{0}-wal doesn't belong to {0}, because one of them is a backup or an earlier "
                               "copy: move that log away, or put the copy into an empty folder",
                               options.path));
  if (!done) return tl::unexpected(done.error());
  return std::unique_ptr<SqliteDatabase>(
      new SqliteDatabase(options, std::move(files), std::move(*connection)));
}

// Each way to check pages takes a new connection, because SQLite keeps the pages that it has read.
Result<std::unique_ptr<SqliteDatabase>> SqliteDatabase::connect_recovered(const SqliteStoreOptions& options) {
  using Checks = CheckedFiles::Checks;
  auto first = connect(options, Checks::listed);
  if (!first) return first;
  const auto read = read_marked_pages((*first)->connection_);
  const std::set<std::int64_t> failed = (*first)->files_->failed_pages();
  if (failed.empty()) {
    if (!read) return tl::unexpected(read.error());
    (*first)->files_->set_checks(Checks::full);
    return first;
  }
  const bool has_only_flips = (*first)->files_->has_only_flips();
  first->reset();
  if (!has_only_flips) {
    const auto unchecked = connect(options, Checks::none);
    if (!unchecked) return tl::unexpected(unchecked.error());
    const auto restored = restore_page_checksums((*unchecked)->connection_, failed);
    // The next connection finds real damage again, and reports it.
    if (!restored && restored.error().code != Errc::damaged) return tl::unexpected(restored.error());
  }
  return connect(options, Checks::full);
}

Result<std::unique_ptr<SqliteDatabase>> SqliteDatabase::open(const SqliteStoreOptions& options) {
  auto connected = connect_recovered(options);
  if (!connected) return connected;
  std::unique_ptr<SqliteDatabase> database = std::move(*connected);
  const auto format = check_format(database->connection_, *database->files_, options);
  if (!format) return tl::unexpected(format.error());
  database->format_ = *format;
  if (auto done = database->statements_.prepare(database->connection_); !done) {
    // The format is known, so only damage explains a missing table or column.
    if (sqlite3_errcode(database->connection_.get()) == SQLITE_ERROR) done.error().code = Errc::damaged;
    return tl::unexpected(done.error());
  }
  sqlite3_wal_hook(database->connection_.get(), &SqliteDatabase::count_log_pages, database.get());
  return database;
}

// A damaged page may hide blocks. No commit follows then, until the file is rebuilt.
Result<std::int64_t> SqliteDatabase::last_block() {
  if (last_block_) return *last_block_;
  auto found = connection_.integer("SELECT max(number) FROM bundles WHERE number < 0");
  if (found && !files_->has_met_damage()) last_block_ = *found;
  return found;
}

// ---- transactions ----

Result<void> SqliteDatabase::begin_reading() {
  if (sqlite3_get_autocommit(connection_.get()) == 0) return {};
  return statements_[Sql::begin_reading].bind().run();
}

Result<void> SqliteDatabase::end_reading() {
  if (sqlite3_get_autocommit(connection_.get()) != 0) return {};
  const bool has_written = is_writing();
  auto done = commit();
  if (done || has_written) return done;
  // SQLite refuses to commit a transaction in which a read has met damage. That read has failed already.
  return sqlite3_get_autocommit(connection_.get()) != 0 ? Result<void>() : connection_.execute("ROLLBACK");
}

Result<void> SqliteDatabase::begin_writing() {
  if (auto ended = end_reading(); !ended) return ended;
  auto begun = statements_[Sql::begin_writing].bind().run();
  return begun && !std::exchange(is_log_marked_, true) ? mark_log(connection_) : begun;
}

Result<void> SqliteDatabase::sync_commits(bool on) {
  if (!options_.relaxed || on == syncs_commits_) return {};
  Result<void> done = end_reading();
  if (done) done = connection_.execute(on ? "PRAGMA synchronous=FULL" : "PRAGMA synchronous=NORMAL");
  if (done) syncs_commits_ = on;
  return done;
}

void SqliteDatabase::roll_back() {
  is_log_marked_ = false;
  if (sqlite3_get_autocommit(connection_.get()) == 0) static_cast<void>(connection_.execute("ROLLBACK"));
}

Result<void> SqliteDatabase::read_once(absl::FunctionRef<Result<void>()> read) {
  constexpr std::size_t passing_through = std::size_t{1} << 20;
  auto done = set_page_cache(std::min(passing_through, options_.page_cache_bytes));
  if (done) done = read();
  const auto restored = set_page_cache(options_.page_cache_bytes);
  return done ? restored : done;
}

void SqliteDatabase::trim_memory() {
  sqlite3_db_release_memory(connection_.get());
  blocks_.release();
  const Compressor used = std::exchange(compressor_, {});  // An assignment would keep its buffer.
}

Result<void> SqliteDatabase::set_page_cache(std::size_t bytes) {
  return connection_.execute(fmt::format("PRAGMA cache_size=-{}", std::max<std::size_t>(bytes / 1024, 64)));
}

// ---- the write-ahead log ----

int SqliteDatabase::count_log_pages(void* database, sqlite3*, const char*, int pages) {
  static_cast<SqliteDatabase*>(database)->log_pages_ = pages;
  static_cast<SqliteDatabase*>(database)->files_->log().note_commit(static_cast<std::size_t>(pages));
  return SQLITE_OK;
}

Result<void> SqliteDatabase::merge_log(int mode) {
  is_log_marked_ = false;
  if (auto ended = end_reading(); !ended) return ended;
  if (sqlite3_wal_checkpoint_v2(connection_.get(), nullptr, mode, nullptr, nullptr) == SQLITE_OK) return {};
  return tl::unexpected(sqlite_error(connection_.get(), "merging the write-ahead log"));
}

Result<void> SqliteDatabase::begin_merge() {
  const bool was_deferring = files_->deferred().defers();
  files_->deferred().begin(DeferredIo::Mode::merge);
  auto begun = merge_log(SQLITE_CHECKPOINT_TRUNCATE);
  files_->deferred().end(begun.has_value());
  if (was_deferring && !files_->deferred().defers()) begun = merge_log(SQLITE_CHECKPOINT_TRUNCATE);
  log_pages_ = 0;
  return begun;
}

Result<void> SqliteDatabase::finish_deferred() {
  const int code = files_->deferred().run();
  if (code == SQLITE_OK) return {};
  return failure(code == SQLITE_FULL ? Errc::disk_full : Errc::storage,
                 fmt::format("the store: {}", sqlite3_errstr(code)));
}

void SqliteDatabase::keep_log() {
  sqlite3_db_config(connection_.get(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
}

void SqliteDatabase::release_log() {
  sqlite3_db_config(connection_.get(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 0, nullptr);
}

// ---- pages ----

sqlite3_file* SqliteDatabase::file() const {
  sqlite3_file* found = nullptr;
  sqlite3_file_control(connection_.get(), "main", SQLITE_FCNTL_FILE_POINTER, &found);
  return found;
}

Result<bool> SqliteDatabase::read_page(std::int64_t number, std::string& page) const {
  page.resize(page_bytes);
  if (CheckedFiles::read_page(file(), page, offset_of_page(number)) != SQLITE_OK) return unreadable_page();
  return CheckedFiles::is_whole(page, offset_of_page(number));
}

Result<bool> SqliteDatabase::read_checked(std::int64_t number, std::string& page) const {
  const int size = static_cast<int>(page_bytes);
  if (file()->pMethods->xRead(file(), page.data(), size, offset_of_page(number)) != SQLITE_OK)
    return unreadable_page();
  return CheckedFiles::is_whole(page, offset_of_page(number));
}

Result<std::int64_t> SqliteDatabase::page_count() const {
  sqlite3_int64 size = 0;
  if (file()->pMethods != nullptr && file()->pMethods->xFileSize(file(), &size) != SQLITE_OK)
    return failure(Errc::storage, "the size of the store can't be read");
  return static_cast<std::int64_t>(size) / static_cast<std::int64_t>(page_bytes);
}

}  // namespace syncline
