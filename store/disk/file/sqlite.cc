#include "store/disk/file/sqlite.h"

#include "store/system/files.h"

namespace syncline {
namespace {

Errc code_of(sqlite3* db) {
  const int extended = sqlite3_extended_errcode(db);
  switch (extended & 0xff) {
    case SQLITE_FULL:
      return Errc::disk_full;
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
      return Errc::damaged;
    case SQLITE_IOERR:
      // SQLite reports an exceeded quota as another error, but for us the disk is full.
      if (extended == SQLITE_IOERR_WRITE && os::is_over_quota(sqlite3_system_errno(db)))
        return Errc::disk_full;
      break;
    default:
      break;
  }
  return Errc::storage;
}

}  // namespace

Error sqlite_error(sqlite3* db, std::string_view doing) {
  return Error{code_of(db), std::string(doing) + ": " + sqlite3_errmsg(db)};
}

Result<bool> Statement::step() {
  const int code = sqlite3_step(statement_.get());
  if (code == SQLITE_ROW) return true;
  if (code == SQLITE_DONE) return false;
  Error error = sqlite_error(sqlite3_db_handle(statement_.get()), "the store");
  reset();
  return tl::unexpected(std::move(error));
}

Result<void> Statement::each(absl::FunctionRef<Result<void>()> visit) {
  for (;;) {
    const auto row = step();
    if (!row) return tl::unexpected(row.error());
    if (!*row) return {};
    if (auto done = visit(); !done) return done;
  }
}

Result<void> Statement::run() {
  for (;;) {
    const auto row = step();
    if (!row) return tl::unexpected(row.error());
    if (*row) continue;
    reset();
    return {};
  }
}

Result<std::int64_t> Statement::only_integer() {
  const auto row = step();
  if (!row) return tl::unexpected(row.error());
  const std::int64_t number = *row ? integer(0) : 0;
  reset();
  return number;
}

std::string_view Statement::bytes(int column) const {
  const auto* data = static_cast<const char*>(sqlite3_column_blob(statement_.get(), column));
  return {data, static_cast<std::size_t>(sqlite3_column_bytes(statement_.get(), column))};
}

void Statement::bind_one(int place, std::string_view value) {
  // With a null pointer, SQLite would bind NULL.
  const char* const data = value.empty() ? "" : value.data();
  sqlite3_bind_blob64(statement_.get(), place, data, value.size(), SQLITE_STATIC);
}

void Statement::bind_one(int place, SqlText value) {
  const char* const data = value.view.empty() ? "" : value.view.data();
  sqlite3_bind_text64(statement_.get(), place, data, value.view.size(), SQLITE_STATIC, SQLITE_UTF8);
}

Result<Connection> Connection::open(const std::string& path, const std::string& vfs) {
  // The program may load an older library than the one that it was built with.
  constexpr int first_with_strict_tables = 3'037'000;
  if (const int version = sqlite3_libversion_number(); version < first_with_strict_tables) {
    return failure(Errc::storage, "the store needs SQLite 3.37 or later, but this program has loaded " +
                                      std::to_string(version / 1'000'000) + "." +
                                      std::to_string(version / 1'000 % 1'000) + ": install a newer one");
  }
  sqlite3* db = nullptr;
  // SQLite needs no lock of its own, because the replica's lock guards the connection.
  const int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE;
  const int code = sqlite3_open_v2(path.c_str(), &db, flags, vfs.empty() ? nullptr : vfs.c_str());
  Connection opened(db);
  if (db == nullptr) return failure(Errc::storage, "the store: out of memory");
  if (code != SQLITE_OK) return tl::unexpected(sqlite_error(db, "opening " + path));
  // SQLite 3.54 would compile a statement again whenever its keyspace's number changes to or from 1.
  sqlite3_db_config(db, SQLITE_DBCONFIG_ENABLE_QPSG, 1, static_cast<int*>(nullptr));
  return opened;
}

Result<void> Connection::execute(const std::string& sql) {
  if (sqlite3_exec(get(), sql.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK) return {};
  return tl::unexpected(sqlite_error(get(), "the store"));
}

Result<Statement> Connection::prepare(std::string_view sql) {
  sqlite3_stmt* statement = nullptr;
  const int code = sqlite3_prepare_v3(get(), sql.data(), static_cast<int>(sql.size()),
                                      SQLITE_PREPARE_PERSISTENT, &statement, nullptr);
  Statement prepared(statement);
  if (code != SQLITE_OK) return tl::unexpected(sqlite_error(get(), "the store"));
  return prepared;
}

Result<std::int64_t> Connection::integer(std::string_view sql) {
  auto statement = prepare(sql);
  if (!statement) return tl::unexpected(statement.error());
  return statement->only_integer();
}

}  // namespace syncline
