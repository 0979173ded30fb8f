// The merged leaves of one keyspace in a store's file (sync/pass_staging.h).
//
// They are written in order, read in order and soon deleted. So many share a row, which costs a fraction of a
// row for each. Internal to store/.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "store/disk/file/sqlite_database.h"

namespace syncline {

class MergedBlocks {
 public:
  using Visit = absl::FunctionRef<bool(std::string_view leaf, std::string_view value)>;
  using See = absl::FunctionRef<void(std::string_view leaf, std::string_view value)>;
  using Edit = std::pair<std::string, std::optional<std::string>>;

  // Visits the leaves in the bytes of a block, until `visit` returns false. Returns whether it never did.
  // Fails as `damaged` if the bytes are malformed.
  static Result<bool> parse(std::string_view block, Visit visit);
  // Convert a block to its stored form, in which a key leaves out what it shares with the one before, and
  // back. That costs a fraction of the time that the compressor would need to find these bytes.
  static std::string shorten_keys(std::string_view block);
  static std::optional<std::string> restore_keys(std::string_view stored);

  MergedBlocks(SqliteDatabase& database, std::int64_t keyspace)
      : connection_(database.connection()), compressor_(database.compressor()), keyspace_(keyspace) {}

  // Like PassStaging::scan_merged().
  Result<void> scan(std::string_view from, Visit visit);
  // Applies KeyspaceRecord::merged in the running transaction. Calls `replaced` with each leaf that is
  // overwritten or deleted.
  Result<void> write(std::span<const Edit> edits, See replaced);
  // Like write(), for KeyspaceRecord::merged_packed.
  Result<void> append(std::string_view packed);
  // Deletes all leaves in the running transaction.
  Result<void> clear();

 private:
  Result<Statement> prepare_reading();
  Result<std::string> block_in(const Statement& row) const;
  Result<void> insert_block(Statement& insert, std::string_view last, std::string_view block);
  Result<void> replace(std::string_view block, std::span<const Edit> edits, Statement& insert, See replaced);

  Connection& connection_;
  Compressor& compressor_;
  std::int64_t keyspace_;
};

}  // namespace syncline
