// Watches over the write-ahead log of one open database, for CheckedFiles.
//
// Internal to store/. Calls take the files of the layer below, and return SQLite's codes.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "store/disk/file/damage/log_check.h"
#include "store/disk/file/damage/log_frames.h"

namespace syncline {

class LogGuard {
 public:
  // What the log was like when it was opened. A foreign one doesn't fit the database, and isn't opened.
  enum class Found { empty, whole, mended, with_loss, foreign };

  // Checks the log before SQLite reads it. Also syncs it, because a killed process may have left a commit
  // that isn't on disk yet.
  int open(sqlite3_file* log, sqlite3_file* database, bool syncs_commits);
  Found found() const { return found_; }
  // Reads the log again, and returns whether all its commits are whole. No sync or merge may be running.
  bool is_whole() const;

  int before_write(std::string_view bytes, std::int64_t offset);
  // Corrects what was read. Fails if SQLite would compute a new sum for a damaged frame.
  int after_read(std::span<char> bytes, std::int64_t offset) const;
  void note_commit(std::size_t frames) { frames_.note_commit(frames); }
  void note_emptied();

  const LogFrames& frames() const { return frames_; }

 private:
  // Returns whether the file beside the open log is a backup, to which its pages don't belong.
  bool is_beside_backup() const;
  std::optional<CheckedLog> check(std::int64_t bytes, bool syncs_commits) const;

  sqlite3_file* log_ = nullptr;
  sqlite3_file* database_ = nullptr;
  Found found_ = Found::empty;
  LogFrames frames_;
  LogPatches patches_;
  bool has_dropped_commits_ = false;  // They are still in the file.
};

}  // namespace syncline
