// The work on a store's file that changes no data: bundling the leaves of an older format, and giving free
// pages back to the system.
//
// Each slice is a transaction, and the file is whole after any of them. Internal to store/. Call it under the
// replica's lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "store/file/leaves/leaf_damage.h"
#include "store/file/sqlite_database.h"

namespace syncline {

class Upkeep {
 public:
  // bundling -> none <-> shrinking or rewriting.
  enum class Task {
    none,
    bundling,
    shrinking,
    rewriting,  // Rewrites a file of an older format once, so that SQLite can move its pages.
  };

  Upkeep(SqliteDatabase& database, LeafDamage& damage) : database_(database), damage_(damage) {}

  Task task() const { return task_; }
  // Returns how much of the bundling is done, from 0 to 100. Returns nothing if this run had none to do.
  std::optional<int> percent_bundled() const { return percent_; }

  // Finds the next task. Call it after opening, and after each slice.
  Result<void> plan();
  // Like plan(), but cheap enough for each commit.
  Result<void> look_for_free_pages();

  // Does a slice of bundling or shrinking, in the running transaction.
  Result<void> write_slice();
  // Makes the next slices smaller, or gives up rewriting for this run.
  void note_full_disk();

 private:
  Result<void> bundle_slice();
  Result<Task> way_to_shrink(std::int64_t used_pages);

  SqliteDatabase& database_;
  LeafDamage& damage_;
  Task task_ = Task::none;
  std::optional<int> percent_;
  std::size_t slice_pages_ = database_.options().upkeep_pages;
  // A rewrite keeps all callers waiting. So a large file gets one only right after it was opened.
  std::int64_t rewritten_pages_max_ = INT64_MAX;
};

}  // namespace syncline
