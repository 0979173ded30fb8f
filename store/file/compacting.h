// Rewrites the rows of a database, so that nothing else remains in its file.
//
// SQLite leaves the bytes of deleted rows in free pages, between the rows of a page, and in the write-ahead
// log. Its `secure_delete` misses the copies that remain when rows move to another page.
//
// Internal to store/.
#pragma once

#include <string>

#include "store/file/draft.h"
#include "store/file/sqlite_store.h"

namespace syncline {

// Writes a file at `path` that has only the store's rows. The file appears when it is whole and on disk.
// Fails with `disk_full`, `storage`, or `damaged` if a page's rows may be missing.
Result<void> write_compact_copy(SqliteStore& store, const std::string& path);

// Replaces the database's pages with those of the draft, in one transaction.
Result<void> write_draft_back(const Draft& draft, SqliteDatabase& database);

}  // namespace syncline
