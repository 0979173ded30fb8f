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
// Returns a name or a key for a message. Escapes control characters, because it may reach a terminal.
std::string shown_text(std::string_view text);

// Returns the name of the table, and those of the tables of its elements.
std::vector<std::string> names_with_rows(const DeclaredTable& table);
// Like names_with_rows(), but the tables that a search needs follow the first name.
std::vector<std::string> names_of(const DeclaredTable& table);
// Returns whether SQLite or this library has tables with such names. The name must be folded.
bool is_reserved_table(std::string_view name);
bool is_of_one_keyspace(const Declaration& declaration);

struct Schema {
  std::string tables;                // Creates all that is needed to write rows.
  std::vector<std::string> indexes;  // Each creates one index. That is faster after the rows than before.
  std::string triggers;              // Keeps the tables of elements current. Each connection runs it.
  bool needs_unicode = false;        // An index depends on the rules of query/unicode/.
};
Schema schema_of(const Declaration& declaration);
// Returns a text that differs between two declarations if their tables or rows may differ.
std::string fingerprint_of(const Declaration& declaration);

// Returns "line 2, column 7: " for an offset. Columns count characters.
std::string place_in(std::string_view text, std::size_t offset);

}  // namespace syncline::querying
