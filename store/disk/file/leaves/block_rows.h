// Cuts series of records into blocks, and stores these in the running transaction.
//
// Internal to store/. Call it under the replica's lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "store/disk/file/leaves/leaf_rows.h"
#include "store/disk/file/sqlite_database.h"

namespace syncline {

class BlockRows {
 public:
  // Blocks count up from here.
  static constexpr std::int64_t first_number = -(std::int64_t{1} << 46);

  // How to cut records that don't fit into one plain block.
  enum class Cut {
    even,        // Each block keeps room for more.
    full,        // Further records will probably follow behind these.
    compressed,  // Like `full`, and compresses all blocks but a small last one.
    cold,        // Compresses all blocks.
    shrunk,      // Like `cold`, for what is left of one compressed block.
  };

  explicit BlockRows(SqliteDatabase& database) : database_(database) {}

  // Call it for each keyspace of each transaction.
  Result<void> begin(std::int64_t keyspace);
  // Like SqliteDatabase::last_block().
  std::int64_t last_number() const { return last_number_; }

  // No row may lie between the records. The last block replaces that of the stub `kept`, unless that is 0.
  // The stub must then have the last leaf.
  Result<void> put(Block::Records records, Cut cut, std::int64_t kept = 0);

 private:
  struct Encoded {
    std::size_t records = 0;
    std::string bytes;
  };

  Encoded encode_first(Block::Records records, Cut cut);
  std::optional<Encoded> compress_first(Block::Records records);

  SqliteDatabase& database_;
  std::int64_t keyspace_ = 0;
  std::int64_t last_number_ = 0;
  // How many plain bytes will probably just fit into a compressed block, judged by the last one.
  std::size_t fitting_bytes_ = Block::plain_bytes_max;
};

}  // namespace syncline
