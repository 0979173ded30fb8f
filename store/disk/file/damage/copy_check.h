// Finds out whether a database mixes several states, as a copy of files in use may.
//
// Each page of such a copy has a right checksum. Only the tree and the digests of the keyspaces show the
// mixture. store/disk/file/damage/README.md has the rules. Internal to store/.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "crdt/error.h"
#include "store/replica.h"

namespace syncline {

class SqliteDatabase;

// Must not throw. May be empty.
using CopyCheckLog = LogHook;
// The text of the lines about the progress. Their only field has the percentage.
inline constexpr std::string_view copy_check_progress = "checking the store";

struct CopyCheckOptions {
  bool only_reads = false;  // Files that mix states aren't rebuilt. Reads of them fail instead.
  CopyCheckLog log{};
  // Gets the path of a store that was open when it was copied, to delete what was derived from it.
  std::function<void(const std::string& path)> handle_live_copy{};
};

struct CheckedDatabase {
  bool has_whole_tree = true;      // Each page has one place, and each row has a keyspace and a known actor.
  std::set<std::string> unequal;   // The keyspaces that don't match their digests.
  std::set<std::string> unproven;  // Those that can't be compared, because rows are damaged.
};

// Reads the whole database, and changes nothing. Fails with `storage`, or with `damaged` if the keyspaces or
// their actors can't be read.
Result<CheckedDatabase> check_copy(SqliteDatabase& database, const CopyCheckLog& log);

// Deletes the rows that can't belong to the state which the heads describe, in the running transaction. The
// tree must be whole.
Result<void> erase_foreign_rows(SqliteDatabase& database);

}  // namespace syncline
