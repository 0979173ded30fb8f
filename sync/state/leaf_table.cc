#include "sync/state/leaf_table.h"

#include <algorithm>
#include <bit>
#include <cstdlib>
#include <cstring>
#include <limits>
#include <new>
#include <string>
#include <utility>

#include "crdt/bytes.h"
#include "crdt/error.h"
#include "sync/state/key_head.h"

namespace syncline {
namespace {

using Traits = std::char_traits<char>;

int compare_from(std::string_view a, std::string_view b, std::size_t from) {
  return a.substr(from).compare(b.substr(from));
}

// Returns how many of `heads` are below `head`. Has no branches, because the processor couldn't predict them.
std::size_t heads_below(const std::uint64_t* heads, std::size_t count, std::uint64_t head) {
  if (count == 0) return 0;
  const std::uint64_t* base = heads;
  while (count > 1) {
    const std::size_t half = count / 2;
    base += half & -static_cast<std::size_t>(base[half - 1] < head);
    count -= half;
  }
  return static_cast<std::size_t>(base - heads) + static_cast<std::size_t>(*base < head);
}

// How many bytes malloc takes for a block of `size` bytes. These are glibc's sizes; others differ little.
constexpr std::size_t malloc_overhead = 8;
constexpr std::size_t malloc_step = 16;
constexpr std::size_t malloc_bytes(std::size_t size) {
  return std::max<std::size_t>(32, (size + malloc_overhead + malloc_step - 1) / malloc_step * malloc_step);
}

// Fetches all cache lines that a search may read, at once instead of one after the other.
void prefetch_lines(const void* start, std::size_t bytes) {
  for (std::size_t at = 0; at < bytes; at += 64) __builtin_prefetch(static_cast<const char*>(start) + at);
}

}  // namespace

// --- Keys of one node ---

// Compares `key` with the node's prefix. Returns 0 if the key starts with it. Otherwise returns whether the
// key sorts before (-1) or after (1) all keys with that prefix.
int LeafTable::compare_prefix(const Node& node, std::string_view key, std::uint64_t key_head) {
  const std::size_t size = node.prefix_size;
  if (size == 0) return 0;
  const std::uint64_t mask = size >= 8 ? ~std::uint64_t{0} : ~(~std::uint64_t{0} >> (8 * size));
  const std::uint64_t head = key_head & mask;
  if (head != node.prefix_head) return head < node.prefix_head ? -1 : 1;
  if (size > 8 && key.size() > 8) {
    const char* prefix = size <= prefix_kept ? node.prefix : node.blocks[0]->bytes();
    const int order = std::memcmp(key.data() + 8, prefix + 8, std::min(size, key.size()) - 8);
    if (order != 0) return order < 0 ? -1 : 1;
  }
  return key.size() < size ? -1 : 0;
}

// Finds the first key of the node that isn't below `key`. `key` must start with the node's prefix.
LeafTable::Slot LeafTable::search(const Node& node, std::string_view key) {
  const std::uint64_t head = head_of(key, node.prefix_size);
  std::size_t low = heads_below(node.heads, node.count, head);
  if (low == node.count || node.heads[low] != head) return {low, false};
  std::size_t high = low + 1;
  while (high < node.count && node.heads[high] == head) ++high;
  while (low < high) {
    const std::size_t middle = low + (high - low) / 2;
    const int order = compare_from(node.blocks[middle]->key(), key, node.prefix_size);
    if (order == 0) return {middle, true};
    if (order < 0) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return {low, false};
}

// Like search(), but `key` may be any key.
LeafTable::Slot LeafTable::locate(const Node& node, std::string_view key) {
  const int order = compare_prefix(node, key, head_of(key, 0));
  if (order != 0) return {order < 0 ? 0 : node.count, false};
  return search(node, key);
}

// Like locate(), but first tries the index that the key had. Most writes in between went to other nodes.
LeafTable::Slot LeafTable::locate_again(const Node& node, std::string_view key, std::size_t index) {
  if (index > node.count || compare_prefix(node, key, head_of(key, 0)) != 0) return locate(node, key);
  const std::uint64_t head = head_of(key, node.prefix_size);
  if (index == node.count || head < node.heads[index]) {
    if (index == 0 || node.heads[index - 1] < head) return {index, false};
  } else if (head == node.heads[index] && node.blocks[index]->key() == key) {
    return {index, true};
  }
  return search(node, key);
}

std::size_t LeafTable::child_index(const Inner& node, std::string_view key, std::uint64_t key_head) {
  const int order = compare_prefix(node, key, key_head);
  if (order != 0) return order < 0 ? 0 : node.count;
  const Slot slot = search(node, key);
  return slot.index + (slot.found ? 1 : 0);
}

// Makes the first `size` bytes the node's prefix. All keys must share them.
void LeafTable::set_prefix(Node& node, std::size_t size) {
  node.prefix_size = static_cast<std::uint32_t>(size);
  if (node.count == 0) return;
  const std::string_view prefix = node.blocks[0]->key().substr(0, size);
  node.prefix_head = head_of(prefix, 0);
  prefix.copy(node.prefix, prefix_kept);
  for (std::size_t i = 0; i < node.count; ++i) node.heads[i] = head_of(node.blocks[i]->key(), size);
}

// Shortens the prefix to the part that `key` shares.
void LeafTable::shorten_prefix(Node& node, std::string_view key) {
  if (node.prefix_size == 0 || compare_prefix(node, key, head_of(key, 0)) == 0) return;
  const std::string_view prefix = node.blocks[0]->key().substr(0, node.prefix_size);
  set_prefix(node, common_prefix(prefix, key));
}

// Lengthens the prefix if the heads of all keys begin alike. That reads every key of the node from scattered
// memory, so it must gain at least half a head.
void LeafTable::extend_prefix(Node& node) {
  constexpr std::size_t gain_min = 4;
  if (node.count < 2 || (node.heads[0] ^ node.heads[node.count - 1]) >> (64 - 8 * gain_min) != 0) return;
  const std::size_t shared = common_prefix(node.blocks[0]->key(), node.blocks[node.count - 1]->key());
  if (shared >= node.prefix_size + gain_min) set_prefix(node, shared);
}

void LeafTable::insert_block(Node& node, std::size_t index, Block* block) {
  SYNCLINE_ASSERT(node.count < node_size && index <= node.count);
  if (node.count == 0) {
    node.prefix_size = 0;
  } else {
    shorten_prefix(node, block->key());
  }
  std::copy_backward(node.heads + index, node.heads + node.count, node.heads + node.count + 1);
  std::copy_backward(node.blocks + index, node.blocks + node.count, node.blocks + node.count + 1);
  node.heads[index] = head_of(block->key(), node.prefix_size);
  node.blocks[index] = block;
  ++node.count;
}

// Replaces a block. The new key may differ, but must keep its place in the order.
void LeafTable::replace_block(Node& node, std::size_t index, Block* block) {
  shorten_prefix(node, block->key());
  node.heads[index] = head_of(block->key(), node.prefix_size);
  node.blocks[index] = block;
}

void LeafTable::remove_blocks(Node& node, std::size_t index, std::size_t count) {
  std::copy(node.heads + index + count, node.heads + node.count, node.heads + index);
  std::copy(node.blocks + index + count, node.blocks + node.count, node.blocks + index);
  node.count -= static_cast<std::uint32_t>(count);
  if (node.count == 0) node.prefix_size = 0;
}

// --- Memory ---

inline LeafTable::Block* LeafTable::place_block(void* memory, std::size_t capacity, std::string_view key,
                                                std::string_view value) noexcept {
  auto* block =
      new (memory) Block{static_cast<std::uint32_t>(key.size()), static_cast<std::uint32_t>(value.size()),
                         static_cast<std::uint32_t>(capacity)};
  key.copy(block->bytes(), key.size());
  value.copy(block->bytes() + key.size(), value.size());
  return block;
}

// Creates a block whose value can grow by `slack` bytes, and by what malloc rounds up.
LeafTable::Block* LeafTable::make_block(std::string_view key, std::string_view value,
                                        std::size_t slack) noexcept {
  const std::size_t taken = malloc_bytes(sizeof(Block) + key.size() + value.size() + slack);
  const std::size_t capacity = taken - malloc_overhead;
  SYNCLINE_ASSERT(capacity <= std::numeric_limits<std::uint32_t>::max());
  void* memory = std::malloc(capacity);
  SYNCLINE_ASSERT(memory != nullptr);
  bytes_ += taken;
  return place_block(memory, capacity, key, value);
}

struct LeafTable::Slab {
  Slab* older = nullptr;
  std::size_t used = 0;
  char bytes[16 * 1024];
};

// Creates the first block of an entry.
LeafTable::Block* LeafTable::make_entry(std::string_view key, std::string_view value) noexcept {
  constexpr std::size_t packed_entries_min = 32, packed_bytes_max = 512;
  const std::size_t capacity = (sizeof(Block) + key.size() + value.size()) | (alignof(Block) - 1);
  if (entries_ == Entries::lasting || size_ < packed_entries_min || capacity > packed_bytes_max)
    return make_block(key, value, 0);
  if (slab_ == nullptr || slab_->used + capacity >= sizeof slab_->bytes) {
    auto* const slab = new (std::nothrow) Slab;
    SYNCLINE_ASSERT(slab != nullptr);
    slab->older = std::exchange(slab_, slab);
    bytes_ += sizeof(Slab);
  }
  void* const memory = slab_->bytes + std::exchange(slab_->used, slab_->used + capacity + 1);
  return place_block(memory, capacity, key, value);
}

void LeafTable::free_block(Block* block) noexcept {
  if (block->is_in_slab()) return;
  bytes_ -= malloc_bytes(block->capacity);
  std::free(block);
}

// Creates the shortest separator that is above `left` and not above `right`.
LeafTable::Block* LeafTable::make_separator(std::string_view left, std::string_view right) noexcept {
  return make_block(right.substr(0, common_prefix(left, right) + 1), {}, 0);
}

LeafTable::EntryNode* LeafTable::make_leaf() noexcept {
  bytes_ += malloc_bytes(sizeof(EntryNode));
  return new EntryNode;
}

LeafTable::Inner* LeafTable::make_inner() noexcept {
  bytes_ += malloc_bytes(sizeof(Inner));
  return new Inner;
}

void LeafTable::free_leaf(EntryNode* leaf) noexcept {
  bytes_ -= malloc_bytes(sizeof(EntryNode));
  ++freed_;
  delete leaf;
}

void LeafTable::free_inner(Inner* inner) noexcept {
  bytes_ -= malloc_bytes(sizeof(Inner));
  delete inner;
}

void LeafTable::free_tree(Node* node, std::size_t height) noexcept {
  for (std::size_t i = 0; i < node->count; ++i) free_block(node->blocks[i]);
  if (height == 0) {
    free_leaf(static_cast<EntryNode*>(node));
    return;
  }
  auto* inner = static_cast<Inner*>(node);
  for (std::size_t i = 0; i <= inner->count; ++i) free_tree(inner->children[i], height - 1);
  free_inner(inner);
}

void LeafTable::swap(LeafTable& other) noexcept {
  std::swap(root_, other.root_);
  std::swap(height_, other.height_);
  std::swap(size_, other.size_);
  std::swap(bytes_, other.bytes_);
  std::swap(hint_, other.hint_);
  std::swap(slab_, other.slab_);
  std::swap(entries_, other.entries_);
  // Invalidates the positions of both tables, because their content changed places.
  freed_ = other.freed_ = std::max(freed_, other.freed_) + 1;
  moves_ = other.moves_ = std::max(moves_, other.moves_) + 1;
}

LeafTable::LeafTable(LeafTable&& other) noexcept { swap(other); }

LeafTable& LeafTable::operator=(LeafTable&& other) noexcept {
  if (this != &other) {
    clear();
    swap(other);
  }
  return *this;
}

LeafTable::~LeafTable() { clear(); }

bool LeafTable::erase_at(const Position& position, std::string_view key) {
  EntryNode* leaf = position.leaf_;
  if (leaf == nullptr || position.freed_ != freed_ || position.bounds_ != leaf->bounds) return erase(key);
  const bool exact = position.moves_ == moves_;
  const Slot slot =
      exact ? Slot{position.index_, position.block_ != nullptr} : locate_again(*leaf, key, position.index_);
  if (!slot.found) return false;
  // If the leaf might get too empty, erase() must rebalance it with its neighbours, which needs the path.
  if (height_ > 0 && leaf->count <= node_size_min) return erase(key);
  take_out(*leaf, slot.index);
  return true;
}

void LeafTable::take_out(EntryNode& leaf, std::size_t index) {
  Block* block = leaf.blocks[index];
  remove_blocks(leaf, index, 1);
  free_block(block);
  --size_;
  ++moves_;
  hint_ = {};
}

void LeafTable::clear() {
  if (root_ != nullptr) free_tree(root_, height_);
  for (; slab_ != nullptr; bytes_ -= sizeof(Slab)) delete std::exchange(slab_, slab_->older);
  root_ = nullptr;
  height_ = 0;
  size_ = 0;
  ++moves_;
  hint_ = {};
}

// --- Reading ---

LeafTable::EntryNode* LeafTable::descend(std::string_view key) const {
  const std::uint64_t key_head = head_of(key, 0);
  Node* node = root_;
  for (std::size_t level = height_; level > 0; --level) {
    const auto* inner = static_cast<const Inner*>(node);
    node = inner->children[child_index(*inner, key, key_head)];
    prefetch_lines(node, offsetof(Node, blocks));
  }
  return static_cast<EntryNode*>(node);
}

// Like the above, but also records the path.
LeafTable::EntryNode* LeafTable::descend(std::string_view key, Path& path) const {
  const std::uint64_t key_head = head_of(key, 0);
  Node* node = root_;
  for (std::size_t level = 0; level < height_; ++level) {
    auto* inner = static_cast<Inner*>(node);
    const std::size_t index = child_index(*inner, key, key_head);
    path.nodes[level] = inner;
    path.indexes[level] = index;
    if (index > 0) path.lower = inner->blocks[index - 1];
    if (index < inner->count) path.upper = inner->blocks[index];
    node = inner->children[index];
    prefetch_lines(node, offsetof(Node, blocks));
  }
  return static_cast<EntryNode*>(node);
}

[[gnu::flatten]] std::optional<std::string_view> LeafTable::find(std::string_view key) const {
  if (root_ == nullptr) return std::nullopt;
  const EntryNode* leaf = descend(key);
  // A shorter key can't match. For a key with another prefix, search() returns any place, and the comparison
  // below fails.
  if (key.size() < leaf->prefix_size) return std::nullopt;
  const Slot slot = search(*leaf, key);
  if (!slot.found || leaf->blocks[slot.index]->key() != key) return std::nullopt;
  return leaf->blocks[slot.index]->value();
}

std::span<char> LeafTable::find_to_change(std::string_view key) {
  const Position position = find_position(key);
  if (position.block_ == nullptr) return {};
  Block* const block = position.leaf_->blocks[position.index_];
  return {block->bytes() + block->key_size, block->value_size};
}

LeafTable::Cursor::Cursor(const EntryNode* leaf, std::size_t index) {
  if (leaf != nullptr && index == leaf->count) {
    leaf = leaf->next;
    index = 0;
  }
  enter(leaf, index);
  if (leaf_ == nullptr) return;
  const std::size_t end = std::min<std::size_t>(leaf_->count, index_ + ahead);
  for (std::size_t i = index_; i < end; ++i) fetch(*leaf_, i);
}

void LeafTable::Cursor::enter(const EntryNode* leaf, std::size_t index) {
  leaf_ = leaf;
  index_ = index;
  if (leaf_ == nullptr || leaf_->next == nullptr) return;
  __builtin_prefetch(leaf_->next);
  __builtin_prefetch(leaf_->next->blocks);
}

LeafTable::Cursor LeafTable::lower_bound(std::string_view key) const {
  if (size_ == 0) return {};
  const EntryNode* leaf = descend(key);
  return Cursor(leaf, locate(*leaf, key).index);
}

std::string_view LeafTable::step_back(std::string_view end, std::size_t count) const {
  if (size_ == 0) return {};
  Path path;
  const Node* node = descend(end, path);
  std::size_t index = locate(*node, end).index;
  while (index < count) {
    count -= index;
    // Nodes have no link to the previous one, so this goes up the path, one child to the left, and down.
    std::size_t level = height_;
    while (level > 0 && path.indexes[level - 1] == 0) --level;
    if (level == 0) return {};
    Node* child = path.nodes[level - 1]->children[--path.indexes[level - 1]];
    for (; level < height_; ++level) {
      path.nodes[level] = static_cast<Inner*>(child);
      path.indexes[level] = child->count;
      child = path.nodes[level]->children[child->count];
    }
    node = child;
    index = node->count;
  }
  return node->blocks[index - count]->key();
}

LeafTable::Cursor LeafTable::begin() const { return lower_bound({}); }

void LeafTable::find_position(std::string_view key, Position& position) const {
  if (root_ == nullptr) {
    position = {};
    return;
  }
  position.freed_ = freed_;
  position.moves_ = moves_;
  if (overwritten_.leaf != nullptr && overwritten_.moves == moves_ &&
      equal_bytes(overwritten_.leaf->blocks[overwritten_.index]->key(), key))
    return position.point_to(overwritten_.leaf, {overwritten_.index, true});
  EntryNode* const leaf = descend(key);
  position.point_to(leaf, locate(*leaf, key));
}

inline void LeafTable::Position::point_to(EntryNode* leaf, Slot slot) {
  leaf_ = leaf;
  bounds_ = leaf->bounds;
  index_ = slot.index;
  block_ = slot.found ? leaf->blocks[slot.index] : nullptr;
}

// --- Writing ---

bool LeafTable::put(std::string_view key, std::string_view value) {
  if (root_ == nullptr) root_ = make_leaf();
  if (hint_.in_run) {
    EntryNode* leaf = hint_.leaf;
    if (leaf->blocks[leaf->count - 1]->key() < key) {
      if (hint_.upper == nullptr || key < hint_.upper->key())
        return write(leaf, nullptr, {leaf->count, false}, key, value);
    } else if (hint_.lower == nullptr || key >= hint_.lower->key()) {
      return write(leaf, nullptr, locate(*leaf, key), key, value);
    }
  }
  Path path;
  EntryNode* leaf = descend(key, path);
  hint_ = {leaf, path.lower, path.upper, leaf == hint_.leaf};
  return write(leaf, &path, locate(*leaf, key), key, value);
}

void LeafTable::Position::prefetch() const {
  if (leaf_ == nullptr) return;
  constexpr std::size_t moved_typical = node_size / 4;  // An insert or an erase moves the entries behind it.
  const std::size_t bytes = std::min(node_size - index_, moved_typical) * sizeof(std::uint64_t);
  __builtin_prefetch(leaf_);
  __builtin_prefetch(block_);
  prefetch_lines(leaf_->heads + index_, bytes);
  prefetch_lines(leaf_->blocks + index_, bytes);
}

bool LeafTable::put_at(const Position& position, std::string_view key, std::string_view value) {
  EntryNode* leaf = position.leaf_;
  if (leaf == nullptr || position.freed_ != freed_ || position.bounds_ != leaf->bounds)
    return put(key, value);
  const bool exact = position.moves_ == moves_;
  const Slot slot =
      exact ? Slot{position.index_, position.block_ != nullptr} : locate_again(*leaf, key, position.index_);
  if (exact && slot.found) {
    overwritten_ = {leaf, slot.index, moves_};
    overwrite(*leaf, slot.index, value);
    return false;
  }
  return write(leaf, nullptr, slot, key, value);
}

// Adds or overwrites an entry at `slot`. Splitting a full leaf needs the path to it, so it is searched if
// `path` is null.
bool LeafTable::write(EntryNode* leaf, const Path* path, Slot slot, std::string_view key,
                      std::string_view value) {
  if (slot.found) {
    overwrite(*leaf, slot.index, value);
    return false;
  }
  ++moves_;
  Block* block = make_entry(key, value);
  if (leaf->count == node_size) {
    Path found;
    if (path == nullptr) {
      descend(key, found);
      path = &found;
    }
    leaf = split_leaf(leaf, *path, key);
    slot = locate(*leaf, key);
  }
  insert_block(*leaf, slot.index, block);
  ++size_;
  return true;
}

[[gnu::always_inline]] inline void LeafTable::overwrite(EntryNode& leaf, std::size_t index,
                                                        std::string_view value) {
  Block* block = leaf.blocks[index];
  const std::size_t need = sizeof(Block) + block->key_size + value.size();
  // A value that shrank may waste this much of its block, or as much as it uses.
  constexpr std::size_t idle_max = 64;
  if (need <= block->capacity && block->capacity <= 2 * need + idle_max) {
    Traits::move(block->bytes() + block->key_size, value.data(), value.size());
    block->value_size = static_cast<std::uint32_t>(value.size());
    return;
  }
  // A value that grew once is likely to grow again.
  leaf.blocks[index] = make_block(block->key(), value, need > block->capacity ? value.size() / 8 : 0);
  free_block(block);
}

bool LeafTable::erase(std::string_view key) {
  if (root_ == nullptr) return false;
  Path path;
  EntryNode* leaf = descend(key, path);
  const Slot slot = locate(*leaf, key);
  if (!slot.found) return false;
  take_out(*leaf, slot.index);
  if (height_ == 0 || leaf->count >= node_size_min) return true;
  rebalance_leaf(*path.nodes[height_ - 1], path.indexes[height_ - 1]);
  for (std::size_t depth = height_ - 1; depth > 0 && path.nodes[depth]->count < node_size_min; --depth)
    rebalance_inner(*path.nodes[depth - 1], path.indexes[depth - 1]);
  if (root_->count == 0) {
    auto* top = static_cast<Inner*>(root_);
    root_ = top->children[0];
    --height_;
    free_inner(top);
  }
  return true;
}

}  // namespace syncline
