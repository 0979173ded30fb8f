// Tells stamps that a write may build on from those of a wrong clock.
//
// A write gets a stamp above those that it saw, so small differences between clocks don't matter. But it must
// not inherit a stamp that is years ahead, or it would beat newer writes for years. So it removes such a
// stamp's dot, and takes the present time.
#pragma once

#include <cstdint>

#include "hlc.h"

namespace syncline {

// Returns the greatest stamp that a write of this change may inherit. A change without a time inherits any.
template <class Access>
std::uint64_t stamp_limit(Access& access) {
  if (access.hlc() == 0) return ~std::uint64_t{0};
  if constexpr (requires { access.drift_max(); }) {
    return Hlc::limit_after(access.hlc(), access.drift_max());
  } else {
    return Hlc::limit_after(access.hlc(), Hlc::default_drift_max);
  }
}

}  // namespace syncline
