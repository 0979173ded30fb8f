// Recovers a store whose write-ahead log another SQLite has merged. Internal to store/.
//
// Pages get their checksums when they leave the log. Another SQLite merges the log of a crashed store even if
// it only reads, and leaves these pages with right rows and wrong checksums.
//
// The first commit of each log changes a mark in the table `meta`. So reading that table shows such a merge.
#pragma once

#include <cstdint>
#include <set>

#include "store/disk/file/sqlite.h"

namespace syncline {

// Only the header and the pointer map come before this page. In an old file that can't shrink, it is the root
// of `keyspaces`.
inline constexpr std::uint32_t root_page_of_meta = 3;

// Changes the mark, in the running transaction.
Result<void> mark_log(Connection& connection);
// Returns the mark that follows this one. A new store has the mark 0.
std::int64_t next_log_mark(std::int64_t mark);
// Stores a checksum of `meta`, whose rows have none. It lasts until the next mark_log().
Result<void> mark_closed(Connection& connection);

// Reads the pages with the mark, and those that the commits of earlier versions change.
Result<void> read_marked_pages(Connection& connection);
// Checks the whole database by its structure and its rows, and then corrects the checksums of its pages. A
// page with a damaged leaf stays as it is. After other damage, fails with `damaged` and changes nothing.
//
// The connection must not check pages. `marked` has the offsets of the pages that failed in
// read_marked_pages(). They come last, so that an interrupted call is repeated.
Result<void> restore_page_checksums(Connection& connection, const std::set<std::int64_t>& marked);

}  // namespace syncline
