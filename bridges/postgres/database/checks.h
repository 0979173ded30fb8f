// Finds the settings and rights that a bridge needs and the database lacks.
//
// Internal to bridges/postgres/.
#pragma once

#include <optional>

#include "bridges/postgres/database/catalog.h"

namespace syncline::postgres {

// Checks the server, and whether the user may replicate. Call it outside of a transaction, and before the
// bridge has its slot. Returns false if the server is too old for further checks.
bool check_server(Connection& connection, const PostgresOptions& options, Problems& problems);

// Checks that the server wouldn't take the bridge for a synchronous standby. check_server() includes this.
void check_standby_names(Connection& connection, Problems& problems);

// Reads the catalog inside the caller's transaction, and checks the publication and the rights on the tables.
// Returns nothing if it adds a problem.
std::optional<Catalog> read_checked_catalog(Connection& connection, const PostgresOptions& options,
                                            Problems& problems);

// Returns what lets edits reach further than the team may expect. Call it outside of a transaction.
Problems find_warnings(Connection& connection, const PostgresOptions& options);

// Gives up with a message that names the first problems, unless there are none.
void demand_no(const Problems& problems);

}  // namespace syncline::postgres
