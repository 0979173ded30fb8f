// Counters that can be reset: GCounter and PnCounter.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "counter_logic.h"
#include "home.h"
#include "standalone.h"

namespace syncline {

// Reads a counter.
template <class Home, Type type>
class BasicCounterView {
 public:
  explicit BasicCounterView(Home&& home) : home_(std::move(home)) {}
  [[deprecated("move the home")]] explicit BasicCounterView(const Home& home) : home_(home) {}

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
  [[deprecated("pass a WriteHome")]] BasicCounterWriter(A& access, Place place)
      : BasicCounterView<WriteHome<A>, type>(WriteHome<A>(access, place)) {}

  // Adds `by`, which may be negative. 0 writes nothing. Fails the change with `invalid_argument` if a
  // GCounter would count down, and with `overflow` if this actor's additions or subtractions would exceed 64
  // bits. O(log leaves).
  void add(std::int64_t by) { counter_add(this->home_.access(), type, this->home_.place(), by); }
  // Removes what is counted so far. Concurrent adds survive. Returns whether the counter existed. O(actors
  // that counted).
  bool reset() { return counter_reset(this->home_.access(), type, this->home_.place()); }
};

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
// add() costs O(log leaves), also for each floor of its actor; total() and reset() cost O(actors that
// counted). Memory: one share per actor that counted. After a reset there is also a floor per share, until
// the share's owner has seen it and writes again.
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
    if (add_to_lone_share(*delta, actor, by)) return delta;
    delta = this->try_mutate(actor, 0, [&](LeafEdit& edit) { counter_add(edit, type, {}, by); });
    if (delta && by != 0) {  // Since the base of its share, the actor has written nothing else.
      const std::uint64_t base = counter::scan_parts(delta->state(), type, {}).front().share.totals.at;
      this->repeat_writes(*delta, actor, base);
    }
    return delta;
  }

  // Removes what is counted so far. Concurrent adds survive.
  Counter reset(const ActorId& actor) {
    this->mutate(actor, 0, [](LeafEdit& edit) { counter_reset(edit, type, {}); });
    return *this;
  }

  // Returns the sum, clamped to 64 bits.
  std::int64_t total() const { return counter_total(this->state(), type, {}).total; }
  // Returns whether anything was counted since the last reset.
  bool exists() const { return counter_total(this->state(), type, {}).exists; }

  static bool dot_is_valid(std::string_view element, const LiveDot& live) {
    return counter_dot_is_valid(type, element, live);
  }

 private:
  static constexpr std::size_t mark_at = 3;  // In a leaf key, the mark follows the empty key and the type.

  // Like add(), but faster, and only for the usual case: the actor's share names its base, the actor has no
  // floors, and nothing fails. Otherwise it changes nothing and returns false.
  [[gnu::flatten]] bool add_to_lone_share(Counter& delta, const ActorId& actor, std::int64_t by) {
    if (by == 0 || (by < 0 && type == Type::g_counter)) return false;
    const detail::ChainedLeaf* const leaf = this->state().lone_leaf(actor);
    if (leaf == nullptr || leaf->key()[mark_at] != counter::share_mark || has_floor(leaf->key()))
      return false;
    std::optional<counter::Totals> totals = counter::from_bytes(leaf->dots().front().payload.bytes);
    if (!totals || totals->at == 0 || !totals->add(by)) return false;
    char buffer[counter::payload_bytes_max];
    this->renew_leaf(delta, *leaf, counter::write_payload(ByteWriter(buffer), *totals), totals->at);
    return true;
  }

  // Returns whether the share with this leaf key has a floor.
  bool has_floor(std::string_view share) const {
    // Floors come before shares, so the first leaf tells whether there are any.
    if (this->state().first_leaf()->key()[mark_at] != counter::floor_mark) return false;
    std::string floor(share);
    floor[mark_at] = counter::floor_mark;
    bool found = false;
    this->state().for_each_live(floor, [&found](const LiveDotView&) { found = true; });
    return found;
  }
};

using GCounter = Counter<Type::g_counter>;
using PnCounter = Counter<Type::pn_counter>;

}  // namespace syncline
