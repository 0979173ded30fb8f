// What a store offers so that passes may be larger than memory.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "../crdt/error.h"
#include "../crdt/export.h"

namespace syncline {

// Reads back two things that records write (sync/record.h): the staged rows of a keyspace, which are the
// chunks of an unfinished pass, and its merged leaves, which are what that pass changes.
//
// Reads show exactly the records that were committed. Calls never overlap, also not with those of the
// LeafSource. Each call fails as `storage` if reading fails, and as `damaged` if it reads wrong bytes.
class SYNCLINE_EXPORT PassStaging {
 public:
  // KeyspaceRecord::staged_cleared deletes up to this many rows at once. If there are more, the store may
  // only mark them as dropped.
  static constexpr std::size_t rows_cleared_at_once = 16;

  virtual ~PassStaging() = default;

  // Returns a number for each staged row that isn't dropped, in the order in which they were appended.
  virtual Result<std::vector<std::uint64_t>> staged_rows(std::string_view keyspace) = 0;
  // Returns the row with one of these numbers.
  virtual Result<std::string> staged_row(std::string_view keyspace, std::uint64_t number) = 0;
  // Returns whether dropped rows still take room; see KeyspaceRecord::sweeps_staged.
  virtual Result<bool> has_dropped_rows(std::string_view keyspace) = 0;

  // Visits the merged leaves with keys >= `from` in key order, until `visit` returns false. An empty value
  // means that the pass removes the leaf.
  virtual Result<void> scan_merged(
      std::string_view keyspace, std::string_view from,
      absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> visit) = 0;

  // Returns whether the store writes KeyspaceRecord::merged_packed, which spares two allocations for each
  // leaf.
  virtual bool takes_packed_leaves() const { return false; }
};

}  // namespace syncline
