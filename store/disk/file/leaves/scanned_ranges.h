// Remembers a few ranges of keys that were just scanned, with all their leaves.
//
// Readers often go over one range several times. A loop lists keys and then reads each, and an update that
// creates an object looks for dozens of leaves beside each other. After the first scan, these need no
// statement.
//
// Internal to store/. Use it under the replica's lock, and clear it when the store's leaves change.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "crdt/error.h"

namespace syncline {

class ScannedRanges {
 public:
  using Visit = absl::FunctionRef<bool(std::string_view leaf, std::string_view value)>;
  using Scan = absl::FunctionRef<Result<void>(std::string_view from, Visit visit)>;

  // Takes at most a sixteenth of `cache_bytes` more, or 32 KiB if that is more.
  explicit ScannedRanges(std::size_t cache_bytes);
  ~ScannedRanges();
  ScannedRanges(const ScannedRanges&) = delete;
  ScannedRanges& operator=(const ScannedRanges&) = delete;

  // Returns the leaf's value, which is empty if the leaf is absent. Returns nothing if no range covers the
  // leaf. The value is valid until the next scan.
  std::optional<std::string_view> find(std::int64_t keyspace, std::string_view leaf) const;
  // Visits the leaves from `from` on, until `visit` returns false. Gets those that it doesn't know from
  // `scan_store`, and remembers them. `visit` may call any function of this object.
  Result<void> scan(std::int64_t keyspace, std::string_view from, Visit visit, Scan scan_store);

  void clear();
  // Like clear(), and also frees the memory.
  void release();

 private:
  class Range;
  Range& range_for(std::int64_t keyspace, std::string_view from);

  std::size_t range_bytes_max_;
  std::list<Range> ranges_;  // The first one was scanned last.
};

}  // namespace syncline
