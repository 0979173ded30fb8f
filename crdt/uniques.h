// Counts different values, such as visitors: Uniques.
#pragma once

#include <cstdint>

#include "home.h"
#include "standalone.h"
#include "uniques_logic.h"

namespace syncline {

// Reads a Uniques. Each call costs O(leaves), of which there are at most 256.
template <class Home>
class BasicUniquesView {
 public:
  explicit BasicUniquesView(Home&& home) : home_(std::move(home)) {}

  // Returns about how many different values were added. The standard error is 0.8 %.
  typename Home::template Answer<std::int64_t> count() const {
    return detail::look_repeatable(
        home_, [](auto& reader, Place place) { return uniques_summary(reader, place).count(); });
  }
  // Returns what is known about the values, for example to count those of two days together.
  typename Home::template Answer<UniquesSummary> summary() const {
    return detail::look_repeatable(home_,
                                   [](auto& reader, Place place) { return uniques_summary(reader, place); });
  }

 protected:
  Home home_;
};

// Writes a Uniques within a change.
template <LeafAccess A>
class BasicUniquesWriter : public BasicUniquesView<WriteHome<A>> {
 public:
  using BasicUniquesView<WriteHome<A>>::BasicUniquesView;  // Takes a WriteHome<A>.

  // Adds a value. Writes nothing if that doesn't change the count, as for every value that was added before.
  // O(log leaves).
  void add(const Value& value) { uniques_add(this->home_.access(), this->home_.place(), value); }
  // Adds all values of a summary.
  void add(const UniquesSummary& summary) { uniques_add(this->home_.access(), this->home_.place(), summary); }
};

// Counts how many different values were seen, in at most 13 kB however many there are. A value counts once,
// even if it was added often and by many writers.
//
//   Ada and Bob both count visitors without a network. Ada sees Carl and Dora, and Bob
//   sees Dora and Emil. After both merged, each counts 3.
//
//   Uniques ada, bob;
//   const auto hers = ada.add(a, "dora"), his = bob.add(b, "dora");
//   ada.merge(his), bob.merge(hers);  // Both: 1.
//
// The count is an estimate with a standard error of 0.8 %. So it is nearly always within 3 %, and a few
// values are counted exactly. Nobody can ask which values were seen. An integer and its digits as text are
// two values. Single values can't be removed; in a keyspace, erase the key.
//
// Memory: up to 256 leaves, each with one dot and 2 to 48 bytes. Concurrent writes to a leaf add one dot
// each, until the next write there.
class Uniques : public Standalone<Uniques> {
 public:
  static constexpr Type type = Type::uniques;
  template <class Home>
  using View = BasicUniquesView<Home>;
  template <LeafAccess A>
  using Writer = BasicUniquesWriter<A>;

  // Adds a value. The delta is empty if that doesn't change the count.
  Uniques add(const ActorId& actor, const Value& value) {
    return mutate(actor, 0, [&](LeafEdit& edit) { uniques_add(edit, {}, value); });
  }
  // Adds all values of a summary.
  Uniques add(const ActorId& actor, const UniquesSummary& summary) {
    return mutate(actor, 0, [&](LeafEdit& edit) { uniques_add(edit, {}, summary); });
  }

  std::int64_t count() const { return summary().count(); }
  UniquesSummary summary() const { return uniques_summary(state(), {}); }

  static bool dot_is_valid(std::string_view element, const LiveDot& live) {
    return uniques_dot_is_valid(element, live);
  }
};

}  // namespace syncline
