// Loads everything except the leaves when a store is opened. Internal to store/.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "store/file/leaves/quarantine.h"
#include "store/file/proven_state.h"
#include "store/file/row_numbers.h"
#include "store/file/sqlite_database.h"
#include "sync/record.h"

namespace syncline {

// The head of a keyspace that names the actor under which the store wrote.
struct WrittenHead {
  std::int64_t id = 0;
  std::uint64_t hash_without_writer = 0;
  bool has_votes = false;
};

// Adds the facts about the whole store to `head`, and returns the last page that was scrubbed. Draws an id
// for a new store, which the caller must save.
Result<std::int64_t> load_facts(SqliteDatabase& database, Head& head);
// Adds the heads of keyspaces to `head`, to `numbers` and to `state`. Returns those with a writer.
Result<std::vector<WrittenHead>> load_keyspaces(SqliteDatabase& database, RowNumbers& numbers,
                                                ProvenState& state, Head& head);
// Adds all that belongs to these keyspaces, but not their logs.
Result<void> load_contents(SqliteDatabase& database, RowNumbers& numbers, Quarantine& quarantine, Head& head);

// The recent logs of all keyspaces by the keyspaces' ids, with the numbers of their entries.
struct StoredLogs {
  struct Log {
    KeyspaceLog entries;
    std::vector<std::int64_t> numbers;
  };
  std::map<std::int64_t, Log> logs;
  std::vector<std::int64_t> bad;  // Numbers of entries that fail their checksum, or have no keyspace.
};
// Reads the entries that load_contents() left out.
Result<StoredLogs> read_logs(SqliteDatabase& database, const RowNumbers& numbers);

}  // namespace syncline
