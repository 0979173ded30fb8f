// Registers for the exhaustive search. Each has an independent reference that says what readers must see. The
// reference looks only at the graph of events.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <tuple>
#include <type_traits>

#include "crdt/crdt.h"
#include "tests/crdt/exhaustive.h"

namespace syncline {

// One register: an LwwRegister, or a field of an LwwMap. The replicas' clocks differ: A's is ahead, C's is
// behind.
template <class StateT>
struct LwwSubject {
  using State = StateT;
  enum Kind : unsigned { set, set_at_20, erase };

  static constexpr std::array<unsigned, 3> kinds(unsigned) { return {set, set_at_20, erase}; }
  static constexpr std::uint64_t clock(unsigned replica) { return 30 - 10 * replica; }

  static State mutate(State& state, const Mutation& m) {
    const ActorId actor = search_actor(m.replica);
    const auto value = static_cast<std::int64_t>(event_bit(m.replica, m.number));
    if constexpr (State::type == Type::lww_map) {
      if (m.kind == erase) return state.erase(actor, "f");
      return m.kind == set ? state.set(actor, clock(m.replica), "f", value)
                           : *state.set_at(actor, 20, "f", value);
    } else {
      if (m.kind == erase) return state.clear(actor);
      return m.kind == set ? state.set(actor, clock(m.replica), value) : *state.set_at(actor, 20, value);
    }
  }
  static std::int64_t read(const State& state) {
    if constexpr (State::type == Type::lww_map) {
      return state.find("f").value_or(0);
    } else {
      return state.value().value_or(0);
    }
  }
  // Returns the write with the greatest (stamp, replica, number) of those that weren't removed.
  static std::int64_t reference(const EventGraph& graph, EventMask known) {
    std::tuple<std::uint64_t, unsigned, unsigned> greatest{0, 0, 0};
    std::int64_t value = 0;
    const EventMask left = there(graph, known);
    for (const SearchEvent& e : graph) {
      if ((left & e.bit()) == 0) continue;
      const std::tuple rank{stamp_of(graph, e), e.replica + 1U, unsigned{e.number}};
      if (rank > greatest) greatest = rank, value = static_cast<std::int64_t>(e.bit());
    }
    return value;
  }
  static const char* kind_name(unsigned kind) {
    return kind == set ? "set" : kind == set_at_20 ? "set at 20" : "erase";
  }

 private:
  static EventMask there(const EventGraph& graph, EventMask seen) {
    return still_there(graph, seen, [](const SearchEvent& e) { return e.kind != erase; });
  }
  static std::uint64_t stamp_of(const EventGraph& graph, const SearchEvent& event) {
    if (event.kind == set_at_20) return 20;
    std::uint64_t stamp = clock(event.replica);
    const EventMask seen = there(graph, event.seen);
    for (const SearchEvent& e : graph) {
      if ((seen & e.bit()) != 0) stamp = std::max(stamp, 1 + stamp_of(graph, e));
    }
    return stamp;
  }
};

// Writes with timestamps from the caller. Readers must see the greatest of all known writes by (timestamp,
// actor, counter), whatever each writer had seen. A set beside the register records every write, even one
// that changed nothing.
struct TimedSubject {
  using State = OrMap;
  enum Kind : unsigned { set_at_1, set_at_2 };

  static constexpr std::array<unsigned, 2> kinds(unsigned) { return {set_at_1, set_at_2}; }
  static State mutate(State& state, const Mutation& m) {
    const auto value = static_cast<std::int64_t>(event_bit(m.replica, m.number));
    return *state.update(search_actor(m.replica), 0, [&](auto& map) {
      map.template at<LwwRegister<std::int64_t>>("r").set_at(m.kind + 1, value);
      map.template at<GSet<std::int64_t>>("all").insert(value);
    });
  }
  static std::int64_t read(const State& state) {
    return state.at<LwwRegister<std::int64_t>>("r").value().value_or(0);
  }
  static std::int64_t reference(const EventGraph& graph, EventMask known) {
    std::tuple<unsigned, unsigned, unsigned> greatest{0, 0, 0};
    std::int64_t value = 0;
    for (const SearchEvent& e : graph) {
      const std::tuple rank{e.kind + 1U, e.replica + 1U, unsigned{e.number}};
      if ((known & e.bit()) != 0 && rank > greatest)
        greatest = rank, value = static_cast<std::int64_t>(e.bit());
    }
    return value;
  }
  static const char* kind_name(unsigned kind) { return kind == set_at_1 ? "set at 1" : "set at 2"; }
};

// An MvRegister. Each write has its own bit, and readers see all writes that weren't replaced.
struct MvSubject {
  using State = MvRegister<std::int64_t>;
  enum Kind : unsigned { set, clear };

  static constexpr std::array<unsigned, 2> kinds(unsigned) { return {set, clear}; }
  static State mutate(State& state, const Mutation& m) {
    const auto value = static_cast<std::int64_t>(event_bit(m.replica, m.number));
    return m.kind == set ? state.set(search_actor(m.replica), value) : state.clear(search_actor(m.replica));
  }
  static std::int64_t read(const State& state) {
    std::int64_t bits = 0;
    for (const std::int64_t value : state.values()) bits |= value;
    return bits;
  }
  static std::int64_t reference(const EventGraph& graph, EventMask known) {
    return static_cast<std::int64_t>(
        still_there(graph, known, [](const SearchEvent& e) { return e.kind == set; }));
  }
  static const char* kind_name(unsigned kind) { return kind == set ? "set" : "clear"; }
};

// A MaxRegister or MinRegister. Readers see the greatest or least write that wasn't removed. A write that
// doesn't beat what it sees isn't an event.
template <class StateT>
struct ExtremumSubject {
  using State = StateT;
  enum Kind : unsigned { set_1, set_2, set_3, clear };

  static constexpr std::array<unsigned, 4> kinds(unsigned) { return {set_1, set_2, set_3, clear}; }
  static State mutate(State& state, const Mutation& m) {
    const ActorId actor = search_actor(m.replica);
    return m.kind == clear ? state.clear(actor) : state.set(actor, static_cast<std::int64_t>(m.kind) + 1);
  }
  static std::int64_t read(const State& state) { return state.value().value_or(0); }
  static std::int64_t reference(const EventGraph& graph, EventMask known) {
    const EventMask there = still_there(graph, known, [](const SearchEvent& e) { return e.kind != clear; });
    std::int64_t best = 0;
    for (const SearchEvent& e : graph) {
      const auto value = static_cast<std::int64_t>(e.kind) + 1;
      if ((there & e.bit()) == 0) continue;
      best = best == 0                           ? value
             : State::type == Type::max_register ? std::max(best, value)
                                                 : std::min(best, value);
    }
    return best;
  }
  static const char* kind_name(unsigned kind) {
    constexpr std::array<const char*, 4> names{"set 1", "set 2", "set 3", "clear"};
    return names[kind];
  }
};

}  // namespace syncline
