// What a store does about damage; see store/disk/file/damage/README.md.
#include <algorithm>
#include <map>
#include <utility>

#include "store/disk/file/compacting.h"
#include "store/disk/file/damage/salvage.h"
#include "store/disk/file/sqlite_store.h"
#include "store/disk/leaf_group.h"

namespace syncline {
namespace {

// A block's stub has the block's last leaf. So the loss begins after the row before it.
std::string start_of_loss(SqliteDatabase& database, std::int64_t keyspace, std::string_view leaf) {
  auto before = database.connection().prepare(
      "SELECT (SELECT leaf FROM leaves WHERE keyspace = ?1 AND leaf < ?2 ORDER BY leaf DESC LIMIT 1) "
      "FROM leaves WHERE keyspace = ?1 AND leaf = ?2 AND bundle < 0");
  return std::string(before && before->bind(keyspace, leaf).step() == true ? before->bytes(0) : leaf);
}

}  // namespace

// ---- what outlasts a restart ----

Result<void> SqliteStore::load_damage() {
  auto rows = database_->connection().prepare(
      "SELECT name = 'lost', value, name GLOB 'mixed *' FROM meta "
      "WHERE name = 'lost' OR name GLOB 'unsound *' OR name GLOB 'mixed *'");
  if (!rows) return tl::unexpected(rows.error());
  return rows->each([&]() -> Result<void> {
    if (rows->integer(0) != 0) {
      loss_ = Loss::saved;
    } else {
      unsound_.emplace(rows->bytes(1));
      if (rows->integer(2) != 0) mixed_.emplace(rows->bytes(1));
    }
    return {};
  });
}

// The log alone can't tell a damaged last commit from a torn one, and a deleted log tells nothing. A backup
// also lacks commits, but has a report of its own.
bool SqliteStore::finds_lost_commits(bool was_opened) {
  const LogGuard::Found log = database_->files().log().found();
  if (log == LogGuard::Found::with_loss) return true;
  const std::optional<SealedFiles>& found = seal_.found();
  const bool is_own_file = found && !is_from_backup_;
  const bool is_set_back = proven_.is_set_back();
  if (is_set_back && log != LogGuard::Found::empty) return true;
  if (!is_own_file) return false;
  // An emptied database starts a new store, like a deleted one.
  if (is_set_back && (found->has_log || was_opened)) return true;
  // A power failure may take the log of a store whose commits don't wait for the disk.
  return !found->has_log && (is_set_back || !database_->options().relaxed) &&
         proven_.lacks_commit_after(found->changed);
}

// The seal goes in the same commit, so that no later run can keep the votes.
Result<void> SqliteStore::save_loss() {
  if (loss_ != Loss::found) return {};
  auto done = transact([this] {
    return database_->connection().execute(
        "INSERT OR REPLACE INTO meta VALUES ('lost', 1); DELETE FROM meta WHERE name = 'votes'");
  });
  if (done) loss_ = Loss::saved;
  return done;
}

Result<void> SqliteStore::give_up_lost_commits() {
  if (loss_ == Loss::none) return {};
  if (state_ == State::stopped) return tl::unexpected(failure_);
  auto done =
      transact([this] { return database_->connection().execute("DELETE FROM meta WHERE name = 'lost'"); });
  if (done) loss_ = Loss::none;
  return done;
}

// If this can't be saved, a scrub of the next run finds it out again.
void SqliteStore::set_unsound(const std::string& keyspace, bool is_unsound) {
  const bool has_changed = is_unsound ? unsound_.insert(keyspace).second : unsound_.erase(keyspace) > 0;
  if (!is_unsound) mixed_.erase(keyspace);
  if (!has_changed || state_ == State::stopped) return;
  auto change = database_->connection().prepare(
      is_unsound ? "INSERT OR REPLACE INTO meta VALUES ('unsound ' || hex(?1), ?1)"
                 : "DELETE FROM meta WHERE name IN ('unsound ' || hex(?1), 'mixed ' || hex(?1))");
  if (change) static_cast<void>(transact([&] { return change->bind(std::string_view(keyspace)).run(); }));
  if (is_unsound) leaves_.damage().check_order();  // The stale page may also have broken the tree.
}

// ---- pages with unknown content ----

Result<std::vector<QuarantinedLeaf>> SqliteStore::salvage_into(const Draft& draft) {
  return await_disk()
      .and_then([&] { return salvage(*database_, draft); })
      .map([this](const Salvaged& salvaged) { return describe(salvaged.lost); });
}

bool SqliteStore::rebuild(Passes passes) {
  static_cast<void>(leaves_.check_pages());  // A statement that failed on a damaged page hasn't judged it.
  if (!needs_rebuild()) return false;
  has_tried_rebuild_ = true;
  if (!check_files() || !await_disk()) return false;
  const auto draft = Draft::beside(database_->path(), 0600);
  const auto salvaged = draft ? salvage(*database_, **draft) : tl::unexpected(draft.error());
  constexpr std::uint64_t rebuilds_max = 16;  // A disk may damage all that it gets.
  // The file may have more than the salvage can prove, so only an operator accepts a larger loss. But a store
  // that doesn't open can't make a backup.
  constexpr std::size_t lost_rows_max = 256;
  if (!salvaged || (passes == Passes::in_use &&
                    (salvaged->has_holes || salvaged->lost.size() > lost_rows_max || salvaged->drops_passes)))
    return false;
  Result<void> done = write_draft_back(**draft, *database_);
  if (done) {
    database_->files().forget_damage();
    leaves_.forget_rows();  // A search may now find another of two rows with one key.
    has_tried_rebuild_ = ++rebuilds_ == rebuilds_max;
    scrub_from_start();
    for (const StoredPlace& place : salvaged->lost) static_cast<void>(leaves_.damage().examine(place));
    done = empty_log();
  }
  if (!done && done.error().code != Errc::disk_full) stop(done.error());
  return done.has_value();
}

// Afterwards the files have changed later than a voter's seal allows. Each transaction renews the seal.
Result<void> SqliteStore::empty_log() {
  return database_->merge_log(SQLITE_CHECKPOINT_TRUNCATE).and_then([this] {
    return transact([] { return Result<void>(); });
  });
}

// ---- quarantine ----

std::vector<QuarantinedLeaf> SqliteStore::quarantined() const { return describe(leaves_.quarantine().all()); }

std::vector<QuarantinedLeaf> SqliteStore::take_quarantined() {
  if (!leaves_.quarantine().has_unreported()) return {};
  // Stores them. If that fails, they are found again later.
  if (state_ != State::stopped) static_cast<void>(transact([] { return Result<void>(); }));
  return describe(leaves_.quarantine().take_unreported());
}

const LeafRange* SqliteStore::range_of(const QuarantinedLeaf& leaf) const {
  const auto* const known = numbers_.find(leaf.keyspace);
  const auto* const range = known != nullptr ? leaves_.quarantine().range_at(known->id, leaf.leaf) : nullptr;
  return range != nullptr && range->first == leaf.leaf ? &range->second : nullptr;
}

// Sorted by the names of keyspaces. Leaves of one keyspace keep their order.
std::vector<QuarantinedLeaf> SqliteStore::describe(const std::vector<StoredPlace>& places) const {
  std::vector<QuarantinedLeaf> leaves;
  if (places.empty()) return leaves;
  std::map<std::int64_t, std::string_view> names;
  for (const StoredPlace& place : places) names[place.first];
  for (const auto& [name, known] : numbers_.keyspaces)
    if (const auto at = names.find(known.id); at != names.end()) at->second = name;
  for (const auto& [id, leaf] : places) {
    if (names[id].empty()) continue;  // The keyspace was dropped.
    LeafGroup group;
    parse_group(start_of_loss(*database_, id, leaf), group);
    leaves.push_back({std::string(names[id]), std::move(group.key), leaf});
  }
  std::stable_sort(leaves.begin(), leaves.end(), [](const QuarantinedLeaf& a, const QuarantinedLeaf& b) {
    return a.keyspace < b.keyspace;
  });
  return leaves;
}

// ---- scrub ----

Result<bool> SqliteStore::scrub(std::size_t pages) {
  if (state_ == State::stopped || !check_files()) return tl::unexpected(failure_);
  if (scrub_.last() == 0)
    if (auto done = scrub_log(); !done && done.error().code == Errc::storage)
      return tl::unexpected(done.error());
  for (;; --pages) {
    const auto count =
        database_->page_count();  // The check of a page may merge the log, and so shrink the file.
    if (!count) return tl::unexpected(count.error());
    if (scrub_.last() >= *count) forget_cached_pages();  // The digests are compared next.
    if (pages == 0 || scrub_.last() >= *count) return rebuild() || !scrub_.finish_round(*count);
    if (auto done = scrub_page(); !done && done.error().code != Errc::damaged)
      return tl::unexpected(done.error());
  }
}

// A right page in the cache would hide an outdated one in the file.
void SqliteStore::forget_cached_pages() {
  leaves_.forget_searches();
  sqlite3_db_release_memory(database_->connection().get());
}

Result<void> SqliteStore::reread_structure() {
  forget_cached_pages();
  // Each page is checked as it is read, so the rows of the answers don't matter.
  Result<void> read = database_->connection().execute(
      "PRAGMA quick_check(sqlite_schema); PRAGMA quick_check(meta); PRAGMA quick_check(keyspaces);"
      "PRAGMA quick_check(actors);");
  if (auto checked = leaves_.check_pages(); !checked) return checked;
  return read;
}

// While the store runs, it knows the checksums of the log's pages. A merge saves them before a crash can.
Result<void> SqliteStore::scrub_log() {
  if (auto idle = await_disk(); !idle) return idle;
  return database_->files().log().is_whole() ? Result<void>() : empty_log();
}

Result<void> SqliteStore::scrub_page() {
  const auto suspect = scrub_.check_next();
  if (!suspect) return tl::unexpected(suspect.error());
  if (!*suspect) return {};
  auto done = transact([&] { return scrub_.write_again(**suspect); });
  return done || done.error().code == Errc::disk_full ? Result<void>() : done;
}

FileHealth SqliteStore::health() const {
  FileHealth health = counts();
  if (const auto count = database_->page_count()) health.pages = static_cast<std::uint64_t>(*count);
  health.quarantined = quarantined();
  health.unsound.assign(unsound_.begin(), unsound_.end());
  health.is_from_backup = is_from_backup_;
  health.origin = origin_;
  health.is_removed = files_ != Files::owned || database_name_.is_lost() || log_name_.is_lost();
  health.is_overwritten = files_ == Files::overwritten;
  return health;
}

FileHealth SqliteStore::counts() const {
  FileHealth health;
  health.pages_checked = scrub_.pages_checked();
  health.migrated_percent = upkeep_.percent_bundled().value_or(100);
  health.scrubs = scrub_.rounds();
  health.mended_pages = database_->files().mended_pages();
  health.damaged_pages = database_->files().damaged_pages();
  health.rebuilds = rebuilds_;
  health.has_lost_commits = loss_ != Loss::none;
  health.mended_leaves = leaves_.quarantine().released();
  return health;
}

}  // namespace syncline
