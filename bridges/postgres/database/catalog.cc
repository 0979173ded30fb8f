#include "bridges/postgres/database/catalog.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "bridges/postgres/database/failure.h"
#include "bridges/postgres/database/quoting.h"
#include "bridges/postgres/database/references.h"
#include "sync/edits/edit_record.h"

namespace syncline::postgres {
namespace {

// Takes the name alone as the search path finds it, or after its schema.
constexpr const char* find_table_sql = R"(
  SELECT c.oid, format('%I.%I', n.nspname, c.relname), c.relkind IN ('r', 'p') AND c.relpersistence = 'p',
    c.relkind = 'r' AND EXISTS (SELECT FROM pg_inherits WHERE inhparent = c.oid), greatest(c.reltuples, 0)::int8,
    has_table_privilege(c.oid, 'SELECT'),
    (SELECT min(relid::text) FROM pg_partition_tree(c.oid) JOIN pg_class p ON p.oid = relid
      WHERE isleaf AND p.relpersistence <> 'p')
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
  WHERE (c.relname = $1::text AND pg_table_is_visible(c.oid)) OR n.nspname || '.' || c.relname = $1::text
  ORDER BY c.relname = $1::text LIMIT 1)";

// Looks through domains and arrays for the type of a single value.
constexpr const char* columns_sql = R"(
  WITH RECURSIVE layer AS (
    SELECT attnum, atttypid AS type, false AS is_array, 0 AS depth
    FROM pg_attribute WHERE attrelid = $1::oid AND attnum > 0 AND NOT attisdropped
    UNION ALL
    SELECT attnum, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END, is_array OR typtype <> 'd', depth + 1
    FROM layer JOIN pg_type t ON t.oid = layer.type WHERE typtype = 'd' OR (typcategory = 'A' AND typelem <> 0)
  ), base AS (SELECT DISTINCT ON (attnum) * FROM layer ORDER BY attnum, depth DESC)
  SELECT attname, format_type(atttypid, atttypmod),
    CASE WHEN typnamespace = 'pg_catalog'::regnamespace AND collisdeterministic IS NOT false THEN typname END,
    is_array, CASE WHEN attidentity <> '' THEN format('nextval(%L)', pg_get_serial_sequence(attrelid::regclass::text, attname))
      WHEN pg_get_expr(adbin, adrelid) LIKE '%nextval(%' THEN pg_get_expr(adbin, adrelid) END,
    attidentity = 'a' OR attgenerated <> '', a.attnum, typname = 'hstore' AND typtype = 'b'
  FROM base JOIN pg_attribute a ON attrelid = $1::oid AND a.attnum = base.attnum
    JOIN pg_type t ON t.oid = base.type LEFT JOIN pg_collation c ON c.oid = attcollation
    LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = a.attnum
  ORDER BY attname COLLATE "C")";

// Also names the type of a citext or an enum.
constexpr const char* primary_key_sql = R"(
  SELECT attname, attgenerated <> '' OR condeferrable,
    CASE WHEN t.typtype = 'e' THEN t.oid::regtype WHEN b.typname = 'citext' THEN b.oid::regtype END, t.typtype = 'e'
  FROM pg_constraint, unnest(conkey) WITH ORDINALITY k(number, place), pg_attribute, pg_type t, pg_type b
  WHERE conrelid = $1::oid AND contype = 'p' AND attrelid = conrelid AND attnum = k.number AND t.oid = atttypid
    AND b.oid = coalesce(nullif(t.typbasetype, 0), t.oid) ORDER BY k.place)";

constexpr const char* labels_sql = R"(
  SELECT enumlabel FROM pg_enum JOIN pg_attribute ON atttypid = enumtypid
  WHERE attrelid = $1::oid AND attname = $2::name)";

// A rewrite, a TRUNCATE and a new partition each change the files. `xmin` changes with its row of the
// catalog.
constexpr const char* shapes_sql = R"(
  SELECT concat(c.oid,
      ARRAY(SELECT (attnum, attname, atttypid, atttypmod) FROM pg_attribute
        WHERE attrelid = c.oid AND attnum > 0 ORDER BY attnum),
      ARRAY(SELECT (f.relfilenode, f.relreplident) FROM pg_class f
        WHERE f.oid = ANY (ARRAY(SELECT relid::oid FROM pg_partition_tree(c.oid)) || c.oid) ORDER BY f.oid),
      ARRAY(SELECT (oid, xmin) FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p'),
      ARRAY(SELECT enumlabel FROM pg_constraint JOIN pg_attribute ON attrelid = conrelid AND attnum = ANY (conkey)
        JOIN pg_enum e ON enumtypid = atttypid WHERE conrelid = c.oid AND contype = 'p' ORDER BY e.oid),
      ARRAY(SELECT (p.xmin, r.xmin) FROM pg_publication p
        LEFT JOIN pg_publication_rel r ON prpubid = p.oid AND prrelid = c.oid WHERE pubname = $2::name),
      ARRAY(SELECT n.oid FROM pg_publication_namespace n WHERE pnnspid = c.relnamespace ORDER BY 1)),
    concat(c.relacl, c.relrowsecurity, c.relforcerowsecurity, c.relhassubclass,
      ARRAY(SELECT (oid, xmin) FROM pg_policy WHERE polrelid = c.oid ORDER BY oid),
      ARRAY(SELECT (a.xmin, (SELECT (typname, typnamespace::regnamespace) FROM pg_type WHERE oid = atttypid))
        FROM pg_attribute a WHERE attrelid = c.oid AND attnum > 0 ORDER BY attnum),
      ARRAY(SELECT (oid, confrelid::regclass,
          ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = confrelid AND attnum = ANY (confkey) ORDER BY 1))
        FROM pg_constraint WHERE contype = 'f'
          AND conrelid = ANY (ARRAY(SELECT relid::oid FROM pg_partition_tree(c.oid)) || c.oid) ORDER BY oid))
  FROM unnest($1::text[]) WITH ORDINALITY t(name, place) LEFT JOIN pg_class c ON c.oid = to_regclass(t.name)
  ORDER BY t.place)";

const PostgresTable& rejections_options() {
  // Is never destroyed, because a bridge may run while the program exits.
  static const PostgresTable& options = *new PostgresTable{
      .name = std::string(own_name) + ".rejected",
      .columns = {"id", "keyspace", "actor", "counter", "edit_key", "code", "reason", "edit", "at"},
      .allows_delete = true};
  return options;
}

const PostgresTable& leases_options() {
  static const PostgresTable& options = *new PostgresTable{.name = std::string(own_name) + ".ids",
                                                           .columns = {"table", "ids"},
                                                           .allows_insert = true,
                                                           .allows_delete = true};
  return options;
}

// Fills one Table, and notes what is wrong with it.
class TableSurvey {
 public:
  TableSurvey(Connection& connection, Table& table, Problems& problems)
      : connection_(connection), table_(table), options_(*table.options), problems_(problems) {}

  void find() {
    const Rows found = connection_.ask({find_table_sql, {options_.name}});
    if (found.size() == 0) {
      return complain("doesn't exist",
                      table_.kind != Table::Kind::team
                          ? run_setup()
                          : "Correct its name. Capitals count, and a schema may come first.");
    }
    if (!found.flag(0, 2))
      return complain("isn't an ordinary table", "PostgreSQL streams no views and no unlogged tables.");
    if (found.flag(0, 3))
      return complain("has tables that inherit from it", "Use partitions, or bridge only the children.");
    if (!found.is_null(0, 6))
      return complain(
          fmt::format("has the unlogged partition {}", found.text(0, 6)),
          fmt::format("PostgreSQL doesn't stream it. Run: ALTER TABLE {} SET LOGGED", found.text(0, 6)));
    table_.id = static_cast<TableId>(found.number(0, 0));
    table_.sql = found.text(0, 1);
    table_.rows_expected = static_cast<std::uint64_t>(found.number(0, 4));
    table_.is_lockable = found.flag(0, 5);
  }

  void read_columns() {
    const Rows rows = ask(columns_sql);
    const auto lists = [](const std::vector<std::string>& names, std::string_view name) {
      return std::ranges::find(names, name) != names.end();
    };
    for (int i = 0; i < rows.size(); ++i) {
      const std::string_view name = rows.text(i, 0);
      const std::string_view base = rows.text(i, 2);
      table_.columns.push_back({.name = std::string(name),
                                .sql = quoted_name(name),
                                .type = std::string(rows.text(i, 1)),
                                .base_type = std::string(base),
                                .form = base == "int8" || base == "numeric" ? Column::Form::digits
                                        : base == "json"                    ? Column::Form::json
                                        : rows.flag(i, 7)                   ? Column::Form::hstore
                                                                            : Column::Form::plain,
                                .merge = lists(options_.guarded, name)    ? Column::Merge::guarded
                                         : lists(options_.counters, name) ? Column::Merge::counter
                                                                          : Column::Merge::last_wins,
                                .is_array = rows.flag(i, 3),
                                .is_shown = lists(options_.columns, name) || lists(options_.columns, "*"),
                                .is_generated = rows.flag(i, 5),
                                .number = rows.number(i, 6),
                                .next_id_sql = std::string(rows.text(i, 4))});
    }
    table_.renamed.insert(options_.renamed.begin(), options_.renamed.end());
    check_named_columns();
  }

  void read_key() {
    const Rows rows = ask(primary_key_sql);
    if (rows.size() == 0) return complain("has no primary key", "Add one, best of the type uuid.");
    for (int i = 0; i < rows.size(); ++i) {
      const Column& column = *table_.column(rows.text(i, 0));
      const std::optional<KeyType> type =
          rows.is_null(i, 2) ? key_type_named(column.base_type) : KeyType::text;
      if (!type || column.is_array || rows.flag(i, 1)) {
        return complain(fmt::format("can't have \"{}\" in its primary key", column.name),
                        "Use integers, numerics, uuids, enums, times, or texts with a deterministic "
                        "collation. The key must "
                        "be neither deferrable nor computed.");
      }
      table_.key.push_back(column.name);
      table_.key_types.push_back(*type);
      table_.key_casts.emplace_back(rows.is_null(i, 2) ? sql_name(*type) : rows.text(i, 2));
      if (rows.flag(i, 3)) read_labels(column, table_.key_labels[table_.key.size() - 1]);
    }
    if (options_.lease_ids > 0 && !table_.serial_part())
      complain("has no sequence for its primary key",
               "Take lease-ids out, and let devices choose their keys.");
  }

 private:
  Rows ask(const char* sql) { return connection_.ask({sql, {std::to_string(table_.id)}}); }

  void read_labels(const Column& column, std::set<std::string>& labels) {
    const Rows rows = connection_.ask({labels_sql, {std::to_string(table_.id), column.name}});
    for (int i = 0; i < rows.size(); ++i) labels.emplace(rows.text(i, 0));
  }

  void complain(std::string_view what, std::string remedy) {
    problems_.push_back({fmt::format("the table \"{}\" {}", options_.name, what), std::move(remedy)});
  }

  void check_named_columns() {
    std::vector<std::string> names = options_.columns;
    for (const auto* more : {&options_.guarded, &options_.counters})
      names.insert(names.end(), more->begin(), more->end());
    if (table_.pattern)
      names.insert(names.end(), table_.pattern->columns().begin(), table_.pattern->columns().end());
    for (const auto& [former, present] : options_.renamed)
      if (!present.empty() && table_.column(former) == nullptr) names.push_back(present);
    std::ranges::sort(names);
    names.erase(std::unique(names.begin(), names.end()), names.end());
    for (const std::string& name : names)
      if (name != "*" && table_.column(name) == nullptr)
        complain(fmt::format("has no column \"{}\"", name),
                 "Add the column, or correct the bridge's options.");
    for (const Column& column : table_.columns) {
      const std::string& base = column.base_type;
      const bool is_number = base.starts_with("float") || base == "numeric" || base == "int2" ||
                             base == "int4" || base == "int8";
      if (column.merge == Column::Merge::counter && (column.is_array || !is_number))
        complain(fmt::format("can't use \"{}\" as a counter, because it isn't a number", column.name),
                 "Take it out of counters.");
    }
  }

  Connection& connection_;
  Table& table_;
  const PostgresTable& options_;
  Problems& problems_;
};

// Escapes a value like escaped_part().
std::string keyspace_part_sql(const Column& column, const std::string& row) {
  std::string sql = column.text_sql(row);
  const std::optional<KeyType> type = key_type_named(column.base_type);
  if (type && !column.is_array && (is_integer(*type) || type == KeyType::uuid)) return sql;
  sql += " COLLATE \"C\"";
  for (const char& c : escaped_characters)
    sql = fmt::format("replace({}, '{}', '{}')", sql, c, escaped_part({&c, 1}));
  return sql;
}

}  // namespace

Catalog Catalog::read(Connection& connection, const PostgresOptions& options, Problems& problems) {
  Catalog catalog;
  Table& rejections = catalog.tables_.emplace_back();
  rejections.options = &rejections_options();
  rejections.prefix = rejection_prefix.substr(0, rejection_prefix.size() - 1);
  rejections.kind = Table::Kind::rejections;
  for (const PostgresTable& its : options.tables) {
    Table& table = catalog.tables_.emplace_back();
    table.options = &its;
    table.prefix = escaped_part(key_name_of(its));
    if (!its.keyspace.empty()) table.pattern = or_give_up(KeyspacePattern::parse(its.keyspace));
  }
  if (std::ranges::any_of(options.tables, [](const PostgresTable& its) { return its.lease_ids > 0; })) {
    Table& leases = catalog.tables_.emplace_back();
    leases.options = &leases_options();
    leases.prefix = leases_options().name;
    leases.kind = Table::Kind::leases;
  }
  for (Table& table : catalog.tables_) {
    TableSurvey(connection, table, problems).find();
    if (const Table* const first = catalog.find(table.id); table.id != 0 && first != &table) {
      problems.push_back(
          {fmt::format("\"{}\" and \"{}\" are one table", first->options->name, table.options->name),
           "Take one of them out, because a row has one keyspace."});
    }
  }
  // Then the names of types have their schemas, and mean the same under the role for edits.
  const Rows path = connection.ask({"SELECT current_setting('search_path')"});
  const std::string set_path = "SELECT set_config('search_path', $1::text, true)";
  connection.ask({set_path, {"pg_catalog"}});
  for (Table& table : catalog.tables_) {
    if (table.id == 0) continue;
    TableSurvey survey(connection, table, problems);
    survey.read_columns();
    if (table.is_mirrored()) survey.read_key();
    read_references(connection, catalog, table, problems);
  }
  connection.ask({set_path, {std::string(path.text(0, 0))}});
  catalog.follow_vias(problems);
  for (Table& table : catalog.tables_) choose_rules(catalog, table);
  catalog.measure_depths();
  return catalog;
}

void Catalog::follow_vias(Problems& problems) {
  for (Table& table : tables_) {
    const Table* const root = &root_of(table);
    table.is_shared = root->pattern && root->pattern->columns().empty();
    if (!root->via) continue;
    problems.push_back({fmt::format("the option via of the table \"{}\" forms a cycle", table.options->name),
                        "Give one table of the cycle a keyspace instead of via."});
  }
}

// Foreign keys may form circles. Then the depths only stop growing, and the judge tries other orders.
void Catalog::measure_depths() {
  bool has_grown = true;
  for (std::size_t round = 0; has_grown && round < tables_.size(); ++round) {
    has_grown = false;
    for (Table& table : tables_) {
      for (const Reference& reference : table.references) {
        const Table& parent = reference.parent ? tables_[*reference.parent] : table;
        if (&parent == &table || table.depth > parent.depth) continue;
        table.depth = parent.depth + 1;
        has_grown = true;
      }
    }
  }
}

const Table* Catalog::find(TableId id) const {
  const auto found = std::ranges::find(tables_, id, &Table::id);
  return found != tables_.end() ? &*found : nullptr;
}

const Table* Catalog::parent_of(const Table& table) const {
  return table.via ? &tables_[table.references[*table.via].parent.value_or(0)] : nullptr;
}

const Table& Catalog::root_of(const Table& table) const {
  const Table* root = &table;
  for (std::size_t steps = 0; root->via && steps < tables_.size(); ++steps) root = parent_of(*root);
  return *root;
}

std::vector<const Table*> Catalog::parents_first() const {
  std::vector<const Table*> order;
  for (const Table& table : tables_)
    if (!table.via) order.push_back(&table);
  for (std::size_t i = 0; i < order.size(); ++i)
    for (const Table& table : tables_)
      if (parent_of(table) == order[i]) order.push_back(&table);
  return order;
}

std::optional<RowKey> Catalog::parse_key(std::string_view key) const {
  const std::size_t slash = key.find('/');
  const auto table = std::ranges::find(tables_, key.substr(0, slash), &Table::prefix);
  if (slash == std::string_view::npos || table == tables_.end() || !table->is_mirrored()) return std::nullopt;
  auto values = parse_key_parts(key.substr(slash + 1), table->key_types);
  if (!values) return std::nullopt;
  for (const auto& [part, labels] : table->key_labels)
    if (!labels.contains((*values)[part])) return std::nullopt;
  return RowKey{&*table, std::move(*values)};
}

std::string Catalog::present_key(const std::string& key) const {
  for (const Table& table : tables_)
    for (const std::string& name : table.former_key_names)
      if (const std::string former = escaped_part(name); key.starts_with(former + '/'))
        return table.prefix + key.substr(former.size());
  return key;
}

void Catalog::learn_key_name(TableId table, std::string_view name) {
  const auto its = std::ranges::find(tables_, table, &Table::id);
  const auto has_name = [name](const Table& each) { return each.answers_to(name); };
  if (its != tables_.end() && std::ranges::none_of(tables_, has_name))
    its->former_key_names.emplace_back(name);
}

void Catalog::learn_names(TableId table, const std::vector<NotedName>& names) {
  if (const auto its = std::ranges::find(tables_, table, &Table::id); its != tables_.end())
    its->learn_names(names);
}

std::string Catalog::keyspace_sql(const Table& table, const std::string& row) const {
  if (const Table* const parent = parent_of(table)) {
    const std::string above = row + "p";
    return fmt::format("(SELECT {} FROM {} {} WHERE {})", keyspace_sql(*parent, above), parent->sql, above,
                       table.references[table.via.value_or(0)].join_sql(row, above));
  }
  if (!table.pattern) return row + ".keyspace";
  const KeyspacePattern& pattern = *table.pattern;
  std::string sql = quoted_text(pattern.prefix()) + "::text";
  for (std::size_t i = 0; i < pattern.columns().size(); ++i) {
    sql += " || " + keyspace_part_sql(*table.column(pattern.columns()[i]), row);
    if (!pattern.texts()[i + 1].empty()) sql += " || " + quoted_text(pattern.texts()[i + 1]);
  }
  return "(" + sql + ")";
}

Statement Catalog::shapes_statement() const {
  ArrayValue names;
  for (const Table& table : tables_) names.add(table.sql);
  return {shapes_sql, {names.text(), std::string(own_name)}};
}

std::vector<TableShape> Catalog::shapes_from(const Rows& rows) {
  std::vector<TableShape> shapes;
  shapes.reserve(static_cast<std::size_t>(rows.size()));
  for (int i = 0; i < rows.size(); ++i)
    shapes.push_back({std::string(rows.text(i, 0)), std::string(rows.text(i, 1))});
  return shapes;
}

}  // namespace syncline::postgres
