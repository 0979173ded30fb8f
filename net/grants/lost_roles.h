// Finds the users whom new rules would lock out, because their role was renamed or removed.
#pragma once

#include <string>
#include <vector>

#include "store/keyspace.h"
#include "sync/rules/rules_file.h"

namespace syncline::granting {

// Returns a sentence about each such role. `held` names the hub's keyspaces, whose creators need no entry.
std::vector<std::string> lost_roles(const Keyspace& grants, const std::vector<std::string>& held,
                                    const RulesFile& present, const RulesFile& next);

}  // namespace syncline::granting
