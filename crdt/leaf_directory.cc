#include "crdt/leaf_directory.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <utility>

#include "crdt/bytes.h"

namespace syncline::detail {
namespace {

constexpr std::size_t block_entries_max = 64;
constexpr std::size_t block_entries_min = block_entries_max / 4;
constexpr std::size_t entries_in_cache_line = 4;

std::size_t common_prefix_size(std::string_view a, std::string_view b) {
  return static_cast<std::size_t>(std::mismatch(a.begin(), a.end(), b.begin(), b.end()).first - a.begin());
}

}  // namespace

// A smaller excerpt means a smaller key. Equal excerpts say nothing.
std::uint64_t LeafDirectory::Block::excerpt_of(std::string_view key) const {
  return __builtin_bswap64(first_word(key.substr(shared_bytes)));
}

LeafDirectory::LeafDirectory(ChainedLeaf* first) {
  blocks_.try_emplace(Name<std::string>({}));
  for (ChainedLeaf* leaf = first; leaf != nullptr; leaf = leaf->next(), ++leaves_) {
    const auto last = std::prev(blocks_.end());
    last->second.entries.push_back({last->second.excerpt_of(leaf->key()), leaf});
    split_if_full(last);
  }
  rebuild_hash();
}

// crdt/ draws no random number, so the seed comes from addresses on the heap and in the program. Operating
// systems choose those at random, and no peer sees them. Where they are fixed, as in WebAssembly, colliding
// keys still cost only an ordered search.
[[gnu::flatten]] void LeafDirectory::rebuild_hash() {
  const std::uint64_t on_heap = reinterpret_cast<std::uintptr_t>(this);
  const std::uint64_t in_program = reinterpret_cast<std::uintptr_t>(&block_entries_max);
  hash_ = LeafBuckets(leaves_, on_heap ^ std::rotl(in_program, 32));
  for (const auto& [name, block] : blocks_) {
    for (const Entry& each : block.entries) __builtin_prefetch(each.leaf + 1);  // Its key.
    for (const Entry& each : block.entries) hash_.insert(*each.leaf);
  }
}

[[gnu::flatten]] LeafDirectory::Spot LeafDirectory::search(std::string_view key) {
  const auto block = std::prev(blocks_.upper_bound(Name<std::string_view>(key)));
  std::vector<Entry>& entries = block->second.entries;
  for (std::size_t at = 0; at < entries.size(); at += entries_in_cache_line) __builtin_prefetch(&entries[at]);
  const std::uint64_t excerpt = block->second.excerpt_of(key);
  const auto entry = std::partition_point(entries.begin(), entries.end(), [&](const Entry& each) {
    return each.excerpt != excerpt ? each.excerpt < excerpt : each.leaf->key() < key;
  });
  Spot spot{nullptr, nullptr, block, entry};
  if (entry != entries.end() && entry->excerpt == excerpt && entry->leaf->key() == key)
    spot.found = entry->leaf;
  if (entry != entries.begin()) {
    spot.before = std::prev(entry)->leaf;
  } else if (block != blocks_.begin() && !std::prev(block)->second.entries.empty()) {
    spot.before = std::prev(block)->second.entries.back().leaf;
  }
  return spot;
}

void LeafDirectory::insert(const Spot& spot, ChainedLeaf& leaf) {
  Block& block = spot.block->second;
  block.entries.insert(spot.entry, {block.excerpt_of(leaf.key()), &leaf});
  split_if_full(spot.block);
  hash_.suits(++leaves_) ? hash_.insert(leaf) : rebuild_hash();
}

// A block that becomes small joins the one before it.
void LeafDirectory::erase(const Spot& spot) {
  std::vector<Entry>& entries = spot.block->second.entries;
  entries.erase(spot.entry);
  hash_.suits(--leaves_) ? hash_.erase(*spot.found) : rebuild_hash();
  if (entries.size() >= block_entries_min || spot.block == blocks_.begin()) return;
  const auto before = std::prev(spot.block);
  const std::vector<Entry> moved = std::move(entries);
  blocks_.erase(spot.block);
  fit_excerpts(before);
  for (const Entry& each : moved)
    before->second.entries.push_back({before->second.excerpt_of(each.leaf->key()), each.leaf});
  split_if_full(before);
}

// Moves the upper half to a new block, which gets the shortest name above the keys of the lower half.
void LeafDirectory::split_if_full(Blocks::iterator block) {
  std::vector<Entry>& entries = block->second.entries;
  if (entries.size() < block_entries_max) return;
  const auto middle = entries.begin() + static_cast<std::ptrdiff_t>(entries.size() / 2);
  const std::string_view first = middle->leaf->key();
  const std::size_t name_bytes = common_prefix_size(std::prev(middle)->leaf->key(), first) + 1;
  const auto upper = blocks_.try_emplace(Name<std::string>(first.substr(0, name_bytes))).first;
  upper->second = {block->second.shared_bytes, {middle, entries.end()}};
  entries.erase(middle, entries.end());
  fit_excerpts(block);
  fit_excerpts(upper);
}

// Follows a change of the block's range. Each key between two names begins with what these have in common.
void LeafDirectory::fit_excerpts(Blocks::iterator block) {
  const auto next = std::next(block);
  const std::size_t shared =
      next == blocks_.end() ? 0 : common_prefix_size(block->first.text, next->first.text);
  if (std::exchange(block->second.shared_bytes, shared) == shared) return;
  for (Entry& each : block->second.entries) each.excerpt = block->second.excerpt_of(each.leaf->key());
}

}  // namespace syncline::detail
