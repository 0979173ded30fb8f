// The SQL that creates the tables of a declaration.
//
// Internal to query/.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "query/declaration.h"

namespace syncline::querying {

// What the name of a full-text table ends with.
inline constexpr std::string_view search_suffix = "_search";

// Returns a name as SQL spells it.
std::string quoted_name(std::string_view name);
// Returns each name quoted, with a comma before it.
std::string quoted_after_commas(const std::vector<std::string>& names);
// Returns a name as SQL compares it, with ASCII letters in lower case.
std::string folded(std::string_view name);

// Returns the name of the table, and those of the tables that its search needs.
std::vector<std::string> names_of(const DeclaredTable& table);
// Returns whether SQLite or this library has tables with such names. The name must be folded.
bool is_reserved_table(std::string_view name);
bool is_of_one_keyspace(const Declaration& declaration);

struct Schema {
  std::string tables;                // Creates all that is needed to write rows.
  std::vector<std::string> indexes;  // Each creates one index. That is faster after the rows than before.
};
Schema schema_of(const Declaration& declaration);
// Returns a text that differs between two declarations if their tables or rows may differ.
std::string fingerprint_of(const Declaration& declaration);

}  // namespace syncline::querying
