// Writes a record to the tables of a store. Internal to store/.
#pragma once

#include "store/file/proven_state.h"
#include "store/file/row_numbers.h"
#include "store/file/sqlite_database.h"
#include "store/file/stored_leaves.h"

namespace syncline {

// Writes the record in the running transaction. Once it is committed, the caller must note it in `numbers`
// and `leaves`.
Result<void> write_record(const Record& record, const RowNumbers& numbers, SqliteDatabase& database,
                          StoredLeaves& leaves, ProvenState& state);
// Write parts of the keyspace with this `id`.
Result<void> write_prints(SqliteDatabase& database, std::int64_t id, const KeyspaceRecord& part);
Result<void> append_log_entry(SqliteDatabase& database, std::int64_t number, std::int64_t id,
                              const LogRecord& entry);

}  // namespace syncline
