#include "store/disk/file/foreign_merge.h"

#include <algorithm>
#include <vector>

#include "fmt/format.h"
#include "store/disk/file/leaves/leaf_page.h"
#include "store/disk/file/leaves/quarantine.h"
#include "store/disk/file/record_sums.h"
#include "store/disk/file/sqlite_database.h"
#include "store/disk/file/sqlite_schema.h"

namespace syncline {
namespace {

Result<void> visit_rows(Connection& connection, std::string_view query,
                        absl::FunctionRef<Result<void>(const Statement&)> visit) {
  auto rows = connection.prepare(query);
  if (!rows) return tl::unexpected(rows.error());
  return rows->each([&] { return visit(*rows); });
}

// Leaves out the rows that are written without a mark. Damage to them loses no data.
Result<std::int64_t> checksum_of_meta(Connection& connection) {
  std::uint64_t sum = 0;
  return visit_rows(
             connection,
             "SELECT name, value FROM meta WHERE name NOT IN ('closed', 'votes', 'scrubbed') ORDER BY name",
             [&](const Statement& row) {
               sum = hash_bytes(row.bytes(1), hash_bytes(row.bytes(0), sum));
               return Result<void>();
             })
      .map([&] { return signed_of(sum); });
}

Result<void> expect_no_row(Connection& connection, std::string_view query, const char* problem) {
  return visit_rows(connection, query, [&](const Statement&) { return Result<void>(damaged(problem)); });
}

Result<void> verify_closed_meta(Connection& connection) {
  return checksum_of_meta(connection).and_then([&](std::int64_t sum) {
    return expect_no_row(connection,
                         fmt::format("SELECT 1 FROM meta WHERE name = 'closed' AND value != {}", sum),
                         "the facts about the store fail their checksum");
  });
}

// Heads, actors, logs, passes and bundles need no check here, because each opening or use checks them.
Result<void> verify_tables(Connection& connection, bool has_quarantine, bool has_bundles) {
  auto done = visit_rows(connection, "PRAGMA integrity_check(1)", [](const Statement& row) -> Result<void> {
    if (row.bytes(0) == "ok") return {};
    return damaged(std::string(row.bytes(0)));
  });
  if (!done) return done;
  done = expect_no_row(connection, R"sql(
      SELECT 1 FROM meta WHERE substr(name, 1, instr(name || ' ', ' ') - 1) NOT IN (
        'addresses', 'bundling', 'closed', 'cluster', 'compressed', 'doubts', 'dropped', 'hlc', 'holder',
        'log', 'lost', 'mixed', 'moved', 'repairs', 'rights', 'scrubbed', 'seal', 'shows', 'store', 'tried',
        'unsound', 'voter', 'votes'))sql",
                       "a fact about the store has an unknown name");
  if (!done) return done;
  const std::string miscounted = fmt::format(
      R"sql(
      SELECT 1 FROM keyspaces WHERE leaves != (SELECT total({}) FROM leaves WHERE keyspace = keyspaces.id)
        AND 'shows ' || id NOT IN (SELECT name FROM meta))sql",
      has_bundles ? "iif(bundle, (SELECT bundles.leaves FROM bundles WHERE number = bundle), 1)" : "1");
  done = expect_no_row(
      connection, miscounted + (has_quarantine ? " AND id NOT IN (SELECT keyspace FROM quarantine)" : ""),
      "a keyspace lacks leaves");
  if (!done) return done;
  return visit_rows(connection, "SELECT keyspace, token, number, checksum FROM tokens",
                    [](const Statement& row) -> Result<void> {
                      if (row.integer(3) == token_checksum(row.bytes(0), row.bytes(1), row.integer(2)))
                        return {};
                      return damaged("a token fails its checksum");
                    });
}

// Returns the leaves that fail their checksums and aren't in quarantine yet.
Result<std::set<StoredPlace>> find_damaged_leaves(Connection& connection, bool has_quarantine,
                                                  bool has_bundles) {
  constexpr std::size_t damaged_max = 4'096;
  const std::string query =
      fmt::format("SELECT leaf, value, checksum, {}, keyspace FROM leaves", has_bundles ? "bundle" : "NULL") +
      (has_quarantine ? " WHERE (keyspace, leaf) NOT IN (SELECT keyspace, leaf FROM quarantine)" : "");
  std::set<StoredPlace> places;
  const auto read = visit_rows(connection, query, [&](const Statement& row) -> Result<void> {
    if (!LeafRow::in(row, row.integer(4)).is_whole()) places.emplace(row.integer(4), row.bytes(0));
    if (places.size() > damaged_max) return damaged("too many leaves fail their checksums");
    return {};
  });
  if (!read) return tl::unexpected(read.error());
  return places;
}

// Returns the offsets of the pages that fail their checksums and have no damaged leaf.
Result<std::vector<std::int64_t>> find_pages_to_restore(sqlite3_file* file,
                                                        const std::set<StoredPlace>& damaged_leaves) {
  std::string page(SqliteDatabase::page_bytes, '\0');
  std::set<StoredPlace> unplaced = damaged_leaves;
  std::vector<std::int64_t> offsets;
  for (std::int64_t offset = 0;; offset += std::ssize(page)) {
    const int code = CheckedFiles::read_page(file, page, offset);
    if (code == SQLITE_IOERR_SHORT_READ) break;
    if (code != SQLITE_OK) return failure(Errc::storage, "a page of the store can't be read");
    if (CheckedFiles::is_whole(page, offset)) continue;
    bool has_damage = false;
    if (const auto leaves = leaves_on_page(page, page.size() - CheckedFiles::checksum_bytes)) {
      for (const StoredLeaf& leaf : *leaves) {
        const StoredPlace place(leaf.keyspace, leaf.leaf);
        has_damage = has_damage || damaged_leaves.contains(place);
        unplaced.erase(place);
      }
    }
    if (!has_damage) offsets.push_back(offset);
  }
  // If such a leaf's key is damaged, only its page's checksum keeps it from passing for absent.
  if (!unplaced.empty()) return damaged("a leaf fails its checksum, and its page is unknown");
  return offsets;
}

Result<void> write_page_checksums(sqlite3_file* file, std::span<const std::int64_t> offsets) {
  std::string page(SqliteDatabase::page_bytes, '\0');
  int code = SQLITE_OK;
  for (const std::int64_t offset : offsets) {
    if (code == SQLITE_OK) code = CheckedFiles::read_page(file, page, offset);
    if (code == SQLITE_OK) code = CheckedFiles::write_checksum(file, page, offset);
  }
  if (code == SQLITE_OK) code = file->pMethods->xSync(file, SQLITE_SYNC_NORMAL);
  if (code == SQLITE_OK) return {};
  return failure(code == SQLITE_FULL ? Errc::disk_full : Errc::storage,
                 fmt::format("restoring the checksums of the store: {}", sqlite3_errstr(code)));
}

}  // namespace

// The mark changes in many bytes, so that the change never passes for one wrong byte.
std::int64_t next_log_mark(std::int64_t mark) { return signed_of(record_hash("log", mark)); }

Result<void> mark_log(Connection& connection) {
  return connection.integer("SELECT value FROM meta WHERE name = 'log'").and_then([&](std::int64_t mark) {
    return connection.execute(
        fmt::format("INSERT OR REPLACE INTO meta VALUES ('log', {}); DELETE FROM meta WHERE name = 'closed'",
                    next_log_mark(mark)));
  });
}

Result<void> mark_closed(Connection& connection) {
  return checksum_of_meta(connection).and_then([&](std::int64_t sum) {
    return connection.execute(fmt::format("INSERT OR IGNORE INTO meta VALUES ('closed', {})", sum));
  });
}

Result<void> read_marked_pages(Connection& connection) {
  const auto id = connection.integer("PRAGMA application_id");
  if (!id) return tl::unexpected(id.error());
  if (*id != store_application_id) return {};
  const auto format = connection.integer("PRAGMA user_version");
  if (!format) return tl::unexpected(format.error());
  if (!is_known_format(*format)) return {};
  return connection.execute("SELECT * FROM meta; SELECT count(*) FROM keyspaces NOT INDEXED");
}

Result<void> restore_page_checksums(Connection& connection, const std::set<std::int64_t>& marked) {
  const auto id = connection.integer("PRAGMA application_id");
  const auto format = connection.integer("PRAGMA user_version");
  sqlite3_file* file = nullptr;
  sqlite3_file_control(connection.get(), "main", SQLITE_FCNTL_FILE_POINTER, &file);
  // The header says how large pages are, and whether their last bytes are free for checksums.
  std::string header(21, '\0');
  if (id != store_application_id || !format || !is_known_format(*format) ||
      CheckedFiles::read_page(file, header, 0) != SQLITE_OK ||
      header[16] != SqliteDatabase::page_bytes / 256 || header[20] != CheckedFiles::checksum_bytes)
    return damaged("the file has no known format");
  const bool has_quarantine = *format >= 2;
  const bool has_bundles = format_of_version(*format) >= store_format_with_bundles;
  if (auto verified = verify_tables(connection, has_quarantine, has_bundles); !verified) return verified;
  const auto damaged_leaves = find_damaged_leaves(connection, has_quarantine, has_bundles);
  if (!damaged_leaves) return tl::unexpected(damaged_leaves.error());
  auto offsets = find_pages_to_restore(file, *damaged_leaves);
  if (!offsets) return tl::unexpected(offsets.error());
  const auto last = std::stable_partition(offsets->begin(), offsets->end(),
                                          [&](std::int64_t offset) { return !marked.contains(offset); });
  // If other pages have changed, an earlier version may have written them and left that checksum outdated.
  auto done = last == offsets->begin() ? verify_closed_meta(connection)
                                       : write_page_checksums(file, {offsets->begin(), last});
  return done ? write_page_checksums(file, {last, offsets->end()}) : done;
}

}  // namespace syncline
