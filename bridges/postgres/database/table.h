// A table of the bridge, as its options and the catalog describe it.
//
// Internal to bridges/postgres/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bridges/postgres/database/layout.h"
#include "bridges/postgres/database/row_keys.h"
#include "bridges/postgres/rows/pgoutput.h"

namespace syncline::postgres {

struct Column {
  // How a value becomes JSON.
  enum class Form {
    plain,
    digits,  // A bigint or numeric becomes a string, because JavaScript would round it.
    json,    // A json becomes a string with its text, because it may have duplicate names.
  };
  enum class Merge { last_wins, guarded, counter };

  std::string name;
  std::string sql;        // The quoted name.
  std::string type;       // With its schema and modifier.
  std::string base_type;  // The name in pg_catalog beneath its domains. Empty for other types.
  Form form = Form::plain;
  Merge merge = Merge::last_wins;
  bool is_array = false;
  bool is_shown = false;      // Documents have it.
  bool has_sequence = false;  // A sequence makes its default.
  bool is_generated = false;  // Only PostgreSQL may write it.
};

// A foreign key to a table of the bridge.
struct Reference {
  std::size_t parent = 0;                   // Its place among the bridge's tables.
  std::vector<std::string> columns;         // Their names here.
  std::vector<std::string> parent_columns;  // Their names there.

  // Returns the condition that joins two rows with these names.
  std::string join_sql(std::string_view child, std::string_view parent_row) const;
};

struct Table {
  const PostgresTable* options = nullptr;
  TableId id = 0;
  std::string sql;               // The quoted name with its schema.
  std::string prefix;            // What its keys begin with, up to the first slash.
  std::vector<Column> columns;   // In the byte order of their names, which is that of a document's members.
  std::vector<std::string> key;  // The names of the primary key's columns.
  std::vector<KeyType> key_types;
  std::vector<Reference> references;
  std::optional<KeyspacePattern> pattern;  // Of options->keyspace.
  std::optional<std::size_t> via;          // The place in `references` that leads to the keyspace.
  std::size_t depth = 0;                   // It is deeper than the tables that it references.
  bool is_rejections = false;              // It is the bridge's own table of rejections.
  bool is_shared = false;                  // All its rows are in one keyspace, so any row may reference them.
  std::uint64_t rows_expected = 0;

  const Column* column(std::string_view name) const;
};

// The name of the publication, and of the schema with the bridge's own tables.
inline constexpr std::string_view own_name = "syncline";

}  // namespace syncline::postgres
