// Adds checksums to the pages of a database, as a layer between SQLite and its files.
//
// Each page of the main file ends with eight bytes that cover the rest of it and its position. If one byte is
// wrong, the layer finds it, and repairs the page. SQLite can still read any other damaged
// page, because records have checksums of their own and some may be whole.
//
// But a record that isn't found may have been on a damaged page. So check take_suspects() and damaged_pages()
// before you treat a record as absent. Pages in the write-ahead log are checked alike (log_guard.h).
//
// The layer also locks the file (file_lock.h), secures its growth (file_room.h), and opens drafts (draft.h).
//
// Internal to store/.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/disk/file/damage/log_guard.h"
#include "store/disk/file/damage/overwrite_check.h"
#include "store/disk/file/deferred_io.h"
#include "store/disk/file/file_room.h"
#include "store/system/file_lock.h"

namespace syncline {

class CheckedFiles {
 public:
  // A damaged page whose list of leaves is known (leaf_page.h). The leaves' own checksums show which of them
  // are whole.
  struct Suspect {
    struct Leaf {
      std::pair<std::int64_t, std::string> place;  // Keyspace and leaf.
      bool has_link = false;                       // The row goes on in another page.
    };
    std::vector<Leaf> leaves;
    std::vector<std::int64_t> bundles;

    // Returns nothing if the rows of the page are unknown.
    static std::optional<Suspect> of(std::string_view page);
  };
  // What happens to a page that fails its checksum.
  enum class Checks {
    full,    // It is repaired or reported.
    listed,  // It is listed in failed_pages(). A wrong byte is repaired, but not in the file.
    none,
  };
  static constexpr int checksum_bytes = 8;

  // Uses the files of the VFS with this name, or of SQLite's default VFS if it is empty. Must outlive the
  // connections that use it. If each commit ends with a sync, set `syncs_commits`: writes to the log then
  // wait for that sync.
  explicit CheckedFiles(const std::string& base, bool syncs_commits = false);
  ~CheckedFiles();
  CheckedFiles(const CheckedFiles&) = delete;
  CheckedFiles& operator=(const CheckedFiles&) = delete;

  // Returns the name of the VFS with which to open a database.
  const std::string& vfs() const { return name_; }
  DeferredIo& deferred() { return deferred_; }
  LogGuard& log() { return log_; }
  OverwriteCheck& overwrites() { return overwrites_; }
  // Returns how many pages failed their checksum and have unknown content.
  std::uint64_t damaged_pages() const { return damaged_pages_; }
  // Returns whether any page failed its checksum and wasn't repaired, even if its leaves are known.
  bool has_met_damage() const { return !looked_at_.empty(); }
  // Returns how many pages had one wrong byte and were repaired.
  std::uint64_t mended_pages() const {
    return mended_pages_ + (log_.found() == LogGuard::Found::mended ? 1 : 0);
  }
  // Returns the pages that failed since the last call and whose leaves are known.
  std::vector<Suspect> take_suspects() { return std::exchange(suspects_, {}); }
  // Counts a suspect as damaged, because SQLite can't be trusted with all of its leaves.
  void give_up() { ++damaged_pages_; }
  // Call it after all pages were written anew.
  void forget_damage();

  void set_checks(Checks checks) { checks_ = checks; }
  // Returns the offsets of the pages that failed under Checks::listed.
  const std::set<std::int64_t>& failed_pages() const { return failed_pages_; }
  // Returns whether one wrong byte explains each of them.
  bool has_only_flips() const { return has_only_flips_; }

  // Returns the size of the database after the newest commit that was tried, or 0 before the first one.
  std::int64_t database_bytes() const { return database_bytes_; }
  // Frees the room that failed commits have taken. Call it only when the log is merged.
  void trim() {
    if (lock_) room_.trim(lock_->file());
  }

  // Writes the checksum for a page that the file has at `offset`, and nothing else.
  static int write_checksum(sqlite3_file* file, const std::string& page, std::int64_t offset);
  // Reads a page of an open database as it is on disk, without repairing it. is_whole() then checks it.
  static int read_page(sqlite3_file* file, std::string& page, std::int64_t offset);
  static bool is_whole(const std::string& page, std::int64_t offset);

 private:
  friend struct CheckedFilesCalls;
  sqlite3_vfs* base_;
  sqlite3_vfs vfs_{};
  std::string name_;
  bool syncs_commits_;
  bool has_real_files_;
  std::unique_ptr<os::FileLock> lock_;
  FileRoom room_;
  std::int64_t database_bytes_ = 0;
  Checks checks_ = Checks::full;
  std::set<std::int64_t> failed_pages_;
  bool has_only_flips_ = true;
  LogGuard log_;
  std::optional<LogFrames::Page> last_logged_;  // The page that was last read from the log.
  DeferredIo deferred_;
  OverwriteCheck overwrites_{deferred_, log_.frames()};
  std::string page_;  // Buffer for a page with its checksum.
  std::uint64_t damaged_pages_ = 0;
  std::uint64_t mended_pages_ = 0;
  std::vector<Suspect> suspects_;
  // Offset and hash of damaged pages that were examined already.
  std::map<std::int64_t, std::uint64_t> looked_at_;
};

}  // namespace syncline
