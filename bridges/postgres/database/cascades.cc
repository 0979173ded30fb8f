#include "bridges/postgres/database/cascades.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>

#include "bridges/postgres/database/quoting.h"

namespace syncline::postgres {
namespace {

// Only a rule that the options name counts. A table without edits has `any` by default.
bool allows_other_keyspaces(const Table& table, const Reference& reference) {
  std::optional<PostgresReference> strictest;
  for (const auto& [name, rule] : table.options->references)
    if (std::ranges::count(reference.columns, name) > 0) strictest = std::min(strictest.value_or(rule), rule);
  return strictest.value_or(PostgresReference::same) != PostgresReference::same;
}

bool may_cross_keyspaces(const Catalog& catalog, const Table& table, const Reference& reference) {
  const Table& parent = catalog.tables()[reference.parent.value_or(0)];
  const std::optional<KeyspacePattern>& here = catalog.root_of(table).pattern;
  const std::optional<KeyspacePattern>& there = catalog.root_of(parent).pattern;
  if (!here || !there) return false;
  if (here->texts() != there->texts()) return true;
  if (table.is_shared || (table.via && &table.references[*table.via] == &reference)) return false;
  if (!table.pattern || !parent.pattern) return true;
  // The backend obeys no rule of the bridge. Only a key with the tenant's columns keeps its rows together.
  for (std::size_t i = 0; i < here->columns().size(); ++i) {
    const auto place = static_cast<std::size_t>(std::ranges::find(reference.columns, here->columns()[i]) -
                                                reference.columns.begin());
    if (place == reference.columns.size() || reference.parent_columns[place] != there->columns()[i])
      return true;
  }
  return false;
}

// Returns a table `lost` with a row for each cascade that the delete of the row `t` begins, and one with the
// number -1. Its `parent` has `home`, and then the referenced values.
std::string losses_sql(const std::vector<Cascade>& cascades, const Table* deleted, const std::string& home) {
  std::string rows = "(-1, NULL::jsonb)";
  for (std::size_t i = 0; i < cascades.size() && deleted != nullptr; ++i) {
    if (cascades[i].reference->parent_id != deleted->id) continue;
    std::string values = home;
    for (const std::string& name : cascades[i].reference->parent_columns)
      append_item(values, deleted->column(name)->text_sql("t"));
    append_item(rows, fmt::format("({}, jsonb_build_array({}))", i, values));
  }
  return fmt::format("LATERAL (VALUES {}) lost(number, parent)", rows);
}

// Returns the step from a row `r` of losses_sql() to the rows that this cascade reaches. A row without a
// keyspace counts for that of its parent.
std::string cascade_step_sql(const Catalog& catalog, const std::vector<Cascade>& cascades,
                             std::size_t place) {
  const Table& table = *cascades[place].table;
  const Reference& reference = *cascades[place].reference;
  const Table& parent = catalog.tables()[reference.parent.value_or(0)];
  // Without CASE, PostgreSQL might cast the values of another cascade.
  std::string where = fmt::format("r.number = {}", place);
  for (std::size_t i = 0; i < reference.columns.size(); ++i)
    where += fmt::format(" AND t.{} = (CASE r.number WHEN {} THEN r.parent ->> {} END)::{}",
                         quoted_name(reference.columns[i]), place, i + 1,
                         parent.column(reference.parent_columns[i])->type);
  if (!reference.partitions.empty()) where += fmt::format(" AND t.tableoid IN ({})", reference.partitions);
  const std::string home = fmt::format("coalesce({}, r.parent ->> 0)", catalog.keyspace_sql(table, "t"));
  const std::string crossed = cascades[place].needs_check
                                  ? fmt::format("CASE WHEN {} <> r.parent ->> 0 THEN {} END", home, place)
                                  : "NULL::int";
  return fmt::format("SELECT lost.*, {} FROM {} t, {} WHERE {}", crossed, table.sql,
                     losses_sql(cascades, reference.deletes ? &table : nullptr, home), where);
}

}  // namespace

std::vector<Cascade> cascades_to_check(const Catalog& catalog, const Table& table) {
  std::vector<Cascade> cascades;
  std::vector<TableId> deleted{table.id};
  for (std::size_t i = 0; i < deleted.size(); ++i) {
    for (const Table& child : catalog.tables()) {
      for (const Reference& each : child.references) {
        if (!each.cascades || each.parent_id != deleted[i]) continue;
        cascades.push_back(
            {&child, &each,
             may_cross_keyspaces(catalog, child, each) && !allows_other_keyspaces(child, each)});
        if (each.deletes && std::ranges::count(deleted, child.id) == 0) deleted.push_back(child.id);
      }
    }
  }
  std::set<TableId> risky;  // A delete in these tables can come to a cascade that needs a check.
  const auto matters = [&risky](const Cascade& each) {
    return each.needs_check || (each.reference->deletes && risky.contains(each.table->id));
  };
  for (bool has_grown = true; has_grown;) {
    has_grown = false;
    for (const Cascade& each : cascades)
      if (matters(each)) has_grown |= risky.insert(each.reference->parent_id).second;
  }
  std::erase_if(cascades, [&](const Cascade& each) { return !matters(each); });
  return cascades;
}

std::string crossing_sql(const Catalog& catalog, const std::vector<Cascade>& cascades, const Table& table,
                         const std::string& where) {
  std::string steps;
  for (std::size_t i = 0; i < cascades.size(); ++i)
    append_item(steps, cascade_step_sql(catalog, cascades, i), " UNION ALL ");
  return fmt::format(
      "WITH RECURSIVE syncline_reached(number, parent, crossed) AS (SELECT lost.*, NULL::int FROM {} t, {} "
      "WHERE {} "
      "UNION SELECT step.* FROM syncline_reached r, LATERAL ({}) step) "
      "SELECT crossed FROM syncline_reached WHERE crossed IS NOT NULL LIMIT 1",
      table.sql, losses_sql(cascades, &table, catalog.keyspace_sql(table, "t")), where, steps);
}

}  // namespace syncline::postgres
