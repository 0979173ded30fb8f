// The files of one connection to SQLite, as a VFS.
//
// It records which pages are read and written. A query whose pages nobody wrote returns the same rows again.
// It also keeps a database in memory, checks the pages of one in a file, limits temporary files, and notices
// when SQL asks for the time.
//
// Internal to query/.
#pragma once

#include <sqlite3.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "query/page_set.h"

namespace syncline::querying {

enum class Storage {
  memory,
  scratch,  // The first pages are in memory, and the others in a temporary file.
  file,     // With a write-ahead log. Each page ends with a checksum.
};

class PageFiles {
 public:
  static constexpr int page_bytes = 4'096;
  static constexpr int checksum_bytes = 8;

  explicit PageFiles(Storage storage);
  PageFiles(const PageFiles&) = delete;
  PageFiles& operator=(const PageFiles&) = delete;
  ~PageFiles() = default;

  // Like sqlite3_open_v2(). Close the connection before this object ends.
  int open(const std::string& path, sqlite3** connection);

  // Records the pages that SQLite fetches, until take_read(). It doesn't fetch those in its cache.
  void record_reads() { records_reads_ = true; }
  PageList take_read();
  // Returns the pages that were written since the last call.
  PageList take_written() { return written_.take(); }

  // Puts temporary files beside the file `store`, because no other folder may be writable. The system's
  // folder comes first if that disk is full, or nearly so. Each place stands in for the other.
  void keep_temporary_beside(std::string store, bool is_disk_full);
  // Lets writes fail if the temporary files that are open together would be larger than this.
  void limit_temporary(std::int64_t bytes);
  // These return what happened since limit_temporary().
  bool has_hit_limit() const { return has_hit_limit_; }
  bool has_read_clock() const { return has_read_clock_; }

 private:
  struct File;
  struct Frame {
    std::uint32_t page = 0;
    std::uint64_t sum = 0;  // 0 unless this process wrote the page, in one piece.
  };
  struct Calls;
  using Page = std::array<char, page_bytes>;

  void note_read(std::int64_t offset);
  int read_held(File& file, char* to, int size, std::int64_t offset);
  int write_held(File& file, const char* from, int size, std::int64_t offset);
  int read_checked(File& file, char* to, int size, std::int64_t offset);
  static int write_checked(File& file, const char* from, int size, std::int64_t offset);
  int read_logged(File& file, void* to, int size, std::int64_t offset);
  Frame* frame_at(std::int64_t offset);
  void note_log_write(const unsigned char* from, int size, std::int64_t offset);
  int open_temporary(File& file, int flags, int* granted);
  bool grow_temporary(File& file, std::int64_t size);

  Storage storage_;
  sqlite3_vfs* base_;
  sqlite3_vfs vfs_{};
  std::string name_;

  std::vector<std::unique_ptr<Page>> held_;  // The pages in memory.
  File* database_ = nullptr;                 // With Storage::file. It outlives the log.
  bool has_damaged_log_ = false;
  std::vector<Frame> frames_;  // The page in each frame of the write-ahead log.
  bool records_reads_ = false;
  PageSet read_;
  PageSet written_;

  std::string store_;  // Empty if the replica has no file.
  bool is_disk_full_ = false;
  std::int64_t temporary_bytes_ = 0;
  std::int64_t temporary_bytes_max_ = INT64_MAX;
  bool has_hit_limit_ = false;
  bool has_read_clock_ = false;
};

}  // namespace syncline::querying
