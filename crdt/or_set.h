// A set in which adding wins: OrSet.
#pragma once

#include <string>
#include <vector>

#include "scratch_bytes.h"
#include "set_view.h"
#include "standalone.h"

namespace syncline {

// A set in which an element stays if it is removed and added concurrently.
//
//   Ada and Bob both have {milk}. Ada erases milk while Bob inserts it again.
//   Ada never saw Bob's insert, so after both merged the set is {milk}.
//
//   OrSet<std::string> ada, bob;
//   bob.merge(ada.insert(a, "milk"));
//   const auto gone = ada.erase(a, "milk");
//   const auto back = bob.insert(b, "milk");
//   ada.merge(back), bob.merge(gone);  // Both: {milk}.
//
// T is any type with ValueTraits. Elements are equal if their canonical bytes are. A mutation costs O(log
// elements), and contains() usually constant time. Memory: one dot per element, one per concurrent add until
// the next add, and two numbers per gap in what was seen. Removed elements need none.
template <class T>
class OrSet : public Standalone<OrSet<T>> {
 public:
  static constexpr Type type = Type::or_set;
  template <class Home>
  using View = BasicSetView<Home, T, type>;
  template <LeafAccess A>
  using Writer = BasicSetWriter<A, T, type>;

  // Adds an element. Send the delta even if the element was there, so that it survives a concurrent erase().
  OrSet insert(const ActorId& actor, const T& element) {
    const detail::ValueBytes<T> bytes(element);
    if (Value::is_out_of_range(bytes.view()))  // set_insert() says why it refuses this.
      return this->mutate(actor, 0, [&](LeafEdit& edit) { set_insert(edit, type, {}, bytes.view()); });
    return this->write_lone_row(actor, detail::AloneKey(type, bytes.view()).view(), PayloadView());
  }

  // Removes an element. A concurrent insert() survives. The delta is empty if the element wasn't there.
  OrSet erase(const ActorId& actor, const T& element) {
    return this->write_lone_row(actor, key_of(element).view(), std::nullopt);
  }

  // Removes all elements. Concurrent inserts survive. O(elements).
  OrSet clear(const ActorId& actor) {
    return this->mutate(actor, 0, [](LeafEdit& edit) { set_clear(edit, type, {}); });
  }

  bool contains(const T& element) const { return !this->state().dots_at(key_of(element).view()).empty(); }
  std::size_t size() const { return this->state().leaf_count(); }
  bool empty() const { return size() == 0; }

  // Returns the elements in the order of their canonical bytes.
  std::vector<T> elements() const {
    std::vector<T> all;
    all.reserve(size());
    set_for_each(this->state(), type, {}, [&all](std::string_view bytes) {
      if (auto element = from_value_bytes<T>(bytes)) all.push_back(std::move(*element));
      return true;
    });
    return all;
  }

  static bool dot_is_valid(std::string_view element, const LiveDot& live) {
    return live.payload == Payload{} && detail::are_value_bytes<T>(element);
  }

 private:
  static detail::AloneKey key_of(const T& element) { return {type, detail::ValueBytes<T>(element).view()}; }
};

}  // namespace syncline
