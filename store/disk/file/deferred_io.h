// Puts off the slow parts of a commit and of a checkpoint, so that they can run without the replica's lock.
//
// SQLite believes that it has synced the write-ahead log, or has copied it into the database. run() then does
// that work, in SQLite's order. Until then, reads of a page that isn't copied yet go to the log. Each other
// change of the two files first finishes the work. So a power failure finds the files in a state in which
// SQLite alone could have left them, or with a log that is invalid and no longer needed.
//
// This relies on how SQLite orders its calls, and on a checkpoint that writes each page from the buffer into
// which it has just read it. With an unknown version of SQLite, or once a checkpoint does otherwise, nothing
// is put off: commits are as durable, but readers wait for the disk.
//
// Internal to store/. Any thread may call run(). Call everything else under the replica's lock. Calls return
// SQLite's codes.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "store/disk/file/damage/log_frames.h"
#include "store/system/fair_lock.h"

namespace syncline {

class DeferredIo {
 public:
  // direct -> commit -> direct: syncs of the log are put off.
  // direct -> merge -> direct: all of a checkpoint with SQLITE_CHECKPOINT_TRUNCATE is put off.
  enum class Mode { direct, commit, merge };

  static constexpr int sqlite_min = 3'040'000, sqlite_max = 3'054'999;

  // Each page that leaves the log gets its checksum from `frames`.
  explicit DeferredIo(const LogFrames* frames, int sqlite = sqlite3_libversion_number())
      : frames_(frames), defers_(sqlite >= sqlite_min && sqlite <= sqlite_max) {}

  // Returns false if begin() has no effect.
  bool defers() const { return defers_; }

  // Notes that SQLite opened a file with these flags. Only the first database and its log are affected.
  void handle_opened(sqlite3_file* file, int flags);
  // Finishes the work, because SQLite is about to close the file.
  void handle_closing(sqlite3_file* file);

  // Return null while the file isn't open.
  sqlite3_file* database() const { return database_; }
  sqlite3_file* log() const { return log_; }

  // ---- for the database ----
  void begin(Mode mode);
  // Returns to Mode::direct. `has_succeeded` says whether SQLite finished its commit or checkpoint.
  void end(bool has_succeeded);
  // Returns whether anything was put off and isn't done.
  bool has_work() const;
  // Does the work, or waits for the thread that does it. After SQLITE_FULL, the next call tries again. Any
  // other failure is final, because a second sync may report lost data as written.
  int run();
  // Returns whether the log has pages that SQLite believes to be in the database.
  bool needs_log() const;

  // ---- for SQLite ----
  int read(sqlite3_file* file, void* out, int size, std::int64_t offset);
  int write(sqlite3_file* file, std::string_view bytes, std::int64_t offset);
  // Takes the place of write() for a page of a checkpoint. `page` is SQLite's own buffer.
  int copy_later(const void* page, std::int64_t offset);
  bool is_merging(const sqlite3_file* file) const { return mode_ == Mode::merge && file == database_; }
  // Returns whether read() leaves the pages of the log unread.
  bool skips_log_pages() const { return mode_ == Mode::merge; }
  // Writes a page again that was just read. Doesn't wait for the work.
  int write_back(sqlite3_file* file, std::string_view page, std::int64_t offset);
  int truncate(sqlite3_file* file, std::int64_t size);
  int sync(sqlite3_file* file, int flags);
  int file_size(sqlite3_file* file, sqlite3_int64* out);

 private:
  // What was put off, in the order in which it is done.
  struct Work {
    std::optional<int> log_sync;  // The flags of the sync.
    std::optional<std::int64_t> database_size;
    std::optional<int> database_sync;
    bool ends_log = false;

    bool operator==(const Work&) const = default;
  };
  // A page of the log that SQLite asked for in a checkpoint.
  struct Asked {
    const void* buffer = nullptr;
    std::int64_t offset = 0;
  };

  struct LoggedPage {
    std::int64_t offset = 0;  // In the log.
    std::uint64_t sum = 0;
  };

  bool is_own(const sqlite3_file* file) const { return file == database_ || file == log_; }
  int finish();
  int sync_log();
  int merge_log();
  int copy_page(std::int64_t to, const LoggedPage& from, std::string& page);
  int put(sqlite3_file* file, std::string_view bytes, std::int64_t offset);

  const LogFrames* frames_;
  bool defers_;
  sqlite3_file* database_ = nullptr;
  sqlite3_file* log_ = nullptr;
  Mode mode_ = Mode::direct;
  Asked asked_;
  std::optional<std::int64_t> first_frame_;  // Where the running transaction begins in the log.

  mutable std::mutex working_;  // Guards the next four fields. Held while the work is done.
  Work work_;
  std::optional<std::int64_t> unsynced_commit_;  // Where the commit begins that waits for Work::log_sync.
  bool is_log_void_ = false;                     // On disk, the log has no valid header.
  int failure_ = SQLITE_OK;

  // Held for one read or write, because SQLite's files may keep a position. Not held for a sync.
  FairLock files_;
  // By offset in the database, the page in the log. Changes only under both locks.
  std::map<std::int64_t, LoggedPage> uncopied_;
  int page_bytes_ = 0;
};

}  // namespace syncline
