#include "query/schema.h"

#include <set>

namespace syncline::querying {
namespace {

// Indexes share their names with tables. Plans show these names, so they say what the index is.
class IndexNames {
 public:
  explicit IndexNames(const Declaration& declaration) {
    for (const DeclaredTable& table : declaration.tables())
      for (const std::string& name : names_of(table)) taken_.insert(folded(name));
  }

  // Returns the statement that creates an index, after its first word.
  std::string index_on(const DeclaredTable& table, const std::vector<std::string>& columns) {
    std::string name = table.name + "_by";
    for (const std::string& column : columns) name += "_" + column;
    while (!taken_.insert(folded(name)).second) name += "_";
    return " INDEX " + quoted_name(name) + " ON " + quoted_name(table.name) + "(" +
           quoted_after_commas(columns).substr(2) + ");";
  }

 private:
  std::set<std::string> taken_;
};

}  // namespace

std::string quoted_name(std::string_view name) {
  std::string sql = "\"";
  for (const char byte : name) sql.append(byte == '"' ? 2 : 1, byte);
  return sql + '"';
}

std::string quoted_after_commas(const std::vector<std::string>& names) {
  std::string sql;
  for (const std::string& name : names) sql += ", " + quoted_name(name);
  return sql;
}

std::string folded(std::string_view name) {
  std::string lower(name);
  for (char& byte : lower)
    if (byte >= 'A' && byte <= 'Z') byte = static_cast<char>(byte - 'A' + 'a');
  return lower;
}

std::vector<std::string> names_of(const DeclaredTable& table) {
  std::vector<std::string> names{table.name};
  if (table.search.empty()) return names;
  for (const char* const part : {"", "_config", "_content", "_data", "_docsize", "_idx"})
    names.push_back(std::string(table.name).append(search_suffix).append(part));
  return names;
}

bool is_reserved_table(std::string_view name) {
  // An index of a table "sqlite" would have a name that SQLite reserves.
  return name == "sqlite" || name.starts_with("sqlite_") || name == "syncline" ||
         name.starts_with("syncline_") || name.starts_with("pragma_") || name == "json_each" ||
         name == "json_tree";
}

bool is_of_one_keyspace(const Declaration& declaration) {
  return declaration.keyspaces().size() == 1 && declaration.keyspace_prefixes().empty();
}

Schema schema_of(const Declaration& declaration) {
  using Names = std::vector<std::string>;
  const bool is_single = is_of_one_keyspace(declaration);
  IndexNames names(declaration);
  Schema schema;
  for (const DeclaredTable& table : declaration.tables()) {
    schema.tables += "CREATE TABLE " + quoted_name(table.name) + "(keyspace TEXT, key TEXT";
    for (const DeclaredColumn& column : table.columns)
      schema.tables += ", " + quoted_name(column.name) + " ANY";
    schema.tables += ") STRICT;";
    // A build adds rows in the order of this index, and needs it for the keys that change meanwhile.
    schema.tables +=
        "CREATE UNIQUE" + names.index_on(table, is_single ? Names{"key"} : Names{"keyspace", "key"});
    if (!is_single) schema.indexes.push_back("CREATE" + names.index_on(table, {"key"}));
    for (const Names& columns : table.indexes)
      schema.indexes.push_back("CREATE" + names.index_on(table, columns));
    if (table.search.empty()) continue;
    schema.tables +=
        "CREATE VIRTUAL TABLE " + quoted_name(std::string(table.name).append(search_suffix)) +
        " USING fts5(" + quoted_after_commas(table.search).substr(2) +
        ", keyspace UNINDEXED, key UNINDEXED, tokenize='unicode61 remove_diacritics 2', content=" +
        quoted_name(table.name) + ");";
  }
  return schema;
}

std::string fingerprint_of(const Declaration& declaration) {
  const Schema schema = schema_of(declaration);
  const auto number_of = [](std::optional<Type> type) {
    return " " + std::to_string(static_cast<int>(type.value_or(Type{})));
  };
  std::string text = schema.tables;
  for (const std::string& index : schema.indexes) text += index;
  text += "\nkeyspaces" + quoted_after_commas(declaration.keyspaces());
  text += "\nprefixes" + quoted_after_commas(declaration.keyspace_prefixes());
  for (const DeclaredTable& table : declaration.tables()) {
    text += (table.all_keys ? "\nkeys " : "\nrows ") + quoted_name(table.prefix) + number_of(table.type);
    for (const DeclaredColumn& column : table.columns) {
      text += "\ncolumn " + std::to_string(static_cast<int>(column.as)) + number_of(column.type) +
              quoted_after_commas(column.path);
    }
  }
  return text;
}

}  // namespace syncline::querying
