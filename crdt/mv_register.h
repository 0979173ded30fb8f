// Registers that show all concurrent writes (MvRegister), or the greatest or least one (MaxRegister,
// MinRegister).
#pragma once

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "home.h"
#include "mv_logic.h"
#include "standalone.h"
#include "value_traits.h"

namespace syncline {

namespace detail {
template <class T>
std::vector<T> objects_of(std::vector<Value> values) {
  std::vector<T> objects;
  for (Value& value : values) {
    if (auto object = ValueTraits<T>::from_value(std::move(value))) objects.push_back(std::move(*object));
  }
  return objects;
}
}  // namespace detail

// Reads one of these registers. Values that aren't a T read as nothing.
template <class Home, class T, Type type>
class BasicMvView {
 public:
  explicit BasicMvView(Home&& home) : home_(std::move(home)) {}

  // Returns all values that no later write replaced, unique and in the order of their canonical bytes. There
  // are several only after concurrent writes. There is none if the register was never set or was cleared.
  typename Home::template Answer<std::vector<T>> values() const requires(type == Type::mv_register) {
    return detail::look_repeatable<T>(
        home_, [](auto& reader, Place place) { return detail::objects_of<T>(mv_get(reader, type, place)); });
  }
  // Returns the greatest or least value, or nothing if the register was never set or was cleared.
  typename Home::template Answer<std::optional<T>> value() const requires(type != Type::mv_register) {
    return detail::look_repeatable<T>(home_, [](auto& reader, Place place) -> std::optional<T> {
      auto all = detail::objects_of<T>(mv_get(reader, type, place));
      return all.empty() ? std::nullopt : std::optional<T>(std::move(all.front()));
    });
  }

 protected:
  Home home_;
};

// Writes one of these registers within a change. Operations cost O(log leaves).
template <LeafAccess A, class T, Type type>
class BasicMvWriter : public BasicMvView<WriteHome<A>, T, type> {
 public:
  using BasicMvView<WriteHome<A>, T, type>::BasicMvView;  // Takes a WriteHome<A>.

  // Writes a value, which replaces the present ones. Returns whether it did: a MaxRegister or MinRegister
  // ignores a value that isn't greater, or less.
  bool set(const T& value) {
    return mv_set(this->home_.access(), type, this->home_.place(), ValueTraits<T>::to_value(value));
  }
  // Removes all values. Concurrent writes survive. Returns false if there were none.
  bool clear() { return mv_clear(this->home_.access(), type, this->home_.place()); }
};

// The common part of MvRegister, MaxRegister and MinRegister.
template <class Derived, class T, Type register_type>
class BasicMvRegister : public Standalone<Derived> {
 public:
  static constexpr Type type = register_type;
  template <class Home>
  using View = BasicMvView<Home, T, type>;
  template <LeafAccess A>
  using Writer = BasicMvWriter<A, T, type>;

  // Writes a value, which replaces the present ones. A MaxRegister or MinRegister ignores a value that isn't
  // greater, or less. Then the delta is empty.
  Derived set(const ActorId& actor, const T& value) {
    return this->mutate(actor, 0,
                        [&](LeafEdit& edit) { mv_set(edit, type, {}, ValueTraits<T>::to_value(value)); });
  }
  // Removes all values. Concurrent writes survive. The delta is empty if there were none.
  Derived clear(const ActorId& actor) {
    return this->mutate(actor, 0, [](LeafEdit& edit) { mv_clear(edit, type, {}); });
  }

  static bool dot_is_valid(std::string_view element, const LiveDot& live) {
    if (!element.empty()) return false;
    if (type != Type::mv_register) return from_value_bytes<T>(live.payload.bytes).has_value();
    const std::vector<Value> values = mv_payload_values(live.payload.bytes);
    return !values.empty() && std::all_of(values.begin(), values.end(), [](const Value& value) {
      return ValueTraits<T>::from_value(value).has_value();
    });
  }
};

// A register that shows all concurrent writes, so that a person or program can decide.
//
//   Ada sets "red" while Bob sets "blue". Both then read {blue, red}. Carl sees both and
//   sets "purple", which replaces the two.
//
// Memory: one dot per concurrent write, until the next write.
template <class T>
class MvRegister : public BasicMvRegister<MvRegister<T>, T, Type::mv_register> {
 public:
  // Returns all values that no later write replaced, in the order of their canonical bytes.
  std::vector<T> values() const {
    return detail::objects_of<T>(mv_get(this->state(), Type::mv_register, {}));
  }
};

// The greatest value ever written. Integers and doubles are compared by their values, and text as bytes.
//
//   Ada sets 7 while Bob sets 9. Both then read 9. Bob's next set(8) changes nothing.
//
// Memory: one dot per concurrent write, until the next greater one.
template <class T>
class MaxRegister : public BasicMvRegister<MaxRegister<T>, T, Type::max_register> {
 public:
  std::optional<T> value() const {
    auto all = detail::objects_of<T>(mv_get(this->state(), Type::max_register, {}));
    return all.empty() ? std::nullopt : std::optional<T>(std::move(all.front()));
  }
};

// The least value ever written. Works like MaxRegister.
template <class T>
class MinRegister : public BasicMvRegister<MinRegister<T>, T, Type::min_register> {
 public:
  std::optional<T> value() const {
    auto all = detail::objects_of<T>(mv_get(this->state(), Type::min_register, {}));
    return all.empty() ? std::nullopt : std::optional<T>(std::move(all.front()));
  }
};

}  // namespace syncline
