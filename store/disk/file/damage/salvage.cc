#include "store/disk/file/damage/salvage.h"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/leaf_key.h"
#include "fmt/core.h"
#include "store/disk/file/damage/copy_check.h"
#include "store/disk/file/damage/leaf_holes.h"
#include "store/disk/file/damage/rescued_heads.h"
#include "store/disk/file/damage/table_walk.h"
#include "store/disk/file/leaves/leaf_rows.h"

namespace syncline {
namespace {

Result<void> insert_walked(Statement& insert, const WalkedRow& row, int columns) {
  using Kind = WalkedRow::Column::Kind;
  for (int place = 1; place <= columns; ++place) {
    const WalkedRow::Column& column = row.columns[static_cast<std::size_t>(place - 1)];
    if (column.kind == Kind::text) {
      insert.bind_at(place, SqlText{column.bytes});
    } else if (column.kind == Kind::blob) {
      insert.bind_at(place, column.bytes);
    } else {
      insert.bind_at(place, column.kind == Kind::integer ? std::optional(column.integer) : std::nullopt);
    }
  }
  return insert.run();
}

LeafRow leaf_in(const WalkedRow& row) {
  const auto& columns = row.columns;
  return {columns[0].integer, columns[1].bytes, columns[2].bytes, columns[3].integer, columns[4].integer};
}

// A longer key may reach into the damaged page on which its row goes on.
bool has_usable_key(const WalkedRow& row) {
  constexpr std::size_t local_key_bytes_max = 448;
  const LeafRow leaf = leaf_in(row);
  return is_leaf_key(leaf.leaf) &&
         (row.is_verified || leaf.leaf.size() <= local_key_bytes_max || leaf.is_whole());
}

BundleRow bundle_in(const WalkedRow& row) {
  const auto& columns = row.columns;
  return {columns[0].integer, columns[1].integer, columns[2].integer,
          columns[3].integer, columns[4].integer, columns[5].bytes};
}

class Salvage {
 public:
  Salvage(SqliteDatabase& from, std::uint32_t pages, SqliteDatabase& to)
      : from_(from), pages_(pages), to_(to) {}

  enum class Use { as_store, only_reading };

  Result<Salvaged> run(Use use) {
    Result<void> done = begin_copy();
    if (done) done = copy_passes();
    if (done) done = copy_bundles();
    if (done) done = copy_leaves();
    if (done && !has_whole_heads()) done = settle_heads(use);
    if (done) done = close_holes();
    if (done) done = quarantine_rows();
    for (const std::int64_t keyspace : unproven_)
      if (done) done = fit_head_to_leaves(to_, keyspace);
    if (done && !has_facts_) done = check_without_facts(use);
    if (done) done = to_.commit();
    if (!done) return tl::unexpected(done.error());
    return std::move(result_);
  }

  Result<void> run_mixed(absl::FunctionRef<Result<void>(SqliteDatabase&)> settle) {
    Result<void> done = begin_copy();
    if (done && !has_whole_heads()) done = beyond_salvage();
    for (const char* const table : {"bundles", "merged"})
      if (done) done = copy_table(table).map([](bool) {});
    const auto copy_leaf = [this](const WalkedRow* row) {
      return row != nullptr && leaf_in(*row).is_whole() ? insert(to_[Sql::put_leaf], *row, 5).map([](bool) {})
                                                        : Result<void>();
    };
    if (done) done = walk(roots_["leaves"], copy_leaf);
    if (done) done = settle(to_);
    return done ? to_.commit() : done;
  }

 private:
  Result<void> begin_copy() {
    Result<void> done = to_.connection().execute("PRAGMA journal_mode=OFF; BEGIN");
    if (done) done = read_roots();
    if (done) done = copy_heads();
    // These rows have their own checksums, and the store works without any of them.
    for (const char* const table : {"log", "prints", "tokens", "quarantine"})
      if (done) done = copy_table(table).map([](bool) {});
    return done;
  }

  // Returns false if the row doesn't fit the table. An outdated inner page may lead into another table.
  Result<bool> insert(Statement& statement, const WalkedRow& row, int columns) {
    const Result<void> done = insert_walked(statement, row, columns);
    if (done) return true;
    const int code = sqlite3_errcode(to_.connection().get()) & 0xff;
    return code == SQLITE_CONSTRAINT || code == SQLITE_MISMATCH ? Result<bool>(false)
                                                                : tl::unexpected(done.error());
  }

  static tl::unexpected<Error> beyond_salvage() {
    return damaged(
        "a page that describes the whole store fails its checksum: restore a backup, or start with an empty "
        "store");
  }

  PageState read(std::uint32_t number, std::string& page) {
    const auto is_whole = from_.read_page(number, page);
    if (is_whole && (*is_whole || mend_page(page, offset_of_page(number)))) return PageState::whole;
    damaged_pages_.insert(number);
    return is_whole && CheckedFiles::Suspect::of(page) ? PageState::with_known_rows : PageState::lost;
  }

  Result<void> walk(std::uint32_t root, VisitWalkedRow visit) {
    return walk_table(root, pages_, std::bind_front(&Salvage::read, this), visit);
  }
  Result<void> rescue(const std::string& table, CheckedRows rows, VisitWalkedRow visit) {
    return rescue_table(roots_[table], pages_, std::bind_front(&Salvage::read, this), rows, visit);
  }

  Result<void> read_roots() {
    return walk(1, [this](const WalkedRow* row) -> Result<void> {
      if (row == nullptr || !row->is_verified) return beyond_salvage();
      roots_[std::string(row->columns[1].bytes)] = static_cast<std::uint32_t>(row->columns[3].integer);
      return {};
    });
  }

  // Returns whether the table was whole. With `checked`, takes exactly the whole rows, also of lost pages.
  Result<bool> copy_table(const std::string& table, const CheckedRows* checked = nullptr) {
    const auto columns =
        to_.connection().integer(fmt::format("SELECT count(*) FROM pragma_table_info('{}')", table));
    if (!columns) return tl::unexpected(columns.error());
    std::string places = "?";
    for (std::int64_t i = 1; i < *columns; ++i) places += ", ?";
    auto statement =
        to_.connection().prepare(fmt::format("INSERT OR IGNORE INTO {} VALUES ({})", table, places));
    if (!statement) return tl::unexpected(statement.error());
    bool is_whole = true;
    const auto copy = [&](const WalkedRow* row) {
      const bool is_taken = row != nullptr && (checked == nullptr || checked->is_whole(*row));
      const auto fits = is_taken ? insert(*statement, *row, static_cast<int>(*columns)) : false;
      is_whole = is_whole && fits == true && row->is_verified;
      return fits.map([](bool) {});
    };
    const auto done = checked != nullptr ? rescue(table, *checked, copy) : walk(roots_[table], copy);
    return done.map([&] { return is_whole; });
  }

  // ---- the tables that describe the store ----

  bool has_whole_heads() const { return has_facts_ && has_keyspaces_ && has_actors_; }

  Result<void> copy_heads() {
    const CheckedRows heads{true, is_whole_head}, actors{false, is_whole_actor};
    Result<void> done = copy_table("meta").map([this](bool is_whole) { has_facts_ = is_whole; });
    if (done)
      done = copy_table("keyspaces", &heads).map([this](bool is_whole) { has_keyspaces_ = is_whole; });
    if (done) done = copy_table("actors", &actors).map([this](bool is_whole) { has_actors_ = is_whole; });
    // Facts have no checksums. Without its id, a store counts as a backup.
    return done && !has_facts_ ? to_.connection().execute("DELETE FROM meta") : done;
  }

  // Gives each keyspace a head. The index of the names lists them all. Without it, some may be unknown.
  Result<void> list_keyspaces(Use use) {
    bool has_names = true;
    std::string ids = "0";
    const auto add = [&](const WalkedRow* row) -> Result<void> {
      has_names = has_names && row != nullptr && row->is_verified;
      if (row == nullptr || !row->is_verified) return {};
      ids += fmt::format(", {}", row->columns[1].integer);
      return add_missing_head(to_, row->columns[1].integer, row->columns[0].bytes);
    };
    if (auto done = walk(roots_["sqlite_autoindex_keyspaces_1"], add); !done) return done;
    if (has_names)
      return to_.connection().execute(fmt::format("DELETE FROM keyspaces WHERE id NOT IN ({})", ids));
    if (use == Use::as_store || !has_facts_) return beyond_salvage();
    auto rows = to_.connection().prepare(
        "SELECT keyspace FROM leaves UNION SELECT keyspace FROM bundles "
        "EXCEPT SELECT 0 + substr(name, 9, 19) FROM meta WHERE name GLOB 'dropped *'");
    if (!rows) return tl::unexpected(rows.error());
    return rows->each(
        [&] { return add_missing_head(to_, rows->integer(0), fmt::format("unnamed-{}", rows->integer(0))); });
  }

  Result<void> settle_heads(Use use) {
    Connection& copy = to_.connection();
    Result<void> done = has_keyspaces_ ? Result<void>() : list_keyspaces(use);
    if (done) done = find_unproven_heads(to_).map([this](auto ids) { unproven_ = std::move(ids); });
    if (!done) return done;
    const bool shows_merged = copy.integer("SELECT count(*) FROM meta WHERE name GLOB 'shows *'") != 0;
    if (!unproven_.empty() && (use == Use::as_store || shows_merged || may_show_merged_))
      return beyond_salvage();
    // Only a fact kept a new keyspace from getting the rows of a dropped one.
    for (const char* const table : {"actors", "leaves", "bundles", "log", "prints", "quarantine"})
      if (done)
        done = copy.execute(
            fmt::format("DELETE FROM {} WHERE keyspace NOT IN (SELECT id FROM keyspaces)", table));
    // No digest shows the loss of an actor without changes, which these rows may name.
    if (done && !has_actors_) done = copy.execute("DELETE FROM log; DELETE FROM prints");
    if (!done || has_facts_) return done;
    // Readers compare the number of repairs with the one that they have seen.
    return copy.execute(
        "DELETE FROM tokens WHERE keyspace NOT IN (SELECT name FROM keyspaces);"
        "INSERT INTO meta SELECT 'repairs ' || id, (random() & 0x3fffffff) + 0x40000000 FROM keyspaces");
  }

  // Only the digests show that no lost fact has marked a keyspace as mixed, or its merged leaves as shown.
  Result<void> check_without_facts(Use use) {
    return check_copy(to_, {}).and_then([&](const CheckedDatabase& checked) -> Result<void> {
      if (!checked.unequal.empty() && (use == Use::as_store || may_show_merged_)) return beyond_salvage();
      if (!checked.unproven.empty() && may_show_merged_) return beyond_salvage();
      return {};
    });
  }

  // ---- passes and leaves ----

  // Merged leaves that are shown belong to the state.
  Result<void> copy_passes() {
    const auto staged = copy_table("staged"), merged = copy_table("merged");
    if (!staged || !merged) return tl::unexpected((staged ? merged : staged).error());
    result_.drops_passes = !*staged || !*merged || !has_whole_heads();
    if (!result_.drops_passes) return {};
    if (!*merged && to_.connection().integer("SELECT count(*) FROM meta WHERE name GLOB 'shows *'") != 0)
      return beyond_salvage();
    may_show_merged_ =
        !has_facts_ && (!*merged || to_.connection().integer("SELECT count(*) FROM merged") != 0);
    return to_.connection().execute(*merged && has_facts_ ? "DELETE FROM staged"
                                                          : "DELETE FROM staged; DELETE FROM merged");
  }

  // Leaves the packed rows in `unlisted_`.
  Result<void> copy_bundles() {
    const auto is_whole = [](const WalkedRow& row) { return bundle_in(row).is_whole(); };
    auto add = to_.connection().prepare("INSERT OR IGNORE INTO bundles VALUES (?, ?, ?, ?, ?, ?)");
    if (!add) return tl::unexpected(add.error());
    return rescue("bundles", {true, is_whole}, [&](const WalkedRow* row) -> Result<void> {
      if (row == nullptr || row->place == WalkedRow::Place::loose) return {};
      if (row->place == WalkedRow::Place::listed) return insert(*add, *row, 6).map([](bool) {});
      unlisted_.emplace_back(bundle_in(*row), bundle_in(*row).bytes);
      return {};
    });
  }

  // An outdated copy has no stub, or comes after the current row.
  Result<void> copy_unlisted_bundles() {
    auto add = to_.connection().prepare(
        "INSERT OR IGNORE INTO bundles SELECT ?1, ?2, ?3, ?4, ?5, ?6 "
        "WHERE EXISTS (SELECT 1 FROM leaves WHERE keyspace = ?2 AND bundle = ?1)");
    Result<void> done = add.map([](const Statement&) {});
    for (const auto& [row, bytes] : unlisted_)
      if (done)
        done =
            add->bind(row.number, row.keyspace, row.stub, row.leaves, row.checksum, std::string_view(bytes))
                .run();
    return done;
  }

  Result<void> copy_leaves() {
    const auto is_whole = [](const WalkedRow& row) { return leaf_in(row).is_whole(); };
    return rescue("leaves", {false, is_whole}, [&](const WalkedRow* row) -> Result<void> {
      if (row == nullptr || !has_usable_key(*row)) {
        holes_.note_missing();
      } else if (row->place == WalkedRow::Place::listed) {
        holes_.note_row(leaf_in(*row));
        return insert_walked(to_[Sql::put_leaf], *row, 5);
      } else if (row->place == WalkedRow::Place::packed || leaf_in(*row).is_stub()) {
        holes_.note_doubtful(leaf_in(*row));
      }
      return {};
    });
  }

  // Neither an unlisted stub nor an unlisted bundle can vouch for the other.
  Result<void> close_holes() {
    Result<void> done = holes_.restore_stubs();
    if (done) done = copy_unlisted_bundles();
    if (done && damaged_pages_.size() == 1) done = holes_.restore_leaves();
    return done.and_then([this] { return holes_.mark(); }).map([this](bool has_marked) {
      result_.has_holes = has_marked;
    });
  }

  Result<void> quarantine_rows() {
    auto rows = to_.connection().prepare("SELECT leaf, value, checksum, bundle, keyspace FROM leaves");
    if (!rows) return tl::unexpected(rows.error());
    Bundle bundle;
    return rows->each([&]() -> Result<void> {
      const LeafRow row = LeafRow::in(*rows, rows->integer(4));
      const auto is_whole = row.is_whole() && row.is_stub() ? read_bundle(to_, row, bundle) : row.is_whole();
      if (is_whole != false) return is_whole.map([](bool) {});
      result_.lost.emplace_back(row.keyspace, row.leaf);
      return to_[Sql::put_quarantined]
          .bind(row.keyspace, row.leaf, record_checksum(row.leaf, row.keyspace))
          .run();
    });
  }

  SqliteDatabase& from_;
  std::uint32_t pages_;
  SqliteDatabase& to_;
  std::map<std::string, std::uint32_t> roots_;  // The first page of each table.
  std::set<std::uint32_t> damaged_pages_;
  bool has_facts_ = true, has_keyspaces_ = true, has_actors_ = true;  // These tables were whole.
  bool may_show_merged_ = false;     // A lost fact may have made merged leaves a part of the state.
  std::set<std::int64_t> unproven_;  // The keyspaces that have lost their head or an actor.
  std::vector<std::pair<BundleRow, std::string>> unlisted_;  // Rows of `bundles`, and their bytes.
  LeafHoles holes_{to_};
  Salvaged result_;
};

Result<void> run_salvage(SqliteDatabase& from, const Draft& to,
                         absl::FunctionRef<Result<void>(Salvage&)> run) {
  const auto pages = from.merge_log(SQLITE_CHECKPOINT_TRUNCATE).and_then([&] { return from.page_count(); });
  if (!pages) return tl::unexpected(pages.error());
  const auto copy = SqliteDatabase::open({.path = to.name(), .vfs = from.options().vfs, .side_files = false});
  if (!copy) return tl::unexpected(copy.error());
  Salvage salvage(from, static_cast<std::uint32_t>(*pages), **copy);
  return run(salvage);
}

}  // namespace

Result<Salvaged> salvage(SqliteDatabase& from, const Draft& to) {
  Salvaged result;
  const auto run = [&](Salvage& salvage) {
    return salvage.run(Salvage::Use::as_store).map([&](Salvaged salvaged) { result = std::move(salvaged); });
  };
  return run_salvage(from, to, run).map([&] { return std::move(result); });
}

Result<void> salvage_for_reading(SqliteDatabase& from, const Draft& to) {
  return run_salvage(from, to, [](Salvage& salvage) {
    return salvage.run(Salvage::Use::only_reading).map([](const Salvaged&) {});
  });
}

Result<void> salvage_mixed(SqliteDatabase& from, const Draft& to,
                           absl::FunctionRef<Result<void>(SqliteDatabase&)> settle) {
  return run_salvage(from, to, [&](Salvage& salvage) { return salvage.run_mixed(settle); });
}

}  // namespace syncline
