// Gives SQL the rules of query/unicode/.
//
// Internal to query/.
#pragma once

#include <sqlite3.h>

namespace syncline::querying {

// Adds the tokenizer `syncline`, the collation `unicode`, and the functions all_words() and fold(). Returns
// SQLite's code.
int add_unicode_to(sqlite3* connection);

}  // namespace syncline::querying
