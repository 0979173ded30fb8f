// Finds out what a damaged row or page has cost, and quarantines that.
//
// A damaged leaf is lost by its key. A damaged bundle or stub is lost as a range, which reaches to the whole
// rows on either side. If the content of a damaged page is unknown, nothing may be called absent, and the
// store writes nothing more.
//
// Internal to store/. Call it under the replica's lock.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/disk/file/leaves/leaf_rows.h"
#include "store/disk/file/leaves/quarantine.h"
#include "store/disk/file/sqlite_database.h"
#include "sync/record.h"

namespace syncline {

class LeafDamage {
 public:
  explicit LeafDamage(SqliteDatabase& database) : database_(database) {}

  Quarantine& quarantine() { return quarantine_; }
  const Quarantine& quarantine() const { return quarantine_; }
  // Returns whether a leaf that SQLite doesn't find is certainly absent.
  bool is_none() const { return quarantine_.empty() && database_.files().damaged_pages() == 0; }

  // ---- finding damage ----
  // Quarantines the leaves of damaged pages. Fails if a page has unknown content.
  Result<void> check_pages();
  // Returns the error for a row that SQLite has found out of order. If no damage explains that, a page is
  // intact but stale. No peer can repair the tree, so the page counts as damaged, and the store is rebuilt.
  tl::unexpected<Error> handle_disorder();
  // Reads the keys of all rows, and calls handle_disorder() unless they ascend. A scan of one keyspace can't
  // find all disorder, because it ends at a row of another.
  void check_order();
  // Quarantines the row if it or its bundle is damaged.
  Result<RowState> examine(const StoredPlace& place);
  // Like examine(). If the bundle is damaged, finding its stub reads all rows.
  Result<RowState> examine_bundle(std::int64_t number);

  // The row to which a leaf of a type with bundles belongs.
  struct Spot {
    enum class Kind { gap, own_row, damaged_row, bundle };
    Kind kind = Kind::gap;
    std::optional<LeafRow> row;            // In a gap, the row after it.
    std::shared_ptr<const Block> block{};  // If the bundle is a record of it.
  };
  // Like read_block(), but quarantines a damaged block or stub. Also returns null if it is in a lost range.
  Result<std::shared_ptr<const Block>> sound_block(const LeafRow& stub);
  // Like seek_row(), but reads the leaf's bundle or its record in a block, and quarantines what is damaged.
  Result<Spot> locate(std::int64_t keyspace, std::string_view leaf, std::string& buffer, Bundle& bundle);

  // ---- transactions ----
  // Deletes the rows of each reported range that the record repairs. Call it before the leaves are written.
  Result<void> begin_repairs(std::int64_t keyspace, const KeyspaceRecord& part);
  // Takes the leaves that the record has written off the store's list. If the record skips changes of lost
  // leaves, puts all of those on the list.
  Result<void> end_repairs(std::int64_t keyspace, const KeyspaceRecord& part);
  // Adds new damage to the store's list.
  Result<void> save();
  // Finds the ranges that aren't reported yet, as the rows are now. Call it after loading the quarantine, and
  // after a transaction was undone.
  Result<void> bound_ranges();

 private:
  Result<void> judge(const CheckedFiles::Suspect& suspect);
  Result<Spot> locate_in_block(const LeafRow& stub, std::string_view leaf, Bundle& bundle);
  Result<Quarantine::Gap> gap_around(const StoredPlace& place);
  Result<void> add_range(const StoredPlace& place);
  Result<std::string> range_begin(const LeafRow& row);
  Result<std::optional<std::string>> range_end(const LeafRow& row);

  SqliteDatabase& database_;
  Quarantine quarantine_;
};

}  // namespace syncline
