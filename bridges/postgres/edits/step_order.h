// Finds the order in which a backend would write the rows of an edit, which its record doesn't keep.
//
// Internal to bridges/postgres/.
#pragma once

#include <vector>

#include "bridges/postgres/edits/edit_plan.h"

namespace syncline::postgres {

// Returns inserts with parents first, then updates, then deletes with children first.
std::vector<Step> in_order_of_references(std::vector<Step> steps);

}  // namespace syncline::postgres
