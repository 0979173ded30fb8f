// Writes the SQL that prepares a database for a bridge.
//
// Internal to bridges/postgres/.
#pragma once

#include <string>

#include "bridges/postgres/postgres.h"

namespace syncline::postgres {

// The comment on each role and schema that the script has made. That of release 0.4 wrote none.
inline constexpr const char* setup_mark = "Made by syncline postgres setup";

// Layout::of() must have accepted the options.
std::string setup_script(const PostgresOptions& options);

}  // namespace syncline::postgres
