#include "bridges/postgres/rows/scratch.h"

#include <fmt/core.h>
#include <sqlite3.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <system_error>

#include "bridges/postgres/database/failure.h"

namespace syncline::postgres {

void Scratch::Close::operator()(sqlite3* database) const { sqlite3_close_v2(database); }
void Scratch::Close::operator()(sqlite3_stmt* statement) const { sqlite3_finalize(statement); }

Scratch::Scratch(const std::string& store_path) {
  std::string path = store_path.empty() ? ":memory:" : store_path + "-postgres-XXXXXX";
  if (!store_path.empty()) {
    const int file = ::mkstemp(path.data());
    if (file < 0) {
      const std::error_code why(errno, std::generic_category());
      give_up(why == std::errc::no_space_on_device ? Errc::disk_full : Errc::storage,
              "the bridge can't make a file beside the store: " + why.message());
    }
    ::close(file);
  }
  sqlite3* opened = nullptr;
  const int code =
      sqlite3_open_v2(path.c_str(), &opened, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nullptr);
  database_.reset(opened);
  if (!store_path.empty()) ::unlink(path.c_str());
  check(code);
  // One transaction stays open for good. SQLite writes pages only when its cache is full.
  check(sqlite3_exec(opened, R"(
    PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA locking_mode = EXCLUSIVE;
    PRAGMA cache_size = -4096; BEGIN;
    CREATE TABLE places (key, keyspace, is_doubtful, PRIMARY KEY (key, keyspace)) WITHOUT ROWID;
    CREATE TABLE queue (key);
    CREATE TABLE named (keyspace PRIMARY KEY) WITHOUT ROWID;)",
                     nullptr, nullptr, nullptr));
}

void Scratch::check(int code) const {
  if (code == SQLITE_OK || code == SQLITE_DONE) return;
  give_up(code == SQLITE_FULL ? Errc::disk_full : Errc::storage,
          fmt::format("the bridge's file beside the store has failed: {}", sqlite3_errstr(code)));
}

std::vector<std::string> Scratch::run(const char* sql, std::initializer_list<std::string_view> values) {
  auto& kept = statements_[sql];
  if (!kept) {
    sqlite3_stmt* prepared = nullptr;
    check(sqlite3_prepare_v2(database_.get(), sql, -1, &prepared, nullptr));
    kept.reset(prepared);
  }
  sqlite3_stmt* const statement = kept.get();
  int number = 0;
  for (const std::string_view value : values)
    check(sqlite3_bind_blob64(statement, ++number, value.empty() ? "" : value.data(), value.size(),
                              SQLITE_STATIC));
  std::vector<std::string> found;
  int code = SQLITE_OK;
  while ((code = sqlite3_step(statement)) == SQLITE_ROW) {
    const auto* const bytes = static_cast<const char*>(sqlite3_column_blob(statement, 0));
    found.emplace_back(bytes, bytes + sqlite3_column_bytes(statement, 0));
  }
  sqlite3_reset(statement);
  check(code);
  return found;
}

std::vector<std::string> Scratch::keyspaces_of(std::string_view key) {
  return run("SELECT keyspace FROM places WHERE key = ?", {key});
}

void Scratch::add_place(std::string_view key, std::string_view keyspace) {
  run("INSERT OR IGNORE INTO places VALUES (?, ?, 0)", {key, keyspace});
}

void Scratch::confirm_place(std::string_view key, std::string_view keyspace) {
  run("INSERT OR REPLACE INTO places VALUES (?, ?, 0)", {key, keyspace});
}

void Scratch::doubt_place(std::string_view key, std::string_view keyspace) {
  run("INSERT OR REPLACE INTO places VALUES (?, ?, 1)", {key, keyspace});
  has_doubtful_ = true;
}

void Scratch::remove_place(std::string_view key, std::string_view keyspace) {
  run("DELETE FROM places WHERE key = ? AND keyspace = ?", {key, keyspace});
}

// The digit 0 is the next character after a slash.
void Scratch::doubt_table(const std::string& table) {
  run("UPDATE OR FAIL places SET is_doubtful = 1 WHERE key >= ? AND key < ?", {table + '/', table + '0'});
  has_doubtful_ = has_doubtful_ || sqlite3_changes(database_.get()) > 0;
}

std::uint64_t Scratch::count_places(const std::string& table) {
  return std::stoull(
      run("SELECT count(*) FROM places WHERE key >= ? AND key < ?", {table + '/', table + '0'}).front());
}

void Scratch::doubt_keyspaces(const std::vector<std::string>& keyspaces) {
  if (keyspaces.empty()) return;
  for (const std::string& keyspace : keyspaces) run("INSERT OR IGNORE INTO named VALUES (?)", {keyspace});
  run("UPDATE OR FAIL places SET is_doubtful = 1 WHERE keyspace IN named");
  run("DELETE FROM named");
  has_doubtful_ = true;
}

void Scratch::doubt_all() {
  run("UPDATE OR FAIL places SET is_doubtful = 1");
  has_doubtful_ = true;
}

void Scratch::queue_doubtful() {
  run("INSERT OR FAIL INTO queue SELECT key FROM places WHERE is_doubtful");
  queued_ += static_cast<std::uint64_t>(sqlite3_changes(database_.get()));
  run("UPDATE OR FAIL places SET is_doubtful = 0 WHERE is_doubtful");
  has_doubtful_ = false;
}

void Scratch::push(std::string_view key) {
  run("INSERT INTO queue VALUES (?)", {key});
  ++queued_;
}

std::vector<std::string> Scratch::pop(std::size_t count) {
  if (queued_ == 0) return {};
  std::vector<std::string> keys =
      run("DELETE FROM queue WHERE rowid < (SELECT min(rowid) FROM queue) + CAST(? AS INTEGER) RETURNING key",
          {std::to_string(count)});
  queued_ -= keys.size();
  return keys;
}

void Scratch::clear_queue() {
  run("DELETE FROM queue");
  queued_ = 0;
}

}  // namespace syncline::postgres
