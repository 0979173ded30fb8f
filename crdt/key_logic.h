// Erases everything at a place, whatever its type.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "counter_logic.h"
#include "leaf_access.h"
#include "operation.h"
#include "reading.h"

namespace syncline {

// What an erasure has to do at and below a place. A scan of the leaves there collects it.
class Erasure {
 public:
  // Adds a leaf. Returns false if this program can't remove it. refused() then says why.
  SYNCLINE_EXPORT bool see(std::string_view leaf, std::span<const LiveDotView> live);
  // Returns the reason, without the operation.
  const std::optional<Error>& refused() const { return refused_; }

  // Writes the rows for the leaves that were added since the last call. Returns whether readers saw anything.
  template <LeafAccess A>
  bool write(A& access) {
    for (const auto& [place, type] : std::exchange(counters_, {}))
      shown_ = counter_reset(access, type, Place::at(place)) || shown_;
    for (const std::string& leaf : std::exchange(leaves_, {}))
      access.remove(access.open(std::string_view(leaf)));
    return shown_;
  }

 private:
  std::vector<std::pair<std::string, Type>> counters_;
  std::vector<std::string> leaves_;
  std::string buffer_;
  std::optional<Error> refused_;
  bool shown_ = false;
};

// Removes the objects at a place whose leaves start with `prefix`; see erase_place().
template <LeafAccess A>
bool erase_leaves(A& access, Place place, std::string_view prefix) {
  Erasure erasure;
  bool was_shown = false;
  scan_and_write(
      access, prefix,
      [&](std::string_view leaf, std::span<const LiveDotView> live) { return erasure.see(leaf, live); },
      [&] { was_shown = erasure.write(access); });
  if (erasure.refused()) {
    const auto& [code, why] = *erasure.refused();
    access.fail(Error{code, "erase " + place_text(place) + ": " + why});
    return false;
  }
  return was_shown;
}

// Removes everything at a place and below it, of every type and at every depth. Concurrent writes there
// survive. Returns whether readers saw anything there. O(leaves there).
//
// Fails with `wrong_type` if there is a bounded counter. Fails with `unknown_type` if only newer code knows
// the type or shape of a leaf, because that code may have to leave something behind.
template <LeafAccess A>
bool erase_place(A& access, Place place) {
  return erase_leaves(access, place, place.path());
}

// Like erase_place(), but only removes the object of this type.
template <LeafAccess A>
bool erase_object(A& access, Place place, Type type) {
  return erase_leaves(access, place, leaf_prefix(place, type));
}

}  // namespace syncline
