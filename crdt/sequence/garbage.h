// Finds what a text or list keeps although readers no longer depend on it.
//
// A peer that hasn't seen the deletions may still hang text on an empty bunch, or move an erased element. So
// garbage goes in two steps. A replica notes what it finds, with its version. Later it has everything that
// members wrote before they had this version. Then it removes what is still garbage.
#pragma once

#include <string>
#include <vector>

#include "crdt/sequence/list_logic.h"

namespace syncline::sequence {

struct SYNCLINE_EXPORT Garbage {
  // Reads all leaves of the object.
  static Garbage find(std::string_view object, const PageScan& scan);

  bool empty() const { return dots.empty() && elements.empty(); }
  // Keeps only what `earlier` has, too, and what doesn't hold the rest in place.
  void keep_common(const Garbage& earlier);

  // Headers of bunches without characters, marks and such children, and positions of erased objects. Each
  // comes with the header on which its place depends.
  std::map<Dot, Dot> dots;
  std::set<std::string> elements;  // Ids of erased elements that got a concurrent write.
};

// Removes garbage that is due. The change must not use the object's index. Returns how many dots and
// elements.
template <LeafAccess A>
std::size_t remove_garbage(A& access, std::string_view object, const Garbage& garbage) {
  for (const auto& [dot, above] : garbage.dots)
    access.remove(access.open(page_key(access.key_buffer(), object, LeafKind::content, dot)), dot, 1);
  std::size_t removed = garbage.dots.size();
  const Place list = place_of(object);
  for (const std::string& id : garbage.elements) {
    Erasure erasure;
    access.scan(
        child_path(list, Type::list, id),
        [&](std::string_view leaf, std::span<const LiveDotView> live) { return erasure.see(leaf, live); });
    if (!erasure.refused() && erasure.write(access)) ++removed;
    if (access.remove(access.open(value_leaf(list, id)))) ++removed;
  }
  return removed;
}

}  // namespace syncline::sequence
