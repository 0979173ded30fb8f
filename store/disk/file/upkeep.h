// The work on a store's file that changes no data: bundling the leaves of an older format, compressing
// blocks, and giving free pages back to the system.
//
// Each slice is a transaction, and the file is whole after any of them. Internal to store/. Call it under the
// replica's lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "store/disk/file/leaves/leaf_damage.h"
#include "store/disk/file/leaves/repacking.h"
#include "store/disk/file/sqlite_database.h"

namespace syncline {

class Upkeep {
 public:
  // bundling -> none <-> compressing, shrinking or rewriting.
  enum class Task {
    none,
    bundling,
    compressing,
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
  // Call it for each commit, with StoredLeaves::last_block().
  void note_last_block(std::int64_t number);
  // Returns whether compressing should wait, because commits have added many blocks since the last call. An
  // import would only expand them again.
  bool take_need_to_wait();

  // Does a slice of any task but rewriting, in the running transaction.
  Result<void> write_slice();
  // Makes the next slices smaller, or gives up rewriting for this run.
  void note_full_disk();

 private:
  Result<void> count_blocks();
  Result<void> bundle_slice();
  Result<void> compress_slice();
  Result<Task> way_to_shrink(std::int64_t used_pages);

  SqliteDatabase& database_;
  LeafDamage& damage_;
  Task task_ = Task::none;
  std::optional<int> percent_;
  Repacking walk_{Repacking::Goal::compressed_blocks};
  // The numbers of the newest block: now, after the last walk, and at the last slice or wait.
  std::int64_t last_block_ = 0;
  std::int64_t compressed_block_ = 0;
  std::int64_t seen_block_ = 0;
  std::int64_t expanded_before_ = 0;  // SqliteDatabase::expanded_blocks() after the last walk.
  std::size_t slice_pages_ = database_.options().upkeep_pages;
  // A rewrite keeps all callers waiting. So a large file gets one only right after it was opened.
  std::int64_t rewritten_pages_max_ = INT64_MAX;
};

}  // namespace syncline
