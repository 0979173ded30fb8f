// Lets a parameter of a query also equal the text that it was typed as.
//
// A command line can't say whether `10115` is a number or a postcode, and in SQL no number equals a text.
#pragma once

#include <string>
#include <string_view>

#include "query/tables.h"
#include "store/core/json/json.h"

namespace syncline::service {

// Returns the SQL, in which each test of a parameter with `=`, `<>` or a list of IN also takes its text.
// `texts` has the shape of the query's parameters. A parameter without a string there stays as it is.
std::string with_text_matches(std::string_view sql, const Query& query, const Json& texts);

}  // namespace syncline::service
