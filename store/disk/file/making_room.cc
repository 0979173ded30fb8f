// What a store does on a full disk; see store/core/commit/README.md.
#include <algorithm>

#include "fmt/format.h"
#include "store/disk/file/sqlite_store.h"
#include "store/disk/file/sqlite_write.h"

namespace syncline {
namespace {

// A full store takes writes again when it can grow by so much.
constexpr std::int64_t resume_bytes = 64 << 10;

bool lacks_room(const Result<void>& done) { return !done && done.error().code == Errc::disk_full; }

enum class RecordKind {
  ordinary,
  pass,     // It only adds to a pass that isn't merged yet.
  erasure,  // It removes leaves, and writes at most the small ones that some types leave behind.
  upkeep,   // It drops a keyspace, deletes logs or passes, or has what a node needs to start.
};

RecordKind kind_of_record(const Record& record) {
  std::size_t erased = 0, written = 0;
  bool stages = false, deletes = record.cluster.has_value();
  for (const KeyspaceRecord& part : record.keyspaces) {
    if (part.dropped) return RecordKind::upkeep;
    for (const auto& [leaf, value] : part.leaves)
      (value.empty() ? erased : written) += leaf.size() + value.size();
    for (const auto& [leaf, value] : part.merged) (value ? stages : deletes) = true;
    stages = stages || !part.staged.empty() || !part.merged_packed.empty();
    deletes = deletes || part.sweeps_staged || !part.log_cut.empty();
  }
  if (stages) return erased + written == 0 ? RecordKind::pass : RecordKind::ordinary;
  if (erased > written) return RecordKind::erasure;
  return deletes && written == 0 ? RecordKind::upkeep : RecordKind::ordinary;
}

}  // namespace

// ---- records ----

Result<void> SqliteStore::write_within_room(const Record& record) {
  const DroppedRows rows = reserve_.is_lent() ? DroppedRows::stay : DroppedRows::go;
  auto done = write_record(record, numbers_, *database_, leaves_, proven_, rows);
  if (done) done = upkeep_.look_for_free_pages();
  if (done && !record.keyspaces.empty()) upkeep_.note_last_block(leaves_.last_block());
  if (!done || !reserve_.exists()) return done;
  const RecordKind kind = kind_of_record(record);
  if (shortage_ == Shortage::met &&
      (kind == RecordKind::erasure || (expects_removal_ && kind == RecordKind::ordinary)))
    shortage_ = Shortage::erasing;
  if (expects_removal_ || kind == RecordKind::erasure || kind == RecordKind::upkeep) return {};
  // A pass fails before the disk is full, so that it takes no other write with it.
  if (reserve_.is_whole() && (kind != RecordKind::pass || reserve_.has_room_for(reserve_.wanted_bytes() / 2)))
    return {};
  return failure(Errc::disk_full, "the store: database or disk is full");
}

// After a success, the reserve stays lent until the commit is on disk.
Result<void> SqliteStore::put_with_reserve(const Record& record, absl::FunctionRef<Result<void>()> attempt) {
  if (shortage_ == Shortage::none) shortage_ = Shortage::met;
  reserve_.lend();
  make_room();
  Result<void> done = attempt();
  if (lacks_room(done) && kind_of_record(record) == RecordKind::upkeep && make_room()) {
    done = cut_logs_ahead(record);
    if (done) done = attempt();
  }
  if (!done && !lacks_room(done)) return done;
  if (!done) {
    return_reserve();
    done.error().detail += kind_of_record(record) == RecordKind::erasure
                               ? ": erase fewer keys at a time, drop the keyspace, or make room on the disk"
                               : ": erase keys, drop a keyspace, or make room on the disk";
  }
  return done;
}

// A log may lack its oldest entries, so they can go before the record that cuts them.
Result<void> SqliteStore::cut_logs_ahead(const Record& record) {
  for (const KeyspaceRecord& part : record.keyspaces) {
    const auto* const known = numbers_.find(part.name);
    if (known == nullptr || part.log_cut.empty()) continue;
    const std::int64_t last = known->log[part.log_cut.size() - 1];
    auto done =
        delete_in_slices("log", "number", fmt::format("keyspace = {} AND number <= {}", known->id, last));
    if (!done) return done;
  }
  make_room();
  return {};
}

bool SqliteStore::take_need_for_log_room() {
  if (shortage_ != Shortage::erasing) return false;
  shortage_ = Shortage::none;
  return !reserve_.has_room_for(reserve_.database_bytes());
}

// ---- the reserve ----

bool SqliteStore::make_room() {
  if (!await_disk()) return false;
  Result<void> merged = database_->merge_log(SQLITE_CHECKPOINT_TRUNCATE);
  // Gathered writes of an undone transaction may have found no room. They are gone now.
  if (lacks_room(merged)) merged = database_->merge_log(SQLITE_CHECKPOINT_TRUNCATE);
  if (!merged) return false;
  database_->files().trim();
  return true;
}

void SqliteStore::return_reserve() {
  if (!reserve_.is_lent()) return reserve_.fit();
  if (state_ != State::stopped)  // On a full disk, the next call or opening goes on.
    if (const auto swept = sweep_dropped(); !swept && !lacks_room(swept)) stop(swept.error());
  if (state_ != State::stopped) make_room();
  reserve_.take_back();
}

Result<void> SqliteStore::retry_with_reserve(absl::FunctionRef<Result<void>()> work) {
  Result<void> done = work();
  if (!lacks_room(done) || !reserve_.exists() || reserve_.is_lent()) return done;
  reserve_.lend();
  make_room();
  done = work();
  if (done || lacks_room(done)) make_room();
  reserve_.take_back();
  return done;
}

Result<void> SqliteStore::look_for_room() {
  if (reserve_.exists()) {
    auto swept =
        retry_with_reserve([this] { return sweep_dropped().and_then([this] { return sweep_passes(); }); });
    if (!swept) return swept;
    reserve_.fit();
    if (!reserve_.has_room_for(resume_bytes)) return failure(Errc::disk_full, "the disk is still full");
  }
  // Writes another value each time, because SQLite doesn't write unchanged pages.
  return retry_with_reserve([this] {
    return transact([this] { return (*database_)[Sql::put_meta].bind(SqlText{"tried"}, ++tries_).run(); });
  });
}

// ---- rows that no reader needs ----

// One transaction would need as much room in the write-ahead log as the rows have.
Result<void> SqliteStore::delete_in_slices(std::string_view table, std::string_view key,
                                           std::string_view condition) {
  Connection& connection = database_->connection();
  const std::string keys = fmt::format("SELECT {} FROM {} WHERE {}", key, table, condition);
  bool is_log_empty = false;
  for (int rows = 8'192;;) {
    const auto remain = connection.integer(fmt::format("SELECT EXISTS ({})", keys));
    if (!remain) return tl::unexpected(remain.error());
    if (*remain == 0) return {};
    auto done = transact([&] {
      return connection.execute(
          fmt::format("DELETE FROM {} WHERE {} AND {} IN ({} LIMIT {})", table, condition, key, keys, rows));
    });
    if (!done && is_log_empty) rows /= 2;
    // Without the reserve, the slices could be tiny. The caller tries again with it.
    const bool can_borrow = reserve_.exists() && !reserve_.is_lent();
    if (!done && (!lacks_room(done) || rows == 0 || can_borrow || !make_room())) return done;
    is_log_empty = !done;
  }
}

Result<void> SqliteStore::sweep_dropped() {
  for (;;) {
    const auto found = last_dropped(*database_);
    if (!found) return tl::unexpected(found.error());
    if (!*found) return {};
    const DroppedKeyspace& dropped = **found;
    numbers_.next_keyspace = std::max(numbers_.next_keyspace, dropped.id + 1);
    numbers_.next_token = std::max(numbers_.next_token, dropped.tokens_end);
    const std::string its_rows = fmt::format("keyspace = {}", dropped.id);
    auto done = delete_in_slices(
        "tokens", "number",
        fmt::format("number < {} AND hex(keyspace) = '{}'", dropped.tokens_end, dropped.name_in_hex));
    if (done) done = delete_in_slices("leaves", "leaf", its_rows);
    if (done) done = delete_in_slices("bundles", "number", its_rows);
    if (done) done = delete_in_slices("log", "number", its_rows);
    if (done) done = delete_in_slices("staged", "number", its_rows);
    if (done) done = delete_in_slices("merged", "number", its_rows);
    if (done) make_room();
    if (done) done = transact([&] { return forget_dropped(*database_); });
    if (!done) return done;
  }
}

// The engine gives up all passes when a commit finds no room. The marks come first, because a part of a pass
// must never be loaded.
Result<void> SqliteStore::sweep_passes() {
  const auto has_rows = database_->connection().integer("SELECT EXISTS (SELECT 1 FROM staged)");
  if (!has_rows) return tl::unexpected(has_rows.error());
  Result<void> done;
  if (*has_rows != 0) done = transact([this] { return mark_passes_as_dropped(*database_); });
  if (done) done = delete_in_slices("staged", "number", "length(chunk) > 0");
  if (done) done = delete_in_slices("staged", "number", "length(chunk) = 0");
  if (!done) return done;
  return delete_in_slices("merged", "number", "'shows ' || keyspace NOT IN (SELECT name FROM meta)");
}

}  // namespace syncline
