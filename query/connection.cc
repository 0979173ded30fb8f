#include "query/connection.h"

#include <algorithm>
#include <array>
#include <climits>

#include "query/unicode_sql.h"

namespace syncline::querying {

int bind_text(sqlite3_stmt* statement, int number, std::string_view text) {
  return sqlite3_bind_text64(statement, number, text.empty() ? "" : text.data(), text.size(), SQLITE_STATIC,
                             SQLITE_UTF8);
}

int bind_value(sqlite3_stmt* statement, int number, const Value& value) {
  if (const std::string* const text = value.text()) return bind_text(statement, number, *text);
  if (const std::int64_t* const integer = value.integer())
    return sqlite3_bind_int64(statement, number, *integer);
  if (const double* const real = value.real()) return sqlite3_bind_double(statement, number, *real);
  if (const bool* const flag = value.boolean()) return sqlite3_bind_int(statement, number, *flag ? 1 : 0);
  if (const Blob* const blob = value.blob())
    return sqlite3_bind_blob64(statement, number, blob->bytes.data(), blob->bytes.size(), SQLITE_STATIC);
  // SQLite rounds such a literal, too, and so does the cell of a document.
  if (value.is_out_of_range()) return sqlite3_bind_double(statement, number, std::stod(to_string(value)));
  return sqlite3_bind_null(statement, number);
}

std::string_view column_bytes(sqlite3_stmt* statement, int column) {
  const void* const bytes = sqlite3_column_blob(statement, column);
  if (bytes == nullptr) return {};
  return {static_cast<const char*>(bytes), static_cast<std::size_t>(sqlite3_column_bytes(statement, column))};
}

Result<std::unique_ptr<SqlConnection>> SqlConnection::open(Storage storage, const std::string& path,
                                                           std::size_t cache_bytes) {
  auto opened = std::make_unique<SqlConnection>(storage);
  const bool is_file = storage == Storage::file;
  if (const int code = opened->files_.open(is_file ? path : "tables", &opened->connection_);
      code != SQLITE_OK)
    return opened->error(code);
  sqlite3* const db = opened->connection_;
  // Which other virtual tables exist depends on how SQLite was built, and the authorizer may miss them.
  std::array<const char*, 4> modules{"fts5", "json_each", "json_tree", nullptr};
  sqlite3_drop_modules(db, modules.data());
  sqlite3_db_config(db, SQLITE_DBCONFIG_DQS_DML, 0, nullptr);  // A misspelled "column" would be a text.
  sqlite3_db_config(db, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, nullptr);
  int reserved = PageFiles::checksum_bytes;
  if (is_file) sqlite3_file_control(db, "main", SQLITE_FCNTL_RESERVE_BYTES, &reserved);
  const std::size_t cache_pages = std::clamp<std::size_t>(cache_bytes / PageFiles::page_bytes, 16, INT_MAX);
  // Temporary files go through the VFS, which limits them. The checkpoint empties a log that an earlier
  // process left, because the VFS doesn't know the pages in it.
  const auto done = opened->execute(
      "PRAGMA locking_mode=EXCLUSIVE; PRAGMA page_size=4096; PRAGMA secure_delete=OFF; PRAGMA "
      "temp_store=FILE;"
      "PRAGMA cache_size=" +
      std::to_string(cache_pages) +
      (is_file ? "; PRAGMA synchronous=NORMAL; PRAGMA journal_mode=WAL; PRAGMA journal_size_limit=8388608;"
                 "PRAGMA wal_checkpoint(TRUNCATE)"
               : "; PRAGMA synchronous=OFF; PRAGMA journal_mode=OFF; PRAGMA mmap_size=1073741824"));
  if (!done) return tl::unexpected(done.error());
  // Newer versions of SQLite read the file for this, which works only in the exclusive mode.
  if (const int code = add_unicode_to(db); code != SQLITE_OK) return opened->error(code);
  return opened;
}

Result<void> SqlConnection::execute(const std::string& sql) {
  const int code = sqlite3_exec(connection_, sql.c_str(), nullptr, nullptr, nullptr);
  if (code != SQLITE_OK) return error(code);
  return {};
}

Result<SqlStatement> SqlConnection::prepare(const std::string& sql) {
  sqlite3_stmt* statement = nullptr;
  const int code =
      sqlite3_prepare_v3(connection_, sql.c_str(), -1, SQLITE_PREPARE_PERSISTENT, &statement, nullptr);
  if (code != SQLITE_OK) return error(code);
  return SqlStatement(statement);
}

Result<void> SqlConnection::finish(sqlite3_stmt* statement) {
  const int code = sqlite3_step(statement);
  sqlite3_reset(statement);
  if (code != SQLITE_DONE) return error(code);
  return {};
}

tl::unexpected<Error> SqlConnection::error(int code) const {
  const int primary = code & 0xff;
  if (primary == SQLITE_CORRUPT || primary == SQLITE_NOTADB || code == SQLITE_IOERR_DATA)
    return failure(Errc::damaged, "the database of the tables is damaged");
  if (primary == SQLITE_FULL) return failure(Errc::disk_full, "the disk has no room for the tables");
  if (primary == SQLITE_INTERRUPT) return failure(Errc::closed, "the tables were closed");
  if (code == SQLITE_IOERR_GETTEMPPATH)
    return failure(Errc::storage, "the tables can't make a temporary file: set TMPDIR to a writable folder");
  if (primary == SQLITE_BUSY)
    return failure(Errc::storage, "the file of the tables is in use: close the other tables of this name");
  const char* const why = primary == SQLITE_ERROR ? sqlite3_errmsg(connection_) : sqlite3_errstr(code);
  return failure(Errc::storage, std::string("the database of the tables failed: ") + why);
}

}  // namespace syncline::querying
