// The bytes of a block: neighbouring small documents, which share a row of a store's file.
//
// A block names each set of members once. It needs nothing outside itself, so damage never spreads, and an
// erased name is gone with its last leaf. No record depends on another, so an edit only copies the others.
// store/disk/file/format.md has the format. Internal to store/.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "store/disk/file/compressor.h"
#include "store/disk/file/leaves/bundle.h"

namespace syncline {

// Returns the bundle_prefix() of a document's leaf, and nothing for any other.
std::string_view record_prefix(std::string_view leaf);
// Returns whether this is the first leaf that a document can have.
bool begins_record(std::string_view leaf);

// Neighbouring leaves of one document, usually all. It borrows its bytes. Bundle::unpack() reads them.
struct BlockRecord {
  static constexpr std::size_t bytes_max = 1'900;

  // Returns the record for ascending leaves with one record_prefix(), or nothing if they exceed a limit. Its
  // bytes are in `buffer`.
  static std::optional<BlockRecord> pack(std::span<const LeafBytes> leaves, std::string& buffer);

  std::string_view key() const { return prefix.substr(0, prefix.size() - 3); }
  std::string last_leaf() const;

  std::string_view prefix;
  std::string_view names;  // What follows the prefix in each leaf.
  std::string_view values;
  std::size_t leaves = 0;
};

class Block {
 public:
  using Records = std::span<const BlockRecord>;

  // A page has room for one plain block, or for two compressed ones.
  static constexpr std::size_t plain_bytes_max = 4'000;
  static constexpr std::size_t compressed_bytes_max = 2'000;
  static constexpr std::size_t expanded_bytes_max = 12'000;

  // Returns how many of the first records have a plain block of at most so many bytes. Returns at least 1.
  static std::size_t count_within(Records records, std::size_t bytes);
  // Returns the plain block of ascending records.
  static std::string encode(Records records);
  // Returns the compressed form of a plain block, or the block itself if that is smaller.
  static std::string compress(std::string_view plain, Compressor& compressor);
  static bool is_compressed(std::string_view bytes) { return !bytes.starts_with('\0'); }

  Block() = default;
  Block(const Block&) = delete;  // It points into itself.
  Block& operator=(const Block&) = delete;

  // Reads either form. Returns false if the bytes are malformed. Only Bundle::unpack() checks the values.
  [[nodiscard]] bool decode(std::string_view bytes, Compressor& compressor);

  // ---- after decode() has succeeded ----
  Records records() const { return records_; }
  // Leaves out the records whose prefixes show that they are below `key`.
  Records records_from(std::string_view key) const;
  const std::string& last_leaf() const { return last_leaf_; }
  bool was_compressed() const { return was_compressed_; }
  std::size_t memory_bytes() const {
    return sizeof *this + bytes_.size() + last_leaf_.size() + records_.capacity() * sizeof(BlockRecord);
  }

 private:
  bool read_records();

  std::string bytes_;  // Not compressed.
  std::vector<BlockRecord> records_;
  std::string last_leaf_;
  bool was_compressed_ = false;
};

}  // namespace syncline
