#include "store/disk/file/damage/copy_check.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "crdt/leaf_key.h"
#include "fmt/core.h"
#include "store/disk/file/leaves/stored_leaves.h"
#include "store/disk/file/merged_blocks.h"
#include "store/disk/file/sqlite_database.h"
#include "sync/state/leaf_digests.h"

namespace syncline {
namespace {

// Selects the entries of the log that lie beyond the version of their keyspace.
constexpr const char* later_log_rows =
    "FROM log WHERE keyspace IN (SELECT id FROM keyspaces) AND first > "
    "ifnull((SELECT counter FROM actors WHERE keyspace = log.keyspace AND number = log.actor), 0)";

// What the head of a keyspace says about its leaves.
class StoredHead {
 public:
  static Result<void> for_each(SqliteDatabase& database,
                               absl::FunctionRef<Result<void>(const StoredHead&)> visit) {
    auto heads = database.connection().prepare(R"sql(
        SELECT id, name, leaves, state, 'shows ' || id IN (SELECT name FROM meta),
          id IN (SELECT keyspace FROM quarantine) OR 'unsound ' || hex(name) IN (SELECT name FROM meta)
        FROM keyspaces)sql");
    if (!heads) return tl::unexpected(heads.error());
    auto actors =
        database.connection().prepare("SELECT id, counter FROM actors WHERE keyspace = ? ORDER BY number");
    if (!actors) return tl::unexpected(actors.error());
    return heads->each([&]() -> Result<void> {
      StoredHead head(*heads);
      const auto read = actors->bind(head.id_).each([&]() -> Result<void> {
        head.version_.emplace_back(ActorId::from(actors->bytes(0)).value_or(ActorId()),
                                   unsigned_of(actors->integer(1)));
        return {};
      });
      return read ? visit(head) : read;
    });
  }

  StoredLeaves::Keyspace keyspace() const { return {id_, name_}; }
  bool shows_merged() const { return shows_merged_; }
  bool has_known_damage() const { return has_known_damage_; }
  bool matches(std::uint64_t leaves, const Digest& sum) const { return leaves == leaves_ && sum == state_; }

  // Returns whether these bytes are a leaf whose dots are all in the version.
  bool covers(std::string_view leaf, std::string_view value) const {
    bool is_covered = is_leaf_key(leaf) && is_leaf_value(value, static_cast<std::uint32_t>(version_.size()));
    if (!is_covered) return false;
    for_each_run_in(value, [&](const IndexedLive& run) {
      is_covered = is_covered && run.dot.counter + run.count - 1 <= version_[run.dot.actor].second;
    });
    return is_covered;
  }
  // Returns the digest of a leaf that the version covers.
  Digest digest_of(const LeafHash& leaf, std::string_view value) const {
    Digest sum;
    for_each_run_in(value, [&](const IndexedLive& run) {
      sum += LeafDigests::hash_of(leaf, version_[run.dot.actor].first, run);
    });
    return sum;
  }

 private:
  explicit StoredHead(const Statement& row)
      : id_(row.integer(0)),
        name_(row.bytes(1)),
        leaves_(unsigned_of(row.integer(2))),
        state_(to_digest(row.bytes(3)).value_or(Digest())),
        shows_merged_(row.integer(4) != 0),
        has_known_damage_(row.integer(5) != 0) {}

  std::int64_t id_;
  std::string name_;
  std::uint64_t leaves_;
  Digest state_;
  bool shows_merged_;
  bool has_known_damage_;
  std::vector<std::pair<ActorId, std::uint64_t>> version_;  // By the numbers of the actors.
};

// Logs each tenth of a large store, and at least every ten seconds. The last tenth stands for the tree.
class CheckProgress {
 public:
  CheckProgress(const CopyCheckLog& log, std::uint64_t leaves) : log_(log), leaves_(leaves) { report(0); }

  void count_leaf() {
    constexpr std::uint64_t leaves_between_looks = 1'024;
    constexpr std::chrono::seconds silence_max{10};
    if (++read_ % leaves_between_looks != 0) return;
    const std::uint64_t percent = 90 * read_ / std::max(leaves_, read_);
    if (percent / 10 > percent_ / 10 || std::chrono::steady_clock::now() >= reported_at_ + silence_max)
      report(percent);
  }

 private:
  void report(std::uint64_t percent) {
    percent_ = percent;
    reported_at_ = std::chrono::steady_clock::now();
    if (log_) log_(LogLevel::info, copy_check_progress, {{"percent", std::to_string(percent)}});
  }

  const CopyCheckLog& log_;
  std::uint64_t leaves_;
  std::uint64_t read_ = 0;
  std::uint64_t percent_ = 0;
  std::chrono::steady_clock::time_point reported_at_;
};

// Returns whether the leaves of a keyspace are in order, and add up to its head.
Result<bool> matches_head(SqliteDatabase& database, const StoredHead& head, CheckProgress& progress) {
  StoredLeaves leaves(database);
  Digest sum;
  std::uint64_t count = 0;
  std::string last;
  bool fits = true;
  const auto add = [&](std::string_view leaf, std::string_view value) {
    if (!head.covers(leaf, value)) return fits = false;
    sum += head.digest_of(leaf, value);
    ++count;
    return true;
  };
  Result<void> read = leaves.scan(head.keyspace(), {}, [&](std::string_view leaf, std::string_view value) {
    if (leaf <= last) return fits = false;
    last = leaf;
    progress.count_leaf();
    return add(leaf, value);
  });
  const auto replace = [&](std::string_view leaf, std::string_view value) {
    const auto stored = leaves.find(head.keyspace(), leaf);
    if (!stored || (*stored && !head.covers(leaf, **stored))) return fits = false;
    if (*stored) {
      sum -= head.digest_of(leaf, **stored);
      --count;
    }
    return value.empty() || add(leaf, value);
  };
  if (read && fits && head.shows_merged())
    read = MergedBlocks(database, head.keyspace().id).scan({}, replace);
  if (!read && read.error().code != Errc::damaged) return tl::unexpected(read.error());
  return read && fits && head.matches(count, sum);
}

// Returns whether a row that lies on one page fails its checksum. No mixture of whole pages explains that.
Result<bool> has_damaged_row(SqliteDatabase& database, std::int64_t keyspace) {
  auto rows = database.connection().prepare(
      "SELECT leaf, value, checksum, bundle FROM leaves WHERE keyspace = ? AND length(leaf) + length(value) "
      "< 900");
  if (!rows) return tl::unexpected(rows.error());
  bool is_damaged = false;
  const auto read = rows->bind(keyspace).each([&]() -> Result<void> {
    is_damaged = is_damaged || !LeafRow::in(*rows, keyspace).is_whole();
    return {};
  });
  return read.map([&] { return is_damaged; });
}

// A keyspace that was created after the heads were read would leave its rows to the next new one.
Result<bool> has_whole_tree(Connection& connection) {
  // The table-valued function of this pragma takes no limit: newer releases of SQLite look for a table "1".
  auto check = connection.prepare("PRAGMA integrity_check(1)");
  const auto is_intact = check.and_then([](Statement& report) {
    return report.step().map([&](bool has_row) { return has_row && report.bytes(0) == "ok"; });
  });
  if (!is_intact && is_intact.error().code != Errc::damaged) return is_intact;
  if (is_intact != true) return false;
  const auto faults = connection.integer(fmt::format(R"sql(
      SELECT EXISTS (SELECT 1 {})
        OR (EXISTS (SELECT 1 FROM leaves WHERE keyspace > (SELECT ifnull(max(id), 0) FROM keyspaces))
            AND NOT EXISTS (SELECT 1 FROM meta WHERE name GLOB 'dropped *')))sql",
                                                     later_log_rows));
  if (!faults && faults.error().code != Errc::damaged) return tl::unexpected(faults.error());
  return faults == 0;
}

// Returns the keys of the rows that are damaged, later than the version, or in the range of another row.
Result<std::vector<std::string>> find_foreign_rows(SqliteDatabase& database, const StoredHead& head) {
  auto rows = database.connection().prepare(
      "SELECT leaf, value, checksum, bundle FROM leaves WHERE keyspace = ? ORDER BY leaf");
  if (!rows) return tl::unexpected(rows.error());
  std::vector<std::string> foreign;
  std::string last;
  Bundle bundle;
  const auto is_covered = [&](const LeafBytes& each) { return head.covers(each.leaf, each.value); };
  const auto read = rows->bind(head.keyspace().id).each([&]() -> Result<void> {
    const LeafRow row = LeafRow::in(*rows, head.keyspace().id);
    const auto is_read = row.is_stub() ? read_bundle(database, row, bundle) : true;
    if (!is_read) return tl::unexpected(is_read.error());
    const bool fits = row.is_stub() ? *is_read && bundle.leaves().front().leaf > last &&
                                          std::ranges::all_of(bundle.leaves(), is_covered)
                                    : head.covers(row.leaf, row.value);
    (fits ? last : foreign.emplace_back()) = row.leaf;
    return {};
  });
  if (!read) return tl::unexpected(read.error());
  return foreign;
}

}  // namespace

Result<CheckedDatabase> check_copy(SqliteDatabase& database, const CopyCheckLog& log) {
  const auto leaves = database.connection().integer("SELECT total(leaves) FROM keyspaces");
  if (!leaves) return tl::unexpected(leaves.error());
  CheckProgress progress(log, unsigned_of(*leaves));
  CheckedDatabase checked;
  const auto read = StoredHead::for_each(database, [&](const StoredHead& head) {
    return matches_head(database, head, progress).map([&](bool matches) {
      if (matches) return;
      // A tree that can't be read fails the check below.
      const bool is_damaged =
          head.has_known_damage() || has_damaged_row(database, head.keyspace().id) == true;
      (is_damaged ? checked.unproven : checked.unequal).emplace(head.keyspace().name);
    });
  });
  if (!read) return tl::unexpected(read.error());
  const auto is_whole = has_whole_tree(database.connection());
  if (!is_whole) return tl::unexpected(is_whole.error());
  checked.has_whole_tree = *is_whole;
  return checked;
}

Result<void> erase_foreign_rows(SqliteDatabase& database) {
  Result<void> done = database.connection().execute(fmt::format("DELETE {}", later_log_rows));
  for (const char* const table : {"leaves", "log", "prints", "merged"})
    if (done)
      done = database.connection().execute(
          fmt::format("DELETE FROM {} WHERE keyspace NOT IN (SELECT id FROM keyspaces)", table));
  const auto erase_in = [&](const StoredHead& head) -> Result<void> {
    const auto foreign = find_foreign_rows(database, head);
    if (!foreign) return tl::unexpected(foreign.error());
    for (const std::string_view leaf : *foreign)
      if (auto erased = database[Sql::erase_leaf].bind(head.keyspace().id, leaf).run(); !erased)
        return erased;
    return {};
  };
  if (done) done = StoredHead::for_each(database, erase_in);
  return done ? erase_orphaned_bundles(database) : done;
}

}  // namespace syncline
