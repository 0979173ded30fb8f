#include "store/disk/file/sqlite_statements.h"

#include <utility>

namespace syncline {
namespace {

constexpr std::array<const char*, static_cast<std::size_t>(Sql::count)> texts{
    "BEGIN IMMEDIATE",
    "BEGIN",
    "COMMIT",
    "INSERT OR REPLACE INTO meta VALUES (?, ?)",
    "INSERT OR REPLACE INTO leaves VALUES (?, ?, ?, ?, ?)",
    "INSERT OR IGNORE INTO leaves VALUES (?, ?, ?, ?, NULL)",
    "DELETE FROM leaves WHERE keyspace = ? AND leaf = ?",
    "SELECT value, checksum FROM leaves WHERE keyspace = ? AND leaf = ?",
    "SELECT leaf, value, checksum, bundle FROM leaves WHERE keyspace = ? AND leaf >= ? ORDER BY leaf",
    "SELECT leaf, bundle FROM leaves WHERE keyspace = ? AND leaf >= ? AND leaf < ? ORDER BY leaf DESC",
    "DELETE FROM leaves WHERE keyspace = ? AND leaf BETWEEN ? AND ?",
    "SELECT keyspace, stub, leaves, checksum, bytes FROM bundles WHERE number = ?",
    "SELECT max(number) FROM bundles",
    "INSERT INTO bundles VALUES (?, ?, ?, ?, ?, ?)",
    "UPDATE bundles SET leaves = ?4, checksum = ?5, bytes = ?6 WHERE number = ?1",
    "DELETE FROM bundles WHERE number = ?",
    "PRAGMA freelist_count",
    "INSERT INTO keyspaces (hlc, writer, leaves, context, state, frontier, unsent, checksum, id, name)"
    " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
    "UPDATE keyspaces SET hlc = ?, writer = ?, leaves = ?, context = ?, state = ?, frontier = ?, unsent = ?,"
    " checksum = ? WHERE id = ?",
    "INSERT OR REPLACE INTO actors VALUES (?, ?, ?, ?, ?)",
    "INSERT OR REPLACE INTO prints VALUES (?, ?, ?, ?)",
    "INSERT OR REPLACE INTO quarantine VALUES (?, ?, ?)",
    "DELETE FROM quarantine WHERE keyspace = ? AND leaf = ?",
    "INSERT INTO log VALUES (?, ?, ?, ?, ?, ?, ?)",
    "DELETE FROM log WHERE number = ?",
    "INSERT INTO staged (keyspace, chunk, checksum, size) VALUES (?, ?, ?, ?)",
    "DELETE FROM staged WHERE keyspace = ?",
    "INSERT INTO tokens VALUES (?, ?, ?, ?)",
    "DELETE FROM tokens WHERE number <= ?",
};

}  // namespace

Result<void> Statements::prepare(Connection& connection) {
  for (std::size_t i = 0; i < texts.size(); ++i) {
    auto prepared = connection.prepare(texts[i]);
    if (!prepared) return tl::unexpected(prepared.error());
    all_[i] = std::move(*prepared);
  }
  return {};
}

Result<Statement> Statements::take_scan(Connection& connection) {
  if (idle_scans_.empty()) return connection.prepare(texts[static_cast<std::size_t>(Sql::seek_leaf)]);
  Statement scan = std::move(idle_scans_.back());
  idle_scans_.pop_back();
  return scan;
}

void Statements::give_back_scan(Statement scan) {
  scan.reset();
  idle_scans_.push_back(std::move(scan));
}

}  // namespace syncline
