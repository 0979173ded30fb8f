// An ordered map from leaf keys to values, in memory. The memory store keeps its leaves in it, and the engine
// keeps leaves in it that aren't on disk yet.
//
// It is a B+tree (Bayer and Unterauer, "Prefix B-trees", 1977). Each node stores the prefix that its keys
// share, and beside each entry a "head": the next eight bytes of its key (Graefe's "poor man's normalised
// keys", "B-tree indexes and CPU caches", 2001). Heads lie side by side, so a search compares them and rarely
// reads an entry.
//
// Not locked: one thread may write, or any number may read. Keys and values are bytes, ordered as unsigned
// numbers. A key and its value together stay below 4 GiB.
//
// Memory: one block per entry (12 bytes plus key and value, rounded up as malloc does), and 16 bytes in a
// node. Nodes are 69% full after random insertions, and full after ascending ones.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace syncline {

class LeafTable {
  struct Block;
  struct EntryNode;
  struct Slot;

 public:
  // Walks the entries in key order. Any write to the table invalidates the cursor and the views that it
  // returned.
  class Cursor {
   public:
    // Points to no entry.
    Cursor() = default;

    // Returns whether the cursor is at an entry. The functions below need that.
    bool valid() const { return leaf_ != nullptr; }
    std::string_view key() const;
    std::string_view value() const;
    // Moves to the next entry, or past the last. O(1).
    void next();

   private:
    friend class LeafTable;
    // Entries are scattered in memory, so this many are fetched ahead of their use.
    static constexpr std::size_t ahead = 8;

    Cursor(const EntryNode* leaf, std::size_t index);
    void enter(const EntryNode* leaf, std::size_t index);
    static void fetch(const EntryNode& leaf, std::size_t index);

    const EntryNode* leaf_ = nullptr;
    std::size_t index_ = 0;
  };

  // Remembers where a key is or belongs, so that put_at() and erase_at() needn't search for it. After other
  // writes they search again. So a position may get slow, but never invalid.
  class Position {
   public:
    Position() = default;
    // Begins to fetch the memory that a write here will need. Harmless if the position is outdated.
    void prefetch() const;
    // Returns the value, or an empty view if the key is absent. Valid until the next write.
    std::string_view value() const { return block_ != nullptr ? block_->value() : std::string_view(); }

   private:
    friend class LeafTable;
    void point_to(EntryNode* leaf, Slot slot);

    EntryNode* leaf_ = nullptr;
    const Block* block_ = nullptr;
    std::uint64_t freed_ = 0;
    std::uint64_t bounds_ = 0;
    std::uint64_t moves_ = 0;
    std::size_t index_ = 0;
  };

  // How long the entries live. A large table of `brief` ones packs them into slabs, which is faster than
  // malloc, but frees that memory only in clear().
  enum class Entries : std::uint8_t { lasting, brief };

  LeafTable() = default;
  explicit LeafTable(Entries entries) : entries_(entries) {}
  // Moving leaves an empty table that can be used. Cursors and views stay valid and belong to the new table.
  LeafTable(LeafTable&& other) noexcept;
  LeafTable& operator=(LeafTable&& other) noexcept;
  LeafTable(const LeafTable&) = delete;
  LeafTable& operator=(const LeafTable&) = delete;
  ~LeafTable();

  // Returns the value under `key`, or nothing. The view lives until the next write. O(log n).
  std::optional<std::string_view> find(std::string_view key) const;
  // Like find(), for a caller that changes bytes in place. Returns an empty span if the key is absent.
  std::span<char> find_to_change(std::string_view key);

  // Adds or overwrites an entry. Returns true if the key is new. Both views may point into the table. O(log
  // n), or O(1) in a run of ascending keys with nothing between them.
  bool put(std::string_view key, std::string_view value);

  // Removes an entry. Returns false if there is none. The view may point into the table. O(log n).
  bool erase(std::string_view key);

  // Do the work of find(), put() and erase() in two steps. Pass the key that the position was found for, in
  // this table. Writes in between do no harm. The view from value() lives until the next write.
  void find_position(std::string_view key, Position& position) const;
  Position find_position(std::string_view key) const {
    Position position;
    find_position(key, position);
    return position;
  }
  std::optional<std::string_view> value(const Position& position) const;
  bool put_at(const Position& position, std::string_view key, std::string_view value);
  bool erase_at(const Position& position, std::string_view key);

  // The keys before and behind a position. One is empty if the table ends there.
  struct Neighbours {
    std::string_view before;
    std::string_view behind;
  };
  // Returns nothing if finding them would need a search, as at the edge of a node or after a write. O(1).
  std::optional<Neighbours> neighbours(const Position& position) const;

  // Return a cursor at the first entry whose key isn't below `key`, or at the first entry of all. O(log n).
  Cursor lower_bound(std::string_view key) const;
  Cursor begin() const;
  // Returns the key that lies `count` entries below `end`, or an empty key. `count` is at least 1. O(log n)
  // for each node on the way.
  std::string_view step_back(std::string_view end, std::size_t count) const;

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  // Removes everything and frees the memory. O(n).
  void clear();

  // Estimates the memory of entries and nodes, including malloc's overhead. O(1).
  std::size_t memory_bytes() const { return bytes_; }

 private:
  friend struct LeafTableInspector;  // For tests: checks the nodes.

  // Entries per node, chosen by measurement: with 64, finding takes a tenth longer; with 32, scanning is
  // slower, too. A node that is less than a quarter full takes entries from its neighbour or is merged with
  // it. So all nodes but the last of each level are a quarter full, and the tree never gets higher than
  // `height_max`.
  static constexpr std::size_t node_size = 128;
  static constexpr std::size_t node_size_min = node_size / 4;
  static constexpr std::size_t height_max = 16;
  static constexpr std::size_t prefix_kept = 32;

  // One entry, or a separator, whose value is empty. The key and the value follow it in memory.
  struct Block {
    std::uint32_t key_size;
    std::uint32_t value_size;
    std::uint32_t capacity;  // Of the whole block, including this header. Odd if the block is in a slab.

    bool is_in_slab() const { return capacity % 2 != 0; }
    char* bytes() { return reinterpret_cast<char*>(this + 1); }
    const char* bytes() const { return reinterpret_cast<const char*>(this + 1); }
    std::string_view key() const { return {bytes(), key_size}; }
    std::string_view value() const { return {bytes() + key_size, value_size}; }
  };

  // The sorted keys of a leaf (its entries) or of an inner node (its separators).
  struct Node {
    std::uint32_t count = 0;
    // Length of the prefix. The keys may share more: extend_prefix() lengthens it only where that pays.
    std::uint32_t prefix_size = 0;
    std::uint64_t prefix_head = 0;  // The prefix's first eight bytes, from head_of().
    EntryNode* next = nullptr;      // In a leaf: the next leaf.
    std::uint64_t bounds = 0;       // In a leaf: how often its key range changed.
    char prefix[prefix_kept];       // The start of the prefix. If it is longer, read it from blocks[0].
    // For each key, the eight bytes after the prefix as a big-endian number, padded with zeros. Heads are in
    // the order of the keys, but different keys may have equal heads.
    std::uint64_t heads[node_size];
    Block* blocks[node_size];
  };
  struct EntryNode : Node {};
  // children[i] holds the keys k with blocks[i - 1] <= k < blocks[i].
  struct Inner : Node {
    Node* children[node_size + 1];
  };

  // The path from the root to a leaf. `lower` and `upper` are the separators on both sides of the leaf, null
  // at the ends of the table.
  struct Path {
    Inner* nodes[height_max];
    std::size_t indexes[height_max];
    const Block* lower = nullptr;
    const Block* upper = nullptr;
  };
  struct Slot {
    std::size_t index;
    std::size_t
        found;  // 0 or 1. With a bool, g++ returns the slot through memory, which stalls the processor.
  };

  static int compare_prefix(const Node& node, std::string_view key, std::uint64_t key_head);
  static Slot search(const Node& node, std::string_view key);
  static Slot locate(const Node& node, std::string_view key);
  static Slot locate_again(const Node& node, std::string_view key, std::size_t index);
  static std::size_t child_index(const Inner& node, std::string_view key, std::uint64_t key_head);
  static void set_prefix(Node& node, std::size_t size);
  static void shorten_prefix(Node& node, std::string_view key);
  static void extend_prefix(Node& node);
  static void insert_block(Node& node, std::size_t index, Block* block);
  static void replace_block(Node& node, std::size_t index, Block* block);
  static void remove_blocks(Node& node, std::size_t index, std::size_t count);
  static void move_blocks(Node& from, std::size_t index, std::size_t count, Node& to, std::size_t to_index);
  static void move_children(Inner& from, std::size_t index, std::size_t count, Inner& to,
                            std::size_t to_index);

  static Block* place_block(void* memory, std::size_t capacity, std::string_view key,
                            std::string_view value) noexcept;
  Block* make_separator(std::string_view left, std::string_view right) noexcept;
  Block* make_block(std::string_view key, std::string_view value, std::size_t slack) noexcept;
  Block* make_entry(std::string_view key, std::string_view value) noexcept;
  void free_block(Block* block) noexcept;
  EntryNode* make_leaf() noexcept;
  Inner* make_inner() noexcept;
  void free_leaf(EntryNode* leaf) noexcept;
  void free_inner(Inner* inner) noexcept;
  void free_tree(Node* node, std::size_t height) noexcept;
  void swap(LeafTable& other) noexcept;

  EntryNode* descend(std::string_view key) const;
  EntryNode* descend(std::string_view key, Path& path) const;
  bool write(EntryNode* leaf, const Path* path, Slot slot, std::string_view key, std::string_view value);
  void take_out(EntryNode& leaf, std::size_t index);
  void overwrite(EntryNode& leaf, std::size_t index, std::string_view value);
  EntryNode* split_leaf(EntryNode* leaf, const Path& path, std::string_view key);
  void insert_child(const Path& path, std::size_t level, Block* separator, Node* right, bool append);
  static void add_child(Inner& inner, std::size_t index, Block* separator, Node* right);
  static Block* remove_child(Inner& parent, std::size_t index);
  void rebalance_leaf(Inner& parent, std::size_t index);
  void rebalance_inner(Inner& parent, std::size_t index);

  Node* root_ = nullptr;    // Null until the first put().
  std::size_t height_ = 0;  // Levels of inner nodes above the leaves.
  std::size_t size_ = 0;
  std::size_t bytes_ = 0;
  std::uint64_t freed_ = 0;  // How often a leaf was freed. Older positions are void.
  // How often an entry was added or removed. Older positions still name the right leaf, but not the place in
  // it.
  std::uint64_t moves_ = 0;

  // The leaf of the last put() and its bounds. It is used only after two puts in a row went to one leaf, so
  // that random puts don't pay for it.
  struct Hint {
    EntryNode* leaf = nullptr;
    const Block* lower = nullptr;
    const Block* upper = nullptr;
    bool in_run = false;
  };
  Hint hint_;
  // The entry that put_at() overwrote last. The next small change often goes there, too.
  struct Overwritten {
    EntryNode* leaf = nullptr;
    std::size_t index = 0;
    std::uint64_t moves = 0;
  };
  Overwritten overwritten_;

  struct Slab;
  Slab* slab_ = nullptr;  // The newest one.
  Entries entries_ = Entries::lasting;
};

inline std::string_view LeafTable::Cursor::key() const { return leaf_->blocks[index_]->key(); }
inline std::string_view LeafTable::Cursor::value() const { return leaf_->blocks[index_]->value(); }

inline std::optional<std::string_view> LeafTable::value(const Position& position) const {
  if (position.block_ == nullptr) return std::nullopt;
  return position.block_->value();
}

inline std::optional<LeafTable::Neighbours> LeafTable::neighbours(const Position& position) const {
  if (position.leaf_ == nullptr || position.moves_ != moves_ || position.index_ == 0) return std::nullopt;
  const EntryNode& leaf = *position.leaf_;
  const std::string_view before = leaf.blocks[position.index_ - 1]->key();
  const std::size_t next = position.index_ + (position.block_ != nullptr ? 1 : 0);
  if (next < leaf.count) return Neighbours{before, leaf.blocks[next]->key()};
  if (leaf.next != nullptr) return std::nullopt;
  return Neighbours{before, {}};
}

inline void LeafTable::Cursor::fetch(const EntryNode& leaf, std::size_t index) {
  const char* const block = reinterpret_cast<const char*>(leaf.blocks[index]);
  __builtin_prefetch(block);
  __builtin_prefetch(block + 64);  // Most entries span two cache lines.
}

inline void LeafTable::Cursor::next() {
  ++index_;
  const std::size_t soon = index_ + ahead;
  if (soon < leaf_->count) return fetch(*leaf_, soon);
  // enter() has fetched the next leaf and its first places.
  if (leaf_->next != nullptr && soon - leaf_->count < leaf_->next->count)
    fetch(*leaf_->next, soon - leaf_->count);
  if (index_ == leaf_->count) enter(leaf_->next, 0);
}

}  // namespace syncline
