#include "query/cursors.h"

#include <utility>

namespace syncline::querying {
namespace {

// Returns nothing if the row has no valid cursor.
std::optional<CopyCursor> cursor_in(sqlite3_stmt* row) {
  if (sqlite3_column_type(row, 1) == SQLITE_NULL) return std::nullopt;
  Result<Version> version = Version::from_bytes(column_bytes(row, 1));
  if (!version) return std::nullopt;
  CopyCursor cursor{std::move(*version), static_cast<std::uint64_t>(sqlite3_column_int64(row, 2)), {}};
  constexpr std::string_view path_end{"\0\1", 2};
  for (std::string_view paths = column_bytes(row, 3); !paths.empty();) {
    const std::size_t end = paths.find(path_end);
    if (end == std::string_view::npos) return std::nullopt;
    cursor.ahead.emplace_back(paths.substr(0, end + path_end.size()));
    paths.remove_prefix(end + path_end.size());
  }
  return cursor;
}

}  // namespace

// Returns false if the database is empty.
Result<bool> StoredCursors::has_identity() {
  const auto other = [] {
    return failure(Errc::damaged, "the tables have another store, declaration or format");
  };
  const Result<SqlStatement> any = connection_.prepare("SELECT 1 FROM sqlite_schema");
  if (!any) return any.error().code == Errc::storage ? other() : tl::unexpected(any.error());
  if (sqlite3_step(any->get()) == SQLITE_DONE) return false;
  const Result<SqlStatement> same =
      connection_.prepare("SELECT 1 FROM syncline_copy WHERE format = ? AND identity = ?");
  if (!same) return other();
  sqlite3_bind_int(same->get(), 1, format);
  bind_text(same->get(), 2, identity_);
  if (sqlite3_step(same->get()) != SQLITE_ROW) return other();
  return true;
}

Result<std::optional<StaleKeys::Cursors>> StoredCursors::load() {
  const Result<bool> exists = has_identity();
  if (!exists) return tl::unexpected(exists.error());
  if (!*exists) return std::optional<StaleKeys::Cursors>();
  const Result<SqlStatement> select =
      connection_.prepare("SELECT keyspace, version, repairs, ahead FROM syncline_cursors");
  if (!select) return tl::unexpected(select.error());
  StaleKeys::Cursors cursors;
  for (int code = 0; (code = sqlite3_step(select->get())) != SQLITE_DONE;) {
    if (code != SQLITE_ROW) return connection_.error(code);
    cursors.emplace(column_bytes(select->get(), 0), cursor_in(select->get()));
  }
  return std::optional(std::move(cursors));
}

Result<void> StoredCursors::load_survey(RowSurvey& survey) {
  const Result<SqlStatement> select = connection_.prepare("SELECT matched, largest_row FROM syncline_survey");
  if (!select) return tl::unexpected(select.error());
  sqlite3_stmt* const row = select->get();
  if (sqlite3_step(row) != SQLITE_ROW ||
      !survey.restore(column_bytes(row, 0), static_cast<std::uint64_t>(sqlite3_column_int64(row, 1))))
    return connection_.error(SQLITE_CORRUPT);
  return {};
}

Result<void> StoredCursors::create() {
  auto done = connection_.execute(
      "CREATE TABLE syncline_copy(format INTEGER, identity TEXT) STRICT;"
      "CREATE TABLE syncline_survey(matched TEXT, largest_row INTEGER) STRICT;"
      "CREATE TABLE syncline_cursors(keyspace TEXT PRIMARY KEY, version BLOB, repairs INTEGER, ahead BLOB)"
      " STRICT, WITHOUT ROWID");
  if (!done) return done;
  const Result<SqlStatement> insert = connection_.prepare("INSERT INTO syncline_copy VALUES(?, ?)");
  if (!insert) return tl::unexpected(insert.error());
  sqlite3_bind_int(insert->get(), 1, format);
  bind_text(insert->get(), 2, identity_);
  return connection_.finish(insert->get());
}

Result<void> StoredCursors::put(std::string_view keyspace, const std::optional<CopyCursor>& cursor) {
  if (put_ == nullptr) {
    Result<SqlStatement> made = connection_.prepare("REPLACE INTO syncline_cursors VALUES(?, ?, ?, ?)");
    if (!made) return tl::unexpected(made.error());
    put_ = std::move(*made);
  }
  Value version, repairs, ahead;
  if (cursor) {
    std::string paths;
    for (const std::string& path : cursor->ahead) paths += path;
    version = Blob{cursor->version.to_bytes()};
    repairs = static_cast<std::int64_t>(cursor->repairs);
    ahead = Blob{std::move(paths)};
  }
  bind_text(put_.get(), 1, keyspace);
  bind_value(put_.get(), 2, version);
  bind_value(put_.get(), 3, repairs);
  bind_value(put_.get(), 4, ahead);
  return connection_.finish(put_.get());
}

Result<void> StoredCursors::put_survey(const RowSurvey& survey) {
  const Result<SqlStatement> replace =
      connection_.prepare("REPLACE INTO syncline_survey(rowid, matched, largest_row) VALUES(1, ?, ?)");
  if (!replace) return tl::unexpected(replace.error());
  bind_text(replace->get(), 1, survey.matched());
  sqlite3_bind_int64(replace->get(), 2, static_cast<std::int64_t>(survey.largest_row_bytes()));
  return connection_.finish(replace->get());
}

Result<void> StoredCursors::erase(std::string_view keyspace) {
  const Result<SqlStatement> erase = connection_.prepare("DELETE FROM syncline_cursors WHERE keyspace = ?");
  if (!erase) return tl::unexpected(erase.error());
  bind_text(erase->get(), 1, keyspace);
  return connection_.finish(erase->get());
}

}  // namespace syncline::querying
