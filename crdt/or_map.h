// Maps of named objects, which may be maps themselves: OrMap and GMap.
#pragma once

#include <string_view>
#include <utility>
#include <vector>

#include "home.h"
#include "key_logic.h"
#include "reading.h"
#include "standalone.h"

namespace syncline {

// Reads a map.
template <class Home, Type type>
class BasicMapView {
 public:
  explicit BasicMapView(Home&& home) : home_(std::move(home)) {}

  // Returns the object of type T under a name, whether it exists or not: map.at<PnCounter>("likes").total(),
  // or map.at<OrMap>("address").at<...>(...).
  template <class T>
  typename T::template View<Home> at(std::string_view name) const {
    return typename T::template View<Home>(home_.below(type, name));
  }
  // Returns whether any object exists under the name.
  typename Home::template Answer<bool> contains(std::string_view name) const {
    return detail::look_repeatable(home_, [name](auto& reader, Place place) {
      bool found = false;
      for_each_child(reader, place, type, name, [&](std::string_view child, Type) {
        found = child == name;
        return false;
      });
      return found;
    });
  }
  // Returns the names and types of all objects in the map, sorted by both. One name may have objects of
  // several types, which are independent. O(children * log leaves).
  typename Home::template Answer<std::vector<std::pair<std::string, Type>>> children() const {
    return detail::look_repeatable(home_, [](auto& reader, Place place) {
      std::vector<std::pair<std::string, Type>> all;
      for_each_child(reader, place, type, {}, [&all](std::string_view name, Type child) {
        all.emplace_back(name, child);
        return true;
      });
      return all;
    });
  }

 protected:
  Home home_;
};

// Writes a map within a change.
template <LeafAccess A, Type type>
class BasicMapWriter : public BasicMapView<WriteHome<A>, type> {
 public:
  using BasicMapView<WriteHome<A>, type>::BasicMapView;  // Takes a WriteHome<A>.

  // Returns the object of type T under a name, to read and write it. Writing creates it and the maps around
  // it. Maps nest at most 32 deep: below that the change fails with `too_large`.
  template <class T>
  typename T::template Writer<A> at(std::string_view name) const {
    return typename T::template Writer<A>(this->home_.below(type, name));
  }
  // Removes everything under a name, of every type and at every depth. Only concurrent writes survive.
  // Returns whether there was anything. O(leaves under the name).
  //
  // Fails the change with `wrong_type` if there is a bounded counter, and with `unknown_type` if there is a
  // leaf that only newer code knows.
  bool erase(std::string_view name) requires(type == Type::or_map) {
    const WriteHome<A> child = this->home_.below(type, name);
    return erase_place(child.access(), child.place());
  }
};

// Objects of any type by name, maps among them.
//
//   Ada and Bob both create {address: {city: ...}}. It is one address, because a child is
//   identified by its path. Ada erases the address while Bob adds a street. The street stays;
//   the city, which Ada saw, goes. Counters keep exactly what Ada hadn't seen.
//
// An OrMap can erase names; a GMap can't. An empty map doesn't exist, so there is nothing to create or to
// clean up. Names are bytes. A mutation costs as much as it would for the object alone, plus the length of
// the path. Memory: the leaves of the objects in the map. Erased objects need none, except that counters keep
// what a reset leaves behind.
template <Type map_type>
requires(is_map(map_type)) class NestedMap : public Standalone<NestedMap<map_type>> {
 public:
  static constexpr Type type = map_type;
  template <class Home>
  using View = BasicMapView<Home, type>;
  template <LeafAccess A>
  using Writer = BasicMapWriter<A, type>;

  // Calls `write` with a Writer<LeafEdit> and returns the delta of all that it wrote. `now` is the time of an
  // Hlc. If an operation fails, returns the first error; nothing changed then.
  template <class Fn>
  [[nodiscard]] Result<NestedMap> update(const ActorId& actor, std::uint64_t now, Fn&& write) {
    return this->template write_with<BasicMapWriter<LeafEdit, map_type>>(actor, now, write);
  }

  // A view is valid as long as the map.
  template <class T>
  typename T::template View<AloneHome> at(std::string_view name) const& {
    return View<AloneHome>(this->home()).template at<T>(name);
  }
  template <class T>
  void at(std::string_view name) const&& = delete;  // Give the map a name first.
  bool contains(std::string_view name) const { return View<AloneHome>(this->home()).contains(name); }
  std::vector<std::pair<std::string, Type>> children() const {
    return View<AloneHome>(this->home()).children();
  }
};

using OrMap = NestedMap<Type::or_map>;
using GMap = NestedMap<Type::g_map>;

}  // namespace syncline
