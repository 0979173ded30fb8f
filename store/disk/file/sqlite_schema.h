// The tables of a store, as `.schema` shows them. Internal to store/.
#pragma once

#include <cstdint>

namespace syncline {

// Identifies the file for file(1) and for people: "SLst".
constexpr int store_application_id = 0x534c7374;
// Grows when the tables change, or what the engine writes into them.
//   1  first format
//   2  quarantine; rows of the log may share their change's stamp (sync/state/log_entry.h)
//   3  keyspaces.frontier
//   4  keyspaces.unsent, prints; entries of the log may say what leaves held before
//   (sync/state/log_entry.h);
//      staged passes have the ids of actors that the keyspace doesn't know (sync/pass/staged_pass.h)
//   5  runs of dots in leaves (sync/state/leaf_value.h), in the log and in staged passes
//   6  bundles; compressed rows in log, staged and merged
//   7  blocks
constexpr int store_format = 7;
// The first format that has today's tables.
constexpr int store_format_with_bundles = 6;

// Returns the format of a file with this `user_version`. Format 5 had two more numbers, for files with a pass
// or a drop that was half done.
constexpr std::int64_t format_of_version(std::int64_t version) {
  return version == 1'005 || version == 2'005 ? 5 : version;
}
constexpr bool is_known_format(std::int64_t version) { return format_of_version(version) <= store_format; }

// These statements update a store of an older format.
constexpr const char* store_schema_since_5 = R"sql(
CREATE TABLE bundles (  -- neighbouring leaves of one object
  number INTEGER PRIMARY KEY,
  keyspace INTEGER NOT NULL,
  stub INTEGER NOT NULL,     -- checksum of its row in the table of leaves
  leaves INTEGER NOT NULL,   -- how many it has
  checksum INTEGER NOT NULL,
  bytes BLOB NOT NULL
) STRICT;
ALTER TABLE leaves ADD COLUMN
  bundle INTEGER;            -- if the value is empty: the bundle that ends with this leaf
CREATE TABLE IF NOT EXISTS merged (  -- what a large pass changes, until it has moved into the table of leaves
  number INTEGER PRIMARY KEY,
  keyspace INTEGER NOT NULL,
  last BLOB NOT NULL,        -- the greatest key in the block
  checksum INTEGER NOT NULL,
  block BLOB NOT NULL,       -- keys and values, ascending
  UNIQUE (keyspace, last)
) STRICT;
ALTER TABLE merged ADD COLUMN
  size INTEGER;              -- before compression; 0 or NULL: not compressed
ALTER TABLE staged ADD COLUMN size INTEGER;
ALTER TABLE log ADD COLUMN size INTEGER;
)sql";
constexpr const char* store_schema_since_3 = R"sql(
ALTER TABLE keyspaces ADD COLUMN
  unsent BLOB;               -- own changes that no peer may have yet, the engine's bytes; NULL: none
CREATE TABLE prints (  -- fingerprints of changes that actors made offline
  keyspace INTEGER NOT NULL,
  actor INTEGER NOT NULL,
  prints BLOB NOT NULL,      -- the engine's bytes
  checksum INTEGER NOT NULL,
  PRIMARY KEY (keyspace, actor)
) STRICT, WITHOUT ROWID;
)sql";
constexpr const char* store_schema_since_2 = R"sql(
ALTER TABLE keyspaces ADD COLUMN
  frontier BLOB;             -- actors (varints) whose last change no other follows; NULL: any may be
)sql";
constexpr const char* store_schema_since_1 = R"sql(
CREATE TABLE quarantine (  -- leaves that fail their checksum, until they are written anew
  keyspace INTEGER NOT NULL,
  leaf BLOB NOT NULL,
  checksum INTEGER NOT NULL,
  PRIMARY KEY (keyspace, leaf)
) STRICT, WITHOUT ROWID;
)sql";

constexpr const char* store_schema = R"sql(
CREATE TABLE meta (  -- facts about the whole store
  name TEXT PRIMARY KEY,
  value ANY NOT NULL
) STRICT, WITHOUT ROWID;

CREATE TABLE keyspaces (
  id INTEGER PRIMARY KEY,
  name TEXT NOT NULL UNIQUE,
  hlc INTEGER NOT NULL,      -- greatest timestamp at its last commit
  writer INTEGER,            -- the actor (its number) that this store writes under
  leaves INTEGER NOT NULL,   -- how many are live
  context BLOB NOT NULL,     -- digest of the version: two little-endian words, low first
  state BLOB NOT NULL,       -- digest of all live dots, in the same way
  checksum INTEGER NOT NULL
) STRICT;

CREATE TABLE actors (  -- whom leaves and log name by number; with its counter the version
  keyspace INTEGER NOT NULL,
  number INTEGER NOT NULL,
  id BLOB NOT NULL,
  counter INTEGER NOT NULL,
  checksum INTEGER NOT NULL,
  PRIMARY KEY (keyspace, number)
) STRICT, WITHOUT ROWID;

CREATE TABLE leaves (
  keyspace INTEGER NOT NULL,
  leaf BLOB NOT NULL,        -- the key in leaf order
  value BLOB NOT NULL,       -- its live dots
  checksum INTEGER NOT NULL,
  PRIMARY KEY (keyspace, leaf)
) STRICT, WITHOUT ROWID;

CREATE TABLE log (  -- recent changes, oldest first
  number INTEGER PRIMARY KEY,
  keyspace INTEGER NOT NULL,
  actor INTEGER NOT NULL,
  first INTEGER NOT NULL,    -- counter of its first row
  entry BLOB NOT NULL,
  checksum INTEGER NOT NULL
) STRICT;

CREATE TABLE staged (  -- chunks of passes that aren't complete
  number INTEGER PRIMARY KEY,
  keyspace INTEGER NOT NULL,
  chunk BLOB NOT NULL,
  checksum INTEGER NOT NULL
) STRICT;

CREATE TABLE tokens (  -- of updates that are not to be done twice, oldest first
  number INTEGER PRIMARY KEY,
  keyspace TEXT NOT NULL,    -- its name
  token BLOB NOT NULL,
  checksum INTEGER NOT NULL
) STRICT;
)sql";

}  // namespace syncline
