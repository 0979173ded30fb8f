// Rewrites the rows of a database, so that nothing else remains in its file.
//
// SQLite leaves the bytes of deleted rows in free pages, between the rows of a page, and in the write-ahead
// log. Its `secure_delete` misses the copies that remain when rows move to another page.
//
// Internal to store/.
#pragma once

#include <string>

#include "crdt/error.h"
#include "store/file/sqlite_store.h"

namespace syncline {

// A file beside a store that has only the store's rows, and the store's permissions.
class CompactCopy {
 public:
  explicit CompactCopy(SqliteStore& store);
  // Deletes the file, unless it was renamed.
  ~CompactCopy();
  CompactCopy(const CompactCopy&) = delete;
  CompactCopy& operator=(const CompactCopy&) = delete;

  // Writes the file. Fails with `disk_full`, `storage`, or `damaged` if a page's rows may be missing.
  Result<void> make();
  // Replaces the store's pages with those of the copy, in one transaction.
  Result<void> write_back();
  // Waits until the file is on disk, and gives it this name.
  Result<void> rename_to(const std::string& path);

 private:
  SqliteStore& store_;
  std::string path_;
};

}  // namespace syncline
