#include "store/disk/file/leaves/leaf_rows.h"

#include "store/disk/file/sqlite_database.h"

namespace syncline {
namespace {

// Calls `accept` if the row has its right checksum.
Result<RowState> visit_bundle_row(SqliteDatabase& database, std::int64_t number,
                                  absl::FunctionRef<bool(const BundleRow&)> accept) {
  Statement& find = database[Sql::find_bundle];
  const auto found = find.bind(number).step();
  if (!found) return tl::unexpected(found.error());
  RowState state = RowState::absent;
  if (*found) {
    const BundleRow row{number,          find.integer(0), find.integer(1),
                        find.integer(2), find.integer(3), find.bytes(4)};
    state = row.is_whole() && accept(row) ? RowState::whole : RowState::damaged;
  }
  find.reset();
  return state;
}

}  // namespace

LeafRow LeafRow::in(const Statement& row, std::int64_t keyspace) {
  LeafRow read{keyspace, row.bytes(0), row.bytes(1), row.integer(2)};
  if (read.is_stub()) read.bundle = row.integer(3);
  return read;
}

Result<std::optional<LeafRow>> seek_row(SqliteDatabase& database, std::int64_t keyspace,
                                        std::string_view leaf, std::string& buffer) {
  Statement& seek = database[Sql::seek_leaf];
  const auto found = seek.bind(keyspace, leaf).step();
  if (!found) return tl::unexpected(found.error());
  std::optional<LeafRow> row;
  if (*found) {
    row = LeafRow::in(seek, keyspace);
    const std::string_view kept = buffer.assign(row->leaf).append(row->value);
    row->leaf = kept.substr(0, row->leaf.size());
    row->value = kept.substr(row->leaf.size());
  }
  seek.reset();
  return row;
}

Result<bool> read_bundle(SqliteDatabase& database, const LeafRow& stub, Bundle& bundle) {
  if (stub.names_block())
    return read_block(database, stub).map([&](const auto& block) {
      return block && bundle.unpack(block->records());
    });
  const auto fits_stub = [&](const BundleRow& row) {
    return row.stub == stub.checksum && bundle.decode(bundle_prefix(stub.leaf), row.bytes) &&
           bundle.leaves().back().leaf == stub.leaf;
  };
  return visit_bundle_row(database, stub.bundle, fits_stub).map([](RowState state) {
    return state == RowState::whole;
  });
}

Result<std::shared_ptr<const Block>> read_block(SqliteDatabase& database, const LeafRow& stub) {
  std::shared_ptr<const Block> block;
  const auto fits_stub = [&](const BundleRow& row) {
    if (row.stub == stub.checksum) block = database.blocks().decode(row.bytes, database.compressor());
    return block && block->last_leaf() == stub.leaf;
  };
  return visit_bundle_row(database, stub.bundle, fits_stub).map([&](RowState state) {
    return state == RowState::whole ? std::move(block) : nullptr;
  });
}

Result<RowState> check_bundle(SqliteDatabase& database, std::int64_t number) {
  return visit_bundle_row(database, number, [](const BundleRow&) { return true; });
}

Result<void> put_row(SqliteDatabase& database, const LeafRow& row) {
  const auto bundle = row.is_stub() ? std::optional(row.bundle) : std::nullopt;
  return database[Sql::put_leaf].bind(row.keyspace, row.leaf, row.value, row.right_checksum(), bundle).run();
}

Result<void> put_or_erase_row(SqliteDatabase& database, std::int64_t keyspace, const LeafBytes& leaf) {
  if (leaf.value.empty()) return database[Sql::erase_leaf].bind(keyspace, leaf.leaf).run();
  return put_row(database, {keyspace, leaf.leaf, leaf.value});
}

Result<void> put_bundle(SqliteDatabase& database, const LeafRow& stub, std::size_t leaves,
                        std::string_view bytes, Sql statement) {
  const BundleRow row{stub.bundle, stub.keyspace, stub.right_checksum(), signed_of(leaves), 0, bytes};
  return database[statement]
      .bind(row.number, row.keyspace, row.stub, row.leaves, row.right_checksum(), bytes)
      .run();
}

Result<void> erase_row(SqliteDatabase& database, const LeafRow& row) {
  auto done = database[Sql::erase_leaf].bind(row.keyspace, row.leaf).run();
  return done && row.bundle != 0 ? database[Sql::erase_bundle].bind(row.bundle).run() : done;
}

Result<void> erase_orphaned_bundles(SqliteDatabase& database) {
  return database.connection().execute(
      "DELETE FROM bundles WHERE number NOT IN (SELECT bundle FROM leaves WHERE bundle NOT NULL)");
}

}  // namespace syncline
