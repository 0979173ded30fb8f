// Reads the foreign keys of a table, and decides which rows an edit may reference through each.
//
// Internal to bridges/postgres/.
#pragma once

#include <string>

#include "bridges/postgres/database/catalog.h"

namespace syncline::postgres {

// Fills `references` and `via`. All tables of the catalog must have their ids.
void read_references(Connection& connection, const Catalog& catalog, Table& table, Problems& problems);
// Sets the rule of each reference. Call it once the catalog knows which tables are shared.
void choose_rules(const Catalog& catalog, Table& table);
// Adds a problem for each rule that is missing. The bridge runs anyway, and edits of that reference wait.
void demand_rules(const Catalog& catalog, Problems& problems);
// Returns a text like `the reference "card_id" of the table "purchase" to public.card`.
std::string name_of(const Table& table, const Reference& reference);

}  // namespace syncline::postgres
