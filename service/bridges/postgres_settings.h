// Reads the options that only a bridge to PostgreSQL has. docs/bridges/postgres.md lists them.
#pragma once

#include "service/bridges/settings.h"

namespace syncline::service {

// Fills `postgres`, `judged` and `keyspace` from the table and from the other fields. Throws a Refusal that
// names the line.
void read_postgres(const ConfigTable& table, BridgeSettings& bridge);

}  // namespace syncline::service
