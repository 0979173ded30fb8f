// The database in a store's file: its transactions, and its write-ahead log.
//
// Uses one connection, which locks the file, a write-ahead log with its own checkpoints, and no memory
// mapping. Pages have checksums (checked_files.h).
//
// Internal to store/. Call it under the replica's lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "store/disk/file/checked_files.h"
#include "store/disk/file/compressor.h"
#include "store/disk/file/leaves/block_cache.h"
#include "store/disk/file/sqlite.h"
#include "store/disk/file/sqlite_schema.h"
#include "store/disk/file/sqlite_statements.h"

namespace syncline {

struct SqliteStoreOptions {
  std::string path;                                      // ":memory:" for a store without a file.
  std::size_t page_cache_bytes = std::size_t{80} << 20;  // SQLite's cache of pages.
  std::size_t leaf_cache_bytes = std::size_t{96} << 20;  // The cache of leaves above it; see LeafCache.
  bool relaxed = false;                                  // Commits don't wait for the disk.
  int checkpoint_pages = 4'096;  // The write-ahead log is merged into the file at this size, or earlier.
  std::string vfs;               // The SQLite VFS to use; empty for the system's.
  // Without side files, the store never writes under its old ids again; see Continuation.
  bool side_files = true;
  std::optional<std::uint64_t> start;  // Replaces machine_start(), so that a test can restart the machine.
  bool knows_start = true;             // A test clears it, to be like a system without a boot id.
  std::size_t upkeep_pages = 256;      // About how many pages a slice of Upkeep reads.
  std::size_t block_cache_bytes = std::size_t{16} << 20;  // See BlockCache.
  // A smaller keyspace begins no block. It would save little room, and damage would cost more of it.
  std::size_t block_keyspace_leaves_min = 4'096;
};

class SqliteDatabase {
 public:
  static constexpr std::size_t page_bytes = file_page_bytes;

  // Opens the file, and creates it if it doesn't exist. Updates the tables of an older format. Fails like
  // SqliteStore::open().
  static Result<std::unique_ptr<SqliteDatabase>> open(const SqliteStoreOptions& options);
  SqliteDatabase(const SqliteDatabase&) = delete;
  SqliteDatabase& operator=(const SqliteDatabase&) = delete;

  const SqliteStoreOptions& options() const { return options_; }
  // Returns the absolute path, which still holds after the program has changed its folder.
  std::string path() const { return sqlite3_db_filename(connection_.get(), "main"); }
  Connection& connection() { return connection_; }
  Statements& statements() { return statements_; }
  Statement& operator[](Sql which) { return statements_[which]; }
  Compressor& compressor() { return compressor_; }
  BlockCache& blocks() { return blocks_; }
  CheckedFiles& files() { return *files_; }
  const CheckedFiles& files() const { return *files_; }

  // ---- the format ----
  // Returns `store_format`, or 6 until SqliteStore has raised that.
  int format() const { return format_; }
  void note_raised_format() { format_ = store_format; }
  // Returns a number that no block exceeds, or 0 if there is no block.
  Result<std::int64_t> last_block();
  void note_block(std::int64_t number) { last_block_ = number; }
  // Count the new blocks of this run that are only parts of an edited, compressed one.
  void count_expanded(std::int64_t blocks) { expanded_blocks_ += blocks; }
  std::int64_t expanded_blocks() const { return expanded_blocks_; }

  // ---- transactions ----
  // Begins a transaction for reads, unless there is one. Reads share it until the next write, because
  // beginning one takes as long as a search.
  Result<void> begin_reading();
  Result<void> end_reading();
  Result<void> begin_writing();
  // Sets whether the next commits of a relaxed store wait for the disk. Call it outside of a write.
  Result<void> sync_commits(bool on);
  Result<void> commit() { return statements_[Sql::commit].bind().run(); }
  // Returns false outside a transaction for writes. SQLite may end one when a read fails.
  bool is_writing() const { return sqlite3_txn_state(connection_.get(), nullptr) == SQLITE_TXN_WRITE; }
  // Undoes the transaction if there is one.
  void roll_back();
  // Runs `read` with a small page cache, because these pages are read only once.
  Result<void> read_once(absl::FunctionRef<Result<void>()> read);
  // Frees the caches of pages and of blocks, and what the compressor keeps.
  void trim_memory();

  // ---- the write-ahead log ----
  int log_pages() const { return log_pages_; }
  // Merges the log into the file. `mode` is SQLITE_CHECKPOINT_PASSIVE, or _TRUNCATE to free the log's space,
  // too.
  Result<void> merge_log(int mode);
  // Like merge_log(), but leaves all reading and writing to finish_deferred().
  Result<void> begin_merge();
  // Does what DeferredIo has put off. Any thread may call it. Fails with `disk_full` if a later call may
  // work, and otherwise with `storage`.
  Result<void> finish_deferred();
  // Keeps the log when the database is closed, because it is unknown how much of it is on disk.
  void keep_log();
  // Lets closing merge and delete a log that an earlier run has left. Call it once any loss is noted.
  void release_log();

  // ---- pages, numbered from 1 ----
  // Reads a page as it is on disk, past SQLite's cache. Returns whether its checksum is right. Fails with
  // `storage`.
  Result<bool> read_page(std::int64_t number, std::string& page) const;
  // Like read_page(), but reads as SQLite does. This repairs the page, or reports it to files().
  Result<bool> read_checked(std::int64_t number, std::string& page) const;
  // Returns how many pages the file has. Fails with `storage`.
  Result<std::int64_t> page_count() const;

 private:
  SqliteDatabase(SqliteStoreOptions options, std::unique_ptr<CheckedFiles> files, Connection connection)
      : options_(std::move(options)), files_(std::move(files)), connection_(std::move(connection)) {}
  static Result<std::unique_ptr<SqliteDatabase>> connect(const SqliteStoreOptions& options,
                                                         CheckedFiles::Checks checks);
  static Result<std::unique_ptr<SqliteDatabase>> connect_recovered(const SqliteStoreOptions& options);
  static int count_log_pages(void* database, sqlite3* db, const char* schema, int pages);
  Result<void> set_page_cache(std::size_t bytes);
  sqlite3_file* file() const;

  SqliteStoreOptions options_;
  std::unique_ptr<CheckedFiles> files_;
  Connection connection_;
  Statements statements_;
  Compressor compressor_;
  BlockCache blocks_{options_.block_cache_bytes};
  int format_ = store_format;
  std::optional<std::int64_t> last_block_;
  std::int64_t expanded_blocks_ = 0;
  bool syncs_commits_ = false;
  bool is_log_marked_ = false;  // See mark_log().
  int log_pages_ = 0;           // Number of pages in the write-ahead log.
};

}  // namespace syncline
