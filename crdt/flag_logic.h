// The rules of flags, wherever their leaves are.
//
// A flag is one leaf. A flag that was never touched is off.
//
// EwFlag: enabling replaces the dots that it saw by a new one, and disabling removes those that it saw. The
// flag is on while it has a dot, so enabling wins over a concurrent disable.
//
// DwFlag: both replace the dots that they saw by one that says on (one byte, 1) or off (one byte, 0). The
// flag is on while it has dots and none says off, so disabling wins.
//
// These are the EWFlag and the DWFlag of the catalogue by Baquero et al.
#pragma once

#include <span>

#include "leaf_access.h"

namespace syncline {

inline constexpr std::string_view on_mark("\1", 1);
inline constexpr std::string_view off_mark("\0", 1);

// Returns whether a flag with these live dots is on.
inline bool flag_shows(std::span<const LiveDotView> live) {
  bool on = !live.empty();
  for (const LiveDotView& dot : live) on = on && dot.bytes == on_mark;
  return on;
}

template <LeafReader R>
bool flag_enabled(R& reader, Type type, Place place) {
  bool found = false;
  bool off = false;
  reader.for_each_live(std::string_view(leaf_key(place, type, {})), [&](const LiveDotView& dot) {
    found = true;
    off = off || dot.bytes != on_mark;
  });
  return found && !off;
}

// Enables the flag. Makes a row even if it is on, so that it survives a concurrent disable.
template <LeafAccess A>
void flag_enable(A& access, Type type, Place place) {
  access.put(access.open(write_leaf_key(access.key_buffer(), place, type, {})), 0, on_mark);
}

// Disables the flag. Removes the dots seen of an EwFlag; writes a dot that says off to a DwFlag.
template <LeafAccess A>
void flag_disable(A& access, Type type, Place place) {
  const auto slot = access.open(write_leaf_key(access.key_buffer(), place, type, {}));
  if (type == Type::dw_flag) {
    access.put(slot, 0, off_mark);
  } else {
    access.remove(slot);
  }
}

}  // namespace syncline
