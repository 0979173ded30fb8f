// Machines seed defaults, as apps do at every start (sync/seed.h).
#pragma once

#include "sim/rng.h"
#include "tests/sim/machine.h"

namespace syncline::sim {

// Applies one of the few seeds that are current, or one of the first ones, and checks the result. The run's
// seed decides what they contain, so all machines make them alike. Reads of the machine's disk may fail.
// Returns what is wrong, or nothing.
Finding seed_defaults(Machine& machine, KeyspaceState& keyspace, Rng& rng);

}  // namespace syncline::sim
