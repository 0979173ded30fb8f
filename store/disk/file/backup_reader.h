// Opens a backup for a look inside.
//
// Internal to store/ and service/.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "crdt/export.h"
#include "store/replica.h"

namespace syncline {

// Returns a replica with the data of a backup, or of the store of a stopped replica. Only reads the file and
// its write-ahead log, and creates no other file. What the replica writes, such as the migration of an older
// format, stays in memory.
//
// Fails with `invalid_argument` if there is no such file, and with `storage` if it can't be read, isn't a
// store, or is in use. Otherwise fails like Replica::open().
SYNCLINE_EXPORT Result<Replica> open_backup(const std::string& path);

struct IntactRows {
  Replica replica;  // Lost writers have invented ids here, so never connect it or back it up.
  std::vector<QuarantinedLeaf> lost;
};

// Like open_backup(), for a file that fails there with `damaged`. Reads a copy of the intact rows, in an
// unnamed file beside it. With `skips_lost`, the lost leaves count as absent. Otherwise their reads fail.
SYNCLINE_EXPORT Result<IntactRows> open_intact_rows(const std::string& path, bool skips_lost);

struct CheckedBackup {
  FileHealth health;  // As after a scrub. The repairs that it counts haven't reached the file.
  int format = 0;
  std::int64_t bytes = 0;
  bool is_cut_off = false;  // The file ends within a page.
};

// Checks all pages and digests of such a file. Fails like open_backup().
SYNCLINE_EXPORT Result<CheckedBackup> check_backup(const std::string& path);

}  // namespace syncline
