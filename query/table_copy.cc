#include "query/table_copy.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "query/cursors.h"
#include "query/row_writer.h"
#include "query/schema.h"
#include "query/unicode/folding.h"
#include "store/system/files.h"

namespace syncline::querying {
namespace {

StaleKeys::Options following(const Declaration& declaration, bool has_cursors, std::function<void()> wake) {
  StaleKeys::Options options;
  options.keyspaces = declaration.keyspaces();
  if (!declaration.keyspace_prefixes().empty()) {
    options.also_covers = [&declaration](std::string_view keyspace) {
      const std::vector<std::string>& named = declaration.keyspaces();
      return declaration.covers(keyspace) && !std::binary_search(named.begin(), named.end(), keyspace);
    };
  }
  for (const DeclaredTable& table : declaration.tables()) options.prefixes.push_back(table.prefix);
  options.has_cursors = has_cursors;
  options.hides_expired = true;
  options.wake = std::move(wake);
  return options;
}

// The tables have the store's data, so a new file gets its permissions. SQLite reports a failure.
void create_like(const std::string& path, const std::string& store) {
  (void)os::File::open(path, os::File::Use::create_new, os::rights_like(store));
}

}  // namespace

// An open database.
struct TableCopy::Sql {
  Sql(std::unique_ptr<SqlConnection> opened, Context& context, const Declaration& declaration)
      : connection(std::move(opened)),
        guard(*connection, declaration, context.options, context.stops),
        survey(declaration) {
    for (const DeclaredTable& table : declaration.tables()) writers.emplace_back(*connection, table);
  }

  Result<void> run(SqlStatement& statement, const char* sql) const {
    if (statement == nullptr) {
      Result<SqlStatement> made = connection->prepare(sql);
      if (!made) return tl::unexpected(made.error());
      statement = std::move(*made);
    }
    return connection->finish(statement.get());
  }

  std::unique_ptr<SqlConnection> connection;
  Guard guard;
  RowSurvey survey;
  std::vector<RowWriter> writers;
  std::optional<StoredCursors> cursors;  // Only in a file.
  SqlStatement begin, commit;
  std::deque<std::string> missing_indexes;
  bool is_new = false;    // It hasn't committed anything yet.
  bool has_keys = false;  // A scan has met a key.
  bool was_told = false;  // take_changes() has reported it.
};

TableCopy::TableCopy(Context& context, const Declaration& declaration, Location location,
                     std::function<void()> wake)
    : context_(context),
      declaration_(declaration),
      location_(std::move(location)),
      reader_(declaration),
      stale_(context.host, following(declaration, location_.storage == Storage::file, std::move(wake))) {}

TableCopy::~TableCopy() = default;

Guard& TableCopy::guard() { return sql_->guard; }

// ---- the database ----

Result<void> TableCopy::open() {
  Result<void> done = connect();
  if (!done && done.error().code == Errc::damaged) {
    context_.host.log(LogLevel::info, "tables are built again", done.error().detail);
    done = discard().and_then([this] { return connect(); });
  }
  if (!done && done.error().code == Errc::disk_full && location_.storage == Storage::file)
    done = leave_full_disk().and_then([this] { return connect(); });
  if (!done) sql_.reset();
  return done;
}

Result<void> TableCopy::connect() {
  const bool is_file = location_.storage == Storage::file;
  const std::string store = context_.host.store_path();
  if (is_file) {
    if (store.empty()) return failure(Errc::closed, "the replica was closed");
    create_like(location_.path, store);
  }
  auto connection = SqlConnection::open(location_.storage, location_.path, location_.cache_bytes);
  if (!connection) return tl::unexpected(connection.error());
  (*connection)->files().keep_temporary_beside(store, has_left_disk_);
  sql_ = std::make_unique<Sql>(std::move(*connection), context_, declaration_);
  const Schema schema = schema_of(declaration_);
  if (is_file) {
    sql_->cursors.emplace(*sql_->connection, context_.host.store_id() + "\n" + fingerprint_of(declaration_) +
                                                 "\n" + (schema.needs_unicode ? unicode_rules() : ""));
    auto stored = sql_->cursors->load();
    if (!stored) return tl::unexpected(stored.error());
    if (std::optional<StaleKeys::Cursors>& cursors = *stored) {
      Result<void> done = sql_->cursors->load_survey(sql_->survey);
      if (done) done = sql_->connection->execute(schema.triggers);
      if (done) done = sql_->guard.connect_tables();
      if (!done) return done;
      apply_survey();
      stale_.start(std::move(*cursors));
      state_ = State::settled;
      return {};
    }
  }
  Result<void> done = sql_->connection->execute("BEGIN;" + schema.tables + schema.triggers);
  if (done && sql_->cursors) done = sql_->cursors->create();
  if (!done) return done;
  sql_->missing_indexes.assign(schema.indexes.begin(), schema.indexes.end());
  sql_->is_new = true;
  ++context_.counts.databases_built;
  stale_.start();
  state_ = State::building;
  return {};
}

// The database goes first, because it is incomplete without its log. SQLite drops a log beside an empty file.
Result<void> TableCopy::discard() {
  if (sql_ != nullptr)
    sqlite3_db_config(sql_->connection->get(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
  sql_.reset();
  state_ = State::absent;
  if (location_.storage != Storage::file) return {};
  for (const char* const end : {"", "-wal", "-journal", "-shm"}) {
    const std::error_code error = os::remove_file(location_.path + end);
    if (error && error != std::errc::no_such_file_or_directory)
      return failure(Errc::storage, "the file of the tables can't be removed: " + error.message());
  }
  return {};
}

// Leaves the file's room to the store. The tables return to a file when they are next opened.
Result<void> TableCopy::leave_full_disk() {
  context_.host.log(LogLevel::warning, "tables are built again",
                    "the disk is full, so they use a temporary file");
  Result<void> discarded = discard();
  if (discarded) location_.storage = Storage::scratch;
  has_left_disk_ = discarded.has_value();
  return discarded;
}

// Gives up the database after SQLite failed. Damage in an old one is no error, because a build repairs it.
Result<void> TableCopy::recover(const Error& error) {
  if (error.code == Errc::closed) {
    sql_.reset();
    state_ = State::absent;
    return tl::unexpected(error);
  }
  if (error.code == Errc::disk_full && location_.storage != Storage::memory && !has_left_disk_)
    return leave_full_disk();
  const bool can_repair = error.code == Errc::damaged && !sql_->is_new;
  context_.host.log(LogLevel::warning, "tables are built again", error.detail);
  Result<void> discarded = discard();
  return can_repair ? discarded : tl::unexpected(error);
}

// ---- steps ----

Result<void> TableCopy::step(bool renews_cursors) {
  using Progress = StaleKeys::Progress;
  if (state_ == State::absent)
    if (auto opened = open(); !opened) return opened;
  const Result<Progress> progress = stale_.take(reader_, renews_cursors);
  const RowReader::Slice slice = reader_.take();
  context_.counts.keys_read += slice.stale_keys;
  context_.counts.keyspaces_read += slice.scans;
  if (progress && *progress == Progress::mostly_void) return discard();
  const bool is_complete = progress && *progress == Progress::current;

  Result<void> done;
  if (state_ == State::settled && (!slice.updates.empty() || !is_complete)) {
    done = sql_->run(sql_->begin, "BEGIN");
    state_ = State::updating;
  }
  if (done) done = write(slice);
  if (done && progress && *progress == Progress::scanning) state_ = State::building;
  if (done && is_complete && state_ != State::settled) done = index_or_commit();
  if (!done) return recover(done.error());
  if (!progress) return tl::unexpected(progress.error());
  return {};
}

Result<void> TableCopy::write(const RowReader::Slice& slice) {
  sql_->has_keys = sql_->has_keys || slice.has_keys;
  for (const KeyspaceUpdate& update : slice.updates) {
    Result<void> done;
    if (update.is_void) {
      for (RowWriter& writer : sql_->writers)
        if (done) done = writer.erase_keyspace(update.keyspace);
      if (done && sql_->cursors) done = sql_->cursors->erase(update.keyspace);
    }
    for (const RowUpdate& row : update.rows) {
      sql_->survey.note(row);
      if (done) done = sql_->writers[row.table].write(update.keyspace, row);
    }
    if (done && update.is_finished && sql_->cursors)
      done = sql_->cursors->put(update.keyspace, update.cursor);
    if (!done) return done;
  }
  return {};
}

// Creates the next index, and commits after the last one.
Result<void> TableCopy::index_or_commit() {
  std::deque<std::string>& indexes = sql_->missing_indexes;
  if (!indexes.empty()) {
    if (auto created = sql_->connection->execute(indexes.front()); !created) return created;
    indexes.pop_front();
  }
  return indexes.empty() ? commit() : Result<void>();
}

void TableCopy::trim_memory() {
  if (sql_) sqlite3_db_release_memory(sql_->connection->get());
}

Result<void> TableCopy::commit() {
  const bool has_new_survey = sql_->survey.take_changed();
  Result<void> done =
      has_new_survey && sql_->cursors ? sql_->cursors->put_survey(sql_->survey) : Result<void>();
  if (done) done = sql_->run(sql_->commit, "COMMIT");
  if (done && sql_->is_new) {
    done = sql_->guard.connect_tables();
    if (location_.storage != Storage::file) sqlite3_db_release_memory(sql_->connection->get());
  }
  if (!done) return done;
  if (has_new_survey) apply_survey();
  sql_->is_new = false;
  state_ = State::settled;
  return {};
}

void TableCopy::apply_survey() {
  sql_->guard.make_room_for_row(sql_->survey.largest_row_bytes());
  if (!location_.is_main) return;
  for (const std::string& text :
       context_.warnings.replace(sql_->survey.mismatches(), sql_->is_new && sql_->has_keys))
    context_.host.log(LogLevel::warning, "a declaration matches nothing", text);
}

TableCopy::Changes TableCopy::take_changes() {
  Changes changes{!std::exchange(sql_->was_told, true), false, sql_->connection->files().take_written()};
  for (RowWriter& writer : sql_->writers)
    changes.has_search = writer.take_search_changed() || changes.has_search;
  return changes;
}

}  // namespace syncline::querying
