// Writes the SQL that prepares a database for a bridge.
//
// Internal to bridges/postgres/.
#pragma once

#include <string>

#include "bridges/postgres/postgres.h"

namespace syncline::postgres {

// Layout::of() must have accepted the options.
std::string setup_script(const PostgresOptions& options);

}  // namespace syncline::postgres
