// Writes the leaves that concern blocks, in the running transaction.
//
// A new small document joins a neighbouring block, or else begins one. No other row may lie among a block's
// leaves. So a document that outgrows its block, and a leaf of another type, cut the block in two.
//
// Internal to store/. Call it under the replica's lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/disk/file/leaves/block_rows.h"
#include "store/disk/file/leaves/bundle_writer.h"

namespace syncline {

class BlockWriter {
 public:
  using Edits = BundleWriter::Edits;

  // `bundles` takes the leaves that fit no block. Call its begin(), too.
  BlockWriter(SqliteDatabase& database, LeafDamage& damage, BundleWriter& bundles)
      : database_(database), damage_(damage), bundles_(bundles), rows_(database) {}

  // Like BundleWriter::begin(), for a keyspace with so many leaves.
  Result<void> begin(std::int64_t keyspace, std::size_t leaves, FormerLeaves* former);
  // Like BundleWriter::write_some(), but returns 0 if the first edit concerns no block.
  Result<std::size_t> write_some(Edits edits);
  // Like write_some(), if the caller has read the block to which the first edit belongs.
  Result<std::size_t> edit_block(Edits edits, const std::shared_ptr<const Block>& block, std::int64_t number);

  // Writes new leaves of documents, between which no row lies.
  Result<void> add_compressed(Edits leaves);

  std::int64_t last_number() const { return rows_.last_number(); }

 private:
  // The block that edits change, if any.
  struct Target {
    std::shared_ptr<const Block> block{};
    std::int64_t number = 0;
  };
  struct Plan;

  Result<std::size_t> fill_gap(Edits edits, std::optional<std::string_view> end);
  Result<Target> block_before(std::string_view leaf);
  template <class Takes>
  Edits first_edits(Edits edits, const Takes& takes) const;
  Result<std::size_t> rewrite(const Target& target, Edits edits, BlockRows::Cut cut);
  bool merge(const BlockRecord* stored, Edits edits);
  Result<void> store(const Target& target, const Plan& plan, BlockRows::Cut cut);
  Result<void> add_without_blocks(Edits leaves);

  SqliteDatabase& database_;
  LeafDamage& damage_;
  BundleWriter& bundles_;
  BlockRows rows_;
  std::int64_t keyspace_ = 0;
  FormerLeaves* former_ = nullptr;
  bool begins_blocks_ = false;
  std::string row_bytes_, record_bytes_;
  Bundle unpacked_;
  std::vector<LeafBytes> leaves_;  // The result of merge().
};

}  // namespace syncline
