// Finds the leaves of a large LeafMap by their keys.
//
// A search in a tree of all leaves would wait for memory at each level. The directory keeps eight bytes of
// each key in sorted blocks, so a search usually reads only the leaf that it finds. A hash table beside the
// blocks answers most searches that need no order.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/leaf_buckets.h"
#include "crdt/leaf_map.h"

namespace syncline::detail {

// Borrows its leaves. Calls take O(log leaves).
class LeafDirectory {
  struct Entry {
    std::uint64_t excerpt;  // The eight bytes of the key that follow the shared ones.
    ChainedLeaf* leaf;
  };
  // The leaves from the block's name up to the name of the next block.
  struct Block {
    std::uint64_t excerpt_of(std::string_view key) const;

    std::size_t shared_bytes = 0;  // All keys that belong here begin with so many equal bytes.
    std::vector<Entry> entries;    // Sorted by key.
  };
  // The name of a block, or a key. Most comparisons need only the first eight bytes.
  template <class Text>
  struct Name {
    explicit Name(std::string_view all) : head(__builtin_bswap64(first_word(all))), text(all) {}
    template <class Other>
    bool operator<(const Name<Other>& other) const {
      return head != other.head ? head < other.head : std::string_view(text) < other.text;
    }

    std::uint64_t head;
    Text text;
  };
  using Blocks = std::map<Name<std::string>, Block, std::less<>>;

 public:
  // Where a key is, or belongs. It is valid until the directory changes.
  struct Spot {
    ChainedLeaf* before;  // The last leaf below the key, or null.
    ChainedLeaf* found;   // The leaf with the key, or null.
    Blocks::iterator block;
    std::vector<Entry>::iterator entry;
  };

  // Takes all leaves of a chain. O(leaves).
  explicit LeafDirectory(ChainedLeaf* first);

  // Returns search(key).found, usually in constant time. Changes nothing.
  ChainedLeaf* find(std::string_view key) {
    const std::optional<ChainedLeaf*> hashed = hash_.find(key);
    return hashed ? *hashed : search(key).found;
  }
  // Changes nothing.
  Spot search(std::string_view key);
  void insert(const Spot& spot, ChainedLeaf& leaf);
  void erase(const Spot& spot);

 private:
  void split_if_full(Blocks::iterator block);
  void fit_excerpts(Blocks::iterator block);
  void rebuild_hash();

  Blocks blocks_;  // The first block has the empty name. No other block is empty.
  std::size_t leaves_ = 0;
  LeafBuckets hash_{0, 0};
};

}  // namespace syncline::detail
