#include "bridges/postgres/database/setup.h"

#include <fmt/core.h>

#include <string_view>

#include "bridges/postgres/database/quoting.h"

namespace syncline::postgres {
namespace {

constexpr std::string_view setup_head =
    R"(-- Prepares this database for Syncline's bridge. Run it as a superuser, and again when the bridge's
-- tables change. It alters none of your tables, and widens none of your roles.
-- The server also needs wal_level = logical.
-- If the user is new, give it a password afterwards, with \password in psql.
BEGIN;
SET LOCAL client_min_messages = warning;
DO $$ BEGIN
  IF to_regnamespace('syncline') IS NULL THEN
    CREATE SCHEMA syncline;
    COMMENT ON SCHEMA syncline IS '{0}';
  END IF;
END $$;
-- The last edit that was judged, for each writer, and the bridge's notes on earlier edits.
CREATE TABLE IF NOT EXISTS syncline.cursors (
  keyspace text, actor text, counter bigint NOT NULL, PRIMARY KEY (keyspace, actor));
-- The rejected edits that no app has dismissed.
CREATE TABLE IF NOT EXISTS syncline.rejected (
  id text PRIMARY KEY, keyspace text NOT NULL, actor text NOT NULL, counter bigint NOT NULL,
  edit_key text NOT NULL, code text NOT NULL, reason text NOT NULL, edit text NOT NULL,
  at timestamptz NOT NULL DEFAULT now());
-- The ids of sequences that devices have leased.
CREATE TABLE IF NOT EXISTS syncline.ids (
  id text PRIMARY KEY, keyspace text NOT NULL, "table" text NOT NULL, ids bigint[] NOT NULL,
  at timestamptz NOT NULL DEFAULT now(), UNIQUE (keyspace, id));
)";

// {0} is the bridge's user, {1} the role for edits, {2} the tables with what they need, and {3} the mark.
constexpr std::string_view setup_block = R"(
DECLARE
  bridge name := {0};
  writer name := {1};
  mark text := '{3}';
  bridge_id oid;
  widens_bridge bool;
  widens_writer bool;
  wanted record;
  found_table pg_class;
  tree oid[];
  other record;
BEGIN
  IF to_regrole(quote_ident(bridge)) IS NULL THEN EXECUTE format('CREATE ROLE %I LOGIN', bridge); END IF;
  IF to_regrole(quote_ident(writer)) IS NULL THEN
    EXECUTE format('CREATE ROLE %1$I; COMMENT ON ROLE %1$I IS %2$L', writer, mark);
  END IF;
  -- The user is the bridge's own if it has the mark, has no use yet, or comes from a setup that wrote no marks.
  SELECT r.oid, NOT rolsuper AND (shobj_description(r.oid, 'pg_authid') IS NOT DISTINCT FROM mark
    OR (NOT EXISTS (SELECT FROM pg_shdepend WHERE refobjid = r.oid
        AND (deptype <> 'a' OR classid NOT IN ('pg_database'::regclass, 'pg_namespace'::regclass)))
      AND NOT EXISTS (SELECT FROM pg_auth_members WHERE (roleid = r.oid AND NOT admin_option)
        OR (member = r.oid AND pg_get_userbyid(roleid) <> 'rds_replication')))
    OR (obj_description('syncline'::regnamespace, 'pg_namespace') IS DISTINCT FROM mark
      AND has_table_privilege(r.oid, 'syncline.cursors', 'UPDATE')
      AND NOT has_table_privilege(r.oid, 'syncline.ids', 'INSERT')
      AND NOT EXISTS (SELECT FROM pg_class WHERE relowner = r.oid)))
  INTO bridge_id, widens_bridge FROM pg_roles r WHERE rolname = bridge;
  widens_writer := CASE WHEN writer = bridge THEN widens_bridge
    ELSE shobj_description(to_regrole(quote_ident(writer)), 'pg_authid') IS NOT DISTINCT FROM mark END;
  IF widens_bridge THEN
    EXECUTE format('COMMENT ON ROLE %I IS %L', bridge, coalesce(shobj_description(bridge_id, 'pg_authid'), mark));
    IF writer <> bridge THEN EXECUTE format('GRANT %I TO %I', writer, bridge); END IF;
    IF to_regrole('rds_replication') IS NULL THEN
      EXECUTE format('ALTER ROLE %I REPLICATION', bridge);
    ELSE
      EXECUTE format('GRANT rds_replication TO %I', bridge);
    END IF;
  END IF;
  EXECUTE format('GRANT USAGE ON SCHEMA syncline TO %I', bridge);
  EXECUTE format('GRANT SELECT, INSERT, UPDATE, DELETE ON syncline.cursors, syncline.rejected, syncline.ids TO %I', bridge);
  IF NOT EXISTS (SELECT FROM pg_publication WHERE pubname = 'syncline') THEN
    CREATE PUBLICATION syncline FOR TABLE syncline.rejected WITH (publish_via_partition_root);
  END IF;

  IF NOT EXISTS (SELECT FROM pg_publication_tables
    WHERE (pubname, schemaname, tablename) = ('syncline', 'syncline', 'ids')) THEN
    ALTER PUBLICATION syncline ADD TABLE syncline.ids;
  END IF;

  FOR wanted IN SELECT * FROM (VALUES{2}
  ) AS t(name, rights, is_mirrored, leases_ids, visible) LOOP
    SELECT c.* INTO found_table FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE (c.relname = wanted.name AND pg_table_is_visible(c.oid)) OR n.nspname || '.' || c.relname = wanted.name
    ORDER BY c.relname = wanted.name LIMIT 1;
    IF NOT FOUND THEN RAISE 'the table "%" does not exist', wanted.name; END IF;
    tree := ARRAY(SELECT relid::oid FROM pg_partition_tree(found_table.oid)) || found_table.oid;
    IF wanted.is_mirrored THEN
      -- If such tables were published, PostgreSQL would refuse your own updates and deletes of them.
      IF EXISTS (SELECT FROM pg_class p WHERE p.oid = ANY (tree)
        AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = p.oid AND indisprimary AND indimmediate
          AND (p.relreplident IN ('d', 'f') OR indisreplident)))
      OR (found_table.relkind = 'r' AND EXISTS (SELECT FROM pg_inherits WHERE inhparent = found_table.oid)) THEN
        RAISE 'the table "%" needs a primary key as its replica identity, and no table may inherit from it', wanted.name;
      END IF;
      IF NOT EXISTS (SELECT FROM pg_publication_rel r JOIN pg_publication p ON p.oid = r.prpubid
        WHERE p.pubname = 'syncline' AND r.prrelid = found_table.oid) THEN
        IF current_setting('server_version_num')::int >= 180000 AND EXISTS (
          SELECT FROM pg_class p JOIN pg_attribute ON attrelid = p.oid JOIN pg_index ON indrelid = p.oid AND indisprimary
          WHERE p.oid = ANY (tree) AND attgenerated <> '' AND NOT attisdropped
            AND (p.relreplident = 'f' OR attnum = ANY (indkey))) THEN
          RAISE 'the table "%" has a generated column in its replica identity', wanted.name
            USING HINT = 'Give it REPLICA IDENTITY DEFAULT, and a primary key that is not computed.';
        END IF;
        EXECUTE format('ALTER PUBLICATION syncline ADD TABLE %s', found_table.oid::regclass);
      END IF;
    END IF;

    -- A right that you have narrowed to some columns stays so.
    FOR other IN SELECT bridge AS role, 'SELECT' AS verb WHERE widens_bridge
      UNION SELECT writer, unnest(string_to_array(wanted.rights, ', ')) WHERE widens_writer LOOP
      EXECUTE format('GRANT USAGE ON SCHEMA %s TO %I', found_table.relnamespace::regnamespace, other.role);
      CONTINUE WHEN EXISTS (SELECT FROM pg_attribute, aclexplode(attacl) WHERE attrelid = found_table.oid
        AND pg_get_userbyid(grantee) = other.role AND privilege_type = other.verb
        AND NOT EXISTS (SELECT FROM pg_constraint WHERE confrelid = attrelid AND attnum = ANY (confkey)));
      EXECUTE format('GRANT %s ON %s TO %I', other.verb, found_table.oid::regclass, other.role);
    END LOOP;
    FOR other IN SELECT seqrelid::regclass AS id FROM pg_sequence WHERE seqrelid IN (
      SELECT refobjid FROM pg_attrdef a JOIN pg_depend ON classid = 'pg_attrdef'::regclass AND objid = a.oid
      WHERE adrelid = found_table.oid AND wanted.rights LIKE '%INSERT%'
      UNION SELECT objid FROM pg_depend WHERE refobjid = found_table.oid AND deptype = 'i' AND wanted.leases_ids) LOOP
      IF widens_writer THEN EXECUTE format('GRANT USAGE ON SEQUENCE %s TO %I', other.id, writer); END IF;
      IF widens_bridge AND wanted.leases_ids THEN EXECUTE format('GRANT USAGE ON SEQUENCE %s TO %I', other.id, bridge); END IF;
    END LOOP;
    CONTINUE WHEN NOT widens_bridge;
    -- The bridge must read all rows. Edits under a role of their own still meet row security.
    IF found_table.relrowsecurity THEN EXECUTE format('ALTER ROLE %I BYPASSRLS', bridge); END IF;
    -- The bridge locks the rows that an edit references, which needs the right to update a column.
    FOR other IN SELECT attname FROM pg_constraint JOIN pg_attribute ON attrelid = confrelid AND attnum = confkey[1]
      WHERE contype = 'f' AND confrelid = ANY (tree) LIMIT 1 LOOP
      EXECUTE format('GRANT UPDATE (%I) ON %s TO %I', other.attname, found_table.oid::regclass, bridge);
    END LOOP;
    FOR other IN SELECT p.oid::regclass AS id, p.relnamespace::regnamespace AS home, p.relrowsecurity, there.attname
      FROM pg_constraint JOIN pg_class p ON p.oid = confrelid
        JOIN pg_attribute here ON here.attrelid = conrelid AND here.attnum = ANY (conkey)
        JOIN pg_attribute there ON there.attrelid = confrelid AND there.attnum = ANY (confkey)
      WHERE conrelid = ANY (tree) AND here.attname = ANY (wanted.visible::name[]) LOOP
      EXECUTE format('GRANT USAGE ON SCHEMA %s TO %I', other.home, bridge);
      EXECUTE format('GRANT SELECT (%1$I), UPDATE (%1$I) ON %2$s TO %3$I', other.attname, other.id, bridge);
      IF other.relrowsecurity THEN EXECUTE format('ALTER ROLE %I BYPASSRLS', bridge); END IF;
      CONTINUE WHEN NOT widens_writer;
      EXECUTE format('GRANT USAGE ON SCHEMA %s TO %I', other.home, writer);
      EXECUTE format('GRANT SELECT (%I) ON %s TO %I', other.attname, other.id, writer);
    END LOOP;
  END LOOP;
END
)";

}  // namespace

std::string setup_script(const PostgresOptions& options) {
  std::string tables;
  for (const PostgresTable& table : options.tables) {
    ArrayValue visible;
    for (const auto& [name, rule] : table.references)
      if (rule == PostgresReference::visible) visible.add(name);
    append_item(tables,
                fmt::format("\n    ({}, 'SELECT{}{}{}', {}, {}, {})", quoted_text(table.name),
                            table.allows_insert ? ", INSERT" : "", table.allows_update ? ", UPDATE" : "",
                            table.allows_delete ? ", DELETE" : "", table.is_mirrored, table.lease_ids > 0,
                            quoted_text(visible.text())),
                ",");
  }
  const std::string block = fmt::format(
      setup_block, quoted_text(options.user),
      quoted_text(options.write_role.empty() ? options.user : options.write_role), tables, setup_mark);
  std::string quote = "$setup$";
  while (block.find(quote) != std::string::npos) quote.insert(1, "_");
  return fmt::format("{0}DO {1}{2}{1};\nCOMMIT;\n", fmt::format(setup_head, setup_mark), quote, block);
}

}  // namespace syncline::postgres
