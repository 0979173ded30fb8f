#include "store/disk/file/leaves/leaf_damage.h"

#include <algorithm>
#include <utility>

#include "crdt/leaf_key.h"
#include "fmt/core.h"
#include "sync/state/leaf_digests.h"

namespace syncline {

// ---- pages ----

Result<void> LeafDamage::check_pages() {
  CheckedFiles& files = database_.files();
  for (auto suspects = files.take_suspects(); !suspects.empty(); suspects = files.take_suspects()) {
    for (const auto& suspect : suspects) {
      auto judged = judge(suspect);
      if (judged) continue;
      if (judged.error().code != Errc::damaged) return judged;
      files.give_up();  // SQLite can't search this page.
    }
  }
  if (files.damaged_pages() == 0) return {};
  return damaged("a page of the store fails its checksum: what is missing there can't be told");
}

tl::unexpected<Error> LeafDamage::handle_disorder() {
  if (is_none()) database_.files().give_up();
  return damaged("the leaves of the store are out of order");
}

void LeafDamage::check_order() {
  auto rows = database_.connection().prepare("SELECT keyspace, leaf FROM leaves");
  if (!rows) return;
  StoredPlace last;
  // Other reads report a failure.
  static_cast<void>(rows->each([&]() -> Result<void> {
    StoredPlace place(rows->integer(0), rows->bytes(1));
    if (place <= last) return handle_disorder();
    last = std::move(place);
    return {};
  }));
}

// Checks the rows of a damaged page whose list of rows is known. Undamaged ones stay usable. For a damaged
// one, not even the key is certain. If SQLite doesn't find a row, it may not find others, either.
Result<void> LeafDamage::judge(const CheckedFiles::Suspect& suspect) {
  for (const auto& [place, has_link] : suspect.leaves) {
    const auto found = examine(place);
    if (!found) return tl::unexpected(found.error());
    // Only a whole row proves its link. SQLite frees the pages behind the link when it replaces the row, and
    // a running transaction may have done that already.
    const bool may_have_wrong_link = has_link && (*found != RowState::whole || database_.is_writing());
    if (*found == RowState::absent || may_have_wrong_link) database_.files().give_up();
    if (*found != RowState::damaged) continue;
    auto gap = gap_around(place);
    if (!gap) return tl::unexpected(gap.error());
    if (quarantine_.contains(place)) quarantine_.add(place, std::move(*gap));
  }
  // A damaged bundle can't pass for absent, because it has a stub.
  for (const std::int64_t number : suspect.bundles) {
    const auto found = check_bundle(database_, number);
    if (!found) return tl::unexpected(found.error());
    if (*found == RowState::absent) database_.files().give_up();
  }
  return {};
}

Result<Quarantine::Gap> LeafDamage::gap_around(const StoredPlace& place) {
  Quarantine::Gap gap;
  for (const auto& [neighbour, sql] :
       {std::pair(&gap.above,
                  "SELECT keyspace, leaf FROM leaves WHERE (keyspace, leaf) < (?, ?)"
                  " ORDER BY keyspace DESC, leaf DESC LIMIT 1"),
        std::pair(&gap.below,
                  "SELECT keyspace, leaf FROM leaves WHERE (keyspace, leaf) > (?, ?)"
                  " ORDER BY keyspace, leaf LIMIT 1")}) {
    auto rows = database_.connection().prepare(sql);
    if (!rows) return tl::unexpected(rows.error());
    const std::string_view leaf = place.second;
    const auto row = rows->bind(place.first, leaf).step();
    if (!row) return tl::unexpected(row.error());
    if (*row) neighbour->emplace(rows->integer(0), rows->bytes(1));
  }
  return gap;
}

// ---- rows ----

Result<RowState> LeafDamage::examine(const StoredPlace& place) {
  std::string buffer;
  const auto found = seek_row(database_, place.first, place.second, buffer);
  if (!found) return tl::unexpected(found.error());
  if (!*found || (*found)->leaf != place.second) return RowState::absent;
  const LeafRow& row = **found;
  Bundle bundle;
  const auto is_whole =
      row.is_whole() && row.is_stub() ? read_bundle(database_, row, bundle) : row.is_whole();
  if (!is_whole) return tl::unexpected(is_whole.error());
  if (*is_whole) return RowState::whole;
  if (quarantine_.contains(place) || quarantine_.range_at(place.first, place.second) != nullptr)
    return RowState::damaged;
  // A search that meets a page with unknown content may miss a whole row. The salvage judges all of them.
  if (database_.files().damaged_pages() > 0) return RowState::damaged;
  // Without a valid key, no peer can be asked for the leaf.
  const bool is_added = is_leaf_key(place.second) && quarantine_.add(place, std::nullopt);
  const Result<void> done =
      is_added ? add_range(place) : damaged("too many leaves fail their checksums, or one has no valid key");
  if (!done) database_.files().give_up();
  return done.map([] { return RowState::damaged; });
}

// The damage may be in the bundle's number.
Result<RowState> LeafDamage::examine_bundle(std::int64_t number) {
  auto state = check_bundle(database_, number);
  if (state != RowState::damaged) return state;
  auto stubs = database_.connection().prepare(
      "SELECT keyspace, leaf FROM leaves WHERE bundle = ? OR (bundle NOT NULL AND "
      "NOT EXISTS (SELECT 1 FROM bundles WHERE number = bundle))");
  if (!stubs) return tl::unexpected(stubs.error());
  const auto examined = stubs->bind(number).each([&] {
    return examine({stubs->integer(0), std::string(stubs->bytes(1))}).map([](RowState) {});
  });
  return examined ? state : tl::unexpected(examined.error());
}

Result<LeafDamage::Spot> LeafDamage::locate(std::int64_t keyspace, std::string_view leaf, std::string& buffer,
                                            Bundle& bundle) {
  const auto found = seek_row(database_, keyspace, leaf, buffer);
  if (!found) return tl::unexpected(found.error());
  if (!*found) return Spot();
  const LeafRow& row = **found;
  if (row.names_block() && row.is_whole()) return locate_in_block(row, leaf, bundle);
  const bool is_sibling = row.leaf.starts_with(bundle_prefix(leaf));
  if ((!is_sibling && !row.is_stub()) || quarantine_.range_at(keyspace, row.leaf) != nullptr)
    return Spot{.row = row};
  const bool has_bundle = is_sibling && row.is_stub() && row.is_whole();
  const auto is_whole = has_bundle ? read_bundle(database_, row, bundle) : row.is_whole();
  if (!is_whole) return tl::unexpected(is_whole.error());
  if (*is_whole && has_bundle) return Spot{Spot::Kind::bundle, row};
  if (!*is_whole)
    if (const auto state = examine({keyspace, std::string(row.leaf)}); !state)
      return tl::unexpected(state.error());
  if (row.leaf != leaf) return Spot{.row = row};
  return Spot{*is_whole ? Spot::Kind::own_row : Spot::Kind::damaged_row, row};
}

Result<LeafDamage::Spot> LeafDamage::locate_in_block(const LeafRow& stub, std::string_view leaf,
                                                     Bundle& bundle) {
  const auto block = record_prefix(leaf).empty() ? nullptr : sound_block(stub);
  if (!block) return tl::unexpected(block.error());
  if (!*block) return Spot{.row = stub};
  const Block::Records rest = (*block)->records_from(leaf);
  if (rest.empty() || !leaf.starts_with(rest.front().prefix)) return Spot{.row = stub};
  if (bundle.unpack(rest.first(1))) return Spot{Spot::Kind::bundle, stub, *block};
  return examine({stub.keyspace, std::string(stub.leaf)}).map([&](RowState) { return Spot{.row = stub}; });
}

Result<std::shared_ptr<const Block>> LeafDamage::sound_block(const LeafRow& stub) {
  if (quarantine_.range_at(stub.keyspace, stub.leaf) != nullptr) return nullptr;
  auto block = stub.is_whole() ? read_block(database_, stub) : nullptr;
  if (!block || *block) return block;
  return examine({stub.keyspace, std::string(stub.leaf)}).and_then([&](RowState) { return block; });
}

// ---- ranges ----

// Adds the range of a quarantined row, unless that row costs only one leaf.
Result<void> LeafDamage::add_range(const StoredPlace& place) {
  std::string buffer;
  const auto row = seek_row(database_, place.first, place.second, buffer);
  if (!row) return tl::unexpected(row.error());
  if (!*row || (*row)->leaf != place.second) return {};
  auto end = range_end(**row);
  if (!end) return tl::unexpected(end.error());
  if (!*end) return {};
  auto from = range_begin(**row);
  if (!from) return tl::unexpected(from.error());
  quarantine_.add_range(place, {std::move(*from), std::move(**end)});
  return {};
}

Result<std::string> LeafDamage::range_begin(const LeafRow& row) {
  auto rows = database_.connection().prepare(
      "SELECT leaf, value, checksum, bundle FROM leaves WHERE keyspace = ? AND leaf < ? ORDER BY leaf DESC");
  if (!rows) return tl::unexpected(rows.error());
  rows->bind(row.keyspace, row.leaf);
  const bool is_of_one_object = row.is_whole() && !row.names_block();
  for (std::string least(is_of_one_object ? bundle_prefix(row.leaf) : std::string_view());; least.clear()) {
    const auto found = rows->step();
    if (!found) return tl::unexpected(found.error());
    if (!*found) return least;
    if (const LeafRow before = LeafRow::in(*rows, row.keyspace); before.is_whole())
      return std::max(least, std::string(before.leaf) + '\0');
  }
}

// Returns nothing if the row needs no range.
Result<std::optional<std::string>> LeafDamage::range_end(const LeafRow& row) {
  const auto if_stub = [&](std::string_view end) {
    return row.is_stub() ? std::optional<std::string>(end) : std::nullopt;
  };
  std::string after = std::string(row.leaf) + '\0';
  if (row.is_whole()) return if_stub(after);
  for (std::string buffer;;) {
    const auto found = seek_row(database_, row.keyspace, after, buffer);
    if (!found) return tl::unexpected(found.error());
    if (!*found) return if_stub("");
    const LeafRow& next = **found;
    if (next.leaf < after) return handle_disorder();
    after = std::string(next.leaf) + '\0';
    if (!next.is_whole()) continue;
    if (!next.is_stub()) return if_stub(next.leaf);
    Bundle bundle;
    const auto is_read = read_bundle(database_, next, bundle);
    if (!is_read) return tl::unexpected(is_read.error());
    if (*is_read && !bundle.spans(row.leaf)) return if_stub(bundle.leaves().front().leaf);
    return after;  // The damaged key may hide leaves of this bundle from a search.
  }
}

Result<void> LeafDamage::bound_ranges() {
  quarantine_.undo_ranges();
  for (const StoredPlace& place : quarantine_.unreported()) {
    auto added = add_range(place);
    if (added) continue;
    database_.files().give_up();
    return added;
  }
  return {};
}

// ---- transactions ----

Result<void> LeafDamage::begin_repairs(std::int64_t keyspace, const KeyspaceRecord& part) {
  if (quarantine_.empty()) return {};
  bool has_erased = false;
  for (const auto& [leaf, value] : part.leaves) {
    const auto range = quarantine_.begin_repair({keyspace, leaf});
    if (!range) continue;
    for (const char* const table : {"leaves", "quarantine"}) {
      auto erase = database_.connection().prepare(
          fmt::format("DELETE FROM {} WHERE keyspace = ? AND leaf >= ? AND leaf {} ?", table,
                      range->end.empty() ? ">=" : "<"));
      if (!erase) return tl::unexpected(erase.error());
      const std::string_view from = range->from, end = range->end;
      if (auto erased = erase->bind(keyspace, from, end).run(); !erased) return erased;
    }
    has_erased = true;
  }
  // A damaged stub may name another one's bundle.
  return has_erased ? erase_orphaned_bundles(database_) : Result<void>();
}

Result<void> LeafDamage::end_repairs(std::int64_t keyspace, const KeyspaceRecord& part) {
  // The version now covers changes of lost leaves that the engine has skipped. None may read as absent.
  if (part.digests.state == LeafDigests::unknown) quarantine_.keep_doubted(keyspace);
  if (quarantine_.empty()) return {};
  for (const auto& [leaf, value] : part.leaves) {
    if (!quarantine_.note_written({keyspace, leaf})) continue;
    auto done = database_[Sql::release_quarantined].bind(keyspace, std::string_view(leaf)).run();
    if (!done) return done;
  }
  return {};
}

Result<void> LeafDamage::save() {
  for (const auto& [keyspace, leaf] : quarantine_.unsaved()) {
    const std::string_view key = leaf;
    auto done = database_[Sql::put_quarantined].bind(keyspace, key, record_checksum(key, keyspace)).run();
    if (!done) return done;
  }
  return {};
}

}  // namespace syncline
