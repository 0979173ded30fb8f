// What the judge remembers in the database, besides its cursors.
//
// The notes are rows of syncline.cursors under names that no actor has. So they commit with their edit, reach
// the next hub, and need no new setup after an upgrade.
//
// Internal to bridges/postgres/.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "bridges/postgres/database/catalog.h"

namespace syncline::postgres {

using Notes = std::set<std::string>;

// Returns a statement for those of these notes that the keyspace has, each with its number.
Statement find_notes(const std::string& keyspace, const Notes& notes);
Statement add_notes(const std::string& keyspace, const Notes& notes, std::int64_t number = 0);
// Adds the note with the number that `query` returns, if it returns one.
Statement add_note_from(Statement query, const std::string& keyspace, const std::string& note);
Statement remove_notes(const std::string& keyspace, const Notes& notes);

// Says that an edit has deleted this row, so that its id is free for an undo.
inline std::string deletion_note(const std::string& key) { return "deleted " + key; }

// Notes the present names of columns, and tells the catalog the former ones. `database` is its identity,
// because a restored dump has other ids. Call it outside of a transaction.
void recall_column_names(Connection& connection, const std::string& database, Catalog& catalog);

}  // namespace syncline::postgres
