#include "store/disk/file/damage/leaf_holes.h"

#include <iterator>
#include <utility>

#include "store/disk/file/damage/copy_check.h"
#include "store/disk/file/damage/quarantined_rows.h"
#include "sync/state/next_leaf.h"

namespace syncline {

void LeafHoles::note_row(const LeafRow& row) {
  last_.first = row.keyspace;
  last_.second = row.leaf;
  if (std::exchange(is_in_hole_, false)) ends_.insert(last_);
}

void LeafHoles::note_missing() {
  holes_.insert(last_);
  is_in_hole_ = true;
}

void LeafHoles::note_doubtful(const LeafRow& row) {
  doubtful_.push_back({{row.keyspace, std::string(row.leaf)}, std::string(row.value), row.bundle});
}

StoredPlace LeafHoles::end_of(const StoredPlace& hole) const {
  const auto end = ends_.upper_bound(hole);
  return end != ends_.end() ? *end : StoredPlace(INT64_MAX, {});
}

// Returns the row's own key if its bundle is damaged.
Result<std::string> LeafHoles::first_leaf_of(const LeafRow& row) {
  Bundle bundle;
  const auto has_bundle = row.is_stub() && row.is_whole() ? read_bundle(copy_, row, bundle) : false;
  return has_bundle.map([&](bool has) { return std::string(has ? bundle.leaves().front().leaf : row.leaf); });
}

// ---- stubs ----

Result<void> LeafHoles::restore_stubs() {
  if (holes_.empty()) return {};
  const auto stubs = stubs_of_orphaned_blocks();
  if (!stubs) return tl::unexpected(stubs.error());
  Result<void> done;
  for (const auto* const rows : {&*stubs, &std::as_const(doubtful_)})
    for (const DoubtfulRow& row : *rows)
      if (done && row.value.empty()) done = restore_stub(row);
  return done;
}

Result<std::vector<LeafHoles::DoubtfulRow>> LeafHoles::stubs_of_orphaned_blocks() {
  std::vector<DoubtfulRow> stubs;
  const auto add = [&](const BundleRow& row, const Block& block) {
    stubs.push_back({{row.keyspace, block.last_leaf()}, {}, row.number});
  };
  return for_each_orphaned_block(copy_, add).map([&] { return std::move(stubs); });
}

// A bundle names its stub by the checksum, and is deleted with it. So a stub that fits one is current.
Result<void> LeafHoles::restore_stub(const DoubtfulRow& row) {
  LeafRow stub{.keyspace = row.place.first, .leaf = row.place.second, .bundle = row.bundle};
  stub.checksum = stub.right_checksum();
  Bundle bundle;
  if (const auto fits = read_bundle(copy_, stub, bundle); fits != true) return fits.map([](bool) {});
  const StoredPlace first(stub.keyspace, bundle.leaves().front().leaf);
  const auto above = holes_.lower_bound(first);
  if (above == holes_.begin() || row.place >= end_of(*std::prev(above))) return {};
  if (const auto may_be_old = adjoins_older_loss(*std::prev(above)); may_be_old != false)
    return may_be_old.map([](bool) {});
  std::string buffer;
  const auto next = seek_row(copy_, stub.keyspace, first.second, buffer);
  if (!next) return tl::unexpected(next.error());
  if (!*next) return put_row(copy_, stub);
  return first_leaf_of(**next).and_then(
      [&](const std::string& leaf) { return leaf > stub.leaf ? put_row(copy_, stub) : Result<void>(); });
}

// Writes skip a quarantined range. If it is that of a damaged stub, whole blocks in it may thus be outdated.
Result<bool> LeafHoles::adjoins_older_loss(const StoredPlace& hole) {
  auto rows = copy_.connection().prepare(
      "SELECT leaf, value, leaves.checksum, bundle, keyspace FROM quarantine LEFT JOIN leaves "
      "USING (keyspace, leaf) WHERE (keyspace, leaf) BETWEEN (?, ?) AND (?, ?)");
  if (!rows) return tl::unexpected(rows.error());
  const StoredPlace end = end_of(hole);
  rows->bind(hole.first, std::string_view(hole.second), end.first, std::string_view(end.second));
  bool adjoins = false;
  const auto read = rows->each([&]() -> Result<void> {
    const LeafRow row = LeafRow::in(*rows, rows->integer(4));
    adjoins = adjoins || (row.is_stub() && !row.is_whole());
    return {};
  });
  return read.map([&] { return adjoins; });
}

// ---- single leaves ----

// An outdated copy comes after all current rows of its page, and then no keyspace lacks a leaf any more.
Result<void> LeafHoles::restore_leaves() {
  if (doubtful_.empty()) return {};
  auto counts = copy_.connection().prepare(R"sql(
      SELECT id, keyspaces.leaves - (
        SELECT total(iif(bundle IS NULL, 1, (SELECT bundles.leaves FROM bundles WHERE number = bundle)))
        FROM leaves WHERE keyspace = id)
      FROM keyspaces
      WHERE id NOT IN (SELECT keyspace FROM quarantine) AND 'shows ' || id NOT IN (SELECT name FROM meta)
        AND 'unsound ' || hex(name) NOT IN (SELECT name FROM meta))sql");
  if (!counts) return tl::unexpected(counts.error());
  std::map<std::int64_t, std::int64_t> lacking;
  Result<void> done = counts->each([&]() -> Result<void> {
    lacking[counts->integer(0)] = counts->integer(1);
    return {};
  });
  for (const DoubtfulRow& row : doubtful_)
    if (done && !row.value.empty() && lacking[row.place.first]-- > 0)
      done = put_row(copy_, {row.place.first, row.place.second, row.value});
  return done;
}

// ---- what stays lost ----

Result<std::set<std::int64_t>> LeafHoles::incomplete_keyspaces() {
  const auto checked = check_copy(copy_, {});
  if (!checked) return tl::unexpected(checked.error());
  auto rows = copy_.connection().prepare("SELECT id, name FROM keyspaces WHERE leaves > 0");
  if (!rows) return tl::unexpected(rows.error());
  std::set<std::int64_t> ids;
  const auto read = rows->each([&]() -> Result<void> {
    const std::string name(rows->bytes(1));
    if (checked->unequal.contains(name) || checked->unproven.contains(name)) ids.insert(rows->integer(0));
    return {};
  });
  return read.map([&] { return std::move(ids); });
}

Result<bool> LeafHoles::mark() {
  if (holes_.empty()) return false;
  const auto keyspaces = incomplete_keyspaces();
  if (!keyspaces) return tl::unexpected(keyspaces.error());
  bool has_marked = false;
  for (const StoredPlace& hole : holes_) {
    const auto marked = mark_hole(hole, *keyspaces);
    if (!marked) return marked;
    has_marked = has_marked || *marked;
  }
  return has_marked;
}

// A damaged stub costs the range between its neighbours. So each gap between restored rows gets one.
Result<bool> LeafHoles::mark_hole(const StoredPlace& hole, const std::set<std::int64_t>& keyspaces) {
  const StoredPlace end = end_of(hole);
  bool has_marked = false;
  std::string buffer;
  for (auto id = keyspaces.lower_bound(hole.first); id != keyspaces.end() && *id <= end.first; ++id) {
    for (std::string key = *id == hole.first ? next_leaf(hole.second) : std::string(least_leaf);;) {
      const auto next = seek_row(copy_, *id, key, buffer);
      if (!next) return tl::unexpected(next.error());
      const auto first = *next ? first_leaf_of(**next) : std::string();
      if (!first) return tl::unexpected(first.error());
      if (!*next || key < *first) {
        const LeafRow stub{.keyspace = *id, .leaf = key};
        Statement& put = copy_[Sql::put_leaf];
        if (auto done = put.bind(*id, stub.leaf, stub.value, ~stub.right_checksum(), stub.bundle).run();
            !done)
          return tl::unexpected(done.error());
        has_marked = true;
      }
      if (!*next || StoredPlace(*id, (*next)->leaf) >= end) break;
      key = next_leaf((*next)->leaf);
    }
  }
  return has_marked;
}

}  // namespace syncline
