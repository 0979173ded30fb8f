// Writes a store's unsent work on texts and lists again under a fresh actor (sync/own/own_work.h).
//
// The order of a text depends on its dots, so giving them other names could change it. Instead, the fresh
// actor inserts the same content at the same positions.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/leaf_map.h"

namespace syncline::sequence {

class SYNCLINE_EXPORT MovedSequences {
 public:
  // A run of new dots, or a counter without a live dot if `payload` is empty.
  struct Write {
    std::string leaf;
    Payload payload;
    std::uint64_t count = 1;
  };

  // Says what became of a character, or of a dot of an element.
  struct Link {
    std::string_view object;
    Dot was;
    Dot is;  // Its new dot. If it was left out, the dot behind which it stood, or none for the start.
    bool is_left_out = false;
  };

  // Puts a moving dot directly behind another one, and behind those that earlier calls have put there. Call
  // it before see().
  void place(const Dot& dot, const Dot& behind) { placed_.try_emplace(dot, placed_.size(), behind); }
  // Takes a live dot of a page. Pass all dots of each text and list that has dots to move.
  void see(std::string_view leaf, const LiveDotView& live, bool moves);
  // Takes a dot that isn't written again, but on which the places of moving dots may depend. Borrows `leaf`.
  void leave_out(std::string_view leaf, const LiveDotView& live);
  // Returns the dots of `fresh`, in the order of their counters, from `first` on. Call it once.
  std::vector<Write> writes(const ActorId& fresh, std::uint64_t first = 1);
  // Returns links that borrow from this object. Those of left-out dots are in reading order. Call it once,
  // after writes().
  std::vector<Link> links();

 private:
  bool moves(const Dot& dot) const { return !staying_.context().contains(dot); }
  void move_text(LeafEdit& edit, const Index& now);
  void move_list(LeafEdit& edit, const Index& now);

  LeafMap now_;
  LeafMap staying_;
  std::set<std::string> objects_;
  std::map<Dot, std::pair<std::uint64_t, Dot>> placed_;  // The number of the call, and its `behind`.
  std::map<std::string_view, std::set<Dot>> left_out_;   // By object, and without headers.
  std::set<std::string> tied_;                           // The payloads of tied positions.
  std::vector<Link> links_;
};

}  // namespace syncline::sequence
