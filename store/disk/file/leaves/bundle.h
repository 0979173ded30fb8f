// The bytes of a bundle: neighbouring leaves of one object, which share a row of a store's file.
//
// A bundle leaves out what a leaf has in common with the one before it. It needs nothing outside itself but
// the object's prefix, so damage never spreads, and an erased name is gone with its leaf.
// store/disk/file/format.md has the format. Internal to store/.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace syncline {

struct BlockRecord;

struct LeafBytes {
  std::string_view leaf, value;
};

// Returns the key and type with which this leaf begins. Returns nothing for types that have no bundles,
// because they have few leaves or large ones.
std::string_view bundle_prefix(std::string_view leaf);

class Bundle {
 public:
  // Each edit rewrites a whole bundle. Two of the largest fit on a page.
  static constexpr std::size_t leaves_max = 64;
  static constexpr std::size_t bytes_max = 2'000;

  // Returns the bytes for ascending leaves with one bundle_prefix(), or nothing if they exceed a limit. The
  // bytes are in `buffer`.
  static std::optional<std::string_view> encode(std::span<const LeafBytes> leaves, std::string& buffer);

  Bundle() = default;
  Bundle(const Bundle&) = delete;  // It points into itself.
  Bundle& operator=(const Bundle&) = delete;

  // Replaces the leaves. Returns false, and has none, if the bytes are malformed.
  [[nodiscard]] bool decode(std::string_view prefix, std::string_view bytes);
  // Like decode(), for records of a block. These may have more than `leaves_max` leaves together.
  [[nodiscard]] bool unpack(std::span<const BlockRecord> records);

  std::span<const LeafBytes> leaves() const { return leaves_; }
  std::span<const LeafBytes> leaves_from(std::string_view from) const;
  // Returns whether the key lies between the first leaf and the last one, or is one of them.
  bool spans(std::string_view key) const {
    return !leaves_.empty() && leaves_.front().leaf <= key && key <= leaves_.back().leaf;
  }

 private:
  enum class Decoded { whole, malformed, without_room };
  Decoded decode_leaves(std::string_view prefix, std::string_view bytes);

  std::string buffer_;
  std::vector<LeafBytes> leaves_;
};

}  // namespace syncline
