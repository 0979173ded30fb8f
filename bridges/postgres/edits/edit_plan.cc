#include "bridges/postgres/edits/edit_plan.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "bridges/postgres/database/quoting.h"
#include "crdt/document/json_scalars.h"
#include "crdt/document/json_tree.h"

namespace syncline::postgres {
namespace {

using document::JsonKind;
using document::JsonNode;
using document::JsonTree;

constexpr int leases_per_keyspace = 1'000;
constexpr std::size_t scalar_bytes_max = 256;
constexpr const char* other_row = "isn't the row that this writer inserted, because that insert was rejected";

std::string reuse_denial(std::string_view name) {
  return fmt::format("may mean another column by \"{}\", because a migration has reused that name", name);
}

bool is_null(const JsonNode* value) { return value == nullptr || value->kind() == JsonKind::null; }

std::string plain_text(const JsonNode& value) {
  return value.kind() == JsonKind::string ? value.string() : std::string(value.text());
}

std::string json_string(std::string_view text) {
  std::string json;
  document::append_string(json, text);
  return json;
}

// Turns each object into a string with the text of an hstore.
std::string hstore_json(const JsonNode& value) {
  if (!value.is_array() && !value.is_object()) return std::string(value.text());
  std::string items;
  for (const JsonNode& each : value.children()) {
    append_item(items, value.is_array() ? hstore_json(each)
                                        : quoted_element(each.name()) + "=>" +
                                              (is_null(&each) ? "NULL" : quoted_element(plain_text(each))));
  }
  return value.is_array() ? "[" + items + "]" : json_string(items);
}

// Returns the JSON from which json_to_record() makes the value that a document shows.
std::string input_json(const Column& column, const JsonNode* value) {
  if (value == nullptr) return "null";
  if (column.form == Column::Form::hstore) return hstore_json(*value);
  if (!column.is_array || column.base_type != "jsonb" || !value->is_array())
    return std::string(value->text());
  std::string elements;  // Otherwise an element that is an array would become a second dimension.
  for (const JsonNode& each : value->children())
    append_item(elements, is_null(&each) ? "NULL" : quoted_element(each.text()));
  return json_string("{" + elements + "}");
}

// Some members of a row, as a table of one row in a statement. Their names there are c0, c1 and so on.
class BoundRow {
 public:
  explicit BoundRow(std::string name) : name_(std::move(name)) {}

  // Returns the expression for the value. A missing one is NULL.
  std::string add(const Column& column, const JsonNode* value) {
    const std::string member = fmt::format("c{}", count_++);
    const bool is_text = column.form == Column::Form::json;  // Otherwise a string would stay a string.
    append_item(json_, fmt::format("\"{}\":{}", member, input_json(column, value)), ",");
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

// Returns the column of the row `t`. Some types have no equality, but each has JSON.
std::string stored_json_sql(const Column& column) {
  const char* const cast = column.form != Column::Form::json ? "" : column.is_array ? "::text[]" : "::text";
  return fmt::format("coalesce(to_jsonb(t.{}{}), 'null')", column.sql, cast);
}

// A domain may refuse a NULL, so that isn't bound.
std::string has_value_sql(const Column& column, const JsonNode* value, BoundRow& bound) {
  return fmt::format("{} = {}", stored_json_sql(column),
                     is_null(value) ? "'null'" : "to_jsonb(" + bound.add(column, value) + ")");
}

// Returns one hash of both a writer's value and the stored one.
std::string rewrite_hash_sql(const Column& column, const JsonNode* value, Statement& statement) {
  return fmt::format("hashtextextended({}::text COLLATE \"C\", {})", stored_json_sql(column),
                     statement.bind(std::to_string(json_hash(value)), "int8"));
}

// Plans one row of an edit. Its functions return a reason if the row is denied.
class StepPlanner {
 public:
  using Denial = std::optional<std::string>;

  StepPlanner(const Catalog& catalog, const std::string& keyspace, const Premises& premises,
              const std::string& name, const RowKey& key, Step& step)
      : catalog_(catalog),
        keyspace_(keyspace),
        premises_(premises),
        name_(name),
        key_(key),
        table_(*key.table),
        step_(step) {}

  Denial plan(const JsonNode* before, const JsonNode* after) {
    const PostgresTable& options = *table_.options;
    step_.table = &table_;
    step_.verb = before == nullptr  ? Step::Verb::insert
                 : after == nullptr ? Step::Verb::remove
                                    : Step::Verb::update;
    if (before == nullptr && !options.allows_insert) return "can't be inserted";
    if (after == nullptr && !options.allows_delete) return "can't be deleted";
    if (step_.verb == Step::Verb::update && !options.allows_update) return "can't be updated";
    plan_locate();
    if (before != nullptr && premises_.follows_rejected_insert(name_)) {
      Statement absent;
      absent.sql =
          fmt::format("SELECT WHERE NOT EXISTS (SELECT FROM {} t WHERE {})", table_.sql, own_row_sql(absent));
      step_.conditions.push_back({{std::move(absent)}, other_row, "changed"});
    }
    if (after == nullptr) {
      if (before != nullptr) plan_delete(*before);
      return std::nullopt;
    }
    if (table_.kind == Table::Kind::leases) return plan_lease(*after);
    for (const JsonNode& member : after->children())
      if (Denial denial = take_member(member)) return denial;
    for (const auto& [column, value] : written_) step_.columns.push_back(column->name);
    if (before == nullptr) {
      plan_insert(*after);
    } else {
      plan_update(*before);
    }
    plan_rewrites();
    return std::nullopt;
  }

 private:
  Denial take_member(const JsonNode& member) {
    const Column* const column = table_.edited_column(member.name());
    if (column == nullptr) {
      const auto present = table_.renamed.find(member.name());
      if (present != table_.renamed.end() && present->second.empty()) return std::nullopt;
      return fmt::format("has no column \"{}\"", shortened(member.name()));
    }
    const auto part = std::ranges::find(table_.key, column->name);
    if (part == table_.key.end()) {
      // An app that undoes a delete puts the whole document back.
      if (column->is_generated && step_.verb == Step::Verb::insert) return std::nullopt;
      if (column->is_generated) return fmt::format("gets \"{}\" only from the database", column->name);
      if (const auto reuse = table_.reused.find(member.name());
          reuse != table_.reused.end() && premises_.time() < reuse->second)
        return reuse_denial(member.name());
      // An app that puts a whole document with a former name erases the member with the present one.
      const JsonNode*& value = written_[column];
      if (!is_null(value) && !is_null(&member)) return fmt::format("has two values for \"{}\"", column->name);
      if (is_null(value)) value = &member;
      return std::nullopt;
    }
    std::string value = plain_text(member);
    if (column->base_type == "bpchar") value.erase(value.find_last_not_of(' ') + 1);
    if (value == key_.values[static_cast<std::size_t>(part - table_.key.begin())]) return std::nullopt;
    return fmt::format("must have the value of its key in \"{}\"", column->name);
  }

  // A prepared statement keeps the types of its parameters, but a migration may replace an enum.
  std::string bind_key(Statement& statement, std::size_t part) const {
    return statement.bind(key_.values[part], "text::" + table_.key_casts[part]);
  }

  std::string key_sql(Statement& statement) const {
    std::string sql;
    for (std::size_t i = 0; i < table_.key.size(); ++i) {
      append_item(sql, fmt::format("t.{} = {}", quoted_name(table_.key[i]), bind_key(statement, i)), " AND ");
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

  // A column is also unchanged if it has what the database has made of the writer's value.
  std::string guard_sql(const Column& column, const JsonNode* was) {
    step_.is_guarded = true;
    std::string sql = has_value_sql(column, was, old_);
    if (const auto hash = premises_.number_of(premises_.rewrite_note(name_, column))) {
      sql += " OR " + rewrite_hash_sql(column, was, step_.write);
      sql += " = " + step_.write.bind(std::to_string(*hash), "int8");
    }
    return " AND (" + sql + ")";
  }

  void plan_rewrites() {
    for (const std::string& name : table_.options->guarded) {
      const Column& column = *table_.column(name);
      const auto written = written_.find(&column);
      const JsonNode* const value = written != written_.end() ? written->second : nullptr;
      if (value == nullptr && step_.verb == Step::Verb::update) continue;
      const std::string note = premises_.rewrite_note(name_, column);
      Statement hash;
      std::string where = key_sql(hash);
      if (!premises_.number_of(note)) {
        const std::string text = value == nullptr                      ? "null"
                                 : column.form == Column::Form::digits ? plain_text(*value)
                                                                       : std::string(value->text());
        where += fmt::format(" AND {}::text <> {} COLLATE \"C\"", stored_json_sql(column),
                             hash.bind(text, "text"));
      }
      hash.sql = fmt::format("SELECT {} FROM {} t WHERE {}", rewrite_hash_sql(column, value, hash),
                             table_.sql, where);
      step_.rewrites.push_back(add_note_from(std::move(hash), keyspace_, note));
    }
  }

  // Unlike a guard, this needs no right of the role for edits. It reads the value only if the row exists.
  void demand_value(const Column& column, const JsonNode* was, std::string denial, const char* code) {
    Statement check;
    BoundRow bound("o");
    const std::string test = has_value_sql(column, was, bound);
    std::string tables;
    bound.append_to(tables, check);
    check.sql = fmt::format("SELECT WHERE (SELECT (SELECT {}{}{}) FROM {} t WHERE {}) IS NOT false", test,
                            tables.empty() ? "" : " FROM ", tables, table_.sql, own_row_sql(check));
    step_.conditions.push_back({{std::move(check)}, std::move(denial), code, true});
  }

  // PostgreSQL applies row security before a function that gets a column.
  void plan_tracer(const std::string& where) {
    step_.tracer_sql =
        fmt::format(" AND CASE WHEN {} THEN set_config('{}', 'at ' || t.{}::text, true) IS NOT NULL END",
                    where, reached_setting, quoted_name(table_.key.front()));
    // Only a right on the whole table covers xmin.
    std::string parts = table_.is_lockable ? "t.xmin" : catalog_.keyspace_sql(table_, "t");
    for (const Column& column : table_.columns)
      if (!table_.is_lockable && column.is_shown) append_item(parts, "t." + column.sql);
    step_.version.sql = fmt::format("SELECT (SELECT hashtextextended(ROW({})::text, 0) FROM {} t WHERE {})",
                                    parts, table_.sql, key_sql(step_.version));
  }

  // Returns the bound values as tables for `write`.
  std::string value_tables() {
    const auto tables_in = [this](Statement& statement) {
      std::string tables;
      new_.append_to(tables, statement);
      old_.append_to(tables, statement);
      return tables;
    };
    const std::string decoded = tables_in(step_.decode);
    step_.decode.sql = decoded.empty() ? "SELECT" : "SELECT FROM " + decoded;
    return tables_in(step_.write);
  }

  void keep_scalars(const JsonNode& row) {
    for (const JsonNode& member : row.children())
      if (const Column* const column = table_.edited_column(member.name());
          column != nullptr && !is_null(&member) && member.text().size() <= scalar_bytes_max)
        step_.scalars[column->name] = plain_text(member);
    for (std::size_t i = 0; i < table_.key.size(); ++i) step_.scalars[table_.key[i]] = key_.values[i];
  }

  bool is_from_sequence(std::size_t part) const {
    return table_.is_serial(part) && !key_.values[part].starts_with('-');
  }

  // The backend's next insert would fail if a device took an id that the sequence has yet to give out.
  void demand_own_id(std::size_t part) {
    const bool has_leases = table_.options->lease_ids > 0 && table_.serial_part() == part;
    step_.conditions.push_back(
        {{find_notes(keyspace_, {deletion_note(name_)})},
         fmt::format("needs a negative number{} in \"{}\", because a sequence gives out the others",
                     has_leases ? " or a leased id" : "", table_.key[part])});
    if (!has_leases) return;
    ArrayValue names;
    names.add(key_name_of(*table_.options));
    for (const std::string& name : table_.former_key_names) names.add(name);
    step_.conditions.back().any_of.push_back({R"(SELECT FROM syncline.ids
            WHERE keyspace = $1 AND "table" = ANY ($2::text[]) AND $3::numeric = ANY (ids) LIMIT 1)",
                                              {keyspace_, names.text(), key_.values[part]}});
  }

  Denial plan_lease(const JsonNode& lease) {
    const JsonNode* const member = lease.member("table");
    const std::string name = member != nullptr ? plain_text(*member) : "";
    const auto table = std::ranges::find_if(catalog_.tables(), [&](const Table& each) {
      return each.answers_to(name) && each.options->lease_ids > 0;
    });
    if (table == catalog_.tables().end() || lease.children().size() > 1)
      return "must have only the member \"table\", with the name of a table that leases ids";
    const std::optional<KeyspacePattern>& pattern = catalog_.root_of(*table).pattern;
    if (!pattern || !pattern->matches(keyspace_)) return "names a table whose rows go to other keyspaces";
    step_.conditions.push_back(
        {{{fmt::format("SELECT FROM syncline.ids WHERE keyspace = $1 HAVING count(*) < {}",
                       leases_per_keyspace),
           {keyspace_}}},
         fmt::format("would exceed the {} leases of a keyspace: delete those that are used up",
                     leases_per_keyspace)});
    step_.decode = {"SELECT"};
    step_.write = {
        fmt::format(
            "INSERT INTO syncline.ids VALUES ($1, $2, $3, ARRAY(SELECT {} FROM generate_series(1, {})))",
            table->column(table->key[table->serial_part().value_or(0)])->next_id_sql,
            table->options->lease_ids),
        {key_.values.front(), keyspace_, name}};
    return std::nullopt;
  }

  void plan_insert(const JsonNode& row) {
    keep_scalars(row);
    Statement& write = step_.write;
    std::string names;
    std::string values;
    for (std::size_t i = 0; i < table_.key.size(); ++i) {
      if (is_from_sequence(i)) demand_own_id(i);
      append_item(names, quoted_name(table_.key[i]));
      append_item(values, bind_key(write, i));
    }
    for (const auto& [column, value] : written_) {
      append_item(names, column->sql);
      append_item(values, new_value(*column, value));
    }
    const std::string tables = value_tables();
    write.sql = fmt::format("INSERT INTO {} ({}) OVERRIDING SYSTEM VALUE SELECT {}{}{}", table_.sql, names,
                            values, tables.empty() ? "" : " FROM ", tables);
  }

  void plan_update(const JsonNode& before) {
    Statement& write = step_.write;
    std::string where = own_row_sql(write);
    std::string assignments;
    for (const auto& [column, value] : written_) {
      const JsonNode* const was = before.member(value->name());
      std::string sql = new_value(*column, value);
      if (column->merge == Column::Merge::counter)
        sql = fmt::format("coalesce(t.{}, 0) + ({} - coalesce({}, 0))", column->sql, sql,
                          old_.add(*column, was));
      const bool is_rejected = premises_.is_rejected(name_, *column, was);
      // A difference means nothing if it starts from a value that the row never had.
      const bool lacks_base = column->merge == Column::Merge::counter &&
                              (is_rejected || (value->name() != column->name && is_null(was)));
      if (is_rejected && !lacks_base) demand_value(*column, was, other_row, "changed");
      if (table_.reused.contains(value->name()))
        demand_value(*column, was, reuse_denial(value->name()), "denied");
      if (column->merge == Column::Merge::guarded || lacks_base) where += guard_sql(*column, was);
      append_item(assignments, fmt::format("{} = {}", column->sql, sql));
    }
    const std::string tables = value_tables();
    write.sql = assignments.empty() ? fmt::format("SELECT FROM {} t WHERE {}", table_.sql, where)
                                    : fmt::format("UPDATE {} t SET {} FROM {} WHERE {}", table_.sql,
                                                  assignments, tables, where);
    plan_tracer(where);
  }

  void plan_delete(const JsonNode& before) {
    Statement& write = step_.write;
    std::string where = own_row_sql(write);
    std::map<const Column*, const JsonNode*> seen;
    for (const JsonNode& was : before.children()) seen[table_.edited_column(was.name())] = &was;
    for (const Column& column : table_.columns) {
      const JsonNode* const was = seen[&column];
      if (was != nullptr && column.merge == Column::Merge::guarded) where += guard_sql(column, was);
      if (premises_.is_rejected(name_, column, was)) demand_value(column, was, other_row, "changed");
    }
    plan_tracer(where);
    keep_scalars(before);
    step_.cascades = cascades_to_check(catalog_, table_);
    if (!step_.cascades.empty())
      step_.crossing.sql = crossing_sql(catalog_, step_.cascades, table_, own_row_sql(step_.crossing));
    for (std::size_t i = 0; i < table_.key.size(); ++i)
      if (table_.options->allows_insert && is_from_sequence(i)) step_.note = deletion_note(name_);
    const std::string tables = value_tables();
    write.sql = fmt::format("DELETE FROM {} t{}{} WHERE {}", table_.sql, tables.empty() ? "" : " USING ",
                            tables, where);
  }

  void plan_locate() {
    std::string values = catalog_.keyspace_sql(table_, "t");
    for (const Reference& reference : table_.references) {
      if (reference.rule == Reference::Rule::any || step_.verb == Step::Verb::remove) continue;
      step_.references.push_back(&reference);
      for (const std::string& name : reference.columns) {
        const std::string text = table_.column(name)->text_sql("t");
        append_item(values, reference.partitions.empty()
                                ? text
                                : fmt::format("CASE WHEN t.tableoid IN ({}) THEN {} END",
                                              reference.partitions, text));
      }
    }
    step_.locate.sql = fmt::format("SELECT {} FROM {} t WHERE {}", values, table_.sql, key_sql(step_.locate));
  }

  const Catalog& catalog_;
  const std::string& keyspace_;
  const Premises& premises_;
  const std::string& name_;  // The document's whole key.
  const RowKey& key_;
  const Table& table_;
  Step& step_;
  std::map<const Column*, const JsonNode*> written_;  // Without the primary key.
  BoundRow new_{"n"};
  BoundRow old_{"o"};
};

std::optional<Refusal> plan_row(const Catalog& catalog, const std::string& keyspace, const Premises& premises,
                                const EditRow& row, Step& step) {
  const std::optional<RowKey> key = catalog.parse_key(row.key);
  if (!key) {
    std::string lower = row.key;
    for (std::size_t i = lower.find('/'); i < lower.size(); ++i)
      if (lower[i] >= 'A' && lower[i] <= 'F') lower[i] = static_cast<char>(lower[i] - 'A' + 'a');
    const char* const hint = catalog.parse_key(lower) ? ": write a uuid in lower case" : "";
    return Refusal{"invalid", shortened(row.key) + " isn't the key of a row" + hint};
  }
  const auto before = JsonTree::parse(row.before.value_or("{}"));
  const auto after = JsonTree::parse(row.after.value_or("{}"));
  if (!before || !after) return Refusal{"invalid", shortened(row.key) + " is nested too deeply"};
  step.key = shortened(row.key);
  const StepPlanner::Denial denial =
      StepPlanner(catalog, keyspace, premises, row.key, *key, step)
          .plan(row.before ? &before->root() : nullptr, row.after ? &after->root() : nullptr);
  if (!denial) return std::nullopt;
  return Refusal{"denied", step.key + " " + *denial};
}

}  // namespace

std::variant<std::vector<Step>, Refusal> plan_edit(const Catalog& catalog, const std::string& keyspace,
                                                   const EditRecord& record, const Premises& premises) {
  std::vector<Step> steps;
  for (const EditRow& row : record.rows)
    if (std::optional<Refusal> refusal = plan_row(catalog, keyspace, premises, row, steps.emplace_back()))
      return std::move(*refusal);
  const auto is_lease = [](const Step& step) {
    return step.table->kind == Table::Kind::leases && step.verb == Step::Verb::insert;
  };
  if (std::ranges::count_if(steps, is_lease) > 1)
    return Refusal{"denied", "an edit may take only one lease of ids"};
  return steps;
}

}  // namespace syncline::postgres
