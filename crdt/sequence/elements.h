// The elements of a list, and which of their dots readers see.
//
// An element has a random id, and a dot for its *position*. A move removes the positions that it saw, and
// writes a new one with a greater stamp, unless theirs is far ahead (crdt/stamp_limit.h). After concurrent
// moves there are several, and the greatest (stamp, dot) counts. A position carries the element's value, so a
// move outlives a concurrent deletion.
//
// A move can't carry an object, such as a map. So an object also has a dot for its *presence*, which only a
// deletion removes. Without it, the element is hidden.
//
// A purge replaces a position that carries an overwritten value. The new one must not outlive a deletion, so
// it is *tied* to the register with the present value: it counts only while that register has a write.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "../run.h"
#include "parts.h"

namespace syncline::sequence {

using ElementId = std::uint64_t;

// Mixes a number into a hash, by the last step of Steele, Lea and Flood's SplitMix.
std::uint64_t stir(std::uint64_t hash, std::uint64_t number);

// Convert between an id and ListItem::id.
SYNCLINE_EXPORT std::string element_name(ElementId id);
SYNCLINE_EXPORT std::optional<ElementId> element_named(std::string_view name);

// Returns the list and the element if the leaf is the register of an element. O(1).
SYNCLINE_EXPORT std::optional<std::pair<std::string_view, ElementId>> element_of_register(
    std::string_view leaf);

// A dot of a list that isn't a header.
struct SYNCLINE_EXPORT ElementDot {
  enum class Kind : char { value = 'v', object = 'o', presence = 'p' };

  Dot dot;
  Kind kind = Kind::value;
  ElementId id = 0;
  std::uint64_t stamp = 0;  // 0 until the element moves.
  std::string content;      // The canonical bytes of the value, or the type of the object.
  bool is_tied = false;

  static constexpr std::uint64_t tied_stamp = 1;  // Of the payload, which has none otherwise.

  // Returns the position of a new element. Copies of a store make equal dots, so the time and the content go
  // into the id, too.
  static ElementDot make(const Dot& next, std::uint64_t hlc, Kind kind, std::string content);
  // Returns nothing for a payload that no writer makes.
  static std::optional<ElementDot> from(const DotRun& dot);
  std::string to_payload() const;
  // Returns nothing unless this is the position of an object.
  std::optional<Type> object_type() const {
    return kind == Kind::object ? std::optional(Type{static_cast<std::uint8_t>(content[0])}) : std::nullopt;
  }
  // Returns the element of a position, with the value that the position carries.
  ListItem to_item() const;
};

// The dots of a list, side by side in arrays. None moves until it is removed.
//
// While dots only arrive in ascending order, as when a list is loaded, bisection finds them. The first other
// change builds a hash table.
class SYNCLINE_EXPORT ElementArray {
 public:
  // The dot must not be here.
  void add(ElementDot dot);
  // The dot must be here.
  void remove(const Dot& dot);

  // Returns null if the dot isn't here.
  const ElementDot* find(const Dot& dot) const;
  // Like find(), but tries `next` first, and sets it for the following dot. Start it at 0.
  const ElementDot* find(const Dot& dot, std::size_t& next) const;
  std::vector<const ElementDot*> sorted() const;
  std::size_t size() const { return used_ - free_.size(); }
  std::size_t memory_bytes() const;

 private:
  using Slot = std::uint32_t;
  static constexpr Slot no_slot = UINT32_MAX;

  Slot slot_of(const Dot& dot) const;
  std::size_t home_of(const Dot& dot) const;
  std::size_t bucket_of(const Dot& dot) const;
  std::vector<Slot> slots() const;
  void build_table();

  std::vector<std::vector<ElementDot>> chunks_;
  Slot used_ = 0;  // The slots from here on were never used.
  std::vector<Slot> free_;
  std::vector<Slot> table_;  // Empty, or at most half full. A taken bucket sends a dot to the next one.
  std::uint64_t salt_ = 0;
};

class SYNCLINE_EXPORT Elements {
 public:
  void add(ElementDot dot);
  void remove(const Dot& dot);

  // Returns the dot, which must be here.
  const ElementDot& at(const Dot& dot) const;
  const ElementArray& dots() const { return dots_; }
  // Returns all dots of an element. The pointers live until these dots are removed.
  std::vector<const ElementDot*> dots_of(ElementId id) const;
  // Returns the position where readers see the element, or null. O(log dots).
  const ElementDot* shown(ElementId id) const;
  // Returns the positions of all elements that readers see, sorted by dot. O(dots).
  std::vector<const ElementDot*> all_shown() const;
  // Estimates the memory in use. O(1).
  std::size_t memory_bytes() const;

 private:
  // Sorts the dots of an element: first its presences, last the position that counts.
  struct Rank {
    ElementId id = 0;
    bool is_position = false;
    std::uint64_t stamp = 0;
    Dot dot{};

    friend auto operator<=>(const Rank&, const Rank&) = default;
  };
  static Rank rank_of(const ElementDot& dot) {
    return {dot.id, dot.kind != ElementDot::Kind::presence, dot.stamp, dot.dot};
  }
  const std::set<Rank>& ranks() const;

  ElementArray dots_;
  // The ranks of all dots, or none. They are built on first use, because reading and inserting need none.
  mutable std::set<Rank> ranks_;
  std::size_t content_bytes_ = 0;
};

}  // namespace syncline::sequence
