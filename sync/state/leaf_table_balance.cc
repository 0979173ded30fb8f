// Keeps the tree of a leaf table balanced: splits full nodes, and merges small ones.
#include <algorithm>
#include <utility>

#include "crdt/error.h"
#include "sync/state/key_head.h"
#include "sync/state/leaf_table.h"

namespace syncline {

// Moves blocks between two neighbouring nodes.
void LeafTable::move_blocks(Node& from, std::size_t index, std::size_t count, Node& to,
                            std::size_t to_index) {
  if (count == 0) return;
  SYNCLINE_ASSERT(to.count + count <= node_size);
  if (to.count == 0) {
    to.prefix_size = from.prefix_size;
    to.prefix_head = from.prefix_head;
    std::copy(from.prefix, from.prefix + prefix_kept, to.prefix);
  } else {
    shorten_prefix(to, from.blocks[index]->key());
    shorten_prefix(to, from.blocks[index + count - 1]->key());
  }
  std::copy_backward(to.heads + to_index, to.heads + to.count, to.heads + to.count + count);
  std::copy_backward(to.blocks + to_index, to.blocks + to.count, to.blocks + to.count + count);
  std::copy(from.blocks + index, from.blocks + index + count, to.blocks + to_index);
  if (to.prefix_size == from.prefix_size) {
    std::copy(from.heads + index, from.heads + index + count, to.heads + to_index);
  } else {
    for (std::size_t i = to_index; i < to_index + count; ++i)
      to.heads[i] = head_of(to.blocks[i]->key(), to.prefix_size);
  }
  to.count += static_cast<std::uint32_t>(count);
  remove_blocks(from, index, count);
}

// Moves children at the end or start of one node to its neighbour. The separators must have been moved
// before, so `count` of both nodes is already the new one.
void LeafTable::move_children(Inner& from, std::size_t index, std::size_t count, Inner& to,
                              std::size_t to_index) {
  const std::size_t to_old = to.count + 1 - count;
  const std::size_t from_old = from.count + 1 + count;
  std::copy_backward(to.children + to_index, to.children + to_old, to.children + to_old + count);
  std::copy(from.children + index, from.children + index + count, to.children + to_index);
  std::copy(from.children + index + count, from.children + from_old, from.children + index);
}

// Splits a full leaf. Returns the half to which `key` belongs.
LeafTable::EntryNode* LeafTable::split_leaf(EntryNode* leaf, const Path& path, std::string_view key) {
  // If the key comes after all others, the old leaf stays full and the new one is empty. So ascending keys
  // produce full nodes.
  const bool append = leaf->next == nullptr && leaf->blocks[leaf->count - 1]->key() < key;
  constexpr std::size_t middle = node_size / 2;
  EntryNode* right = make_leaf();
  Block* separator = append ? make_separator(leaf->blocks[leaf->count - 1]->key(), key)
                            : make_separator(leaf->blocks[middle - 1]->key(), leaf->blocks[middle]->key());
  if (!append) move_blocks(*leaf, middle, node_size - middle, *right, 0);
  right->next = leaf->next;
  leaf->next = right;
  ++leaf->bounds;
  extend_prefix(*leaf);
  extend_prefix(*right);
  hint_ = {};
  EntryNode* chosen = key < separator->key() ? leaf : right;
  insert_child(path, height_, separator, right, append);
  return chosen;
}

// Adds a child that starts at `separator` to the inner node at `depth` on the path. Splits full nodes up to
// the root.
void LeafTable::insert_child(const Path& path, std::size_t depth, Block* separator, Node* right,
                             bool append) {
  for (; depth > 0; --depth) {
    Inner& inner = *path.nodes[depth - 1];
    const std::size_t index = path.indexes[depth - 1];
    if (inner.count < node_size) {
      add_child(inner, index, separator, right);
      extend_prefix(inner);
      return;
    }
    const std::size_t middle = append ? node_size - 1 : node_size / 2;
    Inner* sibling = make_inner();
    std::copy(inner.children + middle + 1, inner.children + node_size + 1, sibling->children);
    move_blocks(inner, middle + 1, node_size - middle - 1, *sibling, 0);
    Block* promoted = inner.blocks[middle];
    remove_blocks(inner, middle, 1);
    if (index <= middle) {
      add_child(inner, index, separator, right);
    } else {
      add_child(*sibling, index - middle - 1, separator, right);
    }
    extend_prefix(inner);
    extend_prefix(*sibling);
    separator = promoted;
    right = sibling;
  }
  SYNCLINE_ASSERT(height_ < height_max);
  Inner* top = make_inner();
  top->children[0] = root_;
  add_child(*top, 0, separator, right);
  root_ = top;
  ++height_;
}

void LeafTable::add_child(Inner& inner, std::size_t index, Block* separator, Node* right) {
  std::copy_backward(inner.children + index + 1, inner.children + inner.count + 1,
                     inner.children + inner.count + 2);
  inner.children[index + 1] = right;
  insert_block(inner, index, separator);
}

// Removes a separator and the child to its right. Returns the separator, which the caller frees.
LeafTable::Block* LeafTable::remove_child(Inner& parent, std::size_t index) {
  std::copy(parent.children + index + 2, parent.children + parent.count + 1, parent.children + index + 1);
  Block* separator = parent.blocks[index];
  remove_blocks(parent, index, 1);
  return separator;
}

// Merges the leaf with a neighbour if that leaves room to grow. Otherwise shares the entries evenly.
void LeafTable::rebalance_leaf(Inner& parent, std::size_t index) {
  const std::size_t at = index < parent.count ? index : index - 1;
  auto& left = *static_cast<EntryNode*>(parent.children[at]);
  auto& right = *static_cast<EntryNode*>(parent.children[at + 1]);
  const std::size_t total = left.count + right.count;
  ++left.bounds;
  ++right.bounds;
  if (total <= node_size * 3 / 4) {
    move_blocks(right, 0, right.count, left, left.count);
    left.next = right.next;
    free_block(remove_child(parent, at));
    free_leaf(&right);
    extend_prefix(left);
    return;
  }
  const std::size_t half = total / 2;
  if (left.count > half) {
    move_blocks(left, half, left.count - half, right, 0);
  } else {
    move_blocks(right, 0, half - left.count, left, left.count);
  }
  Block* separator = parent.blocks[at];
  replace_block(parent, at, make_separator(left.blocks[left.count - 1]->key(), right.blocks[0]->key()));
  free_block(separator);
  extend_prefix(left);
  extend_prefix(right);
}

// Like rebalance_leaf(), but for inner nodes. The separator between them moves down, and another one moves
// up.
void LeafTable::rebalance_inner(Inner& parent, std::size_t index) {
  const std::size_t at = index < parent.count ? index : index - 1;
  auto& left = *static_cast<Inner*>(parent.children[at]);
  auto& right = *static_cast<Inner*>(parent.children[at + 1]);
  const std::size_t total = left.count + right.count + 1;
  if (total <= node_size * 3 / 4) {
    std::copy(right.children, right.children + right.count + 1, left.children + left.count + 1);
    insert_block(left, left.count, remove_child(parent, at));
    move_blocks(right, 0, right.count, left, left.count);
    free_inner(&right);
    extend_prefix(left);
    return;
  }
  const std::size_t half = total / 2;
  Block* promoted;
  if (left.count > half) {
    const std::size_t moved = left.count - half;
    insert_block(right, 0, parent.blocks[at]);
    move_blocks(left, half + 1, moved - 1, right, 0);
    promoted = left.blocks[half];
    remove_blocks(left, half, 1);
    move_children(left, half + 1, moved, right, 0);
  } else {
    const std::size_t moved = half - left.count;
    insert_block(left, left.count, parent.blocks[at]);
    promoted = right.blocks[moved - 1];
    move_blocks(right, 0, moved - 1, left, left.count);
    remove_blocks(right, 0, 1);
    move_children(right, 0, moved, left, left.count + 1 - moved);
  }
  replace_block(parent, at, promoted);
  extend_prefix(left);
  extend_prefix(right);
}

}  // namespace syncline
