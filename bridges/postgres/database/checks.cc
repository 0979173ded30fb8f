#include "bridges/postgres/database/checks.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "bridges/postgres/database/cascades.h"
#include "bridges/postgres/database/failure.h"
#include "bridges/postgres/database/quoting.h"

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

constexpr const char* standby_names_sql = R"sql(
  SELECT current_setting('synchronous_standby_names') ~* '(^|[[:space:],("])([*]|syncline)($|[[:space:],)"])')sql";

// Returns whether the table has row security, and whether the role is exempt from it.
constexpr const char* row_security_sql = R"(
  SELECT relrowsecurity, rolsuper OR rolbypassrls OR (pg_has_role(r.oid, relowner, 'USAGE') AND NOT relforcerowsecurity)
  FROM pg_class c, pg_roles r WHERE c.oid = $1::oid AND rolname = $2::name)";

// Returns a policy for reads that tests a column beside these, or the whole row. pg_depend also lists the
// columns of WITH CHECK, and never the whole row.
constexpr const char* read_policy_sql = R"(
  SELECT polname FROM pg_policy p JOIN pg_class c ON c.oid = polrelid
  WHERE polrelid = $1::oid AND relrowsecurity AND polcmd IN ('r', '*')
    AND (polqual::text LIKE '%:varattno 0 %' OR EXISTS (
      SELECT FROM pg_depend JOIN pg_attribute ON attrelid = refobjid AND attnum = refobjsubid
      WHERE classid = 'pg_policy'::regclass AND objid = p.oid
        AND refclassid = 'pg_class'::regclass AND refobjid = polrelid
        AND attname <> ALL ($2::name[]) AND polqual::text LIKE '%:varattno ' || attnum || ' %'))
  ORDER BY 1 LIMIT 1)";

// Returns a row if the column is in a unique index, and the role has one of these rights on it.
constexpr const char* writes_unique_sql = R"(
  SELECT FROM pg_index WHERE indrelid = $1::oid AND indisunique AND $2::int2 = ANY (indkey)
    AND has_column_privilege($3::name, indrelid, $2::int2, $4::text))";

// Returns the names of a role's settings that edits don't get. The bridge has timeouts of its own.
constexpr const char* role_settings_sql = R"(
  SELECT string_agg(DISTINCT split_part(item, '=', 1), ', ') FROM pg_db_role_setting, unnest(setconfig) item
  WHERE setrole = (SELECT oid FROM pg_roles WHERE rolname = $1::name AND rolname <> session_user)
    AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
    AND item !~* '^(timezone|datestyle|[a-z_]+_timeout)=')";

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
    current_setting('server_version_num')::int >= 180000 AND EXISTS (
      SELECT FROM pg_class p JOIN pg_attribute ON attrelid = p.oid LEFT JOIN pg_publication u ON pubname = $2::name
      WHERE p.oid = ANY (ARRAY(SELECT relid::oid FROM pg_partition_tree(c.oid)) || c.oid) AND p.relreplident = 'f'
        AND NOT attisdropped AND attgenerated::text NOT IN ('', coalesce(to_jsonb(u) ->> 'pubgencols', '')))
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.oid = $1::oid)";

// Without columns, DELETE needs the right on the table, and other rights need it on any column.
constexpr const char* right_sql = R"(
  SELECT has_schema_privilege($1::name, relnamespace, 'USAGE') AND CASE
    WHEN $3::text = 'DELETE' THEN has_table_privilege($1::name, oid, $3::text)
    WHEN cardinality($4::text[]) = 0 THEN has_any_column_privilege($1::name, oid, $3::text)
    ELSE (SELECT bool_and(has_column_privilege($1::name, oid, name, $3::text)) FROM unnest($4::text[]) name) END,
    has_schema_privilege($1::name, relnamespace, 'USAGE'), relnamespace::regnamespace, oid::regclass
  FROM pg_class WHERE oid = $2::oid)";

constexpr const char* cursors_sql = R"(
  SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
  WHERE n.nspname = $1::name AND c.relname = 'cursors' AND has_table_privilege(c.oid, 'SELECT')
    AND has_table_privilege(c.oid, 'INSERT') AND has_table_privilege(c.oid, 'UPDATE'))";

std::string setup_or(const std::string& sql) {
  return run_setup() + ". That adds no rights to a role of your own, so for such a role consider: " + sql;
}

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
    check_before_edit();
    for (const Table& table : catalog_.tables()) {
      if (table.id == 0) continue;
      if (table.is_mirrored()) check_streaming(table, is_published);
      check_sees_all(table.id, table.options->name);
      if (table.is_mirrored() && !table.options->ignores_read_policies) check_read_policies(table);
      check_key_operators(table);
      need(options_.user, "SELECT", table, columns_read(table));
      if (table.kind != Table::Kind::team) {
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

  bool succeeds(const Statement& statement) {
    connection_.ask({"SAVEPOINT trial"});
    const bool has_failed = connection_.attempt({&statement, 1}).error.has_value();
    connection_.ask({"ROLLBACK TO trial"});
    return !has_failed;
  }

  void check_before_edit() {
    if (options_.before_edit.empty()) return;
    const Statement may_run{"SELECT has_function_privilege($1::text, 'EXECUTE')",
                            {quoted_path(options_.before_edit) + "(text, text)"}};
    if (succeeds(may_run) && connection_.ask(may_run).flag(0, 0)) return;
    complain(fmt::format("the user can't call the function {}(text, text)", options_.before_edit),
             "Create it, and grant the bridge's user EXECUTE on it and USAGE on its schema.");
  }

  // Otherwise PostgreSQL would sort such a key without capitals, and compare it with them.
  void check_key_operators(const Table& table) {
    for (const std::string& type : table.key_casts) {
      if (type.ends_with(".citext") && connection_.ask({"SELECT to_regtype('citext')"}).is_null(0, 0))
        complain(fmt::format("the type {} isn't on the user's search path", type),
                 "Add its schema to the search path of the bridge's user, and grant USAGE on it.");
    }
  }

  // Only an attempt is sure, because PostgreSQL 16 has members that may not set their role.
  bool check_write_role() {
    if (options_.write_role.empty()) return true;
    const bool can = succeeds({"SELECT set_config('role', $1::text, true)", {options_.write_role}});
    if (!can)
      complain(fmt::format("the user \"{}\" can't take the role \"{}\"", options_.user, options_.write_role),
               setup_or(fmt::format("GRANT {} TO {}", quoted_name(options_.write_role),
                                    quoted_name(options_.user))));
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
      complain(
          fmt::format("the table \"{}\" has a generated column and the replica identity FULL, so PostgreSQL "
                      "refuses its updates while it is published",
                      name),
          fmt::format("Run for it and each partition: ALTER TABLE {} REPLICA IDENTITY DEFAULT", table.sql));
    }
  }

  void check_sees_all(TableId table, const std::string& name) {
    if (connection_.ask({"SELECT row_security_active($1::oid)", {std::to_string(table)}}).flag(0, 0)) {
      complain(fmt::format("row security hides rows of the table \"{}\" from the user", name),
               fmt::format("Run: ALTER ROLE {} BYPASSRLS. With write-role, it still applies to edits.",
                           quoted_name(options_.user)));
    }
  }

  // A policy that tests only the columns of the keyspace treats all its rows alike, as the hubs do.
  void check_read_policies(const Table& table) {
    ArrayValue columns;
    if (table.pattern)
      for (const std::string& name : table.pattern->columns()) columns.add(name);
    const Rows found = connection_.ask({read_policy_sql, {std::to_string(table.id), columns.text()}});
    if (found.size() == 0) return;
    complain(
        fmt::format(
            R"(all readers of a keyspace would get the rows of the table "{}" that its policy "{}" hides)",
            table.options->name, found.text(0, 0)),
        "Make keyspace from the columns that the policy tests. If those readers may see all its rows, "
        "give the table ignore-read-policies = true.");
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
    if (options_.write_role.empty() && (its.allows_insert || its.allows_update || its.allows_delete) &&
        connection_.ask({row_security_sql, {std::to_string(table.id), writer}}).flag(0, 0))
      complain(
          fmt::format("edits would bypass the row security of the table \"{}\"", its.name),
          "Set write-role to a role that the policies apply to, or to the bridge's user to bypass them.");
    if (its.allows_insert) need(writer, "INSERT", table, table.key);
    if (its.allows_update) need(writer, "UPDATE", table, {});
    if (its.allows_delete) need(writer, "DELETE", table, {});
    if (its.allows_delete) check_cascades(table);
    if (its.allows_update || its.allows_delete) {
      for (const Table* each = &table; each != nullptr && each->id != 0; each = catalog_.parent_of(*each))
        need(writer, "SELECT", *each, columns_compared(*each));
      for (const auto* names : {&its.guarded, &its.counters})
        if (!names->empty()) need(writer, "SELECT", table, *names);
    }
    for (const Reference& reference : table.references) {
      if (reference.rule != Reference::Rule::any) need(options_.user, "SELECT", table, reference.columns);
      if (reference.reads_parent()) check_parent(reference);
    }
  }

  void check_cascades(const Table& table) {
    for (const Cascade& each : cascades_to_check(catalog_, table)) {
      need(options_.user, "SELECT", *each.table, each.reference->columns);
      need(options_.user, "SELECT", *catalog_.find(each.reference->parent_id),
           each.reference->parent_columns);
    }
  }

  void check_parent(const Reference& reference) {
    const TableId id = reference.parent_id;
    const std::string& name =
        reference.parent ? catalog_.tables()[*reference.parent].options->name : reference.parent_sql;
    need(options_.user, "SELECT", id, name, reference.parent_columns);
    need(options_.user, "UPDATE", id, name, {});  // FOR SHARE demands it.
    if (reference.rule != Reference::Rule::visible) return;
    need(options_.write_role, "SELECT", id, name, reference.parent_columns);
    check_sees_all(id, name);
    const Rows security = connection_.ask({row_security_sql, {std::to_string(id), options_.write_role}});
    if (security.size() > 0 && (!security.flag(0, 0) || security.flag(0, 1)))
      complain(
          fmt::format(R"(a "visible" reference reaches all rows of "{}", because no row security hides any)",
                      name),
          "Enable row security there, with a policy for write-role, or write \"any\".");
  }

  void need(const std::string& role, const char* right, const Table& table, std::vector<std::string> names) {
    std::erase_if(names, [&](const std::string& name) { return table.column(name) == nullptr; });
    need(role, right, table.id, table.options->name, names);
  }

  void need(const std::string& role, const char* right, TableId table, const std::string& table_name,
            const std::vector<std::string>& names) {
    ArrayValue columns;
    std::string listed;
    for (const std::string& name : std::set(names.begin(), names.end())) {
      columns.add(name);
      append_item(listed, quoted_name(name));
    }
    const Rows answer = connection_.ask({right_sql, {role, std::to_string(table), right, columns.text()}});
    if (answer.flag(0, 0)) return;
    const bool has_list = !listed.empty() && std::string_view(right) == "SELECT";
    const std::string lacking =
        answer.flag(0, 1)
            ? fmt::format("{}{} ON {}", right, has_list ? " (" + listed + ")" : "", answer.text(0, 3))
            : fmt::format("USAGE ON SCHEMA {}", answer.text(0, 2));
    complain(fmt::format("\"{}\" lacks the right {} on the table \"{}\"", role, right, table_name),
             setup_or(fmt::format("GRANT {} TO {}", lacking, quoted_name(role))));
  }

  Connection& connection_;
  const PostgresOptions& options_;
  const Catalog& catalog_;
  Problems& problems_;
  std::set<std::string> said_;
};

bool has_circle(const Catalog& catalog) { return catalog.parents_first().size() < catalog.tables().size(); }

// The judge guards only the sequences of keys. Apps may have to write other numbers, such as positions.
void warn_of_sequences(Connection& connection, const std::string& writer, const Table& table,
                       Problems& warnings) {
  std::string rights;
  if (table.options->allows_insert) append_item(rights, "INSERT");
  if (table.options->allows_update) append_item(rights, "UPDATE");
  if (rights.empty()) return;
  for (const Column& column : table.columns) {
    if (column.next_id_sql.empty() || !column.is_shown || column.is_generated ||
        std::ranges::count(table.key, column.name) > 0)
      continue;
    if (connection
            .ask({writes_unique_sql,
                  {std::to_string(table.id), std::to_string(column.number), writer, rights}})
            .size() == 0)
      continue;
    warnings.push_back(
        {fmt::format(R"(an edit can take a future value of the sequence of "{}" in the table "{}", )"
                     "so that an insert of your backend fails",
                     column.name, table.options->name),
         "Take it out of columns, make it GENERATED ALWAYS AS IDENTITY, or let the role for edits write only "
         "the other columns."});
  }
}

}  // namespace

void check_standby_names(Connection& connection, Problems& problems) {
  if (!connection.ask({standby_names_sql}).flag(0, 0)) return;
  problems.push_back({"synchronous_standby_names would take the bridge for a standby",
                      "Name your standbys in that setting instead of *, and call none of them syncline."});
}

Problems find_warnings(Connection& connection, const PostgresOptions& options) {
  Problems problems;
  if (!check_server(connection, options, problems)) return {};
  connection.ask({"BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"});
  const std::optional<Catalog> catalog = read_checked_catalog(connection, options, problems);
  if (!catalog) return {};
  const std::string& writer = options.write_role.empty() ? options.user : options.write_role;
  Problems warnings;
  if (const Rows ignored = connection.ask({role_settings_sql, {writer}}); !ignored.is_null(0, 0))
    warnings.push_back(
        {fmt::format(R"(edits don't get these settings of the role "{}": {})", writer, ignored.text(0, 0)),
         "If triggers or defaults need them, set them for the bridge's user, or in before-edit."});
  for (const Table& table : catalog->tables()) {
    const PostgresTable& its = *table.options;
    if (const Rows security = connection.ask({row_security_sql, {std::to_string(table.id), writer}});
        security.flag(0, 0) && security.flag(0, 1) &&
        (its.allows_insert || its.allows_update || its.allows_delete))
      warnings.push_back({fmt::format("edits bypass the row security of the table \"{}\"", its.name),
                          "Set write-role to a role that the policies apply to."});
    warn_of_sequences(connection, writer, table, warnings);
  }
  return warnings;
}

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
       {fmt::format("the user \"{}\" may not replicate", options.user),
        setup_or(fmt::format("ALTER ROLE {} REPLICATION", quoted_name(options.user)))}}};
  const Rows facts = connection.ask({server_sql});
  for (std::size_t i = 0; i < unless.size(); ++i)
    if (!facts.flag(0, static_cast<int>(i))) problems.push_back(unless[i]);
  check_standby_names(connection, problems);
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
