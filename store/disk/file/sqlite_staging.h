// What passes keep in a store's file until they are merged: staged rows, and merged leaves.
//
// store/disk/file/format.md describes both tables. Internal to store/. Call it under the replica's lock.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "store/disk/file/leaves/stored_leaves.h"
#include "store/disk/file/row_numbers.h"
#include "store/disk/file/sqlite_database.h"
#include "sync/pass_staging.h"
#include "sync/record.h"

namespace syncline {

// Keeps nothing in memory, so a transaction that is rolled back needs no care.
class SqliteStaging final : public PassStaging {
 public:
  SqliteStaging(SqliteDatabase& database, const RowNumbers& numbers, StoredLeaves& leaves)
      : database_(database), numbers_(numbers), leaves_(leaves) {}

  Result<std::vector<std::uint64_t>> staged_rows(std::string_view keyspace) override;
  Result<std::string> staged_row(std::string_view keyspace, std::uint64_t number) override;
  Result<bool> has_dropped_rows(std::string_view keyspace) override;
  Result<void> scan_merged(std::string_view keyspace, std::string_view from,
                           absl::FunctionRef<bool(std::string_view, std::string_view)> visit) override;
  bool takes_packed_leaves() const override { return true; }

 private:
  // Begins to read, and returns the keyspace's id. Returns 0, which no row has, if it isn't stored.
  Result<std::int64_t> begin(std::string_view keyspace);

  SqliteDatabase& database_;
  const RowNumbers& numbers_;
  StoredLeaves& leaves_;
};

// Fills in what the heads say about passes. `head_of` returns the head of a keyspace's id, or null. Deletes
// the rows of a loaded pass if one fails its checksum, so that it starts over.
Result<void> load_staging(SqliteDatabase& database, absl::FunctionRef<KeyspaceHead*(std::int64_t)> head_of);
// Write a record's staged rows and merged leaves, or delete a keyspace's, in the running transaction.
Result<void> write_staging(SqliteDatabase& database, StoredLeaves& leaves, std::int64_t keyspace,
                           const KeyspaceRecord& part);
Result<void> drop_staging(SqliteDatabase& database, std::int64_t keyspace);
// Says whether the keyspace's merged leaves are a part of its state.
Result<void> set_shows_merged(SqliteDatabase& database, std::int64_t keyspace, bool shows);
// Marks all staged rows as dropped, in the running transaction.
Result<void> mark_passes_as_dropped(SqliteDatabase& database);
// Moves all shown leaves into place and deletes all hidden ones, in the running transaction. Use it only on
// a copy that no engine reads.
Result<void> settle_merged(SqliteDatabase& database);

}  // namespace syncline
