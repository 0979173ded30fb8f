// Finds out whether PostgreSQL lets the delete of a row reach a row of another keyspace.
//
// Internal to bridges/postgres/.
#pragma once

#include <string>
#include <vector>

#include "bridges/postgres/database/catalog.h"

namespace syncline::postgres {

// A foreign key between two tables of the bridge, through which a delete changes or deletes rows.
struct Cascade {
  const Table* table = nullptr;  // It has the foreign key.
  const Reference* reference = nullptr;
  bool needs_check = false;  // It may lead into another keyspace, and the options don't allow that.
};

// Returns the cascades that lead from a delete in this table to one that needs a check, and those, too.
std::vector<Cascade> cascades_to_check(const Catalog& catalog, const Table& table);

// Returns a query that follows these cascades from the row `t` of `table` that `where` selects. If one of
// them leaves its keyspace, the answer has a row with that cascade's place in `cascades`.
std::string crossing_sql(const Catalog& catalog, const std::vector<Cascade>& cascades, const Table& table,
                         const std::string& where);

}  // namespace syncline::postgres
