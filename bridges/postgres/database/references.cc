#include "bridges/postgres/database/references.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "bridges/postgres/database/quoting.h"

namespace syncline::postgres {
namespace {

// Takes the keys of all partitions, without the copies that PostgreSQL makes. A key to a partition counts as
// one to the table of the bridge ($2) above it.
constexpr const char* references_sql = R"(
  WITH tree AS (SELECT ARRAY(SELECT relid::oid FROM pg_partition_tree($1::oid)) || $1::oid AS ids)
  SELECT k.place = 1, parent.id, parent.id::regclass, here.attname, there.attname, confdeltype IN ('c', 'n', 'd'),
    (SELECT string_agg(relid::oid::text, ', ') FROM pg_partition_tree(conrelid) WHERE conrelid <> $1::oid),
    conname, confdeltype = 'c'
  FROM tree, pg_constraint c, unnest(conkey, confkey) WITH ORDINALITY k(own, other, place),
    pg_attribute here, pg_attribute there,
    coalesce((SELECT relid::oid FROM pg_partition_ancestors(confrelid) WHERE relid = ANY ($2::oid[]) LIMIT 1),
      confrelid) parent(id)
  WHERE conrelid = ANY (tree.ids) AND contype = 'f' AND here.attrelid = conrelid AND here.attnum = k.own
    AND there.attrelid = confrelid AND there.attnum = k.other
    AND NOT EXISTS (SELECT FROM pg_constraint p WHERE p.oid = c.conparentid AND p.conrelid = ANY (tree.ids))
  ORDER BY conrelid <> $1::oid, cardinality(conkey), c.oid, k.place)";

bool has_column(const Reference& reference, const std::string& name) {
  return std::ranges::find(reference.columns, name) != reference.columns.end();
}

// Teams forget a key on their newest partitions. So it applies to all rows, unless partitions disagree.
std::vector<Reference> merged_over_partitions(std::vector<Reference> all) {
  std::vector<Reference> merged;
  for (Reference& each : all) {
    const auto equal = std::ranges::find_if(merged, [&](const Reference& other) {
      return other.parent_id == each.parent_id && other.columns == each.columns &&
             other.parent_columns == each.parent_columns;
    });
    if (equal == merged.end()) {
      merged.push_back(std::move(each));
      continue;
    }
    if (!equal->partitions.empty()) append_item(equal->partitions, each.partitions);
    equal->cascades |= each.cascades;
    equal->deletes |= each.deletes;
  }
  for (Reference& each : merged)
    if (std::ranges::count(merged, each.columns, &Reference::columns) == 1) each.partitions.clear();
  return merged;
}

// Returns whether a device chooses the column's value, perhaps through a computed column.
bool is_chosen_by_devices(const Table& table, const std::string& name) {
  if (std::ranges::find(table.key, name) != table.key.end()) return table.options->allows_insert;
  return table.column(name)->is_shown || table.column(name)->is_generated;
}

// Returns whether the foreign key has all columns of the keyspace, so that PostgreSQL keeps it in its tenant.
bool carries_tenant(const Table& table, const Reference& reference) {
  return table.pattern && !table.is_shared &&
         std::ranges::all_of(table.pattern->columns(),
                             [&](const std::string& name) { return has_column(reference, name); });
}

Reference::Rule rule_for(const Catalog& catalog, const Table& table, const Reference& reference) {
  using Rule = Reference::Rule;
  const PostgresTable& options = *table.options;
  if (!options.allows_insert && !options.allows_update) return Rule::any;
  std::optional<PostgresReference> named;  // The strictest one.
  for (const auto& [name, rule] : options.references)
    if (has_column(reference, name)) named = std::min(named.value_or(rule), rule);
  const bool is_via = table.via && &table.references[*table.via] == &reference;
  if (named == PostgresReference::visible && !is_via) return Rule::visible;
  if (reference.parent && catalog.tables()[*reference.parent].is_shared) return Rule::any;
  if (named == PostgresReference::same || is_via) return Rule::same;
  if (named) return Rule::any;
  if (reference.parent) return Rule::same_or_own;
  const bool is_chosen = std::ranges::any_of(
      reference.columns, [&](const std::string& name) { return is_chosen_by_devices(table, name); });
  return is_chosen && !carries_tenant(table, reference) ? Rule::missing : Rule::any;
}

}  // namespace

void read_references(Connection& connection, const Catalog& catalog, Table& table, Problems& problems) {
  ArrayValue bridged;
  for (const Table& each : catalog.tables()) bridged.add(std::to_string(each.id));
  const Rows rows = connection.ask({references_sql, {std::to_string(table.id), bridged.text()}});
  std::vector<Reference> all;
  for (int i = 0; i < rows.size(); ++i) {
    if (rows.flag(i, 0)) {
      all.push_back({.parent_id = static_cast<TableId>(rows.number(i, 1)),
                     .parent_sql = std::string(rows.text(i, 2)),
                     .partitions = std::string(rows.text(i, 6)),
                     .cascades = rows.flag(i, 5),
                     .deletes = rows.flag(i, 8),
                     .name = std::string(rows.text(i, 7))});
      if (const Table* const parent = catalog.find(all.back().parent_id))
        all.back().parent = catalog.place_of(*parent);
    }
    all.back().columns.emplace_back(rows.text(i, 3));
    all.back().parent_columns.emplace_back(rows.text(i, 4));
  }
  table.references = merged_over_partitions(std::move(all));

  const PostgresTable& options = *table.options;
  for (std::size_t i = 0; i < table.references.size() && !table.via; ++i) {
    const Reference& each = table.references[i];
    // The stream doesn't tell when a row moves that isn't mirrored.
    if (each.parent && each.partitions.empty() && has_column(each, options.via) &&
        (catalog.tables()[*each.parent].is_mirrored() || !table.is_mirrored()))
      table.via = i;
  }
  if (!options.via.empty() && !table.via) {
    problems.push_back(
        {fmt::format(R"(the table "{}" has no foreign key on "{}" to a table of the bridge)", options.name,
                     options.via),
         "Add that key, let the bridge mirror the referenced table, or use keyspace instead of via."});
  }
  for (const auto& named : options.references) {
    if (std::ranges::none_of(table.references,
                             [&](const Reference& each) { return has_column(each, named.first); }))
      problems.push_back(
          {fmt::format(R"(the table "{}" has no foreign key on "{}")", options.name, named.first),
           "Add that key, or take the column out of references."});
  }
}

void choose_rules(const Catalog& catalog, Table& table) {
  for (Reference& reference : table.references) reference.rule = rule_for(catalog, table, reference);
}

void demand_rules(const Catalog& catalog, Problems& problems) {
  for (const Table& table : catalog.tables()) {
    for (const Reference& reference : table.references) {
      if (reference.rule != Reference::Rule::missing) continue;
      problems.push_back(
          {name_of(table, reference) + " has no rule, so edits that set it wait",
           fmt::format("If all tenants may use those rows, write: references = {{ \"{}\" = \"any\" }}. "
                       "Otherwise choose "
                       "\"visible\" or \"same\", or add that table with its keyspace and mirror = false.",
                       reference.columns.back())});
    }
  }
}

std::string name_of(const Table& table, const Reference& reference) {
  return fmt::format(R"(the reference "{}" of the table "{}" to {})", reference.columns.back(),
                     table.options->name, reference.parent_sql);
}

}  // namespace syncline::postgres
