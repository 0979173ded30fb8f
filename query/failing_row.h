// Finds the row that makes a query fail, which SQLite doesn't tell.
//
// Internal to query/.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "query/connection.h"
#include "query/declaration.h"

namespace syncline::querying {

// Runs SQL with the parameters of the failed query. Returns whether it fails with the same error.
using FailsAlike = std::function<bool(const std::string& sql)>;

// Returns words that name the row, to follow the error. In a join, they name a row of each table. Returns ""
// unless the query fails with one row alone, and not without it. `sql` is one statement.
std::string name_failing_rows(SqlConnection& connection, const Declaration& declaration, std::string_view sql,
                              const FailsAlike& fails);

}  // namespace syncline::querying
