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
#include "crdt/document/json_tree.h"
#include "sync/edits/edit_record.h"

namespace syncline::postgres {

using Notes = std::set<std::string>;

// Returns a statement with one row for each of these notes that the keyspace has.
Statement find_notes(const std::string& keyspace, const Notes& notes);
Statement add_notes(const std::string& keyspace, const Notes& notes);
Statement remove_notes(const std::string& keyspace, const Notes& notes);

// Says that an edit has deleted this row, so that its id is free for an undo.
inline std::string deletion_note(const std::string& key) { return "deleted " + key; }
// Says that a counter has shown this value only for a rejected edit.
std::string counter_note(const std::string& key, const Column& column, const document::JsonNode* value);

// The counter_note() of each value that an edit finds in a counter, and of each that it leaves there.
struct CounterValues {
  Notes before;
  Notes after;
};
CounterValues counter_values(const Catalog& catalog, const EditRecord& record);

// Notes the present names of columns, and tells the catalog the former ones. `database` is its identity,
// because a restored dump has other ids. Call it outside of a transaction.
void recall_column_names(Connection& connection, const std::string& database, Catalog& catalog);

}  // namespace syncline::postgres
