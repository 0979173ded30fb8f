// The order of a text as a function of its live dots, kept up to date while dots come and go.
//
// A bunch is read in the order of its counters. For each character come its left children, the character, and
// its right children; siblings are sorted by the dots of their headers. A deleted character keeps its place,
// because its header stays. This is the order of Weidner and Kleppmann, "The Art of the Fugue" (2023), except
// that continued typing stands behind what others inserted there meanwhile.
//
// Calls take O(log items) unless they say otherwise. A list uses one character for each element.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base_copies.h"
#include "bunches.h"

namespace syncline::sequence {

class SYNCLINE_EXPORT Order {
 public:
  class Builder;
  // Takes the position of characters that were just added or removed, and their dots.
  using Report = std::function<void(std::size_t at, const DotRun& characters)>;

  const ItemTree& tree() const { return tree_; }
  // The order has no twins. Their anchors find the original.
  const BaseCopies& copies() const { return copies_; }
  std::size_t size() const { return tree_.length().characters; }
  // Returns the dot of the character at this position, which must exist.
  Dot dot_at(std::size_t position) const { return bunches_.dot_of(tree_.seek(position + 1).id); }
  // Returns the dot of an id in tree().
  Dot dot_of(Id id) const { return bunches_.dot_of(id); }
  // Returns the anchor for a position from 0 to size().
  Anchor anchor(std::size_t position, Side side) const;
  // Returns the anchor's position, or nothing if its character and its header are both missing.
  std::optional<std::size_t> find(const Anchor& anchor) const;
  // Returns whether `a` stands before `b`, even if both are at one position. No edit changes the answer.
  bool precedes(const Anchor& a, const Anchor& b) const;
  // Returns where a character stands or stood, if its header is here.
  std::optional<std::size_t> place_of(const Dot& character) const;

  // ---- what this replica writes ----
  // Returns whether insert() can take `count` dots from `next` on.
  bool has_room(const Dot& next, std::size_t count) {
    return bunches_.intern({next.actor, next.counter + count}).has_value();
  }
  // Inserts valid UTF-8 at a position from 0 to size(), under the dots from `next` on. If the text needs a
  // header, the header takes the first dot and is returned.
  std::optional<Header> insert(std::size_t position, const Dot& next, std::string_view text);
  // Like insert(), but only if the text is one byte that continues the last insert(). Returns whether it is.
  bool type_on(std::size_t position, const Dot& next, std::string_view text) {
    if (text.size() != 1 || position != typing_.position || is_outdated_ ||
        bunches_.intern({next.actor, next.counter + 1}) != typing_.next + 1 ||
        !tree_.extend(typing_.cursor, typing_.next, text.front()))
      return false;
    bunches_.note_used(typing_.next++);
    ++typing_.position;
    return true;
  }
  // Makes the next type_on() return false.
  void stop_typing() { typing_.next = 0; }
  // Erases the character at this position, and perhaps further ones, at most `count`. Returns their dots.
  DotRun erase(std::size_t position, std::size_t count);
  // Returns whether the order must be built again, because a peer had named a dot before insert() made it.
  bool is_outdated() const { return is_outdated_; }

  // ---- what others wrote; after `false`, build the order again ----
  // Adds headers, each actor's in ascending order. Add them before their characters.
  [[nodiscard]] bool add(std::span<const Header> headers);
  // Add or remove characters of one page.
  [[nodiscard]] bool add(DotRun characters, const Report& report);
  [[nodiscard]] bool remove(const DotRun& characters, const Report& report);

  std::size_t memory_bytes() const;
  // Like memory_bytes(), but rougher. O(actors).
  std::size_t rough_bytes() const;
  // Returns how many headers insert() has stepped over, to test its cost.
  std::uint64_t headers_passed() const { return headers_passed_; }

 private:
  using Cursor = ItemTree::Cursor;
  // A bunch where it hangs. Siblings have equal slots.
  struct Child {
    Slot slot = 0;
    ActorId actor{};
    Id header = 0;

    friend auto operator<=>(const Child&, const Child&) = default;
  };
  // How to insert.
  struct Plan {
    std::optional<Slot> parent;  // Set if the text needs a header.
    Cursor cursor;
  };
  // Where the last insert() ended. If the writer goes on there, no plan is needed.
  struct Typing {
    Id next = 0;  // 0 after any other change.
    std::size_t position = 0;
    Cursor cursor;
  };

  Plan plan(std::size_t position, Id next) const;
  Plan plan_by_search(std::size_t position, Id next) const;
  bool is_live(const Anchor& anchor) const;
  bool deleted_precedes(Id a, Id b) const;
  std::optional<Header> begin_typing(std::size_t position, const Dot& next);
  bool continues(std::optional<Item> item, const Bunch& bunch, Slot from) const;
  Child child_of(const Bunch& bunch) const {
    return {bunch.parent, bunches_.dot_of(bunch.header).actor, bunch.header};
  }
  Child new_child(Slot slot, Id header) const { return child_of({header, header + 1, slot}); }
  // Like locate(), but these look only at the headers from `gap` to the next character. So a writer needs
  // neither `children_` nor a search by id.
  Cursor behind_right_siblings(Cursor gap, const Child& child) const;
  Cursor behind_left_siblings(Cursor gap, const Child& child) const;
  const std::set<Child>& children() const;
  Cursor locate(Child child) const;
  bool has(Id id) const { return tree_.floor(id).id == id; }
  Cursor insert_header(const Bunch& bunch, const Cursor& cursor);
  bool insert_with_parents(Bunch bunch, std::size_t missing_max);

  Bunches bunches_;
  ItemTree tree_;
  mutable std::optional<std::set<Child>> children_;  // All headers in the tree. Built on first use.
  Typing typing_;
  bool is_outdated_ = false;
  mutable std::uint64_t headers_passed_ = 0;
  BaseCopies copies_;
};

// Builds an order from all live dots at once, in O(bytes + runs + bunches) if there is one writer.
class SYNCLINE_EXPORT Order::Builder {
 public:
  // Each actor's headers must ascend, and so must its characters.
  void add(const Header& header);
  void add(const DotRun& characters);
  // Adds the headers and the characters in a run of a text's page.
  void add_parts(const DotRun& run);
  // Adds all of a text that has these copies, if any.
  void add_text(std::string_view object, const PageScan& scan, BaseCopies copies);
  Order finish() &&;

 private:
  // Characters with consecutive dots, and their place in `text_`.
  struct Piece {
    Id id;
    std::size_t at;
    std::uint32_t count;
    std::uint32_t bytes;
  };
  class Walk;

  void add_piece(Id id, std::size_t at, const DotRun& characters);

  Order order_;
  std::vector<Piece> pieces_;
  std::string text_;
};

// Returns the slot of a header's parent, or nothing if Bunches::intern() fails.
inline std::optional<Slot> intern_parent(Bunches& bunches, const Header& header) {
  if (header.parent.counter == 0) return start_slot;
  const auto parent = bunches.intern(header.parent);
  return parent ? std::optional(slot_beside(*parent, header.side)) : std::nullopt;
}

}  // namespace syncline::sequence
