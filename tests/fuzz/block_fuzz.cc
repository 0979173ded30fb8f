// Feeds arbitrary bytes to the reader of blocks.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <list>

#include "crdt/leaf_key.h"
#include "store/disk/file/leaves/block.h"
#include "tests/fuzz/target.h"

namespace syncline::fuzz {
namespace {

// Accepted leaves ascend, and are the same after they were packed again.
bool read_block_leaves(std::string_view bytes) {
  static Compressor compressor;
  Block block, again;
  Bundle all, one;
  if (!block.decode(bytes, compressor) || !all.unpack(block.records())) return false;
  const auto is_unordered = [](const LeafBytes& a, const LeafBytes& b) { return a.leaf >= b.leaf; };
  EXPECT_TRUE(std::adjacent_find(all.leaves().begin(), all.leaves().end(), is_unordered) ==
              all.leaves().end());
  EXPECT_EQ(all.leaves().back().leaf, block.last_leaf());
  std::list<std::string> buffers;
  std::vector<BlockRecord> records;
  for (const BlockRecord& record : block.records()) {
    EXPECT_TRUE(one.unpack({&record, 1}));
    EXPECT_EQ(block.records_from(record.last_leaf()).data(), &record);
    const auto packed = BlockRecord::pack(one.leaves(), buffers.emplace_back());
    if (!packed) return true;
    records.push_back(*packed);
  }
  if (Block::count_within(records, Block::plain_bytes_max) < records.size()) return true;
  EXPECT_TRUE(again.decode(Block::encode(records), compressor) && one.unpack(again.records()));
  EXPECT_TRUE(std::equal(
      all.leaves().begin(), all.leaves().end(), one.leaves().begin(), one.leaves().end(),
      [](const LeafBytes& a, const LeafBytes& b) { return a.leaf == b.leaf && a.value == b.value; }));
  return true;
}

std::string some_block(sim::Rng& rng) {
  std::list<std::string> buffers;
  std::vector<BlockRecord> records;
  const int count = rng.one_in(3) ? 40 : 3;
  for (int i = 0; i < count; ++i) {
    const std::string key = std::to_string(10 + i), root = leaf_key(key, Type::document, "");
    const std::string member = child_path(Place::at(root), Type::document, rng.one_in(2) ? "id" : "name");
    const std::string value = rng.one_in(3) ? "any bytes" : "\1\6\7\4\"" + (rng.one_in(2) ? key : "xy") + '"';
    const std::array<LeafBytes, 2> leaves{{{root, "\1\5\7\1\1"}, {member, value}}};
    records.push_back(BlockRecord::pack(leaves, buffers.emplace_back()).value());
  }
  Compressor compressor;
  return Block::compress(Block::encode(records), compressor);
}

const AddTargets block_added(
    {{.name = "block", .run = read_block_leaves, .seed = some_block, .bytes_max = 4'100}});

}  // namespace
}  // namespace syncline::fuzz
