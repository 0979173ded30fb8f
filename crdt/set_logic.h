// The rules of sets, wherever their leaves are.
//
// Each element is one leaf. Its path element is the element's canonical bytes.
//
// OrSet: the payload is empty. Adding replaces the dots that it saw at the element by a new one, so the
// element survives a concurrent removal. This is the optimised OR-set of Bieniusa et al., "An Optimized
// Conflict-free Replicated Set", 2012. A GSet is an OrSet without removals.
//
// RwSet: the payload says added (empty) or removed (one byte, 0). Both replace the dots that they saw. An
// element is in the set while its leaf has dots and none says removed, so removing wins over a concurrent
// add. The marker for a removal stays until it is garbage-collected.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "leaf_access.h"
#include "operation.h"
#include "version.h"

namespace syncline {

inline constexpr std::string_view removed_mark("\0", 1);

// Returns whether an element with these live dots is in a set of that type.
inline bool set_shows(Type type, std::span<const LiveDotView> live) {
  return !live.empty() && (type != Type::rw_set || std::all_of(live.begin(), live.end(), [](const auto& dot) {
                             return dot.bytes != removed_mark;
                           }));
}

// Returns whether the element is in the set.
template <LeafReader R>
bool set_contains(R& reader, Type type, Place place, std::string_view element) {
  bool found = false;
  bool removed = false;
  reader.for_each_live(std::string_view(leaf_key(place, type, element)), [&](const LiveDotView& dot) {
    found = true;
    removed = removed || (type == Type::rw_set && dot.bytes == removed_mark);
  });
  return found && !removed;
}

// Adds an element. An OrSet and an RwSet always get a row, even if the element is there. In an OrSet its new
// dot lets it survive a concurrent removal.
template <LeafAccess A>
void set_insert(A& access, Type type, Place place, std::string_view element) {
  if (Value::is_out_of_range(element)) {
    refuse_out_of_range(access, leaf_key(place, type, {}), element);
    return;
  }
  const auto slot = access.open(write_leaf_key(access.key_buffer(), place, type, element));
  bool present = false;
  if (type == Type::g_set) access.for_each_live(slot, [&present](const LiveDotView&) { present = true; });
  if (!present) access.put(slot, 0, {});
}

// Removes an element. Returns whether it was there. An OrSet loses the element's dots. An RwSet always gets a
// marker, even if the element wasn't there.
template <LeafAccess A>
bool set_erase(A& access, Type type, Place place, std::string_view element) {
  const auto slot = access.open(write_leaf_key(access.key_buffer(), place, type, element));
  if (type != Type::rw_set) return access.remove(slot);
  if (Value::is_out_of_range(element)) return false;  // No replica can insert it.
  bool found = false;
  bool removed = false;
  access.for_each_live(slot, [&](const LiveDotView& dot) {
    found = true;
    removed = removed || dot.bytes == removed_mark;
  });
  access.put(slot, 0, removed_mark);
  return found && !removed;
}

// Calls fn(std::string_view element) for each element, in the order of their canonical bytes, until it
// returns false.
template <LeafReader R, class Fn>
void set_for_each(R& reader, Type type, Place place, Fn&& fn) {
  const std::string prefix = leaf_prefix(place, type);
  std::string buffer;
  reader.scan(std::string_view(prefix),
              [&](std::string_view leaf, std::span<const LiveDotView> live) -> bool {
                std::string_view element;
                if (!flat_element(leaf, prefix.size(), buffer, element) || !set_shows(type, live))
                  return true;
                return fn(element);
              });
}

// Removes all elements. Returns whether there were any. An RwSet gets a marker for each. O(elements).
template <LeafAccess A>
bool set_clear(A& access, Type type, Place place) {
  if (type != Type::rw_set) return remove_leaves(access, place, type);
  const std::string prefix = leaf_prefix(place, type);
  std::vector<std::string> seen;
  std::string buffer;
  bool had_any = false;
  const auto collect = [&](std::string_view leaf, std::span<const LiveDotView> live) {
    std::string_view element;
    if (flat_element(leaf, prefix.size(), buffer, element) && set_shows(type, live))
      seen.emplace_back(element);
    return true;
  };
  scan_and_write(access, prefix, collect, [&] {
    had_any = had_any || !seen.empty();
    for (const std::string& element : std::exchange(seen, {})) set_erase(access, type, place, element);
  });
  return had_any;
}

// Returns whether all dots of an RwSet's element can be removed. One of them must be the marker for a
// removal, and no add may still arrive that this marker has to beat.
//
// `stable` is what every member is known to have, as of a moment when this replica had everything that they
// had. So every actor that adds from now on has seen the marker, and all adds that it beats are here.
// `collects(Dot marker)` returns whether this replica should remove the dots. If two replicas do, that does
// no harm.
template <class Collects>
bool rw_set_is_due(std::span<const LiveDotView> live, const Version& stable, Collects&& collects) {
  const auto marker = std::find_if(live.begin(), live.end(),
                                   [](const LiveDotView& dot) { return dot.bytes == removed_mark; });
  return marker != live.end() &&
         std::all_of(live.begin(), live.end(),
                     [&stable](const LiveDotView& dot) { return stable.contains(dot.dot); }) &&
         collects(marker->dot);
}

// Removes the markers of this actor that are due, by ordinary rows. Returns for how many elements. O(elements
// and markers).
template <LeafAccess A>
std::size_t rw_set_collect(A& access, Place place, const Version& stable) {
  const std::string prefix = leaf_prefix(place, Type::rw_set);
  const ActorId self = access.self();
  std::vector<std::string> due;
  access.scan(std::string_view(prefix),
              [&](std::string_view leaf, std::span<const LiveDotView> live) -> bool {
                if (rw_set_is_due(live, stable, [&self](const Dot& marker) { return marker.actor == self; }))
                  due.emplace_back(leaf);
                return true;
              });
  for (const std::string& leaf : due) access.remove(access.open(std::string_view(leaf)));
  return due.size();
}

}  // namespace syncline
