// Loads everything except the leaves when a store is opened. Internal to store/.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "store/disk/file/leaves/quarantine.h"
#include "store/disk/file/proven_state.h"
#include "store/disk/file/row_numbers.h"
#include "store/disk/file/sqlite_database.h"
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

// Reads the log entries that load_contents() left out, oldest first, a slice at a time.
class LogScan {
 public:
  // What an entry counts in a slice besides its bytes.
  static constexpr std::size_t entry_bytes = 96;
  struct Log {
    KeyspaceLog entries;
    std::vector<std::int64_t> numbers;
  };
  struct Slice {
    std::map<std::int64_t, Log> logs;  // By the ids of their keyspaces.
    std::vector<std::int64_t> bad;     // Numbers of entries that fail their checksum, or have no keyspace.
    std::optional<std::int64_t> next;  // The number at which the next slice begins, if there is one.
  };

  explicit LogScan(const RowNumbers& numbers);

  // Reads the next entries, until they have `bytes`.
  Result<Slice> read(SqliteDatabase& database, std::size_t bytes) const;
  // Moves behind a slice, and returns its entries. After the last one, adds all their numbers to `numbers`.
  std::vector<KeyspaceLog> take(Slice slice, RowNumbers& numbers);

 private:
  std::map<std::int64_t, Log> logs_;  // Of all keyspaces, with the numbers so far, but without entries.
  std::int64_t next_ = 0;
  std::int64_t end_;
};

}  // namespace syncline
