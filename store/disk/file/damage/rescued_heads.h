// The tables `keyspaces` and `actors` of a salvaged copy, if they come from damaged pages.
//
// All functions work in the running transaction of the copy. store/disk/file/damage/README.md has the rules.
// Internal to store/.
#pragma once

#include <cstdint>
#include <set>
#include <string_view>

#include "store/disk/file/damage/table_walk.h"
#include "store/disk/file/sqlite_database.h"

namespace syncline {

// These return whether a row of that table passes its checksum.
bool is_whole_head(const WalkedRow& row);
bool is_whole_actor(const WalkedRow& row);

// Returns the ids of the keyspaces whose heads don't match their actors.
Result<std::set<std::int64_t>> find_unproven_heads(SqliteDatabase& copy);

// Adds a head that matches no actors and no leaves, unless the keyspace has one.
Result<void> add_missing_head(SqliteDatabase& copy, std::int64_t keyspace, std::string_view name);

// Makes a head and its actors fit the readable leaves, and invents the ids of missing actors. So the copy
// must never meet a peer.
Result<void> fit_head_to_leaves(SqliteDatabase& copy, std::int64_t keyspace);

// Erases the rows of lost leaves, and then fits the heads of their keyspaces like fit_head_to_leaves().
Result<void> erase_quarantined_rows(SqliteDatabase& copy);

}  // namespace syncline
