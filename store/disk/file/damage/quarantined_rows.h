// What a file still knows about its damaged rows. Internal to store/.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "store/disk/file/leaves/leaf_rows.h"
#include "sync/engine.h"

namespace syncline {

// Visits the whole blocks whose stubs are missing or quarantined. They may lack later writes.
Result<void> for_each_orphaned_block(SqliteDatabase& database,
                                     absl::FunctionRef<void(const BundleRow&, const Block&)> visit);
// Repairs the lost leaves of a keyspace with such blocks, if the digest shows that they are all that is lost.
// On error the leaves stay lost.
void mend_from_blocks(SqliteDatabase& database, Engine& engine, KeyspaceState& keyspace);

// Returns how many leaves the quarantined rows of a keyspace had, or nothing if they don't tell.
Result<std::optional<std::uint64_t>> count_quarantined_leaves(SqliteDatabase& database,
                                                              std::string_view keyspace);

}  // namespace syncline
