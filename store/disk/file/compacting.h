// Rewrites the rows of a database, so that nothing else remains in its file.
//
// SQLite leaves the bytes of deleted rows in free pages, between the rows of a page, and in the write-ahead
// log. Its `secure_delete` misses the copies that remain when rows move to another page.
//
// Internal to store/.
#pragma once

#include <string>

#include "store/disk/file/draft.h"
#include "store/disk/file/sqlite_store.h"

namespace syncline {

// Writes a file at `path` that has only the rows of `store`, which is open in `draft`. The file appears when
// it is whole and on disk. If room is scarce, the draft itself becomes that file, so don't use the store
// afterwards. Fails with `disk_full`, `storage`, or `damaged` if a page's rows may be missing.
Result<void> publish_rows(SqliteStore& store, const Draft& draft, const std::string& path);

// Lets a draft do without a log, which takes room. After a failed write, the draft is then of no use.
Result<void> end_logging(SqliteDatabase& draft);

// Replaces the database's pages with those of the draft, in one transaction.
Result<void> write_draft_back(const Draft& draft, SqliteDatabase& database);

}  // namespace syncline
