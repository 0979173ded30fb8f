#include "store/disk/file/damage/quarantined_rows.h"

#include <utility>

#include "store/disk/file/sqlite_database.h"
#include "sync/engine.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

Result<void> for_each_orphaned_block(SqliteDatabase& database,
                                     absl::FunctionRef<void(const BundleRow&, const Block&)> visit) {
  auto rows = database.connection().prepare(R"sql(
      SELECT number, keyspace, stub, leaves, checksum, bytes FROM bundles WHERE number < 0 AND number NOT IN (
        SELECT bundle FROM leaves
        WHERE bundle < 0 AND (keyspace, leaf) NOT IN (SELECT keyspace, leaf FROM quarantine)))sql");
  if (!rows) return tl::unexpected(rows.error());
  return rows->each([&]() -> Result<void> {
    const BundleRow row{rows->integer(0), rows->integer(1), rows->integer(2),
                        rows->integer(3), rows->integer(4), rows->bytes(5)};
    if (Block block; row.is_whole() && block.decode(row.bytes, database.compressor())) visit(row, block);
    return {};
  });
}

void mend_from_blocks(SqliteDatabase& database, Engine& engine, KeyspaceState& keyspace) {
  const LeafStore& leaves = keyspace.leaves();
  if (!leaves.lost().has_ranges() || leaves.lost().waiting() == 0 || engine.is_unsound(keyspace)) return;
  auto find = database.connection().prepare("SELECT id FROM keyspaces WHERE name = ?");
  const auto id = find ? find->bind(SqlText{keyspace.name()}).only_integer() : tl::unexpected(find.error());
  LeafValues remains;
  Bundle bundle;
  const auto add = [&](const BundleRow& row, const Block& block) {
    if (row.keyspace != *id || !bundle.unpack(block.records())) return;
    for (const LeafBytes& each : bundle.leaves()) remains.emplace(each.leaf, each.value);
  };
  if (id && for_each_orphaned_block(database, add) && !remains.empty())
    static_cast<void>(engine.take_remains(keyspace, std::move(remains)));
}

// A missing key next to a damaged row is quarantined without a row.
Result<std::optional<std::uint64_t>> count_quarantined_leaves(SqliteDatabase& database,
                                                              std::string_view keyspace) {
  auto rows = database.connection().prepare(R"sql(
      SELECT leaf, value, leaves.checksum, bundle, keyspace,
        (SELECT bundles.leaves FROM bundles WHERE number = bundle)
      FROM quarantine JOIN leaves USING (keyspace, leaf)
      WHERE keyspace = (SELECT id FROM keyspaces WHERE name = ?))sql");
  if (!rows) return tl::unexpected(rows.error());
  std::uint64_t count = 0;
  bool is_known = true;
  const auto read = rows->bind(SqlText{keyspace}).each([&]() -> Result<void> {
    const LeafRow row = LeafRow::in(*rows, rows->integer(4));
    is_known = is_known && (!row.is_stub() || (row.is_whole() && rows->integer(5) > 0));
    count += row.is_stub() ? unsigned_of(rows->integer(5)) : 1;
    return {};
  });
  return read.map([&] { return is_known ? std::optional(count) : std::nullopt; });
}

}  // namespace syncline
