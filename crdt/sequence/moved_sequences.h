// Writes a store's unsent work on texts and lists again under a fresh actor (sync/own/own_work.h).
//
// The order of a text depends on its dots, so giving them other names could change it. Instead, the fresh
// actor inserts the same content at the same positions.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "../leaf_map.h"

namespace syncline::sequence {

class SYNCLINE_EXPORT MovedSequences {
 public:
  // A run of new dots, or a counter without a live dot if `payload` is empty.
  struct Write {
    std::string leaf;
    Payload payload;
    std::uint64_t count = 1;
  };

  // Takes a live dot of a page. Pass all dots of each text and list that has dots to move.
  void see(std::string_view leaf, const LiveDotView& live, bool moves);
  // Returns the dots of `fresh`, in the order of their counters, from 1 on.
  std::vector<Write> writes(const ActorId& fresh) &&;

 private:
  bool moves(const Dot& dot) const { return !staying_.context().contains(dot); }
  void move_text(LeafEdit& edit, const Index& now) const;
  void move_list(LeafEdit& edit, const Index& now) const;

  LeafMap now_;
  LeafMap staying_;
  std::set<std::string> objects_;
};

}  // namespace syncline::sequence
