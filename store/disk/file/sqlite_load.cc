#include "store/disk/file/sqlite_load.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "store/disk/file/known_writes.h"
#include "store/disk/file/record_sums.h"
#include "store/disk/file/sqlite_staging.h"
#include "store/disk/known_cluster.h"
#include "store/system/machine.h"
#include "sync/names/names.h"

namespace syncline {

Result<std::int64_t> load_facts(SqliteDatabase& database, Head& head) {
  std::int64_t scrubbed = 0;
  auto rows = database.connection().prepare("SELECT name, value FROM meta");
  if (!rows) return tl::unexpected(rows.error());
  const auto read = rows->each([&]() -> Result<void> {
    const std::string_view name = rows->bytes(0);
    if (name == "hlc") head.hlc = unsigned_of(rows->integer(1));
    if (name == "store") head.store_id = unsigned_of(rows->integer(1));
    if (name == "repairs 0") head.restore_number = unsigned_of(rows->integer(1));
    if (name == "scrubbed") scrubbed = rows->integer(1);
    if (name == "doubts") head.doubts = rows->bytes(1);
    if (name == "cluster") head.cluster = std::string(rows->bytes(1));
    if (name == "addresses") head.addresses = addresses_from(rows->bytes(1));
    return {};
  });
  if (!read) return tl::unexpected(read.error());
  if (head.store_id != 0) return scrubbed;
  while (head.store_id == 0)
    if (const auto drawn = os::draw_random(&head.store_id, sizeof head.store_id); !drawn)
      return tl::unexpected(drawn.error());
  return scrubbed;
}

Result<std::vector<WrittenHead>> load_keyspaces(SqliteDatabase& database, RowNumbers& numbers,
                                                ProvenState& state_of_store, Head& head) {
  auto rows = database.connection().prepare(
      "SELECT id, name, hlc, writer, leaves, context, state, checksum, frontier, unsent FROM keyspaces ORDER "
      "BY id");
  if (!rows) return tl::unexpected(rows.error());
  std::vector<WrittenHead> written;
  const auto read = rows->each([&]() -> Result<void> {
    const auto id = rows->integer(0);
    KeyspaceHead keyspace;
    keyspace.name = rows->bytes(1);
    const auto writer = rows->is_null(3) ? no_writer : rows->integer(3);
    keyspace.leaf_count = unsigned_of(rows->integer(4));
    const auto context = to_digest(rows->bytes(5));
    const auto state = to_digest(rows->bytes(6));
    const auto blob = rows->is_null(8) ? std::nullopt : std::optional(rows->bytes(8));
    const auto frontier = to_frontier(blob.value_or(std::string_view()));
    const auto unsent = rows->is_null(9) ? std::nullopt : std::optional(rows->bytes(9));
    const auto hash_for = [&](std::int64_t written_by) {
      return head_hash(id, rows->integer(2), written_by, rows->integer(4), keyspace.name, rows->bytes(5),
                       rows->bytes(6), blob, unsent);
    };
    const std::uint64_t hash = hash_for(writer);
    if (!context || !state || !frontier || shortened(hash) != rows->integer(7))
      return damaged("the head of a keyspace fails its checksum");
    keyspace.digests = {*context, *state};
    keyspace.frontier = *frontier;
    state_of_store.set_head(id, hash);
    if (writer != no_writer) {
      keyspace.self = static_cast<std::uint32_t>(writer);
      written.push_back({id, hash_for(no_writer), has_votes(keyspace.name)});
    }
    keyspace.unsent = unsent.value_or(std::string_view());
    head.hlc = std::max(head.hlc, unsigned_of(rows->integer(2)));
    numbers.keyspaces[keyspace.name].id = id;
    numbers.next_keyspace = id + 1;
    head.keyspaces.push_back(std::move(keyspace));
    return {};
  });
  if (!read) return tl::unexpected(read.error());
  return written;
}

namespace {

// Returns null if the keyspace doesn't exist. Then its records have lost their head.
KeyspaceHead* head_of(const RowNumbers& numbers, Head& head, std::int64_t id) {
  const auto id_of = [&](const KeyspaceHead& keyspace) { return numbers.find(keyspace.name)->id; };
  const auto it = std::lower_bound(  // Keyspaces were read in the order of their ids.
      head.keyspaces.begin(), head.keyspaces.end(), id,
      [&](const KeyspaceHead& keyspace, std::int64_t wanted) { return id_of(keyspace) < wanted; });
  return it == head.keyspaces.end() || id_of(*it) != id ? nullptr : &*it;
}

Result<void> load_actors(SqliteDatabase& database, RowNumbers& numbers, Head& head) {
  auto rows = database.connection().prepare(
      "SELECT keyspace, number, id, counter, checksum FROM actors ORDER BY keyspace, number");
  if (!rows) return tl::unexpected(rows.error());
  KeyspaceHead* keyspace = nullptr;
  std::int64_t at = 0;
  return rows->each([&]() -> Result<void> {
    if (keyspace == nullptr || rows->integer(0) != at)
      keyspace = head_of(numbers, head, at = rows->integer(0));
    const std::string_view id = rows->bytes(2);
    const bool good = keyspace != nullptr && id.size() == ActorId::size_bytes &&
                      rows->integer(1) == static_cast<std::int64_t>(keyspace->actors.size()) &&
                      rows->integer(4) == record_checksum(id, at, rows->integer(1), rows->integer(3));
    if (!good) return damaged("an actor fails its checksum");
    ActorId actor;
    std::memcpy(actor.bytes.data(), id.data(), id.size());
    if (const auto counter = unsigned_of(rows->integer(3)); counter != 0)
      keyspace->version.push_back({static_cast<std::uint32_t>(keyspace->actors.size()), counter});
    keyspace->actors.push_back(actor);
    numbers.keyspaces.find(keyspace->name)->second.actors.push_back(actor);
    return {};
  });
}

Result<void> load_repairs(SqliteDatabase& database, const RowNumbers& numbers, Head& head) {
  auto rows =
      database.connection().prepare("SELECT substr(name, 9), value FROM meta WHERE name GLOB 'repairs *'");
  if (!rows) return tl::unexpected(rows.error());
  return rows->each([&]() -> Result<void> {
    if (KeyspaceHead* const keyspace = head_of(numbers, head, rows->integer(0)))
      keyspace->repairs = unsigned_of(rows->integer(1));
    return {};
  });
}

Result<void> load_restored_writers(SqliteDatabase& database, Head& head) {
  auto rows =
      database.connection().prepare("SELECT substr(name, 11), value FROM meta WHERE name GLOB 'repairs 0 *'");
  if (!rows) return tl::unexpected(rows.error());
  return rows->each([&]() -> Result<void> {
    if (const auto actor = ActorId::from(rows->bytes(1)))
      head.restored_writers.push_back({*actor, unsigned_of(rows->integer(0))});
    return {};
  });
}

// Skips rows that fail their checksum. Prints only help to tell copies of a store apart, and without known
// writes more versions are too old. Call it after load_repairs().
Result<void> load_prints(SqliteDatabase& database, const RowNumbers& numbers, Head& head) {
  auto rows = database.connection().prepare("SELECT keyspace, actor, prints, checksum FROM prints");
  if (!rows) return tl::unexpected(rows.error());
  return rows->each([&]() -> Result<void> {
    const auto id = rows->integer(0);
    KeyspaceHead* const keyspace = head_of(numbers, head, id);
    if (keyspace == nullptr) return {};
    const std::int64_t actor = rows->integer(1);
    const std::string_view bytes = rows->bytes(2);
    if (actor == actor_of_known_writes) {
      if (rows->integer(3) == known_writes_checksum(bytes, id, signed_of(keyspace->repairs)))
        keyspace->writes = bytes;
    } else if (rows->integer(3) == record_checksum(bytes, id, actor)) {
      keyspace->prints.emplace_back(static_cast<std::uint32_t>(actor), bytes);
    }
    return {};
  });
}

// Skips entries that fail their checksum. The leaf is quarantined again when it is read.
Result<void> load_quarantine(SqliteDatabase& database, const RowNumbers& numbers, Quarantine& quarantine,
                             Head& head) {
  auto rows = database.connection().prepare("SELECT keyspace, leaf, checksum FROM quarantine");
  if (!rows) return tl::unexpected(rows.error());
  return rows->each([&]() -> Result<void> {
    const auto id = rows->integer(0);
    if (head_of(numbers, head, id) == nullptr || rows->integer(2) != record_checksum(rows->bytes(1), id))
      return {};
    quarantine.load({id, std::string(rows->bytes(1))});
    return {};
  });
}

// Leaves the log to a LogScan. Loading it takes longer than everything else, and reads don't need it.
Result<void> load_log_end(SqliteDatabase& database, RowNumbers& numbers, Head& head) {
  const auto last = database.connection().integer("SELECT ifnull(max(number), 0) FROM log");
  if (!last) return tl::unexpected(last.error());
  numbers.loaded_log = numbers.next_log = std::max(numbers.next_log, *last + 1);
  for (KeyspaceHead& keyspace : head.keyspaces) keyspace.log_later_max = unsigned_of(numbers.next_log - 1);
  return {};
}

// Skips tokens that fail their checksum. Their updates could then be done twice.
Result<void> load_tokens(SqliteDatabase& database, RowNumbers& numbers, Head& head) {
  auto rows =
      database.connection().prepare("SELECT number, keyspace, token, checksum FROM tokens ORDER BY number");
  if (!rows) return tl::unexpected(rows.error());
  return rows->each([&]() -> Result<void> {
    const auto number = rows->integer(0);
    numbers.next_token = std::max(numbers.next_token, number + 1);
    if (rows->integer(3) == token_checksum(rows->bytes(1), rows->bytes(2), number))
      head.tokens.push_back({std::string(rows->bytes(1)), std::string(rows->bytes(2))});
    return {};
  });
}

}  // namespace

Result<void> load_contents(SqliteDatabase& database, RowNumbers& numbers, Quarantine& quarantine,
                           Head& head) {
  auto done = load_actors(database, numbers, head);
  if (done) done = load_repairs(database, numbers, head);
  if (done) done = load_restored_writers(database, head);
  if (done) done = load_prints(database, numbers, head);
  if (done) done = load_quarantine(database, numbers, quarantine, head);
  if (done) done = load_log_end(database, numbers, head);
  if (done) done = load_staging(database, [&](std::int64_t id) { return head_of(numbers, head, id); });
  if (done) done = load_tokens(database, numbers, head);
  return done;
}

LogScan::LogScan(const RowNumbers& numbers) : end_(numbers.loaded_log) {
  for (const auto& [name, known] : numbers.keyspaces) logs_[known.id].entries.name = name;
}

// Skips entries that fail their checksum. The log may have gaps; then some peers need a full pass.
Result<LogScan::Slice> LogScan::read(SqliteDatabase& database, std::size_t bytes) const {
  if (auto begun = database.begin_reading(); !begun) return tl::unexpected(begun.error());
  auto rows = database.connection().prepare(
      "SELECT number, keyspace, actor, first, entry, checksum, size FROM log WHERE number >= ? AND "
      "number < ? ORDER BY number");
  if (!rows) return tl::unexpected(rows.error());
  rows->bind(next_, end_);
  Slice slice;
  while (!slice.next) {
    const auto has_row = rows->step();
    if (!has_row) return tl::unexpected(has_row.error());
    if (!*has_row) break;
    const auto number = rows->integer(0);
    const auto id = rows->integer(1);
    const std::string_view entry = rows->bytes(4);
    const auto checksum = record_checksum(entry, number, id, rows->integer(2), rows->integer(3));
    const std::int64_t size = rows->integer(6);
    auto expanded =
        rows->integer(5) == (checksum ^ size) ? database.compressor().expand({entry, size}) : std::nullopt;
    bytes -= std::min(bytes, entry_bytes + (expanded ? expanded->size() : 0));
    if (bytes == 0) slice.next = std::max(next_, number) + 1;
    if (!logs_.contains(id) || !expanded) {
      slice.bad.push_back(number);
      continue;
    }
    Log& log = slice.logs[id];
    log.entries.log.push_back(
        {static_cast<std::uint32_t>(rows->integer(2)), unsigned_of(rows->integer(3)), std::move(*expanded)});
    log.numbers.push_back(number);
  }
  return slice;
}

std::vector<KeyspaceLog> LogScan::take(Slice slice, RowNumbers& numbers) {
  std::vector<KeyspaceLog> taken;
  for (auto& [id, part] : slice.logs) {
    Log& log = logs_.at(id);
    log.numbers.insert(log.numbers.end(), part.numbers.begin(), part.numbers.end());
    taken.push_back({log.entries.name, std::move(part.entries.log)});
  }
  next_ = slice.next.value_or(end_);
  if (slice.next) return taken;
  for (const auto& [id, log] : logs_) {
    const auto* const known = numbers.find(log.entries.name);  // It may have been dropped meanwhile.
    if (known != nullptr && known->id == id) numbers.note_loaded(log.entries.name, log.numbers);
  }
  return taken;
}

}  // namespace syncline
