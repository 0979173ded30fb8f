// Says in words which peers are neither equal nor advancing.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "service/status/findings.h"

namespace syncline::service {

// Gives each peer its stalls, and the state that follows from them and from its refused work. Leaves out the
// stalls that a refusal explains.
void add_refusals_and_stalls(std::vector<RefusedWork> refused, std::vector<Stall> stalls, Survey& survey);
// Returns a phrase about the stalls of one peer, such as `has changes in "shop" that this hub has lost`.
std::string stall_text(std::span<const Stall> stalls);
// Adds a finding for each of the first peers with stalls, and one that counts the others.
void diagnose_stalls(const Survey& survey, std::vector<Finding>& findings);

}  // namespace syncline::service
