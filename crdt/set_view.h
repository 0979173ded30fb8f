// Reads and writes sets of all kinds in keyspaces and maps.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "home.h"
#include "set_logic.h"
#include "value_traits.h"

namespace syncline {

// Reads a set. Skips elements that aren't a T: other programs may have put them there.
template <class Home, class T, Type type>
class BasicSetView {
 public:
  explicit BasicSetView(Home&& home) : home_(std::move(home)) {}

  typename Home::template Answer<bool> contains(const T& element) const {  // O(log leaves).
    return detail::look_repeatable<T>(home_, [&element](auto& reader, Place place) {
      return set_contains(reader, type, place, to_value_bytes(element));
    });
  }
  typename Home::template Answer<std::size_t> size() const {  // O(size).
    return detail::look_repeatable<T>(home_, [](auto& reader, Place place) {
      std::size_t size = 0;
      set_for_each(reader, type, place, [&size](std::string_view bytes) {
        if (std::same_as<T, Value> ? Value::are_canonical(bytes) : from_value_bytes<T>(bytes).has_value())
          ++size;
        return true;
      });
      return size;
    });
  }
  typename Home::template Answer<bool> empty() const {  // O(log leaves + elements that aren't a T).
    return detail::look_repeatable<T>(home_, [](auto& reader, Place place) {
      bool empty = true;
      set_for_each(reader, type, place, [&empty](std::string_view bytes) {
        empty = !from_value_bytes<T>(bytes).has_value();
        return empty;
      });
      return empty;
    });
  }
  // Returns the elements in the order of their canonical bytes.
  typename Home::template Answer<std::vector<T>> elements() const {
    return detail::look_repeatable<T>(home_, [](auto& reader, Place place) {
      std::vector<T> all;
      set_for_each(reader, type, place, [&all](std::string_view bytes) {
        if (auto element = from_value_bytes<T>(bytes)) all.push_back(std::move(*element));
        return true;
      });
      return all;
    });
  }

 protected:
  Home home_;
};

// Writes a set within a change. Operations cost O(log leaves).
template <LeafAccess A, class T, Type type>
class BasicSetWriter : public BasicSetView<WriteHome<A>, T, type> {
 public:
  using BasicSetView<WriteHome<A>, T, type>::BasicSetView;  // Takes a WriteHome<A>.

  // Adds an element. An OrSet and an RwSet write even if it is there. In an OrSet it thus survives a
  // concurrent erase().
  void insert(const T& element) {
    set_insert(this->home_.access(), type, this->home_.place(), to_value_bytes(element));
  }
  // Removes an element. Returns false if it was absent. A concurrent insert() survives in an OrSet, but not
  // in an RwSet.
  bool erase(const T& element) requires(type != Type::g_set) {
    return set_erase(this->home_.access(), type, this->home_.place(), to_value_bytes(element));
  }
  // Removes all elements, each like erase(). Returns false if there were none. O(size).
  bool clear() requires(type != Type::g_set) {
    return set_clear(this->home_.access(), type, this->home_.place());
  }
  // Removes markers of erased elements like rw_set_collect(). Returns for how many elements.
  std::size_t collect(const Version& stable) requires(type == Type::rw_set) {
    return rw_set_collect(this->home_.access(), this->home_.place(), stable);
  }
};

}  // namespace syncline
