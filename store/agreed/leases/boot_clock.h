// The clock of leases.
//
// Internal to store/.
#pragma once

#include <chrono>
#include <functional>

#include "store/system/machine.h"

namespace syncline {

// Returns how much time has passed since some moment, also while the machine slept. Tests pass one of their
// own. Any thread may call it.
using LeaseClock = std::function<std::chrono::milliseconds()>;

// Leases use this clock, because it goes on while the machine sleeps. On Linux, std::chrono::steady_clock
// doesn't: after a sleep, a holder would trust a lease that another replica has.
using os::boot_time;

}  // namespace syncline
