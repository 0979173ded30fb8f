// The result of a query, and how the result of a live query changes.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "../crdt/error.h"
#include "../crdt/export.h"
#include "../crdt/value.h"

namespace syncline {

struct Rows {
  std::vector<std::string> columns;      // Their names, even if there is no row.
  std::vector<std::vector<Value>> rows;  // No value is a boolean, because SQL has 1 and 0 instead.

  friend bool operator==(const Rows&, const Rows&) = default;
};

// One row that differs between two results. Positions count from 0.
struct RowChange {
  std::size_t from = 0;       // Its position in the earlier result. Unused if it was added.
  std::size_t to = 0;         // Its position in the later result. Unused if it was removed.
  std::vector<Value> values;  // Those of the later result, unless it was removed.

  friend bool operator==(const RowChange&, const RowChange&) = default;
};

// The difference between two results. The first column identifies a row. Rows with equal first columns are
// paired in their order.
//
// To update a list, first take out the rows at `from` of `removed` and `changed`, from the last to the first.
// Then insert those of `added` and `changed` at `to`, from the first to the last. apply_changes() does that.
struct RowChanges {
  std::vector<RowChange> removed;  // Sorted by `from`.
  std::vector<RowChange> added;    // Sorted by `to`.
  std::vector<RowChange> changed;  // Rows that have other values, or that moved past others. Sorted by `to`.

  // A live query also sets the fields below.
  std::shared_ptr<const Rows> result;  // The whole later result. Never null; you may keep it.
  bool is_first = false;               // This is the first call, so all rows are in `added`.
  std::optional<Error> error;          // Why the live query has ended. `result` is its last one then.

  bool empty() const { return removed.empty() && added.empty() && changed.empty(); }
};

// Returns what turns `before` into `after`, with as few moved rows as possible. O(rows · log rows).
SYNCLINE_EXPORT RowChanges changes_between(const Rows& before, const Rows& after);
// Turns the earlier result into the later one. Fails with `invalid_argument` if a position doesn't fit, and
// changes nothing then.
[[nodiscard]] SYNCLINE_EXPORT Result<void> apply_changes(const RowChanges& changes, Rows& rows);

}  // namespace syncline
