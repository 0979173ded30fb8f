// Last writer wins: LwwRegister and LwwMap.
//
// Timestamps only order writes. Wrong clocks may let the wrong write win, but replicas still converge. Pass
// the time of an Hlc. Among concurrent writes, readers see the greatest by (timestamp, actor, counter).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "home.h"
#include "lww_logic.h"
#include "scratch_bytes.h"
#include "standalone.h"
#include "value_traits.h"

namespace syncline {

namespace detail {
template <class T>
std::optional<T> object_of(std::optional<Value> value) {
  return value ? ValueTraits<T>::from_value(std::move(*value)) : std::nullopt;
}

// The time of a write outside a change, as stamp_limit() asks for it.
struct AloneClock {
  std::uint64_t hlc() const { return now; }
  std::uint64_t now;
};
}  // namespace detail

// Reads a register. A value that isn't a T reads as nothing.
template <class Home, class T>
class BasicRegisterView {
 public:
  explicit BasicRegisterView(Home&& home) : home_(std::move(home)) {}

  // Returns the value, or nothing if it was never set or was cleared. O(log leaves).
  typename Home::template Answer<std::optional<T>> value() const {
    return detail::look_repeatable<T>(
        home_, [](auto& reader, Place place) { return detail::object_of<T>(register_get(reader, place)); });
  }

 protected:
  Home home_;
};

// Writes a register within a change. It works like one field of a BasicFieldsWriter.
template <LeafAccess A, class T>
class BasicRegisterWriter : public BasicRegisterView<WriteHome<A>, T> {
 public:
  using BasicRegisterView<WriteHome<A>, T>::BasicRegisterView;  // Takes a WriteHome<A>.

  void set(const T& value) {
    register_set(this->home_.access(), this->home_.place(), ValueTraits<T>::to_value(value));
  }
  bool set_at(std::uint64_t timestamp, const T& value) {
    return register_set(this->home_.access(), this->home_.place(), ValueTraits<T>::to_value(value),
                        timestamp);
  }
  // Removes the value. A concurrent set() survives. Returns false if there was none.
  bool clear() { return register_clear(this->home_.access(), this->home_.place()); }
};

// Reads a map of fields. Skips fields whose value isn't a T.
template <class Home, class T>
class BasicFieldsView {
 public:
  explicit BasicFieldsView(Home&& home) : home_(std::move(home)) {}

  // Returns the field's value, or nothing if there is no such field. O(log leaves).
  typename Home::template Answer<std::optional<T>> find(std::string_view field) const {
    return detail::look_repeatable<T>(home_, [field](auto& reader, Place place) {
      if constexpr (std::same_as<T, Value>) {
        return map_get(reader, place, field);
      } else {
        return detail::object_of<T>(map_get(reader, place, field));
      }
    });
  }
  typename Home::template Answer<std::size_t> size() const {  // O(size).
    return detail::look_repeatable<T>(home_, [](auto& reader, Place place) {
      if constexpr (std::same_as<T, Value>) return map_size(reader, place);
      std::size_t size = 0;
      map_for_each(reader, place, {}, [&size](std::string_view, const Value& value) {
        if (ValueTraits<T>::from_value(value)) ++size;
        return true;
      });
      return size;
    });
  }
  typename Home::template Answer<bool> empty() const {  // O(log leaves + fields that aren't a T).
    return detail::look_repeatable<T>(home_, [](auto& reader, Place place) {
      bool empty = true;
      map_for_each(reader, place, {}, [&empty](std::string_view, const Value& value) {
        empty = !ValueTraits<T>::from_value(value).has_value();
        return empty;
      });
      return empty;
    });
  }
  // Calls visit(std::string_view field, const T& value) for each field, in byte order, until it returns
  // false. Starts at the field `from`. In an update, and in a map that is used alone, `visit` may write. The
  // loop then goes on with the fields that lie ahead by then.
  template <class Visit>
  typename Home::template Answer<void> for_each(std::string_view from, Visit&& visit) const {
    return home_.look([&](auto& reader, Place place) {
      map_for_each(reader, place, from, [&visit](std::string_view field, const Value& value) -> bool {
        const std::optional<T> object = ValueTraits<T>::from_value(value);
        return !object || visit(field, *object);
      });
    });
  }

 protected:
  Home home_;
};

// Writes a map of fields. Each is a last-writer-wins register. Operations cost O(log leaves).
template <LeafAccess A, class T>
class BasicFieldsWriter : public BasicFieldsView<WriteHome<A>, T> {
 public:
  using BasicFieldsView<WriteHome<A>, T>::BasicFieldsView;  // Takes a WriteHome<A>.

  // Writes a field. This write beats all that this replica has. Among concurrent writes, the greatest by
  // (timestamp, actor, counter) wins.
  void set(std::string_view field, const T& value) {
    map_set(this->home_.access(), this->home_.place(), field, ValueTraits<T>::to_value(value));
  }
  // Writes a field with a given timestamp, for data that has its own times. Returns whether the field
  // changed. It doesn't if this write was made before, or if the present value beats it by (timestamp, actor,
  // counter). Fails the change with `invalid_argument` if the timestamp is 2^62 or more.
  bool set_at(std::uint64_t timestamp, std::string_view field, const T& value) {
    return map_set(this->home_.access(), this->home_.place(), field, ValueTraits<T>::to_value(value),
                   timestamp);
  }
  // Removes a field. A concurrent set() survives. Returns false if there was none.
  bool erase(std::string_view field) { return map_remove(this->home_.access(), this->home_.place(), field); }
  // Removes all fields. A concurrent set() survives. Returns false if there were none. O(size).
  bool clear() { return remove_leaves(this->home_.access(), this->home_.place(), Type::lww_map); }
};

// One value. The last write wins.
//
//   Ada sets "red" at time 5 while Bob sets "blue" at time 6. Both then read blue. But if Bob
//   clears the register before he sees Ada's write, both read red.
//
// Clearing removes only what was seen. A losing write stays until a replica that sees it writes. Memory: one
// dot per concurrent write, until the next write.
template <class T>
class LwwRegister : public Standalone<LwwRegister<T>> {
 public:
  static constexpr Type type = Type::lww_register;
  template <class Home>
  using View = BasicRegisterView<Home, T>;
  template <LeafAccess A>
  using Writer = BasicRegisterWriter<A, T>;

  // Writes a value with the timestamp max(now, greatest seen + 1), so it beats all that this copy has.
  // It replaces a value that is more than ten minutes ahead of `now`, too, but doesn't inherit its timestamp.
  LwwRegister set(const ActorId& actor, std::uint64_t now, const T& value) {
    return this->mutate(actor, now,
                        [&](LeafEdit& edit) { register_set(edit, {}, ValueTraits<T>::to_value(value)); });
  }

  // Writes a value with a given timestamp, for data that has its own times. The delta is empty if this write
  // was made before, or if the present value beats it by (timestamp, actor, counter). Fails with
  // `invalid_argument` if the timestamp is 2^62 or more.
  [[nodiscard]] Result<LwwRegister> set_at(const ActorId& actor, std::uint64_t timestamp, const T& value) {
    return this->try_mutate(actor, 0, [&](LeafEdit& edit) {
      register_set(edit, {}, ValueTraits<T>::to_value(value), timestamp);
    });
  }

  // Removes the value. A concurrent set() survives. The delta is empty if there was none.
  LwwRegister clear(const ActorId& actor) {
    return this->mutate(actor, 0, [](LeafEdit& edit) { register_clear(edit, {}); });
  }

  // Returns the value, or nothing if it was never set or was cleared.
  std::optional<T> value() const { return detail::object_of<T>(register_get(this->state(), {})); }

  static bool dot_is_valid(std::string_view element, const LiveDot& live) {
    return element.empty() && from_value_bytes<T>(live.payload.bytes).has_value();
  }
};

// Fields with values. In each field, the last write wins.
//
//   Ada and Bob both have {name: Ada}. Ada erases the field while Bob sets it to "Ada L.".
//   Ada never saw Bob's write, so both end with {name: Ada L.}.
//
// Field names are bytes and sorted as such. A mutation costs O(log fields), and find() usually constant time.
// Memory: one dot per field, and one per concurrent write until the next write. Erased fields need none.
template <class T>
class LwwMap : public Standalone<LwwMap<T>> {
 public:
  static constexpr Type type = Type::lww_map;
  template <class Home>
  using View = BasicFieldsView<Home, T>;
  template <LeafAccess A>
  using Writer = BasicFieldsWriter<A, T>;

  // Writes a field like LwwRegister::set() writes a value.
  LwwMap set(const ActorId& actor, std::uint64_t now, std::string_view field, const T& value) {
    const detail::AloneKey key(type, field);
    const detail::ValueBytes<T> bytes(value);
    if (Value::is_out_of_range(bytes.view()))  // lww_put() says why it refuses this.
      return this->mutate(actor, now,
                          [&](LeafEdit& edit) { map_set(edit, {}, field, ValueTraits<T>::to_value(value)); });
    const detail::AloneClock clock{now};
    std::uint64_t stamp = now;
    this->state().for_each_live(key.view(),
                                [&](const LiveDotView& seen) { detail::raise_stamp(stamp, clock, seen); });
    return this->write_lone_row(actor, key.view(), PayloadView{stamp, bytes.view()});
  }

  // Writes a field like LwwRegister::set_at() writes a value.
  [[nodiscard]] Result<LwwMap> set_at(const ActorId& actor, std::uint64_t timestamp, std::string_view field,
                                      const T& value) {
    return this->try_mutate(actor, 0, [&](LeafEdit& edit) {
      map_set(edit, {}, field, ValueTraits<T>::to_value(value), timestamp);
    });
  }

  // Removes a field. A concurrent set() survives. The delta is empty if there was none.
  LwwMap erase(const ActorId& actor, std::string_view field) {
    return this->write_lone_row(actor, detail::AloneKey(type, field).view(), std::nullopt);
  }

  // Removes all fields. A concurrent set() survives. O(fields).
  LwwMap clear(const ActorId& actor) {
    return this->mutate(actor, 0, [](LeafEdit& edit) { remove_leaves(edit, {}, type); });
  }

  std::optional<T> find(std::string_view field) const {
    std::optional<LiveDotView> greatest;
    this->state().for_each_live(detail::AloneKey(type, field).view(), [&greatest](const LiveDotView& dot) {
      if (!greatest || register_less(*greatest, dot)) greatest = dot;
    });
    return greatest ? from_value_bytes<T>(greatest->bytes) : std::nullopt;
  }
  std::size_t size() const { return this->state().leaf_count(); }
  bool empty() const { return size() == 0; }

  // Calls visit(std::string_view field, const T& value) for each field, in byte order, until it returns
  // false. Starts at the field `from`. `visit` may change the map. The loop then goes on with the fields that
  // lie ahead by then.
  template <class Visit>
  void for_each(std::string_view from, Visit&& visit) const {
    View<AloneHome>(this->home()).for_each(from, std::forward<Visit>(visit));
  }

  static bool dot_is_valid(std::string_view, const LiveDot& live) {
    return detail::are_value_bytes<T>(live.payload.bytes);
  }
};

}  // namespace syncline
