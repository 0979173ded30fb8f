// A table of the bridge, as its options and the catalog describe it.
//
// Internal to bridges/postgres/.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "bridges/postgres/database/layout.h"
#include "bridges/postgres/database/pgoutput.h"
#include "bridges/postgres/database/row_keys.h"

namespace syncline::postgres {

struct Column {
  // How a value becomes JSON.
  enum class Form {
    plain,
    digits,  // A bigint or numeric becomes a string, because JavaScript would round it.
    json,    // A json becomes a string with its text, because it may have duplicate names.
    hstore,  // It becomes an object, but PostgreSQL reads only its own text.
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
  bool is_generated = false;  // Only PostgreSQL may write it.
  std::int64_t number = 0;    // It stays when the column is renamed.
  std::string next_id_sql{};  // Its default, if a sequence makes that.

  // Returns the expression for its text in the row with this name. No setting of the session changes that.
  std::string text_sql(std::string_view row) const;
};

// A foreign key of a table, or of its partitions.
struct Reference {
  // Which rows an edit may newly reference; see PostgresReference.
  enum class Rule { same, same_or_own, visible, any, missing };

  std::optional<std::size_t> parent{};  // Its place among the bridge's tables, if it has one.
  TableId parent_id = 0;
  std::string parent_sql{};                   // The quoted name with its schema.
  std::vector<std::string> columns{};         // Their names here.
  std::vector<std::string> parent_columns{};  // Their names there.
  std::string partitions{};  // The ids of those that have it, with commas. Empty if it applies to all rows.
  Rule rule = Rule::same;
  bool cascades = false;  // A delete of the parent changes or deletes the row.
  bool deletes = false;   // A delete of the parent deletes the row.
  std::string name{};     // Of the constraint.

  // Returns whether the judge reads and locks the parent.
  bool reads_parent() const { return rule == Rule::visible || (parent && rule != Rule::any); }
  // Returns the condition that joins two rows with these names.
  std::string join_sql(std::string_view child, std::string_view parent_row) const;
};

// A name that a column has or had.
struct NotedName {
  std::int64_t column_number = 0;
  std::string name;
  std::chrono::milliseconds since{};  // When a bridge first saw it, since 1970.
};

struct Table {
  enum class Kind { team, rejections, leases };  // The last two are the bridge's own.

  Kind kind = Kind::team;
  const PostgresTable* options = nullptr;
  TableId id = 0;
  std::string sql;                            // The quoted name with its schema.
  std::string prefix;                         // What its keys begin with, up to the first slash.
  std::vector<std::string> former_key_names;  // What stood for it in keys and leases, the latest first.
  std::vector<Column> columns;   // In the byte order of their names, which is that of a document's members.
  std::vector<std::string> key;  // The names of the primary key's columns.
  std::vector<KeyType> key_types;
  std::vector<std::string> key_casts;  // The types with which a query compares the key's parts.
  std::map<std::size_t, std::set<std::string>> key_labels;  // Of the parts that are enums, by their places.
  std::map<std::string, std::string, std::less<>> renamed;  // The present names of columns by former ones.
  // The names that have meant another column, each with the time up to which an edit surely means that.
  std::map<std::string, std::chrono::milliseconds, std::less<>> reused;
  std::vector<Reference> references;
  std::optional<KeyspacePattern> pattern;  // Of options->keyspace.
  std::optional<std::size_t> via;          // The place in `references` that leads to the keyspace.
  std::size_t depth = 0;                   // It is deeper than the tables that it references.
  bool is_shared = false;                  // All its rows are in one keyspace, so any row may reference them.
  bool is_lockable = true;                 // The user may read the whole table, and not just some columns.
  std::uint64_t rows_expected = 0;

  const Column* column(std::string_view name) const;
  // Returns the column that a member of an edit means, by its present name or a former one.
  const Column* edited_column(std::string_view member) const;
  // Adds to `renamed` and `reused`, unless the options explain a name. The latest name must come first.
  void learn_names(const std::vector<NotedName>& names);
  // Returns whether this name stands for the table in keys and leases, or once did.
  bool answers_to(std::string_view key_name) const;
  // Returns whether a sequence gives out this part of the key.
  bool is_serial(std::size_t part) const;
  // Returns the first such part.
  std::optional<std::size_t> serial_part() const;
  bool is_mirrored() const { return options->is_mirrored; }
};

// The name of the publication, and of the schema with the bridge's own tables.
inline constexpr std::string_view own_name = "syncline";

}  // namespace syncline::postgres
