// Counters that can be reset: GCounter and PnCounter.
#pragma once

#include <cstdint>
#include <string_view>

#include "compact_counter.h"
#include "counter_logic.h"
#include "home.h"
#include "standalone.h"

namespace syncline {

// Reads a counter.
template <class Home, Type type>
class BasicCounterView {
 public:
  explicit BasicCounterView(Home&& home) : home_(std::move(home)) {}

  // Returns 0 if the counter doesn't exist. Clamped to 64 bits. O(actors that counted).
  typename Home::template Answer<std::int64_t> total() const {
    return detail::look_repeatable(
        home_, [](auto& reader, Place place) { return counter_total(reader, type, place).total; });
  }
  // Returns whether anything was counted since the last reset.
  typename Home::template Answer<bool> exists() const {
    return detail::look_repeatable(
        home_, [](auto& reader, Place place) { return counter_total(reader, type, place).exists; });
  }

 protected:
  Home home_;
};

// Writes a counter within a change.
template <LeafAccess A, Type type>
class BasicCounterWriter : public BasicCounterView<WriteHome<A>, type> {
 public:
  using BasicCounterView<WriteHome<A>, type>::BasicCounterView;  // Takes a WriteHome<A>.

  // Adds `by`, which may be negative. 0 writes nothing. Fails the change with `invalid_argument` if a
  // GCounter would count down, and with `overflow` if this actor's additions or subtractions would exceed 64
  // bits. O(log leaves).
  void add(std::int64_t by) { counter_add(this->home_.access(), type, this->home_.place(), by); }
  // Removes what is counted so far. Concurrent adds survive. Returns whether the counter existed. O(actors
  // that counted).
  bool reset() { return counter_reset(this->home_.access(), type, this->home_.place()); }
};

template <Type counter_type>
requires(counter_type == Type::g_counter || counter_type == Type::pn_counter) class Counter;

namespace detail {
template <Type counter_type>
struct CompactFormOf<Counter<counter_type>> {
  using Form = counter::CompactCounterOf<counter_type>;
};
}  // namespace detail

// A number that everyone adds to. All concurrent adds count. A reset removes exactly what it saw.
//
//   Ada and Bob both read 5. Ada resets the counter while Bob adds 2. Ada never saw
//   Bob's 2, so after both merged the counter reads 2.
//
//   PnCounter ada, bob;
//   bob.merge(*ada.add(a, 5));
//   const auto reset = ada.reset(a);
//   const auto more = *bob.add(b, 2);
//   ada.merge(more), bob.merge(reset);  // Both: 2.
//
// The latest delta of an actor replaces earlier ones that were lost. That of add() has the sum of the actor's
// adds, and its floors. That of reset() is the whole state.
//
// total() takes constant time, add() O(log actors that counted), and reset() visits each such actor. Adding
// or removing a floor costs O(floors of the actor that reset). Memory: one share per actor that counted.
// After a reset there is also a floor per share, until the share's owner has seen it and writes again.
template <Type counter_type>
requires(counter_type == Type::g_counter || counter_type == Type::pn_counter) class Counter
    : public Standalone<Counter<counter_type>> {
 public:
  static constexpr Type type = counter_type;
  template <class Home>
  using View = BasicCounterView<Home, type>;
  template <LeafAccess A>
  using Writer = BasicCounterWriter<A, type>;

  // Adds `by`. 0 changes nothing, and its delta is empty. Fails with `invalid_argument` if a GCounter would
  // count down. Fails with `overflow` if this actor's additions or subtractions since its last reset would
  // exceed 64 bits. On error nothing changed.
  [[nodiscard]] Result<Counter> add(const ActorId& actor, std::int64_t by) {
    Result<Counter> delta;
    if (by == 0) return delta;
    counter::CompactCounter* const compact =
        by > 0 || type == Type::pn_counter ? this->compact_form() : nullptr;
    if (compact == nullptr || !compact->add(*delta->compact_form(), actor, by))
      delta = add_to_leaves(actor, by);
    return delta;
  }

  // Removes what is counted so far. Concurrent adds survive.
  Counter reset(const ActorId& actor) {
    if (counter::CompactCounter* const compact = this->compact_form();
        compact == nullptr || !compact->reset(actor))
      this->mutate(actor, 0, [](LeafEdit& edit) { counter_reset(edit, type, {}); });
    return *this;
  }

  // Returns the sum, clamped to 64 bits.
  std::int64_t total() const { return read().total; }
  // Returns whether anything was counted since the last reset.
  bool exists() const { return read().exists; }

  static bool dot_is_valid(std::string_view element, const LiveDot& live) {
    return counter_dot_is_valid(type, element, live);
  }

 private:
  CounterTotal read() const {
    const counter::CompactCounter* const compact = this->compact_form();
    return compact != nullptr ? compact->total() : counter_total(this->state(), type, {});
  }

  [[gnu::noinline]] Result<Counter> add_to_leaves(const ActorId& actor, std::int64_t by) {
    auto delta = this->try_mutate(actor, 0, [&](LeafEdit& edit) { counter_add(edit, type, {}, by); });
    if (delta) {  // Since the base of its share, the actor has written nothing else.
      const std::uint64_t base = counter::scan_parts(delta->state(), type, {}).front().share.totals.at;
      this->repeat_writes(*delta, actor, base);
    }
    return delta;
  }
};

using GCounter = Counter<Type::g_counter>;
using PnCounter = Counter<Type::pn_counter>;

}  // namespace syncline
