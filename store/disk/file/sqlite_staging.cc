#include "store/disk/file/sqlite_staging.h"

#include <map>
#include <utility>

#include "fmt/core.h"
#include "store/disk/file/merged_blocks.h"
#include "store/disk/file/record_sums.h"

namespace syncline {
namespace {

// An empty row is a mark: it drops itself and all rows of its keyspace before it. Returns the number of the
// last mark, or 0.
Result<std::int64_t> last_drop_mark(SqliteDatabase& database, std::int64_t keyspace) {
  return database.connection().integer(fmt::format(
      "SELECT number FROM staged WHERE keyspace = {} AND length(chunk) = 0 ORDER BY number DESC LIMIT 1",
      keyspace));
}

Result<std::string> read_staged_row(SqliteDatabase& database, std::int64_t keyspace, std::int64_t number) {
  auto row = database.connection().prepare("SELECT chunk, checksum, size FROM staged WHERE number = ?");
  if (!row) return tl::unexpected(row.error());
  const auto found = row->bind(number).step();
  if (!found) return tl::unexpected(found.error());
  if (*found && row->integer(1) == (record_checksum(row->bytes(0), keyspace) ^ row->integer(2)))
    if (auto chunk = database.compressor().expand({row->bytes(0), row->integer(2)})) return std::move(*chunk);
  return damaged("a chunk of a staged pass fails its checksum");
}

Result<void> append_staged_row(SqliteDatabase& database, std::int64_t keyspace, std::string_view chunk) {
  const auto [bytes, size] = database.compressor().compress(chunk);
  return database[Sql::append_staged]
      .bind(keyspace, bytes, record_checksum(bytes, keyspace) ^ size, size)
      .run();
}

// Deleting gigabytes would keep all other writers waiting, so a large pass only gets a mark.
Result<void> drop_staged_rows(SqliteDatabase& database, std::int64_t keyspace) {
  const auto has_many =
      database.connection().integer(fmt::format("SELECT 1 FROM staged WHERE keyspace = {} LIMIT 1 OFFSET {}",
                                                keyspace, PassStaging::rows_cleared_at_once));
  if (!has_many) return tl::unexpected(has_many.error());
  if (*has_many == 0) return database[Sql::clear_staged].bind(keyspace).run();
  return append_staged_row(database, keyspace, {});
}

Result<void> sweep_staged_rows(SqliteDatabase& database, std::int64_t keyspace) {
  const auto mark = last_drop_mark(database, keyspace);
  if (!mark) return tl::unexpected(mark.error());
  return database.connection().execute(
      fmt::format("DELETE FROM staged WHERE number IN (SELECT number FROM staged WHERE keyspace = {} AND "
                  "number <= {} ORDER BY number LIMIT {})",
                  keyspace, *mark, 2 * PassStaging::rows_cleared_at_once));
}

constexpr const char* showing_query = "SELECT substr(name, 7) FROM meta WHERE name GLOB 'shows *'";

// A shown leaf leaves its table at once. Readers must find it among the leaves until the commit is on disk.
Result<void> write_merged_leaves(SqliteDatabase& database, StoredLeaves& leaves, std::int64_t keyspace,
                                 const KeyspaceRecord& part) {
  const auto are_shown =
      database.connection().integer(fmt::format("SELECT 1 FROM meta WHERE name = 'shows {}'", keyspace));
  if (!are_shown) return tl::unexpected(are_shown.error());
  const auto keep = [&](std::string_view leaf, std::string_view value) {
    if (*are_shown != 0) leaves.keep_former(keyspace, leaf, value);
  };
  return MergedBlocks(database, keyspace).write(part.merged, keep);
}

Result<void> move_shown_leaves(SqliteDatabase& database, StoredLeaves& leaves, std::int64_t keyspace) {
  constexpr std::size_t batch_bytes = std::size_t{1} << 20;
  KeyspaceRecord batch;
  std::size_t bytes = 0;
  Result<void> done;
  auto scanned =
      MergedBlocks(database, keyspace).scan({}, [&](std::string_view leaf, std::string_view value) {
        batch.leaves.emplace_back(leaf, value);
        bytes += leaf.size() + value.size();
        done = database[Sql::release_quarantined]
                   .bind(keyspace, leaf)
                   .run();  // A damaged bundle is found again.
        if (done && bytes > batch_bytes) {
          done = leaves.write(keyspace, std::exchange(batch, {}));
          bytes = 0;
        }
        return done.has_value();
      });
  if (!scanned) return scanned;
  return done ? leaves.write(keyspace, batch) : done;
}

// The rows of one keyspace after its last mark.
struct StoredPass {
  std::vector<std::int64_t> rows;
  std::uint64_t bytes = 0;
  bool has_mark = false;
};

Result<std::map<std::int64_t, StoredPass>> list_stored_passes(SqliteDatabase& database) {
  auto rows = database.connection().prepare(
      "SELECT keyspace, number, iif(size, size, length(chunk)) FROM staged ORDER BY number");
  if (!rows) return tl::unexpected(rows.error());
  std::map<std::int64_t, StoredPass> passes;
  const auto read = rows->each([&]() -> Result<void> {
    StoredPass& pass = passes[rows->integer(0)];
    pass.rows.push_back(rows->integer(1));
    pass.bytes += unsigned_of(rows->integer(2));
    if (rows->integer(2) == 0) pass = {.has_mark = true};
    return {};
  });
  if (!read) return tl::unexpected(read.error());
  return passes;
}

// Returns false, and adds no row, if one fails its checksum.
Result<bool> load_stored_pass(SqliteDatabase& database, std::int64_t id, const StoredPass& pass,
                              KeyspaceHead& head) {
  for (const std::int64_t number : pass.rows) {
    auto row = read_staged_row(database, id, number);
    if (!row) head.staged.clear();
    if (!row) return row.error().code == Errc::damaged ? Result<bool>(false) : tl::unexpected(row.error());
    head.staged.push_back(std::move(*row));
  }
  return true;
}

}  // namespace

// ---- reading ----

Result<std::int64_t> SqliteStaging::begin(std::string_view keyspace) {
  if (auto begun = database_.begin_reading(); !begun) return tl::unexpected(begun.error());
  const auto* const known = numbers_.find(keyspace);
  return known == nullptr ? 0 : known->id;
}

Result<std::vector<std::uint64_t>> SqliteStaging::staged_rows(std::string_view keyspace) {
  const auto id = begin(keyspace);
  if (!id) return tl::unexpected(id.error());
  const auto mark = last_drop_mark(database_, *id);
  if (!mark) return tl::unexpected(mark.error());
  auto rows = database_.connection().prepare(
      "SELECT number FROM staged WHERE keyspace = ? AND number > ? ORDER BY number");
  if (!rows) return tl::unexpected(rows.error());
  std::vector<std::uint64_t> found;
  auto read = rows->bind(*id, *mark).each([&]() -> Result<void> {
    found.push_back(unsigned_of(rows->integer(0)));
    return {};
  });
  if (read) read = leaves_.check_pages();
  if (!read) return tl::unexpected(read.error());
  return found;
}

Result<std::string> SqliteStaging::staged_row(std::string_view keyspace, std::uint64_t number) {
  return begin(keyspace).and_then(
      [&](std::int64_t id) { return read_staged_row(database_, id, signed_of(number)); });
}

Result<bool> SqliteStaging::has_dropped_rows(std::string_view keyspace) {
  return begin(keyspace)
      .and_then([this](std::int64_t id) { return last_drop_mark(database_, id); })
      .map([](std::int64_t mark) { return mark != 0; });
}

Result<void> SqliteStaging::scan_merged(std::string_view keyspace, std::string_view from,
                                        absl::FunctionRef<bool(std::string_view, std::string_view)> visit) {
  const auto id = begin(keyspace);
  if (!id) return tl::unexpected(id.error());
  const auto scanned = MergedBlocks(database_, *id).scan(from, visit);
  return scanned ? leaves_.check_pages() : scanned;  // A damaged page may have hidden a block.
}

// ---- loading ----

Result<void> load_staging(SqliteDatabase& database, absl::FunctionRef<KeyspaceHead*(std::int64_t)> head_of) {
  const auto passes = list_stored_passes(database);
  if (!passes) return tl::unexpected(passes.error());
  std::uint64_t room = database.options().page_cache_bytes / 16;  // For the passes of all keyspaces.
  for (const auto& [id, pass] : *passes) {
    KeyspaceHead* const head = head_of(id);
    if (head != nullptr) head->has_leftovers = pass.has_mark;
    if (head != nullptr && pass.bytes > room) {
      head->staged_later = true;
      continue;
    }
    const auto is_whole = head != nullptr ? load_stored_pass(database, id, pass, *head) : false;
    if (!is_whole) return tl::unexpected(is_whole.error());
    if (*is_whole) {
      room -= pass.bytes;
    } else if (auto done = database[Sql::clear_staged].bind(id).run(); !done) {
      if (done.error().code != Errc::disk_full) return done;  // Otherwise the next pass clears the rows.
    }
  }
  const auto mark_heads = [&](const char* query, bool KeyspaceHead::*flag) -> Result<void> {
    auto rows = database.connection().prepare(query);
    if (!rows) return tl::unexpected(rows.error());
    return rows->each([&]() -> Result<void> {
      if (KeyspaceHead* const head = head_of(rows->integer(0))) head->*flag = true;
      return {};
    });
  };
  if (auto done = mark_heads("SELECT DISTINCT keyspace FROM merged", &KeyspaceHead::has_leftovers); !done)
    return done;
  return mark_heads(showing_query, &KeyspaceHead::shows_merged);
}

// ---- writing ----

Result<void> set_shows_merged(SqliteDatabase& database, std::int64_t keyspace, bool shows) {
  return database.connection().execute(
      shows ? fmt::format("INSERT OR REPLACE INTO meta VALUES ('shows {}', 1)", keyspace)
            : fmt::format("DELETE FROM meta WHERE name = 'shows {}'", keyspace));
}

Result<void> mark_passes_as_dropped(SqliteDatabase& database) {
  const auto passes = list_stored_passes(database);
  if (!passes) return tl::unexpected(passes.error());
  for (const auto& [id, pass] : *passes)
    if (!pass.rows.empty())
      if (auto done = drop_staged_rows(database, id); !done) return done;
  return {};
}

Result<void> write_staging(SqliteDatabase& database, StoredLeaves& leaves, std::int64_t keyspace,
                           const KeyspaceRecord& part) {
  Result<void> done;
  if (part.staged_cleared) done = drop_staged_rows(database, keyspace);
  if (done && part.sweeps_staged) done = sweep_staged_rows(database, keyspace);
  for (const std::string_view chunk : part.staged)
    if (done) done = append_staged_row(database, keyspace, chunk);
  if (done && !part.merged.empty()) done = write_merged_leaves(database, leaves, keyspace, part);
  if (done && !part.merged_packed.empty()) done = MergedBlocks(database, keyspace).append(part.merged_packed);
  if (done && part.shows_merged) done = set_shows_merged(database, keyspace, *part.shows_merged);
  return done;
}

Result<void> drop_staging(SqliteDatabase& database, std::int64_t keyspace) {
  Result<void> done = database[Sql::clear_staged].bind(keyspace).run();
  if (done) done = MergedBlocks(database, keyspace).clear();
  return done ? set_shows_merged(database, keyspace, false) : done;
}

Result<void> settle_merged(SqliteDatabase& database) {
  StoredLeaves leaves(database);
  for (;;) {
    const auto id = database.connection().integer(showing_query);
    if (!id) return tl::unexpected(id.error());
    if (*id == 0) return database.connection().execute("DELETE FROM merged");
    auto done = move_shown_leaves(database, leaves, *id);
    if (done) done = leaves.damage().save();
    if (done) done = set_shows_merged(database, *id, false);
    if (!done) return done;
  }
}

}  // namespace syncline
