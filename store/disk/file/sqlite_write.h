// Writes a record to the tables of a store. Internal to store/.
#pragma once

#include "store/disk/file/leaves/stored_leaves.h"
#include "store/disk/file/proven_state.h"
#include "store/disk/file/row_numbers.h"
#include "store/disk/file/sqlite_database.h"

namespace syncline {

// What becomes of the many rows of a dropped keyspace. If they stay, SqliteStore::sweep_dropped() deletes
// them.
enum class DroppedRows { go, stay };

// A dropped keyspace whose rows have stayed.
struct DroppedKeyspace {
  std::int64_t id = 0;
  std::int64_t tokens_end = 0;  // Tokens from this number on belong to a new keyspace of that name.
  std::string name_in_hex;
};
// Returns the one with the greatest id, if there is any.
Result<std::optional<DroppedKeyspace>> last_dropped(SqliteDatabase& database);
// Notes that its rows are gone, in the running transaction.
Result<void> forget_dropped(SqliteDatabase& database);

// Writes the record in the running transaction. Once it is committed, the caller must note it in `numbers`
// and `leaves`.
Result<void> write_record(const Record& record, const RowNumbers& numbers, SqliteDatabase& database,
                          StoredLeaves& leaves, ProvenState& state, DroppedRows rows);
// Write parts of the keyspace with this `id`.
Result<void> write_prints(SqliteDatabase& database, std::int64_t id, const KeyspaceRecord& part);
Result<void> append_log_entry(SqliteDatabase& database, std::int64_t number, std::int64_t id,
                              const LogRecord& entry);

}  // namespace syncline
