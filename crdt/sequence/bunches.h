// The bunches of one text or list: which dots belong to each, and where each one hangs.
//
// A character belongs to its actor's newest header before it. Each actor also has a bunch with the counter 0,
// which hangs on the start and is never stored. So every dot has a bunch, even if its header was erased.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "item_tree.h"
#include "pages.h"

namespace syncline::sequence {

// A place in a bunch. Each id has three, in this order: for left children, for itself, for right children.
using Slot = std::uint64_t;
constexpr Slot slot_of(Id id) { return 4 * id + 1; }
constexpr Slot slot_beside(Id id, Side side) {
  return side == Side::left ? slot_of(id) - 1 : slot_of(id) + 1;
}
constexpr Id id_at(Slot slot) { return slot / 4; }
// Returns the first id that stands behind the children in this slot.
constexpr Id id_behind(Slot slot) { return id_at(slot + 2); }
inline constexpr Slot start_slot = slot_beside(0, Side::right);

struct Bunch {
  Id header = 0;  // The start has 0.
  Id end = 1;     // The ids in [header, end) belong to the bunch.
  Slot parent = start_slot;

  bool has(Id id) const { return header <= id && id < end; }
  bool is_stored() const { return header % counter_end != 0; }
};

class SYNCLINE_EXPORT Bunches {
 public:
  // Returns the id of a dot: a number for its actor, from 1 on, above its counter. Returns nothing if four
  // million other actors came first.
  std::optional<Id> intern(const Dot& dot) {
    if (dot.counter >= counter_end) return std::nullopt;
    if (recent_ == 0 || writer_of(recent_).actor != dot.actor) recent_ = intern(dot.actor);
    return recent_ != 0 ? std::optional(recent_ + dot.counter) : std::nullopt;
  }
  // Like intern(), but returns nothing for a new actor.
  std::optional<Id> find(const Dot& dot) const;
  Dot dot_of(Id id) const { return id == 0 ? Dot() : Dot{writer_of(id).actor, id % counter_end}; }

  // Returns the bunch of an id. O(log bunches).
  Bunch of(Id id) const;
  // Returns the newest bunch of the id's actor.
  Bunch newest(Id id) const { return of(id | (counter_end - 1)); }
  // Returns the number of bunches. O(actors).
  std::size_t size() const;
  // Calls fn(const Bunch&) for all bunches, sorted by header.
  template <class Fn>
  void for_each(const Fn& fn) const {
    for (const Writer& writer : writers_)
      for (std::size_t place = 0; place < writer.links.size(); ++place) fn(bunch_at(writer, place));
  }

  // Adds a bunch. Its header must be above all others of its actor.
  void add(Id header, Slot parent) { writer_of(header).links.push_back({header, parent}); }
  // Notes that an item or a child is at this id.
  void note_used(Id id) {
    if (id != 0) writer_of(id).used = std::max(writer_of(id).used, id);
  }
  // Returns whether the actor's ids from this one on are unused. Then a header here moves nothing to its
  // bunch.
  bool is_unused(Id id) const { return id > writer_of(id).used; }
  // In each circle of parents, hangs the bunch with the smallest dot on the start.
  void break_circles();

  void shrink();
  std::size_t memory_bytes() const;

 private:
  struct Link {
    Id header;
    Slot parent;
  };
  struct Writer {
    ActorId actor;
    std::vector<Link> links;  // Sorted.
    Id used = 0;
  };

  Writer& writer_of(Id id) { return writers_[static_cast<std::size_t>(id >> counter_bits) - 1]; }
  const Writer& writer_of(Id id) const { return writers_[static_cast<std::size_t>(id >> counter_bits) - 1]; }
  Id intern(const ActorId& actor);
  std::size_t place_of(Id id) const;
  static Bunch bunch_at(const Writer& writer, std::size_t place) {
    const std::vector<Link>& links = writer.links;
    const Id end = place + 1 < links.size() ? links[place + 1].header : links.front().header + counter_end;
    return {links[place].header, end, links[place].parent};
  }

  std::vector<Writer> writers_;
  std::map<ActorId, Id> first_ids_;
  Id recent_ = 0;  // The first id of the actor that was interned last.
};

}  // namespace syncline::sequence
