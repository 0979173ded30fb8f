// A set in which removing wins: RwSet.
#pragma once

#include <vector>

#include "set_view.h"
#include "standalone.h"

namespace syncline {

// A set in which an element is gone if it is removed and added concurrently. Use it where one removal must be
// enough, such as for rights or subscriptions.
//
//   Ada and Bob both have {carl}. Ada erases carl while Bob inserts him again.
//   After both merged the set is empty. An insert by somebody who has seen the
//   erasure brings him back.
//
// Erasing leaves a marker at the element, which beats concurrent inserts. The next insert replaces the
// marker. A keyspace never collects markers by itself, because an unknown device may still bring an insert
// from before the erasure. If you know every copy, collect() removes them.
//
// A mutation costs O(log elements). Memory: one dot per element or marker, and one per concurrent mutation
// until the next.
template <class T>
class RwSet : public Standalone<RwSet<T>> {
 public:
  static constexpr Type type = Type::rw_set;
  template <class Home>
  using View = BasicSetView<Home, T, type>;
  template <LeafAccess A>
  using Writer = BasicSetWriter<A, T, type>;

  RwSet insert(const ActorId& actor, const T& element) {
    return this->mutate(actor, 0,
                        [&](LeafEdit& edit) { set_insert(edit, type, {}, to_value_bytes(element)); });
  }
  // Removes an element. Writes even if it isn't there, so that concurrent inserts don't survive.
  RwSet erase(const ActorId& actor, const T& element) {
    return this->mutate(actor, 0,
                        [&](LeafEdit& edit) { set_erase(edit, type, {}, to_value_bytes(element)); });
  }
  // Removes all elements, like erase(). O(elements and markers).
  RwSet clear(const ActorId& actor) {
    return this->mutate(actor, 0, [](LeafEdit& edit) { set_clear(edit, type, {}); });
  }
  // Removes this actor's markers that `stable` includes. `stable` must be what every copy is known to have,
  // as of a moment when this copy had everything that they had. The delta is empty if there is no such
  // marker.
  RwSet collect(const ActorId& actor, const Version& stable) {
    return this->mutate(actor, 0, [&](LeafEdit& edit) { rw_set_collect(edit, {}, stable); });
  }

  bool contains(const T& element) const {
    return set_contains(this->state(), type, {}, to_value_bytes(element));
  }
  // O(elements and markers).
  std::size_t size() const { return View<AloneHome>(this->home()).size(); }
  bool empty() const { return View<AloneHome>(this->home()).empty(); }
  // Returns the elements in the order of their canonical bytes.
  std::vector<T> elements() const { return View<AloneHome>(this->home()).elements(); }

  static bool dot_is_valid(std::string_view element, const LiveDot& live) {
    return live.payload.stamp == 0 && (live.payload.bytes.empty() || live.payload.bytes == removed_mark) &&
           from_value_bytes<T>(element).has_value();
  }
};

}  // namespace syncline
