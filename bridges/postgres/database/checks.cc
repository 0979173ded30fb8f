#include "bridges/postgres/database/checks.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "bridges/postgres/database/quoting.h"
#include "bridges/postgres/failure.h"

namespace syncline::postgres {
namespace {

constexpr int oldest_postgres = 150'000;

// Amazon RDS gives the right to replicate by a role.
constexpr const char* server_sql = R"(
  SELECT current_setting('wal_level') = 'logical', current_setting('server_encoding') = 'UTF8',
    (SELECT count(*) FROM pg_replication_slots) < current_setting('max_replication_slots')::int,
    (SELECT count(*) FROM pg_stat_replication) < current_setting('max_wal_senders')::int,
    EXISTS (SELECT FROM pg_roles WHERE (rolname = current_user AND (rolsuper OR rolreplication))
      OR (rolname = 'rds_replication' AND pg_has_role(oid, 'member'))))";

constexpr const char* publication_sql = R"(
  SELECT pubinsert AND pubupdate AND pubdelete AND pubtruncate AND pubviaroot
  FROM pg_publication WHERE pubname = $1::name)";

// Each partition has a replica identity of its own.
constexpr const char* streaming_sql = R"(
  SELECT EXISTS (SELECT FROM pg_publication_tables WHERE pubname = $2::name AND schemaname = n.nspname
      AND tablename = c.relname AND rowfilter IS NULL AND attnames @> $3::name[]),
    NOT EXISTS (SELECT FROM pg_class p
      WHERE p.oid = ANY (ARRAY(SELECT relid::oid FROM pg_partition_tree(c.oid)) || c.oid) AND p.relreplident NOT IN ('d', 'f')
        AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = p.oid AND indisreplident AND indisprimary)),
    row_security_active(c.oid)
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.oid = $1::oid)";

// Without columns, DELETE needs the right on the table, and other rights need it on any column.
constexpr const char* right_sql = R"(
  SELECT has_schema_privilege($1::name, relnamespace, 'USAGE') AND CASE
    WHEN $3::text = 'DELETE' THEN has_table_privilege($1::name, oid, $3::text)
    WHEN cardinality($4::text[]) = 0 THEN has_any_column_privilege($1::name, oid, $3::text)
    ELSE (SELECT bool_and(has_column_privilege($1::name, oid, name, $3::text)) FROM unnest($4::text[]) name) END
  FROM pg_class WHERE oid = $2::oid)";

constexpr const char* cursors_sql = R"(
  SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
  WHERE n.nspname = $1::name AND c.relname = 'cursors' AND has_table_privilege(c.oid, 'SELECT')
    AND has_table_privilege(c.oid, 'INSERT') AND has_table_privilege(c.oid, 'UPDATE'))";

class AccessCheck {
 public:
  AccessCheck(Connection& connection, const PostgresOptions& options, const Catalog& catalog,
              Problems& problems)
      : connection_(connection), options_(options), catalog_(catalog), problems_(problems) {}

  void run() {
    const std::string own(own_name);
    const Rows publication = connection_.ask({publication_sql, {own}});
    const bool is_published = publication.size() == 1 && publication.flag(0, 0);
    if (!is_published)
      complain("the publication \"syncline\" is missing, or leaves out some kinds of changes");
    if (connection_.ask({cursors_sql, {own}}).size() == 0)
      complain("the table \"syncline.cursors\" is missing, or the user can't write it");
    const bool has_writer = check_write_role();
    for (const Table& table : catalog_.tables()) {
      if (table.id == 0) continue;
      check_streaming(table, is_published);
      need(options_.user, "SELECT", table, columns_read(table));
      if (table.is_rejections) {
        need(options_.user, "INSERT", table, table.options->columns);
        need(options_.user, "DELETE", table, {});
      } else if (has_writer) {
        check_edits(table);
      }
    }
  }

 private:
  void complain(std::string what, std::string remedy = run_setup()) {
    if (said_.insert(what).second) problems_.push_back({std::move(what), std::move(remedy)});
  }

  // Only an attempt is sure, because PostgreSQL 16 has members that may not set their role.
  bool check_write_role() {
    if (options_.write_role.empty()) return true;
    connection_.ask({"SAVEPOINT trial"});
    const std::array<Statement, 1> trial{
        {{"SELECT set_config('role', $1::text, true)", {options_.write_role}}}};
    const bool can = !connection_.attempt(trial).error;
    connection_.ask({"ROLLBACK TO trial"});
    if (!can)
      complain(fmt::format("the user \"{}\" can't take the role \"{}\"", options_.user, options_.write_role));
    return can;
  }

  void check_streaming(const Table& table, bool is_published) {
    ArrayValue key;
    for (const std::string& name : table.key) key.add(name);
    const Rows found =
        connection_.ask({streaming_sql, {std::to_string(table.id), std::string(own_name), key.text()}});
    const std::string& name = table.options->name;
    if (is_published && !found.flag(0, 0))
      complain(fmt::format("the publication \"syncline\" doesn't have all rows of the table \"{}\"", name));
    if (!found.flag(0, 1)) {
      complain(
          fmt::format("the replica identity of the table \"{}\" isn't its primary key", name),
          fmt::format("Run for it and each partition: ALTER TABLE {} REPLICA IDENTITY DEFAULT", table.sql));
    }
    if (found.flag(0, 2)) {
      complain(fmt::format("row security hides rows of the table \"{}\" from the user", name),
               fmt::format("Run: ALTER ROLE {} BYPASSRLS. With write-role, it still applies to edits.",
                           quoted_name(options_.user)));
    }
  }

  // Returns the columns that select a row and its keyspace.
  static std::vector<std::string> columns_compared(const Table& table) {
    std::vector<std::string> names = table.key;
    if (table.pattern)
      names.insert(names.end(), table.pattern->columns().begin(), table.pattern->columns().end());
    if (table.via) {
      const std::vector<std::string>& via = table.references[*table.via].columns;
      names.insert(names.end(), via.begin(), via.end());
    }
    return names;
  }

  static std::vector<std::string> columns_read(const Table& table) {
    std::vector<std::string> names = columns_compared(table);
    for (const Column& column : table.columns)
      if (column.is_shown) names.push_back(column.name);
    return names;
  }

  // The team may grant only some columns for writing. An edit of another one is then rejected.
  void check_edits(const Table& table) {
    const PostgresTable& its = *table.options;
    const std::string& writer = options_.write_role.empty() ? options_.user : options_.write_role;
    if (its.allows_insert) need(writer, "INSERT", table, table.key);
    if (its.allows_update) need(writer, "UPDATE", table, {});
    if (its.allows_delete) need(writer, "DELETE", table, {});
    if (its.allows_update || its.allows_delete) {
      for (const Table* each = &table; each != nullptr && each->id != 0; each = catalog_.parent_of(*each))
        need(writer, "SELECT", *each, columns_compared(*each));
      for (const auto* names : {&its.guarded, &its.counters})
        if (!names->empty()) need(writer, "SELECT", table, *names);
    }
    if (!its.allows_insert && !its.allows_update) return;
    for (const Reference& reference : table.references) {
      const Table& parent = catalog_.tables()[reference.parent];
      if (parent.is_shared) continue;
      need(options_.user, "SELECT", table, reference.columns);
      need(options_.user, "SELECT", parent, reference.parent_columns);
      need(options_.user, "UPDATE", parent, {});  // FOR SHARE demands it.
    }
  }

  void need(const std::string& role, const char* right, const Table& table,
            const std::vector<std::string>& names) {
    ArrayValue columns;
    for (const std::string& name : names)
      if (table.column(name) != nullptr) columns.add(name);
    const Rows answer = connection_.ask({right_sql, {role, std::to_string(table.id), right, columns.text()}});
    if (!answer.flag(0, 0))
      complain(
          fmt::format("\"{}\" lacks the right {} on the table \"{}\"", role, right, table.options->name));
  }

  Connection& connection_;
  const PostgresOptions& options_;
  const Catalog& catalog_;
  Problems& problems_;
  std::set<std::string> said_;
};

bool has_circle(const Catalog& catalog) { return catalog.parents_first().size() < catalog.tables().size(); }

}  // namespace

bool check_server(Connection& connection, const PostgresOptions& options, Problems& problems) {
  if (connection.ask({"SHOW server_version_num"}).number(0, 0) < oldest_postgres) {
    problems.push_back({"the server is older than PostgreSQL 15", "Upgrade it."});
    return false;
  }
  const std::array<PostgresProblem, 5> unless{
      {{"wal_level isn't logical", "Run: ALTER SYSTEM SET wal_level = logical. Then restart PostgreSQL."},
       {"the database's encoding isn't UTF8", "Move the tables to a database with that encoding."},
       {"all replication slots are in use", "Raise max_replication_slots, and restart PostgreSQL."},
       {"all senders of WAL are in use", "Raise max_wal_senders, and restart PostgreSQL."},
       {fmt::format("the user \"{}\" may not replicate", options.user), run_setup()}}};
  const Rows facts = connection.ask({server_sql});
  for (std::size_t i = 0; i < unless.size(); ++i)
    if (!facts.flag(0, static_cast<int>(i))) problems.push_back(unless[i]);
  return true;
}

std::optional<Catalog> read_checked_catalog(Connection& connection, const PostgresOptions& options,
                                            Problems& problems) {
  const std::size_t earlier = problems.size();
  Catalog catalog = Catalog::read(connection, options, problems);
  if (!has_circle(catalog)) AccessCheck(connection, options, catalog, problems).run();
  if (problems.size() > earlier) return std::nullopt;
  return catalog;
}

void demand_no(const Problems& problems) {
  if (problems.empty()) return;
  constexpr std::size_t named_max = 3;
  std::string text;
  for (std::size_t i = 0; i < std::min(problems.size(), named_max); ++i)
    append_item(text, problems[i].what, "; ");
  if (problems.size() > named_max) text += fmt::format("; and {} more", problems.size() - named_max);
  give_up(Errc::invalid_argument, "the database isn't ready: " + text);
}

}  // namespace syncline::postgres
