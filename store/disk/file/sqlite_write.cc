#include "store/disk/file/sqlite_write.h"

#include <set>
#include <utility>

#include "fmt/core.h"
#include "store/disk/file/known_writes.h"
#include "store/disk/file/record_sums.h"
#include "store/disk/file/sqlite_staging.h"
#include "store/disk/known_cluster.h"

namespace syncline {
namespace {

using KnownKeyspace = RowNumbers::Keyspace;

// `fresh` says that the store doesn't have the keyspace yet.
Result<void> write_head(SqliteDatabase& database, ProvenState& state, std::int64_t id, bool fresh,
                        const KeyspaceRecord& part, std::uint64_t hlc) {
  const std::string context = to_blob(part.digests.context);
  const std::string live = to_blob(part.digests.state);
  const std::optional<std::string> frontier_blob = to_blob(part.frontier);
  const auto frontier = frontier_blob ? std::optional<std::string_view>(*frontier_blob) : std::nullopt;
  const auto unsent = part.unsent.empty() ? std::nullopt : std::optional<std::string_view>(part.unsent);
  const std::optional<std::int64_t> writer =
      part.self ? std::optional<std::int64_t>(*part.self) : std::nullopt;
  const std::int64_t stamp = signed_of(hlc);
  const std::int64_t leaves = signed_of(part.leaf_count);
  const std::uint64_t hash =
      head_hash(id, stamp, writer.value_or(no_writer), leaves, part.name, context, live, frontier, unsent);
  const std::int64_t checksum = shortened(hash);
  state.set_head(id, hash);
  const std::string_view context_view = context;
  const std::string_view live_view = live;
  if (fresh)
    return database[Sql::put_keyspace]
        .bind(stamp, writer, leaves, context_view, live_view, frontier, unsent, checksum, id,
              SqlText{part.name})
        .run();
  return database[Sql::update_keyspace]
      .bind(stamp, writer, leaves, context_view, live_view, frontier, unsent, checksum, id)
      .run();
}

Result<void> write_actors(SqliteDatabase& database, const KnownKeyspace& known, const KeyspaceRecord& part) {
  const auto put = [&](std::size_t number, const ActorId& actor, std::uint64_t counter) {
    const auto place = static_cast<std::int64_t>(number);
    const std::int64_t stored = signed_of(counter);
    return database[Sql::put_actor]
        .bind(known.id, place, actor.view(), stored, record_checksum(actor.view(), known.id, place, stored))
        .run();
  };
  const std::size_t before = known.actors.size();
  for (std::size_t i = 0; i < part.actors.size(); ++i)
    if (auto done = put(before + i, part.actors[i], 0); !done) return done;
  for (const auto* entries : {&part.lowered, &part.version}) {
    for (const IndexedDot& entry : *entries) {
      const ActorId& actor =
          entry.actor < before ? known.actors[entry.actor] : part.actors[entry.actor - before];
      if (auto done = put(entry.actor, actor, entry.counter); !done) return done;
    }
  }
  return {};
}

Result<void> write_repairs(SqliteDatabase& database, std::int64_t id, const KeyspaceRecord& part) {
  if (!part.repairs) return {};
  const std::string name = fmt::format("repairs {}", id);
  return database[Sql::put_meta].bind(SqlText{name}, signed_of(*part.repairs)).run();
}

// Call it after write_repairs().
Result<void> write_known_writes(SqliteDatabase& database, std::int64_t id, const KeyspaceRecord& part) {
  if (!part.writes) return {};
  const auto repairs =
      database.connection().integer(fmt::format("SELECT value FROM meta WHERE name = 'repairs {}'", id));
  if (!repairs) return tl::unexpected(repairs.error());
  const std::string_view writes = *part.writes;
  return database[Sql::put_prints]
      .bind(id, actor_of_known_writes, writes, known_writes_checksum(writes, id, *repairs))
      .run();
}

// `number` is that of the next log entry.
Result<void> write_log(SqliteDatabase& database, const KnownKeyspace& known, const KeyspaceRecord& part,
                       std::int64_t& number) {
  SYNCLINE_ASSERT(part.log_cut.size() + part.log_taken_back <= known.log.size());
  Statement& cut = database[Sql::cut_log];
  for (std::size_t i = 0; i < part.log_cut.size(); ++i)  // Oldest first, as they were appended.
    if (auto done = cut.bind(known.log[i]).run(); !done) return done;
  for (std::size_t i = 1; i <= part.log_taken_back; ++i)  // The newest entries.
    if (auto done = cut.bind(known.log[known.log.size() - i]).run(); !done) return done;
  for (const LogRecord& entry : part.log)
    if (auto done = append_log_entry(database, number++, known.id, entry); !done) return done;
  return {};
}

// `number` is that of the next token.
Result<void> write_tokens(SqliteDatabase& database, const std::vector<TokenRecord>& tokens,
                          std::int64_t number) {
  if (tokens.empty()) return {};
  for (const TokenRecord& one : tokens) {
    const std::string_view token = one.token;
    const auto checksum = token_checksum(one.keyspace, token, number);
    auto done = database[Sql::append_token].bind(number, SqlText{one.keyspace}, token, checksum).run();
    if (!done) return done;
    ++number;
  }
  return database[Sql::cut_tokens].bind(number - 1 - std::int64_t{Record::tokens_max}).run();
}

Result<void> delete_dropped_rows(SqliteDatabase& database, std::string_view name,
                                 const KnownKeyspace& known) {
  // Removes entries by number, because the log of all keyspaces may be long. The next opening skips those
  // that weren't loaded.
  for (std::size_t i = 0; i < known.log.size(); ++i)
    if (auto done = database[Sql::cut_log].bind(known.log[i]).run(); !done) return done;
  Connection& connection = database.connection();
  if (auto done = drop_staging(database, known.id); !done) return done;
  auto forget = connection.prepare("DELETE FROM tokens WHERE keyspace = ?");
  if (!forget) return tl::unexpected(forget.error());
  if (auto done = forget->bind(SqlText{name}).run(); !done) return done;
  return connection.execute(
      fmt::format("DELETE FROM bundles WHERE keyspace = {0} AND number IN (SELECT bundle FROM leaves WHERE "
                  "keyspace = {0});"
                  "DELETE FROM leaves WHERE keyspace = {0}",
                  known.id));
}

Result<void> note_dropped_rows(SqliteDatabase& database, std::string_view name, std::int64_t id,
                               std::int64_t tokens_end) {
  const std::string fact = fmt::format("dropped {:019} {}", id, tokens_end);
  auto done = database[Sql::put_meta].bind(SqlText{fact}, SqlText{name}).run();
  return done ? set_shows_merged(database, id, false) : done;
}

Result<void> drop_head(SqliteDatabase& database, ProvenState& state, std::int64_t id, std::uint64_t hlc) {
  // The timestamp of the keyspace is removed, too. Keeps it here, so that our clock doesn't go back.
  if (auto done = database[Sql::put_meta].bind(SqlText{"hlc"}, signed_of(hlc)).run(); !done) return done;
  Connection& connection = database.connection();
  for (const char* table : {"quarantine", "actors", "prints"})
    if (auto done = connection.execute(fmt::format("DELETE FROM {} WHERE keyspace = {}", table, id)); !done)
      return done;
  state.set_head(id, std::nullopt);
  return connection.execute(
      fmt::format("DELETE FROM meta WHERE name = 'repairs {0}'; DELETE FROM keyspaces WHERE id = {0}", id));
}

Result<void> write_facts(SqliteDatabase& database, const Record& record) {
  Statement& put = database[Sql::put_meta];
  if (record.cluster)
    if (auto done = put.bind(SqlText{"cluster"}, SqlText{*record.cluster}).run(); !done) return done;
  if (record.doubts)
    if (auto done = put.bind(SqlText{"doubts"}, std::string_view(*record.doubts)).run(); !done) return done;
  if (!record.addresses) return {};
  const std::string lines = to_text(*record.addresses);
  return put.bind(SqlText{"addresses"}, SqlText{lines}).run();
}

}  // namespace

Result<std::optional<DroppedKeyspace>> last_dropped(SqliteDatabase& database) {
  auto row = database.connection().prepare(
      "SELECT substr(name, 9, 19), substr(name, 29), hex(value) FROM meta WHERE name GLOB 'dropped *' "
      "ORDER BY name DESC");
  if (!row) return tl::unexpected(row.error());
  const auto found = row->step();
  if (!found) return tl::unexpected(found.error());
  if (!*found) return std::nullopt;
  return DroppedKeyspace{row->integer(0), row->integer(1), std::string(row->bytes(2))};
}

Result<void> forget_dropped(SqliteDatabase& database) {
  return database.connection().execute(
      "DELETE FROM meta WHERE name = (SELECT max(name) FROM meta WHERE name GLOB 'dropped *')");
}

Result<void> write_prints(SqliteDatabase& database, std::int64_t id, const KeyspaceRecord& part) {
  for (const auto& [actor, prints] : part.prints) {
    const std::string_view bytes = prints;
    const std::int64_t number = actor;
    auto done = database[Sql::put_prints].bind(id, number, bytes, record_checksum(bytes, id, number)).run();
    if (!done) return done;
  }
  return {};
}

Result<void> append_log_entry(SqliteDatabase& database, std::int64_t number, std::int64_t id,
                              const LogRecord& entry) {
  const std::int64_t actor = entry.actor;
  const std::int64_t first = signed_of(entry.first);
  const auto [bytes, size] = database.compressor().compress(entry.bytes);
  const std::int64_t checksum = record_checksum(bytes, number, id, actor, first) ^ size;
  return database[Sql::append_log].bind(number, id, actor, first, bytes, checksum, size).run();
}

Result<void> write_record(const Record& record, const RowNumbers& numbers, SqliteDatabase& database,
                          StoredLeaves& leaves, ProvenState& state, DroppedRows rows) {
  if (auto done = write_facts(database, record); !done) return done;
  std::int64_t log_number = numbers.next_log;
  std::int64_t keyspace_number = numbers.next_keyspace;
  std::set<std::string_view> dropped;  // This record may create them again.
  for (const KeyspaceRecord& part : record.keyspaces) {
    const KnownKeyspace* const stored = dropped.contains(part.name) ? nullptr : numbers.find(part.name);
    if (part.dropped) {
      dropped.insert(part.name);
      if (stored == nullptr) continue;
      auto done = rows == DroppedRows::go
                      ? delete_dropped_rows(database, part.name, *stored)
                      : note_dropped_rows(database, part.name, stored->id, numbers.next_token);
      if (done) done = drop_head(database, state, stored->id, record.hlc);
      if (!done) return done;
      continue;
    }
    const KnownKeyspace fresh{stored == nullptr ? keyspace_number++ : 0, {}, {}};
    const KnownKeyspace& known = stored != nullptr ? *stored : fresh;
    auto done = write_head(database, state, known.id, stored == nullptr, part, record.hlc);
    if (done) done = write_actors(database, known, part);
    if (done) done = write_repairs(database, known.id, part);
    if (done) done = write_known_writes(database, known.id, part);
    if (done) done = write_prints(database, known.id, part);
    if (done)
      done =
          write_staging(database, leaves, known.id, part);  // First, because it frees pages for the leaves.
    if (done) done = leaves.write(known.id, part);
    if (done) done = write_log(database, known, part, log_number);
    if (!done) return done;
  }
  return write_tokens(database, record.tokens, numbers.next_token);
}

}  // namespace syncline
