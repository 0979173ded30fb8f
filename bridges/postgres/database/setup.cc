#include "bridges/postgres/database/setup.h"

#include <fmt/core.h>

#include <string_view>

#include "bridges/postgres/database/quoting.h"

namespace syncline::postgres {
namespace {

constexpr std::string_view setup_head =
    R"(-- Prepares this database for Syncline's bridge. Run it as a superuser, and again when the bridge's
-- tables change. It alters none of your tables. The server also needs wal_level = logical.
-- If the user is new, give it a password afterwards, with \password in psql.
BEGIN;
SET LOCAL client_min_messages = warning;
CREATE SCHEMA IF NOT EXISTS syncline;
-- The last edit that was judged, for each writer.
CREATE TABLE IF NOT EXISTS syncline.cursors (
  keyspace text, actor text, counter bigint NOT NULL, PRIMARY KEY (keyspace, actor));
-- The rejected edits that no app has dismissed.
CREATE TABLE IF NOT EXISTS syncline.rejected (
  id text PRIMARY KEY, keyspace text NOT NULL, actor text NOT NULL, counter bigint NOT NULL,
  edit_key text NOT NULL, code text NOT NULL, reason text NOT NULL, edit text NOT NULL,
  at timestamptz NOT NULL DEFAULT now());
)";

// {0} is the bridge's user, {1} the role for edits, and {2} the tables with the rights that edits need.
constexpr std::string_view setup_block = R"(
DECLARE
  bridge name := {0};
  writer name := {1};
  wanted record;
  found_table pg_class;
  other record;
BEGIN
  IF to_regrole(quote_ident(bridge)) IS NULL THEN EXECUTE format('CREATE ROLE %I LOGIN', bridge); END IF;
  IF to_regrole(quote_ident(writer)) IS NULL THEN EXECUTE format('CREATE ROLE %I', writer); END IF;
  IF writer <> bridge THEN EXECUTE format('GRANT %I TO %I', writer, bridge); END IF;
  IF to_regrole('rds_replication') IS NULL THEN
    EXECUTE format('ALTER ROLE %I REPLICATION', bridge);
  ELSE
    EXECUTE format('GRANT rds_replication TO %I', bridge);
  END IF;
  EXECUTE format('GRANT USAGE ON SCHEMA syncline TO %I', bridge);
  EXECUTE format('GRANT SELECT, INSERT, UPDATE, DELETE ON syncline.cursors, syncline.rejected TO %I', bridge);
  IF NOT EXISTS (SELECT FROM pg_publication WHERE pubname = 'syncline') THEN
    CREATE PUBLICATION syncline FOR TABLE syncline.rejected WITH (publish_via_partition_root);
  END IF;

  FOR wanted IN SELECT * FROM (VALUES{2}
  ) AS t(name, rights) LOOP
    SELECT c.* INTO found_table FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE (c.relname = wanted.name AND pg_table_is_visible(c.oid)) OR n.nspname || '.' || c.relname = wanted.name
    ORDER BY c.relname = wanted.name LIMIT 1;
    IF NOT FOUND THEN RAISE 'the table "%" does not exist', wanted.name; END IF;
    -- If such a table were published, PostgreSQL would refuse your own updates and deletes of it.
    IF EXISTS (SELECT FROM pg_class p
      WHERE p.oid = ANY (ARRAY(SELECT relid::oid FROM pg_partition_tree(found_table.oid)) || found_table.oid)
        AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = p.oid AND indisprimary AND indimmediate
          AND (p.relreplident IN ('d', 'f') OR indisreplident)))
    OR (found_table.relkind = 'r' AND EXISTS (SELECT FROM pg_inherits WHERE inhparent = found_table.oid)) THEN
      RAISE 'the table "%" needs a primary key as its replica identity, and no table may inherit from it', wanted.name;
    END IF;
    IF NOT EXISTS (SELECT FROM pg_publication_rel r JOIN pg_publication p ON p.oid = r.prpubid
      WHERE p.pubname = 'syncline' AND r.prrelid = found_table.oid) THEN
      EXECUTE format('ALTER PUBLICATION syncline ADD TABLE %s', found_table.oid::regclass);
    END IF;

    EXECUTE format('GRANT USAGE ON SCHEMA %s TO %I, %I', found_table.relnamespace::regnamespace, bridge, writer);
    EXECUTE format('GRANT SELECT ON %s TO %I', found_table.oid::regclass, bridge);
    EXECUTE format('GRANT %s ON %s TO %I', wanted.rights, found_table.oid::regclass, writer);
    -- The bridge must read all rows. Edits under a role of their own still meet row security.
    IF found_table.relrowsecurity THEN EXECUTE format('ALTER ROLE %I BYPASSRLS', bridge); END IF;
    -- The bridge locks the rows that an edit references, which needs the right to update a column.
    FOR other IN SELECT attname FROM pg_constraint JOIN pg_attribute ON attrelid = confrelid AND attnum = confkey[1]
      WHERE contype = 'f' AND confrelid = found_table.oid LIMIT 1 LOOP
      EXECUTE format('GRANT UPDATE (%I) ON %s TO %I', other.attname, found_table.oid::regclass, bridge);
    END LOOP;
    FOR other IN SELECT refobjid FROM pg_attrdef a JOIN pg_depend ON classid = 'pg_attrdef'::regclass AND objid = a.oid
      JOIN pg_sequence ON seqrelid = refobjid WHERE adrelid = found_table.oid AND wanted.rights LIKE '%INSERT%' LOOP
      EXECUTE format('GRANT USAGE ON SEQUENCE %s TO %I', other.refobjid::regclass, writer);
    END LOOP;
  END LOOP;
END
)";

}  // namespace

std::string setup_script(const PostgresOptions& options) {
  std::string tables;
  for (const PostgresTable& table : options.tables) {
    append_item(tables,
                fmt::format("\n    ({}, 'SELECT{}{}{}')", quoted_text(table.name),
                            table.allows_insert ? ", INSERT" : "", table.allows_update ? ", UPDATE" : "",
                            table.allows_delete ? ", DELETE" : ""),
                ",");
  }
  const std::string block =
      fmt::format(setup_block, quoted_text(options.user),
                  quoted_text(options.write_role.empty() ? options.user : options.write_role), tables);
  std::string quote = "$setup$";
  while (block.find(quote) != std::string::npos) quote.insert(1, "_");
  return fmt::format("{0}DO {1}{2}{1};\nCOMMIT;\n", setup_head, quote, block);
}

}  // namespace syncline::postgres
