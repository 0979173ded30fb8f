#include "bridges/postgres/edits/notes.h"

#include <fmt/core.h>

#include <array>

#include "bridges/postgres/database/quoting.h"

namespace syncline::postgres {
namespace {

// A note may be too long for an index.
constexpr const char* note_name_sql = "'~' || encode(sha256(convert_to(note, 'UTF8')), 'hex')";

constexpr const char* former_names_sql = R"(
  SELECT split_part(actor, ' ', 1), counter, substr(actor, strpos(actor, ' ') + 1) FROM syncline.cursors WHERE keyspace = $1)";
constexpr const char* note_names_sql = R"(
  INSERT INTO syncline.cursors (keyspace, actor, counter)
  SELECT $1::text, attrelid || ' ' || attname, attnum FROM pg_attribute
  WHERE attrelid = ANY ($2::oid[]) AND attnum > 0 AND NOT attisdropped
  EXCEPT SELECT keyspace, actor COLLATE "C", counter FROM syncline.cursors WHERE keyspace = $1::text
  ON CONFLICT (keyspace, actor) DO UPDATE SET counter = excluded.counter)";

std::vector<std::string> values_for_notes(const std::string& keyspace, const Notes& notes) {
  ArrayValue array;
  for (const std::string& note : notes) array.add(note);
  return {keyspace, array.text()};
}

}  // namespace

Statement find_notes(const std::string& keyspace, const Notes& notes) {
  return {fmt::format("SELECT note FROM unnest($2::text[]) note, LATERAL (SELECT FROM syncline.cursors WHERE "
                      "keyspace = $1 AND actor = {} LIMIT 1) c",
                      note_name_sql),
          values_for_notes(keyspace, notes)};
}

Statement add_notes(const std::string& keyspace, const Notes& notes) {
  return {fmt::format("INSERT INTO syncline.cursors SELECT $1::text, {}, 0 FROM unnest($2::text[]) note ON "
                      "CONFLICT DO NOTHING",
                      note_name_sql),
          values_for_notes(keyspace, notes)};
}

Statement remove_notes(const std::string& keyspace, const Notes& notes) {
  return {fmt::format("DELETE FROM syncline.cursors WHERE keyspace = $1 AND actor = ANY (ARRAY(SELECT {} "
                      "FROM unnest($2::text[]) note))",
                      note_name_sql),
          values_for_notes(keyspace, notes)};
}

std::string counter_note(const std::string& key, const Column& column, const document::JsonNode* value) {
  return fmt::format("counter {} {} {}", key, column.number, value != nullptr ? value->text() : "null");
}

CounterValues counter_values(const Catalog& catalog, const EditRecord& record) {
  CounterValues values;
  for (const EditRow& row : record.rows) {
    const std::optional<RowKey> key = catalog.parse_key(row.key);
    if (!key || key->table->options->counters.empty() || !row.after) continue;
    const auto before = document::JsonTree::parse(row.before.value_or("{}"));
    const auto after = document::JsonTree::parse(*row.after);
    if (!before || !after) continue;
    for (const document::JsonNode& member : after->root().children()) {
      const Column* const column = key->table->edited_column(member.name());
      if (column == nullptr || column->merge != Column::Merge::counter) continue;
      if (row.before)
        values.before.insert(counter_note(row.key, *column, before->root().member(member.name())));
      values.after.insert(counter_note(row.key, *column, &member));
    }
  }
  return values;
}

void recall_column_names(Connection& connection, const std::string& database, Catalog& catalog) {
  const std::string keyspace = "syncline.columns/" + database;
  ArrayValue tables;
  for (const Table& table : catalog.tables())
    if (table.kind == Table::Kind::team) tables.add(std::to_string(table.id));
  const std::array<Statement, 2> noting{{{"SELECT set_config('synchronous_commit', 'local', true)"},
                                         {note_names_sql, {keyspace, tables.text()}}}};
  // Rows must flow even while the table is locked. The next session or migration notes the names then.
  if (const auto error = connection.attempt(noting).error; error && error->state != "55P03")
    connection.fail(*error);
  const Rows names = connection.ask({former_names_sql, {keyspace}});
  for (int i = 0; i < names.size(); ++i)
    catalog.add_former_name(static_cast<TableId>(names.number(i, 0)), names.number(i, 1),
                            std::string(names.text(i, 2)));
}

}  // namespace syncline::postgres
