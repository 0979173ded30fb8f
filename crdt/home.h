// A home is where the view of a data type finds its leaves. So one view works for a type that is used alone,
// for an open change, and for a keyspace.
//
// A home has:
//   Answer<T>          What a query for a T returns: T itself, or Result<T> if reading can fail.
//   look(fn)           Calls fn(LeafReader&, Place) and returns its result as an Answer.
//   below(type, name)  Returns the home of a child in a map of that type.
#pragma once

#include <concepts>
#include <string>
#include <string_view>
#include <utility>

#include "leaf_access.h"
#include "leaf_map.h"
#include "operation.h"
#include "value.h"

namespace syncline {

namespace detail {
// The types whose ValueTraits are ours.
template <class T>
concept BuiltInValue = std::integral<T> || std::same_as<T, double> || std::same_as<T, Value> ||
    std::same_as<T, std::string> || std::same_as<T, Blob>;

// Like home.look(fn), for a function that only computes its result. A keyspace may run it beside other reads,
// and more than once. `T` is the type of values that it converts, because the app's code may not expect that.
template <class T = Value, class Home, class Fn>
auto look_repeatable(const Home& home, const Fn& fn) {
  if constexpr (BuiltInValue<T> && requires { home.look_repeatable(fn); }) {
    return home.look_repeatable(fn);
  } else {
    return home.look(fn);
  }
}
}  // namespace detail

// The home in an open change. Reads see the change's own writes.
template <LeafAccess A>
class WriteHome {
 public:
  template <class T>
  using Answer = T;

  WriteHome(A& access, Place place) : access_(access), place_(place) {}

  template <class Fn>
  auto look(Fn&& fn) const {
    return fn(access_, place());
  }
  // Returns the home of a child. Fails the change with `too_large` if maps nest deeper than `leaf_depth_max`.
  WriteHome below(Type map, std::string_view name) const {
    const std::string_view path = write_leaf_key(access_.key_buffer(), place(), map, name);
    if (path_depth(path) >= leaf_depth_max)
      access_.fail(refused(Errc::too_large, "write below", map, place(),
                           "maps nest at most " + std::to_string(leaf_depth_max - 1) + " deep"));
    return {access_, Place::at(path)};
  }

  A& access() const { return access_; }
  // The place lives as long as this home.
  Place place() const& { return place_.get(); }
  Place place() const&& = delete;  // Give the home a name first.

 private:
  A& access_;
  OwnedPlace place_;
};

// The home in leaves that are only read: those of a type that is used alone, or of a keyspace at one moment.
// R is a LeafReader and must outlive the home.
template <class R>
class ReadHome {
 public:
  template <class T>
  using Answer = T;

  ReadHome(R& reader, std::string path) : reader_(&reader), path_(std::move(path)) {}

  template <class Fn>
  auto look(Fn&& fn) const {
    return fn(*reader_, Place::at(path_));
  }
  ReadHome below(Type map, std::string_view name) const {
    return {*reader_, child_path(Place::at(path_), map, name)};
  }

 private:
  R* reader_;
  std::string path_;
};

using AloneHome = ReadHome<const LeafMap>;

}  // namespace syncline
