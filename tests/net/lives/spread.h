// The step `spread`, in which devices have time to find hubs and to switch, and its checks.
#pragma once

#include <cstdint>

#include "tests/net/lives/oracle.h"
#include "tests/net/lives/story.h"

namespace syncline::lives {

// In half of the stories: adds a device, a fault of dialling, a further hub, and that step.
void add_spreading(Story& story, std::uint64_t seed);

// Lets minutes pass without a change. Checks that each device finds a hub, and never lacks one afterwards.
void watch_spreading(Site& site, Oracle& oracle);

}  // namespace syncline::lives
