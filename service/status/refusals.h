// Says in words which work no hub takes, on a device and on its hub.
#pragma once

#include <span>
#include <vector>

#include "service/status/findings.h"

namespace syncline::service {

// Add a finding for each of the first refusals, and one that counts the others.
void diagnose_deliveries(std::span<const Delivery> refused, std::vector<Finding>& findings);
void diagnose_refused_work(std::span<const RefusedWork> refused, std::vector<Finding>& findings);

}  // namespace syncline::service
