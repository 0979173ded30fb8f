// The places in a salvaged copy at which rows of the table `leaves` may be missing.
//
// It puts back the rows that can be proven, and marks the rest as lost. store/disk/file/damage/README.md has
// the reasons. Internal to store/.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "store/disk/file/leaves/leaf_rows.h"
#include "store/disk/file/leaves/quarantine.h"
#include "store/disk/file/sqlite_database.h"

namespace syncline {

class LeafHoles {
 public:
  // All calls work in the running transaction of the copy.
  explicit LeafHoles(SqliteDatabase& copy) : copy_(copy) {}

  // ---- while the table is copied ----
  // Notes a row that was copied. It follows the one before, unless note_missing() came between them.
  void note_row(const LeafRow& row);
  void note_missing();
  // Keeps a whole row of a damaged page that may be an outdated copy. Such copies must come after the
  // current rows of their page.
  void note_doubtful(const LeafRow& row);

  // ---- afterwards, in this order ----
  // Puts back the stubs of the copy's bundles and blocks, which must all be current ones.
  Result<void> restore_stubs();
  // Puts back doubtful leaves while their keyspaces lack some. Only one page of the file may be damaged.
  Result<void> restore_leaves();
  // Writes a damaged stub wherever a keyspace may still lack rows. Returns whether it wrote any.
  Result<bool> mark();

 private:
  struct DoubtfulRow {
    StoredPlace place;
    std::string value;
    std::int64_t bundle = 0;
  };

  StoredPlace end_of(const StoredPlace& hole) const;
  Result<std::vector<DoubtfulRow>> stubs_of_orphaned_blocks();
  Result<void> restore_stub(const DoubtfulRow& stub);
  Result<bool> adjoins_older_loss(const StoredPlace& hole);
  Result<std::string> first_leaf_of(const LeafRow& row);
  Result<std::set<std::int64_t>> incomplete_keyspaces();
  Result<bool> mark_hole(const StoredPlace& hole, const std::set<std::int64_t>& keyspaces);

  SqliteDatabase& copy_;
  StoredPlace last_;  // Below all rows at first.
  bool is_in_hole_ = false;
  std::set<StoredPlace> holes_;  // The row before each hole.
  std::set<StoredPlace> ends_;   // The rows behind them.
  std::vector<DoubtfulRow> doubtful_;
};

}  // namespace syncline
