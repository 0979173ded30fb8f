// Writes the leaves of types that have bundles, in the running transaction.
//
// Enough new neighbours become a bundle at once. A leaf that comes alone joins the bundle after it, or else
// gets a row of its own. Now and then, such rows are gathered into bundles.
//
// Internal to store/. Call it under the replica's lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/disk/file/leaves/former_leaves.h"
#include "store/disk/file/leaves/leaf_damage.h"

namespace syncline {

class BundleWriter {
 public:
  using Edits = std::span<const std::pair<std::string, std::string>>;  // Like KeyspaceRecord::leaves.

  BundleWriter(SqliteDatabase& database, LeafDamage& damage) : database_(database), damage_(damage) {}

  // Call it for each keyspace of each transaction. Edits keep what they replace in `former`, unless that is
  // null.
  BundleWriter& begin(std::int64_t keyspace, FormerLeaves* former) {
    keyspace_ = keyspace;
    former_ = former;
    last_number_.reset();
    return *this;
  }

  // Writes the first edit, and those that belong to the same row or gap. Returns how many these were.
  Result<std::size_t> write_some(Edits edits);
  // Like write_some(), if the caller has read the bundle to which the first edit belongs.
  Result<std::size_t> edit_bundle(Edits edits, const Bundle& bundle, std::int64_t number);
  // Writes new leaves of one object. No row may lie between them.
  Result<void> add(std::span<const LeafBytes> leaves);

  struct Gathered {
    std::size_t rows = 0;             // How many were read.
    std::optional<std::string> next;  // Where to go on, unless all were.
  };
  // Turns rows of single leaves into bundles. Reads about `rows_max` rows from `from` on that have `prefix`.
  Result<Gathered> gather(std::string_view prefix, std::string_view from, std::size_t rows_max);

 private:
  using Leaves = std::span<const LeafBytes>;
  using Run = std::vector<std::pair<std::string, std::string>>;

  bool is_lost(std::string_view leaf) const {
    return damage_.quarantine().range_at(keyspace_, leaf) != nullptr;
  }
  void keep(std::string_view leaf, FormerLeaves::State state, std::string_view value = {});
  Result<std::size_t> fill_gap(Edits edits, const std::optional<LeafRow>& next);
  Result<void> add_small(Leaves leaves);
  Result<void> gather_around(std::string_view leaf);
  Result<Gathered> read_runs(std::string_view prefix, std::string_view from, std::size_t rows_max,
                             std::vector<Run>& runs);

  SqliteDatabase& database_;
  LeafDamage& damage_;
  std::int64_t keyspace_ = 0;
  FormerLeaves* former_ = nullptr;
  std::optional<std::int64_t> last_number_;  // Of all bundles.
  std::string row_bytes_, bundle_bytes_;
  Bundle bundle_;
  std::vector<LeafBytes> leaves_;
};

}  // namespace syncline
