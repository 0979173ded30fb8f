// Sets and flags for the exhaustive search. Each has an independent reference that says what readers must
// see. The reference looks only at the graph of events.
#pragma once

#include <array>
#include <cstdint>
#include <type_traits>

#include "crdt/crdt.h"
#include "tests/crdt/exhaustive.h"

namespace syncline {

// A set of one element, because elements don't influence each other.
struct SetSubject {
  using State = OrSet<std::int64_t>;
  enum Kind : unsigned { add, remove };

  static constexpr std::array<unsigned, 2> kinds(unsigned) { return {add, remove}; }
  static State mutate(State& state, const Mutation& m) {
    return m.kind == add ? state.insert(search_actor(m.replica), 7) : state.erase(search_actor(m.replica), 7);
  }
  static std::int64_t read(const State& state) { return state.contains(7) ? 1 : 0; }
  static std::int64_t reference(const EventGraph& graph, EventMask known) {
    return still_there(graph, known, [](const SearchEvent& e) { return e.kind == add; }) != 0 ? 1 : 0;
  }
  static const char* kind_name(unsigned kind) { return kind == add ? "add" : "remove"; }
};

// A set of two elements, with clear(), which removes both.
template <class StateT = OrSet<std::int64_t>>
struct PairSubject {
  using State = StateT;
  enum Kind : unsigned { add_0, add_1, remove_0, clear };

  static constexpr std::array<unsigned, 4> kinds(unsigned) { return {add_0, add_1, remove_0, clear}; }
  static State mutate(State& state, const Mutation& m) {
    const ActorId actor = search_actor(m.replica);
    if (m.kind == clear) return state.clear(actor);
    return m.kind == remove_0 ? state.erase(actor, 0) : state.insert(actor, m.kind == add_1 ? 1 : 0);
  }
  static std::int64_t read(const State& state) {
    return (state.contains(0) ? 1 : 0) + (state.contains(1) ? 2 : 0);
  }
  static std::int64_t reference(const EventGraph& graph, EventMask known) {
    return (there(graph, known, add_0) != 0 ? 1 : 0) + (there(graph, known, add_1) != 0 ? 2 : 0);
  }
  static const char* kind_name(unsigned kind) {
    constexpr std::array<const char*, 4> names{"add 0", "add 1", "remove 0", "clear"};
    return names[kind];
  }

 private:
  // Returns the adds of one element that weren't removed. Only events that touch the element remove any.
  static EventMask there(const EventGraph& graph, EventMask seen, unsigned add) {
    EventMask left = 0;
    for (const SearchEvent& e : graph) {
      if ((seen & e.bit()) != 0 && e.kind == add) left |= e.bit();
    }
    for (const SearchEvent& e : graph) {
      const bool touches = e.kind == add || e.kind == clear || (e.kind == remove_0 && add == add_0);
      if ((seen & e.bit()) != 0 && touches) left &= ~there(graph, e.seen, add);
    }
    return left;
  }
};

// A grow-only set of two elements. It has every element that the replica knows.
struct GSetSubject {
  using State = GSet<std::int64_t>;

  static constexpr std::array<unsigned, 2> kinds(unsigned) { return {0, 1}; }
  static State mutate(State& state, const Mutation& m) {
    return state.insert(search_actor(m.replica), static_cast<std::int64_t>(m.kind));
  }
  static std::int64_t read(const State& state) {
    return (state.contains(0) ? 1 : 0) + (state.contains(1) ? 2 : 0);
  }
  static std::int64_t reference(const EventGraph& graph, EventMask known) {
    std::int64_t there = 0;
    for (const SearchEvent& e : graph) {
      if ((known & e.bit()) != 0) there |= e.kind == 0 ? 1 : 2;
    }
    return there;
  }
  static const char* kind_name(unsigned kind) { return kind == 0 ? "add 0" : "add 1"; }
};

// An RwSet or a DwFlag. Both kinds of events leave a mark, which replaces those that they see. The element is
// there, or the flag on, unless one of the marks says removed or off.
template <class StateT>
struct RemoveWinsSubject {
  using State = StateT;
  enum Kind : unsigned { put, take };

  static constexpr std::array<unsigned, 2> kinds(unsigned) { return {put, take}; }
  static State mutate(State& state, const Mutation& m) {
    const ActorId actor = search_actor(m.replica);
    if constexpr (std::is_same_v<State, DwFlag>) {
      return m.kind == put ? state.enable(actor) : state.disable(actor);
    } else {
      return m.kind == put ? state.insert(actor, 7) : state.erase(actor, 7);
    }
  }
  static std::int64_t read(const State& state) {
    if constexpr (std::is_same_v<State, DwFlag>) {
      return state.enabled() ? 1 : 0;
    } else {
      return state.contains(7) ? 1 : 0;
    }
  }
  static std::int64_t reference(const EventGraph& graph, EventMask known) {
    const EventMask there = still_there(graph, known, [](const SearchEvent&) { return true; });
    bool on = there != 0;
    for (const SearchEvent& e : graph) on = on && ((there & e.bit()) == 0 || e.kind == put);
    return on ? 1 : 0;
  }
  static const char* kind_name(unsigned kind) { return kind == put ? "put" : "take"; }
};

// An RwSet whose markers are garbage-collected once they are stable. Readers see no difference, so the
// reference ignores collections. If `hasty` is true, a replica collects before it has received everything
// that others wrote without knowing the marker. That is a planted defect.
template <bool hasty>
struct CollectSubject : RemoveWinsSubject<RwSet<std::int64_t>> {
  enum : unsigned { collect = 2 };
  static constexpr bool needs_stable = true;

  static constexpr std::array<unsigned, 3> kinds(unsigned) { return {put, take, collect}; }
  static State mutate(State& state, const Mutation& m) {
    if (m.kind != collect) return RemoveWinsSubject::mutate(state, m);
    if (!m.knows_all && !hasty) return State();
    Version stable;
    for (unsigned r = 0; r < search_replicas; ++r) stable.raise(search_actor(r), m.stable[r]);
    return state.collect(search_actor(m.replica), stable);
  }
  static std::int64_t reference(const EventGraph& graph, EventMask known) {
    EventMask collections = 0;
    for (const SearchEvent& e : graph) {
      if (e.kind == collect) collections |= e.bit();
    }
    EventGraph without;
    for (SearchEvent e : graph) {
      e.seen &= ~collections;
      if ((collections & e.bit()) == 0) without.push_back(e);
    }
    return RemoveWinsSubject::reference(without, known & ~collections);
  }
  static const char* kind_name(unsigned kind) {
    return kind == collect ? "collect" : RemoveWinsSubject::kind_name(kind);
  }
};

// An EwFlag. It is on while there is an enable that no known disable had seen.
struct EwFlagSubject {
  using State = EwFlag;
  enum Kind : unsigned { enable, disable };

  static constexpr std::array<unsigned, 2> kinds(unsigned) { return {enable, disable}; }
  static State mutate(State& state, const Mutation& m) {
    return m.kind == enable ? state.enable(search_actor(m.replica)) : state.disable(search_actor(m.replica));
  }
  static std::int64_t read(const State& state) { return state.enabled() ? 1 : 0; }
  static std::int64_t reference(const EventGraph& graph, EventMask known) {
    return still_there(graph, known, [](const SearchEvent& e) { return e.kind == enable; }) != 0 ? 1 : 0;
  }
  static const char* kind_name(unsigned kind) { return kind == enable ? "enable" : "disable"; }
};

}  // namespace syncline
