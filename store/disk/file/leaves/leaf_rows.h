// The rows of the tables `leaves` and `bundles`.
//
// A row of `leaves` is either one leaf, or the *stub* of a bundle. A stub has the key of the bundle's last
// leaf, so the first row that isn't below a key is the only one that can have it. The bundles lie in the
// order of their creation. New objects under random keys therefore change few pages.
//
// A block (block.h) is stored like a bundle, and has a negative number.
//
// Internal to store/.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "store/disk/file/leaves/block.h"
#include "store/disk/file/record_sums.h"

namespace syncline {

class SqliteDatabase;
class Statement;
enum class Sql : std::size_t;

struct LeafRow {
  std::int64_t keyspace = 0;
  std::string_view leaf;
  std::string_view value;  // Empty in a stub.
  std::int64_t checksum = 0;
  std::int64_t bundle = 0;  // The number of a stub's bundle.

  // Borrows from a statement whose first columns are `leaf`, `value`, `checksum` and `bundle`.
  static LeafRow in(const Statement& row, std::int64_t keyspace);

  bool is_stub() const { return value.empty(); }
  bool names_block() const { return is_stub() && bundle < 0; }
  std::int64_t right_checksum() const {
    return is_stub() ? record_checksum(leaf, keyspace, bundle) : leaf_checksum(keyspace, leaf, value);
  }
  bool is_whole() const { return checksum == right_checksum(); }
};

struct BundleRow {
  std::int64_t number = 0;
  std::int64_t keyspace = 0;
  std::int64_t stub = 0;  // The checksum of its stub.
  std::int64_t leaves = 0;
  std::int64_t checksum = 0;
  std::string_view bytes;

  std::int64_t right_checksum() const { return record_checksum(bytes, number, keyspace, stub, leaves); }
  bool is_whole() const { return checksum == right_checksum(); }
};

enum class RowState { absent, whole, damaged };

// Returns the keyspace's first row that isn't below `leaf`, if there is one. `buffer` gets its key, and then
// its value.
Result<std::optional<LeafRow>> seek_row(SqliteDatabase& database, std::int64_t keyspace,
                                        std::string_view leaf, std::string& buffer);
// Reads all leaves of a whole stub. Returns false if its bundle or block is damaged or missing.
Result<bool> read_bundle(SqliteDatabase& database, const LeafRow& stub, Bundle& bundle);
// Reads the block of a whole stub. Returns null if the block is damaged or missing.
Result<std::shared_ptr<const Block>> read_block(SqliteDatabase& database, const LeafRow& stub);
Result<RowState> check_bundle(SqliteDatabase& database, std::int64_t number);

// ---- in the running transaction ----
// Writes the row with its right checksum.
Result<void> put_row(SqliteDatabase& database, const LeafRow& row);
// Writes a leaf as a row of its own. An empty value erases that row.
Result<void> put_or_erase_row(SqliteDatabase& database, std::int64_t keyspace, const LeafBytes& leaf);
// Writes a stub's bundle or block, with the statement that adds or updates it.
Result<void> put_bundle(SqliteDatabase& database, const LeafRow& stub, std::size_t leaves,
                        std::string_view bytes, Sql statement);
// Deletes a row, and its bundle or block if it is a stub.
Result<void> erase_row(SqliteDatabase& database, const LeafRow& row);
// Deletes the bundles that no stub names. Reads both tables whole.
Result<void> erase_orphaned_bundles(SqliteDatabase& database);

}  // namespace syncline
