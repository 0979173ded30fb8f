// Overwrites all bytes of a database that belong to no row, in place.
//
// Unlike a rewrite (compacting.h), this needs no room, but leaves the pages as full or empty as they are. The
// layout is SQLite's: https://www.sqlite.org/fileformat2.html#b_tree_pages. Internal to store/.
#pragma once

#include "store/disk/file/sqlite_database.h"

namespace syncline {

// Also returns the free pages to the disk, if the file can shrink. The database must be a draft without a
// log, and nothing may write to it afterwards. Fails with `damaged` if its tree is, and with `disk_full` or
// `storage`.
Result<void> wipe_unused_bytes(SqliteDatabase& database);

}  // namespace syncline
