#include "store/file/leaves/stored_leaves.h"

#include <utility>

#include "absl/cleanup/cleanup.h"
#include "crdt/leaf_key.h"
#include "fmt/core.h"
#include "store/file/record_sums.h"
#include "store/keyspaces/leaf_group.h"

namespace syncline {
namespace {

Error damaged_leaf(std::string_view keyspace, std::string_view leaf) {
  LeafGroup group;
  parse_group(leaf, group);
  return Error{Errc::damaged,
               fmt::format("what is stored under \"{}\" in keyspace \"{}\" fails its checksum: it "
                           "can't be read until a peer gave it back",
                           group.key, keyspace)};
}

}  // namespace

// ---- reading ----

Result<StoredLeaves::Found> StoredLeaves::look_up(std::int64_t keyspace, std::string_view leaf,
                                                  std::string& value) {
  Statement& find = database_[Sql::find_leaf];
  const auto row = find.bind(keyspace, leaf).step();
  if (!row) return tl::unexpected(row.error());
  Found found = Found::absent;
  if (*row) {
    value = find.bytes(0);
    found = find.integer(1) == leaf_checksum(keyspace, leaf, value) ? Found::whole : Found::damaged;
  }
  find.reset();
  return found;
}

Result<std::optional<std::string_view>> StoredLeaves::find(const Keyspace& keyspace, std::string_view leaf) {
  if (const auto kept = cache_.find(keyspace.id, leaf)) return kept;
  if (const auto* const former = former_.find(keyspace.id, leaf)) return find_former(keyspace, leaf, *former);
  if (gap_at(keyspace.id, leaf)) return std::nullopt;
  if (auto begun = database_.begin_reading(); !begun) return tl::unexpected(begun.error());
  const auto found = look_up(keyspace.id, leaf, found_);
  // The code isn't `damaged`, because peers can't repair a page.
  if (!found) return failure(Errc::storage, found.error().detail);
  if (*found == Found::whole) {
    cache_.put(keyspace.id, leaf, found_);
    return found_;
  }
  if (auto checked = check_pages(); !checked) return failure(Errc::storage, checked.error().detail);
  const StoredPlace place(keyspace.id, leaf);
  if (*found == Found::damaged)
    if (auto done = add_damaged(place, std::nullopt); !done) return tl::unexpected(done.error());
  if (*found == Found::damaged || quarantine_.may_be(place))
    return tl::unexpected(damaged_leaf(keyspace.name, leaf));
  return std::nullopt;
}

Result<std::optional<std::string_view>> StoredLeaves::find_former(const Keyspace& keyspace,
                                                                  std::string_view leaf,
                                                                  const FormerLeaves::Leaf& former) const {
  if (former.state == FormerLeaves::State::whole) return former.value;
  if (former.state == FormerLeaves::State::damaged || quarantine_.may_be(StoredPlace(keyspace.id, leaf)))
    return tl::unexpected(damaged_leaf(keyspace.name, leaf));
  return std::nullopt;
}

// Where there is damage, a leaf that SQLite doesn't find may not be absent.
std::shared_ptr<const KnownGaps::Gap> StoredLeaves::gap_at(std::int64_t keyspace,
                                                           std::string_view key) const {
  return quarantine_.empty() && database_.files().damaged_pages() == 0 ? gaps_.find(keyspace, key) : nullptr;
}

Result<void> StoredLeaves::scan(
    const Keyspace& keyspace, std::string_view from,
    absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> visit) {
  if (const auto gap = gap_at(keyspace.id, from)) {
    if (gap->next.empty() || !visit(gap->next, gap->value)) return {};
    return scan_rows(keyspace, gap->next + '\0', visit);
  }
  bool is_first = true;
  auto scanned = scan_rows(keyspace, from, [&](std::string_view leaf, std::string_view value) {
    const bool goes_on = visit(leaf, value);
    if (std::exchange(is_first, false) && !goes_on && !leaf.empty())
      gaps_.add(keyspace.id, from, leaf, value);
    return goes_on;
  });
  if (scanned && is_first) gaps_.add(keyspace.id, from, {}, {});
  return scanned;
}

Result<void> StoredLeaves::scan_rows(
    const Keyspace& keyspace, std::string_view from,
    absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> visit) {
  if (auto begun = database_.begin_reading(); !begun) return begun;
  auto rows = database_.statements().take_scan(database_.connection());
  if (!rows) return tl::unexpected(rows.error());
  const absl::Cleanup give_back = [&] { database_.statements().give_back_scan(std::move(*rows)); };
  rows->bind(keyspace.id, from);
  const FormerLeaves::Leaves& hidden = former_.of(keyspace.id);
  auto former = hidden.lower_bound(from);
  for (;;) {
    const auto row = rows->step();
    if (!row) return tl::unexpected(row.error());
    if (auto checked = check_pages(); !checked) return checked;
    const std::string_view leaf = *row ? rows->bytes(0) : std::string_view();
    bool is_hidden = false;
    for (; former != hidden.end() && (!*row || former->first <= leaf); ++former) {
      const auto& [key, was] = *former;
      is_hidden = key == leaf;
      if (was.state == FormerLeaves::State::damaged && !quarantine_.is_reported({keyspace.id, key}))
        return tl::unexpected(damaged_leaf(keyspace.name, key));
      if (was.state == FormerLeaves::State::whole && !visit(key, was.value)) return {};
    }
    if (!*row) return {};
    if (is_hidden) continue;
    const std::string_view value = rows->bytes(1);
    if (rows->integer(2) != leaf_checksum(keyspace.id, leaf, value)) {
      StoredPlace place(keyspace.id, leaf);
      if (quarantine_.is_reported(place)) continue;  // The engine knows of it.
      Error error = damaged_leaf(keyspace.name, place.second);
      if (auto done = add_damaged(std::move(place), std::nullopt); !done) return done;
      return tl::unexpected(std::move(error));
    }
    if (!visit(leaf, value)) return {};
  }
}

// ---- writing ----

Result<void> StoredLeaves::write(std::int64_t keyspace, const KeyspaceRecord& part) {
  gaps_.clear();
  for (const auto& [leaf, value] : part.leaves) {
    const std::string_view key = leaf;
    auto done = hides_writes_ ? write_hidden(keyspace, key, value) : write_leaf(keyspace, key, value);
    if (done && quarantine_.contains({keyspace, leaf}))
      done = database_[Sql::release_quarantined].bind(keyspace, key).run();
    if (!done) return done;
  }
  return {};
}

Result<void> StoredLeaves::write_leaf(std::int64_t keyspace, std::string_view leaf, std::string_view value) {
  if (value.empty()) return database_[Sql::erase_leaf].bind(keyspace, leaf).run();
  return database_[Sql::put_leaf].bind(keyspace, leaf, value, leaf_checksum(keyspace, leaf, value)).run();
}

// A leaf that an update replaces is in the cache, and a new one needs no search. So most take one statement.
Result<void> StoredLeaves::write_hidden(std::int64_t keyspace, std::string_view leaf,
                                        std::string_view value) {
  pause();
  if (!database_.is_writing()) return failure(Errc::storage, "the store: a failed read ended the commit");
  if (const auto kept = cache_.find(keyspace, leaf)) {
    former_.keep(keyspace, leaf, {FormerLeaves::State::whole, std::string(*kept)});
    return write_leaf(keyspace, leaf, value);
  }
  if (!value.empty()) {
    const std::int64_t checksum = leaf_checksum(keyspace, leaf, value);
    if (auto added = database_[Sql::add_leaf].bind(keyspace, leaf, value, checksum).run(); !added)
      return added;
    if (sqlite3_changes(database_.connection().get()) > 0) {
      former_.keep(keyspace, leaf, {});
      return {};
    }
  }
  FormerLeaves::Leaf former;
  const auto found = look_up(keyspace, leaf, former.value);
  if (!found) return tl::unexpected(found.error());
  if (*found == Found::whole) former.state = FormerLeaves::State::whole;
  if (*found == Found::damaged) former = {FormerLeaves::State::damaged, {}};
  former_.keep(keyspace, leaf, std::move(former));
  return write_leaf(keyspace, leaf, value);
}

void StoredLeaves::keep_former(std::int64_t keyspace, std::string_view leaf, std::string_view value) {
  if (!hides_writes_) return;
  cache_.update(keyspace, leaf, {});
  const auto state = value.empty() ? FormerLeaves::State::absent : FormerLeaves::State::whole;
  former_.keep(keyspace, leaf, {state, std::string(value)});
}

void StoredLeaves::note(std::int64_t keyspace, const KeyspaceRecord& part) {
  gaps_.clear();
  for (const auto& [leaf, value] : part.leaves) {
    cache_.update(keyspace, leaf, value);
    quarantine_.release({keyspace, leaf}, value.empty());
  }
}

Result<void> StoredLeaves::save_quarantine() {
  for (const auto& [keyspace, leaf] : quarantine_.unsaved()) {
    const std::string_view key = leaf;
    auto done = database_[Sql::put_quarantined].bind(keyspace, key, record_checksum(key, keyspace)).run();
    if (!done) return done;
  }
  return {};
}

// ---- damage ----

Result<void> StoredLeaves::check_pages() {
  CheckedFiles& files = database_.files();
  for (auto suspects = files.take_suspects(); !suspects.empty(); suspects = files.take_suspects())
    for (const auto& suspect : suspects)
      if (auto judged = judge(suspect); !judged) return judged;
  if (files.damaged_pages() == 0) return {};
  return damaged("a page of the store fails its checksum: what is missing there can't be told");
}

// Checks the leaves of a damaged page whose list of leaves is known. Undamaged ones stay usable. For a
// damaged one, not even the key is certain.
Result<void> StoredLeaves::judge(const CheckedFiles::Suspect& suspect) {
  std::string value;
  for (const StoredPlace& place : suspect.leaves) {
    const auto found = look_up(place.first, place.second, value);
    if (!found) return tl::unexpected(found.error());
    // SQLite doesn't find this leaf, so it may not find others, either.
    if (*found == Found::absent) database_.files().give_up();
    if (*found != Found::damaged) continue;
    auto gap = gap_around(place);
    if (!gap) return tl::unexpected(gap.error());
    if (auto done = add_damaged(place, std::move(*gap)); !done) return done;
  }
  return {};
}

Result<std::optional<std::string>> StoredLeaves::examine(const StoredPlace& place) {
  std::string value;
  const auto found = look_up(place.first, place.second, value);
  if (!found) return tl::unexpected(found.error());
  if (*found == Found::whole) return value;
  if (*found == Found::damaged)
    if (auto done = add_damaged(place, std::nullopt); !done) return tl::unexpected(done.error());
  return std::nullopt;
}

Result<Quarantine::Gap> StoredLeaves::gap_around(const StoredPlace& place) {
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

Result<void> StoredLeaves::add_damaged(StoredPlace place, std::optional<Quarantine::Gap> gap) {
  // Without a valid key, no peer can be asked for the leaf.
  if (is_leaf_key(place.second) && quarantine_.add(std::move(place), std::move(gap))) return {};
  database_.files().give_up();
  return damaged("too many leaves fail their checksums, or one has no valid key");
}

}  // namespace syncline
