// What the status and the doctor say about grants.
#pragma once

#include <vector>

#include "service/api/call.h"

namespace syncline::service {

// Returns null if the daemon neither keeps grants nor has got any.
Json grants_status(const Call& call);
void diagnose_grants(const Daemon& daemon, const std::vector<VoterReport>& voters,
                     std::vector<Finding>& found);

}  // namespace syncline::service
