#include "bridges/postgres/edits/edit_plan.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "bridges/postgres/database/quoting.h"
#include "crdt/document/json_tree.h"
#include "crdt/sequence/utf8.h"

namespace syncline::postgres {
namespace {

using document::JsonKind;
using document::JsonNode;
using document::JsonTree;

// Some members of a row, as a table of one row in a statement. Their names there are c0, c1 and so on.
class BoundRow {
 public:
  explicit BoundRow(std::string name) : name_(std::move(name)) {}

  // Returns the expression for the value. A missing one is NULL.
  std::string add(const Column& column, const JsonNode* value) {
    const std::string member = fmt::format("c{}", count_++);
    const bool is_text = column.form == Column::Form::json;  // Otherwise a string would stay a string.
    append_item(json_, fmt::format("\"{}\":{}", member, value != nullptr ? value->text() : "null"), ",");
    append_item(shape_, fmt::format("{} {}", member,
                                    !is_text          ? column.type
                                    : column.is_array ? "text[]"
                                                      : "text"));
    return fmt::format("{}.{}", name_, member);
  }
  // Adds this row to the tables of a statement, unless it has no members.
  void append_to(std::string& tables, Statement& statement) const {
    if (count_ == 0) return;
    append_item(tables, fmt::format("json_to_record({}) {}({})", statement.bind("{" + json_ + "}", "json"),
                                    name_, shape_));
  }

 private:
  std::string name_;
  std::string json_;
  std::string shape_;
  std::size_t count_ = 0;
};

// Plans one row of an edit. Its functions return a reason if the row is denied.
class StepPlanner {
 public:
  using Denial = std::optional<std::string>;

  StepPlanner(const Catalog& catalog, const std::string& keyspace, const RowKey& key, Step& step)
      : catalog_(catalog), keyspace_(keyspace), key_(key), table_(*key.table), step_(step) {}

  Denial plan(const JsonNode* before, const JsonNode* after) {
    const PostgresTable& options = *table_.options;
    step_.table = &table_;
    step_.verb = before == nullptr  ? Step::Verb::insert
                 : after == nullptr ? Step::Verb::remove
                                    : Step::Verb::update;
    if (before == nullptr && !options.allows_insert) return "can't be inserted";
    if (after == nullptr && !options.allows_delete) return "can't be deleted";
    if (step_.verb == Step::Verb::update && !options.allows_update) return "can't be updated";
    step_.locate.sql = fmt::format("SELECT {} FROM {} t WHERE {}", catalog_.keyspace_sql(table_, "t"),
                                   table_.sql, key_sql(step_.locate));
    if (after == nullptr) {
      if (before != nullptr) plan_delete(*before);
      return std::nullopt;
    }
    for (const JsonNode& member : after->children())
      if (Denial denial = take_member(member)) return denial;
    plan_parents(*after);
    if (before == nullptr) return plan_insert();
    plan_update(*before);
    return std::nullopt;
  }

 private:
  Denial take_member(const JsonNode& member) {
    const Column* const column = table_.column(member.name());
    if (column == nullptr || !column->is_shown)
      return fmt::format("has no column \"{}\"", shortened(member.name()));
    const auto part = std::ranges::find(table_.key, column->name);
    if (part == table_.key.end()) {
      if (column->is_generated) return fmt::format("gets \"{}\" only from the database", column->name);
      written_.emplace_back(column, &member);
      return std::nullopt;
    }
    std::string value = member.kind() == JsonKind::string ? member.string() : std::string(member.text());
    if (column->base_type == "bpchar") value.erase(value.find_last_not_of(' ') + 1);
    if (value == key_.values[static_cast<std::size_t>(part - table_.key.begin())]) return std::nullopt;
    return fmt::format("must have the value of its key in \"{}\"", column->name);
  }

  std::string key_sql(Statement& statement) const {
    std::string sql;
    for (std::size_t i = 0; i < table_.key.size(); ++i) {
      append_item(sql,
                  fmt::format("t.{} = {}", quoted_name(table_.key[i]),
                              statement.bind(key_.values[i], sql_name(table_.key_types[i]))),
                  " AND ");
    }
    return sql;
  }

  // The keyspace is the authority: a write never finds a row of another one.
  std::string own_row_sql(Statement& statement) const {
    const std::string key = key_sql(statement);
    return fmt::format("{} AND {} = {}", key, catalog_.keyspace_sql(table_, "t"),
                       statement.bind(keyspace_, "text"));
  }

  std::string new_value(const Column& column, const JsonNode* value) {
    const std::string sql = new_.add(column, value);
    return column.form == Column::Form::json ? fmt::format("{}::{}", sql, column.type) : sql;
  }

  // Some types have no equality, but each has JSON.
  std::string guard_sql(const Column& column, const JsonNode* was) {
    step_.is_guarded = true;
    const char* const cast = column.form != Column::Form::json ? "" : column.is_array ? "::text[]" : "::text";
    return fmt::format(" AND to_jsonb(t.{}{}) IS NOT DISTINCT FROM to_jsonb({})", column.sql, cast,
                       old_.add(column, was));
  }

  Denial plan_insert() {
    Statement& write = step_.write;
    std::string names;
    std::string values;
    for (std::size_t i = 0; i < table_.key.size(); ++i) {
      if (table_.column(table_.key[i])->has_sequence && is_integer(table_.key_types[i]) &&
          !key_.values[i].starts_with('-'))
        return fmt::format("needs a negative number in \"{}\", because a sequence gives out the others",
                           table_.key[i]);
      append_item(names, quoted_name(table_.key[i]));
      append_item(values, write.bind(key_.values[i], sql_name(table_.key_types[i])));
    }
    for (const auto& [column, value] : written_) {
      append_item(names, column->sql);
      append_item(values, new_value(*column, value));
    }
    std::string tables;
    new_.append_to(tables, write);
    write.sql = fmt::format("INSERT INTO {} ({}) OVERRIDING SYSTEM VALUE SELECT {}{}{}", table_.sql, names,
                            values, tables.empty() ? "" : " FROM ", tables);
    return std::nullopt;
  }

  void plan_update(const JsonNode& before) {
    Statement& write = step_.write;
    std::string where = own_row_sql(write);
    std::string assignments;
    for (const auto& [column, value] : written_) {
      const JsonNode* const was = before.member(column->name);
      std::string sql = new_value(*column, value);
      if (column->merge == Column::Merge::counter)
        sql = fmt::format("coalesce(t.{}, 0) + ({} - coalesce({}, 0))", column->sql, sql,
                          old_.add(*column, was));
      if (column->merge == Column::Merge::guarded) where += guard_sql(*column, was);
      append_item(assignments, fmt::format("{} = {}", column->sql, sql));
    }
    std::string tables;
    new_.append_to(tables, write);
    old_.append_to(tables, write);
    write.sql = assignments.empty() ? fmt::format("SELECT FROM {} t WHERE {}", table_.sql, where)
                                    : fmt::format("UPDATE {} t SET {} FROM {} WHERE {}", table_.sql,
                                                  assignments, tables, where);
  }

  void plan_delete(const JsonNode& before) {
    Statement& write = step_.write;
    std::string where = own_row_sql(write);
    for (const Column& column : table_.columns)
      if (const JsonNode* const was = before.member(column.name);
          was != nullptr && column.merge == Column::Merge::guarded)
        where += guard_sql(column, was);
    std::string tables;
    old_.append_to(tables, write);
    write.sql = fmt::format("DELETE FROM {} t{}{} WHERE {}", table_.sql, tables.empty() ? "" : " USING ",
                            tables, where);
  }

  // A foreign key alone would let a row reference that of another tenant.
  void plan_parents(const JsonNode& after) {
    for (const Reference& reference : table_.references) {
      const Table& parent = catalog_.tables()[reference.parent];
      const bool is_new = step_.verb == Step::Verb::insert ||
                          std::ranges::any_of(reference.columns, [&](const std::string& name) {
                            return after.member(name) != nullptr;
                          });
      if (parent.is_shared || !is_new) continue;
      Statement& check = step_.parents.emplace_back();
      check.sql = fmt::format("SELECT {} FROM {} t JOIN {} p ON {} WHERE {} FOR SHARE OF p",
                              catalog_.keyspace_sql(parent, "p"), table_.sql, parent.sql,
                              reference.join_sql("t", "p"), key_sql(check));
    }
  }

  const Catalog& catalog_;
  const std::string& keyspace_;
  const RowKey& key_;
  const Table& table_;
  Step& step_;
  std::vector<std::pair<const Column*, const JsonNode*>> written_;  // Without the primary key.
  BoundRow new_{"n"};
  BoundRow old_{"o"};
};

std::optional<Refusal> plan_row(const Catalog& catalog, const std::string& keyspace, const EditRow& row,
                                Step& step) {
  const std::optional<RowKey> key = catalog.parse_key(row.key);
  if (!key) return Refusal{"invalid", shortened(row.key) + " isn't the key of a row"};
  const auto before = JsonTree::parse(row.before.value_or("{}"));
  const auto after = JsonTree::parse(row.after.value_or("{}"));
  if (!before || !after) return Refusal{"invalid", shortened(row.key) + " is nested too deeply"};
  step.key = shortened(row.key);
  const StepPlanner::Denial denial =
      StepPlanner(catalog, keyspace, *key, step)
          .plan(row.before ? &before->root() : nullptr, row.after ? &after->root() : nullptr);
  if (!denial) return std::nullopt;
  return Refusal{"denied", step.key + " " + *denial};
}

}  // namespace

std::variant<std::vector<Step>, Refusal> plan_edit(const Catalog& catalog, const std::string& keyspace,
                                                   const EditRecord& record) {
  std::vector<Step> steps;
  for (const EditRow& row : record.rows)
    if (std::optional<Refusal> refusal = plan_row(catalog, keyspace, row, steps.emplace_back()))
      return std::move(*refusal);
  std::ranges::stable_sort(steps, std::less<>(), [](const Step& step) {
    const auto depth = static_cast<std::ptrdiff_t>(step.table->depth);
    return std::pair(step.verb, step.verb == Step::Verb::insert   ? depth
                                : step.verb == Step::Verb::remove ? -depth
                                                                  : 0);
  });
  return steps;
}

std::string shortened(std::string_view text) {
  constexpr std::size_t bytes_max = 200;
  text = text.substr(0, bytes_max);
  std::string shown(text.substr(0, sequence::measure(text).utf8));
  std::ranges::replace_if(
      shown, [](char c) { return static_cast<unsigned char>(c) < ' '; }, '?');
  return shown;
}

}  // namespace syncline::postgres
