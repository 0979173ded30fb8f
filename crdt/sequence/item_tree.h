// Characters and headers in reading order, in a B-tree whose nodes know how much text is below them.
//
// The tree finds a place by its position or by an id, in O(log items). It doesn't know why items stand where
// they do; order.h decides that.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "../error.h"
#include "../export.h"
#include "utf8.h"

namespace syncline::sequence {

// A dot as one number: see Bunches. Consecutive dots have consecutive ids.
using Id = std::uint64_t;

// Characters with consecutive ids, or a header if there are none.
struct [[gnu::packed]] Item {
  static constexpr std::size_t bytes_max = 1'024;

  Id id = 0;
  std::uint16_t characters = 0;
  std::uint16_t bytes = 0;

  bool is_header() const { return characters == 0; }
  // Adds characters from `next` on, if they continue this item and fit in. Returns whether they do.
  bool extend(Id next, const Length& added) {
    if (id + characters != next || is_header() || added.characters == 0 || bytes + added.utf8 > bytes_max)
      return false;
    characters = static_cast<std::uint16_t>(characters + added.characters);
    bytes = static_cast<std::uint16_t>(bytes + added.utf8);
    return true;
  }
};

class SYNCLINE_EXPORT ItemTree {
  struct Node;

 public:
  // The most UTF-8 that one call may insert.
  static constexpr std::size_t item_bytes_max = Item::bytes_max;

  // A place between characters or headers. Each change of the tree makes older cursors invalid.
  struct Cursor {
    Node* node = nullptr;
    std::size_t item = 0;     // The item behind the place, or the end of the node.
    std::size_t offset = 0;   // So many of the item's characters are before the place, never all.
    std::size_t item_at = 0;  // Where the item's bytes begin in the node.
  };
  // A character or header, and the place directly behind it. Id 0 stands for the start.
  struct Found {
    Id id = 0;
    Cursor behind;
  };

  class Builder;

  const Length& length() const { return root_->length; }

  // Finds the character before this position, which must exist.
  Found seek(std::size_t position) const;
  // Finds the greatest id that isn't above `id`. The first call takes O(items log items).
  Found floor(Id id) const;
  // Returns how many characters are before the place.
  std::size_t position_of(const Cursor& cursor) const;
  // Returns whether the place `a` is before `b`. Both must come from floor() or seek().
  static bool is_before(const Cursor& a, const Cursor& b);
  // Returns the length of the longest start of the text that has at most `count` of this unit.
  Length prefix(std::size_t Length::*unit, std::size_t count) const;
  // Returns the characters in [begin, end), which must exist.
  std::string text(std::size_t begin, std::size_t end) const;

  // Returns the rest of the item behind the place, without its size in bytes, or nothing at the end.
  static std::optional<Item> peek(Cursor cursor) { return next(cursor); }
  // Like peek(), and moves the cursor behind that item.
  static std::optional<Item> next(Cursor& cursor);
  // Returns the item behind the place, whole, and those that follow it in the same node.
  static std::span<const Item> rest_of_node(const Cursor& cursor) {
    return std::span(cursor.node->items).subspan(cursor.item);
  }

  // Inserts valid UTF-8, or a header if `text` is empty. Returns the place behind it.
  Cursor insert(Cursor cursor, Id id, std::string_view text);
  // Like insert() of an ASCII character, but only if it continues the item before the cursor and fits in.
  // Returns whether it does, and then moves the cursor behind it.
  bool extend(Cursor& cursor, Id id, char character);
  // Erases up to `count` characters from this position on, as long as they are in one item. Returns them.
  Item erase(std::size_t position, std::size_t count);

  // Estimates the memory in use. O(nodes).
  std::size_t memory_bytes() const;

 private:
  static constexpr std::size_t items_max = 48;
  static constexpr std::size_t node_bytes_max = 2 * item_bytes_max;

  // A node has either children, or items with their text.
  struct Node {
    Node* parent = nullptr;
    Length length;
    std::vector<std::unique_ptr<Node>> children;
    std::vector<Item> items;
    std::string text;
  };

  static Node* next_leaf(const Node* leaf);
  static Cursor behind(Node* node, std::size_t item, std::size_t characters, std::size_t item_at);
  Node* descend(std::size_t Length::*unit, std::size_t count, Length& before) const;
  void cut_item(Cursor& cursor);
  void add_item(const Cursor& cursor, Item item);
  Node* split(Node* node, std::size_t kept);
  void remove(Node* node);

  std::unique_ptr<Node> root_ = std::make_unique<Node>();
  mutable std::optional<std::map<Id, Node*>> nodes_;  // The node of each item. Built by floor().
  // Where the last seek() ended. People type at one place.
  struct Recent {
    Cursor item;  // Its node is null if an edit elsewhere has made this invalid.
    std::size_t before_node = 0;
    std::size_t before_item = 0;
  };
  mutable Recent recent_;
};

// Builds a tree from items in reading order, in O(items + bytes). Its nodes are full, without spare memory.
class SYNCLINE_EXPORT ItemTree::Builder {
 public:
  // Appends valid UTF-8 with this many characters, or a header if `text` is empty.
  void add(Id id, std::size_t characters, std::string_view text) {
    SYNCLINE_ASSERT(text.size() <= item_bytes_max);
    if (count_ == items_max || bytes_ + text.size() > node_bytes_max) end_leaf();
    if (count_ == 0 || !items_[count_ - 1].extend(id, {characters, text.size()}))
      items_[count_++] = {id, static_cast<std::uint16_t>(characters),
                          static_cast<std::uint16_t>(text.size())};
    copy_bytes(text_.data() + bytes_, text);
    bytes_ += text.size();
  }
  ItemTree finish() &&;

 private:
  void end_leaf();

  std::vector<std::unique_ptr<Node>> leaves_;
  // The next leaf has the first `count_` of these items, and the first `bytes_` of this text.
  std::array<Item, items_max> items_;
  std::array<char, node_bytes_max> text_{};
  std::size_t count_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace syncline::sequence
