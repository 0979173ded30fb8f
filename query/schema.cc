#include "query/schema.h"

#include <algorithm>
#include <set>

#include "store/core/json/object_json.h"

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
  std::string index_on(const std::string& table, const std::vector<std::string>& columns) {
    std::string name = table + "_by";
    for (const std::string& column : columns) name += "_" + column;
    while (!taken_.insert(folded(name)).second) name += "_";
    return " INDEX " + quoted_name(name) + " ON " + quoted_name(table) + "(" +
           quoted_after_commas(columns).substr(2) + ");";
  }

 private:
  std::set<std::string> taken_;
};

bool is_listed_in(const std::vector<std::string>& names, const DeclaredColumn& column) {
  return std::find(names.begin(), names.end(), column.name) != names.end();
}

const char* sql_type_of(const DeclaredColumn& column) {
  return column.collation == DeclaredColumn::Collation::unicode ? " ANY COLLATE unicode" : " ANY";
}

// The triggers are temporary, because SQLite 3.40 lets no stored one call a function of JSON.
std::string element_triggers(const DeclaredTable& table, const DeclaredColumn& column,
                             const std::string& name) {
  const std::string cell = "new." + quoted_name(column.name);
  const std::string single = column.as == DeclaredColumn::As::json ? "json_extract(" + cell + ", '$')" : cell;
  const std::string is_array = "(substr(" + cell + ", 1, 1) = '[' AND json_valid(" + cell + "))";
  const std::string insert = "INSERT INTO " + quoted_name(name) + " SELECT new.keyspace, new.key, ";
  const std::string add = insert + "key, value FROM json_each(iif(" + is_array + ", " + cell + ", '[]'));" +
                          insert + "0, " + single + " WHERE NOT " + is_array + " AND " + single + " NOTNULL;";
  const std::string remove =
      "DELETE FROM " + quoted_name(name) + " WHERE key = old.key AND keyspace = old.keyspace;";
  const auto trigger = [&](const std::string& event, const std::string& body) {
    return "CREATE TEMP TRIGGER " + quoted_name(event + " " + name) + " AFTER " + event + " ON main." +
           quoted_name(table.name) + " BEGIN " + body + " END;";
  };
  return trigger("INSERT", add) + trigger("DELETE", remove) +
         trigger("UPDATE OF " + quoted_name(column.name), remove + add);
}

void add_elements(Schema& schema, IndexNames& names, const DeclaredTable& table,
                  const DeclaredColumn& column) {
  const std::string name = table.name + "_" + column.name;
  schema.tables += "CREATE TABLE " + quoted_name(name) + "(keyspace TEXT, key TEXT, position INTEGER, value" +
                   sql_type_of(column) + ") STRICT; CREATE" + names.index_on(name, {"key", "keyspace"});
  schema.indexes.push_back("CREATE" + names.index_on(name, {"value"}));
  schema.triggers += element_triggers(table, column, name);
}

void add_search(Schema& schema, const DeclaredTable& table) {
  const bool has_json = std::any_of(table.columns.begin(), table.columns.end(), [&](const auto& column) {
    return column.as == DeclaredColumn::As::json && is_listed_in(table.search, column);
  });
  schema.tables += "CREATE VIRTUAL TABLE " + quoted_name(std::string(table.name).append(search_suffix)) +
                   " USING fts5(" + quoted_after_commas(table.search).substr(2) +
                   ", keyspace UNINDEXED, key UNINDEXED, tokenize='syncline" + (has_json ? " json" : "") +
                   "', content=" + quoted_name(table.name) + ");";
  schema.needs_unicode = true;
}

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

std::string shown_text(std::string_view text) { return value_json(Value(text)); }

std::vector<std::string> names_with_rows(const DeclaredTable& table) {
  std::vector<std::string> names{table.name};
  for (const std::string& column : table.elements) names.push_back(table.name + "_" + column);
  return names;
}

std::vector<std::string> names_of(const DeclaredTable& table) {
  std::vector<std::string> names = names_with_rows(table);
  if (table.search.empty()) return names;
  for (const char* const part : {"_config", "_content", "_data", "_docsize", "_idx", ""})
    names.insert(names.begin() + 1, std::string(table.name).append(search_suffix).append(part));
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
      schema.tables += ", " + quoted_name(column.name) + sql_type_of(column);
    schema.tables += ") STRICT;";
    // A build adds rows in the order of this index, and needs it for the keys that change meanwhile.
    schema.tables +=
        "CREATE UNIQUE" + names.index_on(table.name, is_single ? Names{"key"} : Names{"keyspace", "key"});
    if (!is_single) schema.indexes.push_back("CREATE" + names.index_on(table.name, {"key"}));
    for (const Names& columns : table.indexes)
      schema.indexes.push_back("CREATE" + names.index_on(table.name, columns));
    for (const DeclaredColumn& column : table.columns) {
      if (is_listed_in(table.elements, column)) add_elements(schema, names, table, column);
      if (column.collation == DeclaredColumn::Collation::unicode) schema.needs_unicode = true;
    }
    if (!table.search.empty()) add_search(schema, table);
  }
  return schema;
}

std::string fingerprint_of(const Declaration& declaration) {
  const Schema schema = schema_of(declaration);
  const auto number_of = [](std::optional<Type> type) {
    return " " + std::to_string(static_cast<int>(type.value_or(Type{})));
  };
  std::string text = schema.tables + schema.triggers;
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

std::string place_in(std::string_view text, std::size_t offset) {
  const std::string_view before = text.substr(0, offset);
  const std::string_view line = before.substr(before.rfind('\n') + 1);
  const auto begins_character = [](char byte) { return (static_cast<unsigned char>(byte) & 0xc0U) != 0x80U; };
  return "line " + std::to_string(std::count(before.begin(), before.end(), '\n') + 1) + ", column " +
         std::to_string(std::count_if(line.begin(), line.end(), begins_character) + 1) + ": ";
}

}  // namespace syncline::querying
