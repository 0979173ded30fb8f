// Values and objects in an order that people choose: List.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "home.h"
#include "sequence/list_logic.h"
#include "standalone.h"

namespace syncline {

// Reads a list. The first call builds an index of all elements. Further calls take O(log size) for each
// element that they return.
template <class Home>
class BasicListView {
  template <class T>
  using Answer = typename Home::template Answer<T>;

 public:
  explicit BasicListView(Home&& home) : home_(std::move(home)) {}

  Answer<std::size_t> size() const {
    return look([](const sequence::Index& index) { return index.size(); });
  }
  // Returns at most `count` elements from position `first` on.
  Answer<std::vector<ListItem>> items(std::size_t first = 0, std::size_t count = std::string::npos) const {
    return detail::look_repeatable(
        home_, [&](auto& reader, Place place) { return sequence::list_items(reader, place, first, count); });
  }
  // Returns the values of all elements. An object has a null value.
  Answer<std::vector<Value>> values() const {
    return detail::look_repeatable(
        home_, [](auto& reader, Place place) { return sequence::list_values(reader, place); });
  }
  // Returns the position of the element with this ListItem::id, or nothing if it was erased.
  Answer<std::optional<std::size_t>> find(std::string_view id) const {
    const auto element = sequence::element_named(id);
    return look(
        [&](const sequence::Index& index) { return element ? index.position_of(*element) : std::nullopt; });
  }
  // Returns the object that is the element with this id: list.at<OrMap>(item.id).at<Text>("title").str().
  template <class T>
  typename T::template View<Home> at(std::string_view id) const {
    return typename T::template View<Home>(home_.below(Type::list, id));
  }

 protected:
  Home home_;

 private:
  template <class Fn>
  auto look(const Fn& fn) const {
    return detail::look_repeatable(home_, [&](auto& reader, Place place) {
      return sequence::with_index(reader, place, Type::list, fn);
    });
  }
};

// Writes a list within a change. A call fails the change with `invalid_argument` if it reaches beyond the
// end.
template <LeafAccess A>
class BasicListWriter : public BasicListView<WriteHome<A>> {
 public:
  using BasicListView<WriteHome<A>>::BasicListView;  // Takes a WriteHome<A>.

  // Insert a value, and return the new element's id.
  std::string insert(std::size_t position, const Value& value) {
    return sequence::list_insert(access(), place(), position, value);
  }
  std::string push_back(const Value& value) { return insert(this->size(), value); }
  // Inserts an empty object of type T, and returns its writer: list.insert<OrMap>(0).at<EwFlag>("done").
  template <class T>
  typename T::template Writer<A> insert(std::size_t position) {
    return writer<T>(sequence::list_insert(access(), place(), position, {}, T::type));
  }
  // Returns the writer of the object at this position. Fails the change with `wrong_type` unless it is a T.
  template <class T>
  typename T::template Writer<A> edit(std::size_t position) {
    return writer<T>(sequence::list_id(access(), place(), position, T::type));
  }

  // Replaces a value. Of concurrent values, the later one wins. Fails the change with `wrong_type` for an
  // object.
  void set(std::size_t position, const Value& value) {
    sequence::list_set(access(), place(), position, value);
  }
  // Moves an element, so that its position is `to` afterwards.
  void move(std::size_t from, std::size_t to) { sequence::list_move(access(), place(), from, to); }
  // Erases elements with everything in them. Can fail like erase() of an OrMap.
  void erase(std::size_t position, std::size_t count = 1) {
    sequence::list_erase(access(), place(), position, count);
  }

 private:
  A& access() const { return this->home_.access(); }
  Place place() const { return this->home_.place(); }
  template <class T>
  typename T::template Writer<A> writer(std::string_view id) const {
    return typename T::template Writer<A>(this->home_.below(Type::list, id));
  }
};

// A list of values and of objects of any type, such as maps, texts and other lists.
//
//   The list is [tea, milk, bread]. Ada moves bread to the front while Bob moves it to the middle.
//   After both merged, bread is in the list once, where the later move put it.
//
//   at the same time       result
//   move and set           both take effect
//   erase and set          the element is erased; so is an object that somebody edited
//   erase and move         a value stays at its new place; an object is erased
//
// Memory: about 15 bytes for each element besides its value, and a leaf for each value that set() replaced.
class List : public Standalone<List> {
 public:
  static constexpr Type type = Type::list;
  template <class Home>
  using View = BasicListView<Home>;
  template <LeafAccess A>
  using Writer = BasicListWriter<A>;

  // Calls `write` with a Writer<LeafEdit> and returns the delta of all that it wrote. `now` is the time of an
  // Hlc. On error nothing changed.
  template <class Fn>
  [[nodiscard]] Result<List> update(const ActorId& actor, std::uint64_t now, Fn&& write) {
    return write_with<Writer<LeafEdit>>(actor, now, write);
  }

  // A view is valid as long as the list.
  View<AloneHome> view() const& { return View<AloneHome>(home()); }
  View<AloneHome> view() const&& = delete;
  SYNCLINE_EXPORT std::vector<Value> values() const;
  std::size_t size() const { return view().size(); }
};

}  // namespace syncline
