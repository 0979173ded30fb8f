#include "store/disk/file/leaves/stored_leaves.h"

#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "fmt/core.h"
#include "store/disk/leaf_group.h"
#include "sync/state/shared_read_mark.h"
#include "sync/state/step_back.h"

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

bool visit_bundled(std::span<const LeafBytes> leaves, StoredLeaves::Visit visit) {
  return std::all_of(leaves.begin(), leaves.end(),
                     [&](const LeafBytes& each) { return visit(each.leaf, each.value); });
}

}  // namespace

// ---- reading ----

Result<RowState> StoredLeaves::look_up(std::int64_t keyspace, std::string_view leaf, std::string& value) {
  Statement& find = database_[Sql::find_leaf];
  const auto row = find.bind(keyspace, leaf).step();
  if (!row) return tl::unexpected(row.error());
  RowState found = RowState::absent;
  if (*row) {
    value = find.bytes(0);
    found = find.integer(1) == leaf_checksum(keyspace, leaf, value) ? RowState::whole : RowState::damaged;
  }
  find.reset();
  return found;
}

Result<std::optional<std::string_view>> StoredLeaves::find(const Keyspace& keyspace, std::string_view leaf) {
  SYNCLINE_ASSERT(!SharedReadMark::is_set());
  if (const auto kept = find_cached(keyspace.id, leaf)) {
    ++hits_;
    return kept->empty() ? std::nullopt : kept;
  }
  hits_ = 0;
  if (!damage_.is_none()) cache_.update(keyspace.id, leaf, {});  // An absent leaf may be among the lost ones.
  if (const auto* const former = former_.find(keyspace.id, leaf)) return find_former(keyspace, leaf, *former);
  if (const auto scanned = damage_.is_none() ? scanned_.find(keyspace.id, leaf) : std::nullopt) {
    if (scanned->empty()) return std::nullopt;
    cache_.put(keyspace.id, leaf, *scanned);
    return found_ = *scanned;
  }
  if (auto begun = database_.begin_reading(); !begun) return tl::unexpected(begun.error());
  const auto found =
      bundle_prefix(leaf).empty() ? look_up(keyspace.id, leaf, found_) : look_up_bundled(keyspace.id, leaf);
  if (found == RowState::whole) {
    cache_.put(keyspace.id, leaf, found_);
    return found_;
  }
  // The code isn't `damaged`, because peers can't repair a page.
  if (auto checked = check_pages(); !checked) return failure(Errc::storage, checked.error().detail);
  if (!found) return failure(Errc::storage, found.error().detail);
  if (*found == RowState::absent && quarantine().empty()) {
    if (damage_.is_none()) cache_.note_absent(keyspace.id, leaf);
    return std::nullopt;
  }
  const StoredPlace place(keyspace.id, leaf);
  if (*found == RowState::damaged)
    if (auto done = damage_.examine(place); !done) return tl::unexpected(done.error());
  if (*found == RowState::absent && !quarantine().may_be(place)) return std::nullopt;
  quarantine().doubt(place);
  return tl::unexpected(damaged_leaf(keyspace.name, leaf));
}

// Puts the value of a whole leaf into `found_`.
Result<RowState> StoredLeaves::look_up_bundled(std::int64_t keyspace, std::string_view leaf) {
  using Kind = LeafDamage::Spot::Kind;
  if (!is_in_last_bundle(keyspace, leaf)) {
    const auto spot = damage_.locate(keyspace, leaf, found_, reuse_bundle());
    if (!spot) return tl::unexpected(spot.error());
    if (spot->kind == Kind::gap) return RowState::absent;
    if (spot->kind == Kind::damaged_row) return RowState::damaged;
    if (spot->kind == Kind::own_row) {
      found_.erase(0, leaf.size());
      return RowState::whole;
    }
    bundle_keyspace_ = keyspace;
    bundle_number_ = spot->row->bundle;
    spot->block ? note_block(*spot->row, spot->block) : cache_if_popular();
  }
  const std::span<const LeafBytes> rest = bundle_->leaves_from(leaf);
  if (rest.empty() || rest.front().leaf != leaf) return RowState::absent;
  found_ = rest.front().value;
  return RowState::whole;
}

Result<std::optional<std::string_view>> StoredLeaves::find_former(const Keyspace& keyspace,
                                                                  std::string_view leaf,
                                                                  const FormerLeaves::Leaf& former) const {
  if (former.state == FormerLeaves::State::whole) return former.value;
  if (former.state == FormerLeaves::State::damaged || quarantine().may_be(StoredPlace(keyspace.id, leaf)))
    return tl::unexpected(damaged_leaf(keyspace.name, leaf));
  return std::nullopt;
}

Result<void> StoredLeaves::scan(const Keyspace& keyspace, std::string_view from, Visit visit) {
  SYNCLINE_ASSERT(!SharedReadMark::is_set());
  hits_ = 0;
  if (!damage_.is_none()) return scan_shown(keyspace, from, visit);
  return scanned_.scan(keyspace.id, from, visit,
                       [&](std::string_view rest, Visit each) { return scan_shown(keyspace, rest, each); });
}

// Counts a bundle as one leaf, and a block as several. Checks no row, because the scan that follows does.
std::string StoredLeaves::step_back(std::int64_t keyspace, std::string_view end, std::size_t count) {
  SYNCLINE_ASSERT(!SharedReadMark::is_set());
  if (!database_.begin_reading()) return {};
  std::string leaf(step_back_in(former_.of(keyspace), end, count));
  Statement& back = database_[Sql::walk_back].bind(keyspace, std::string_view(""), end);
  constexpr std::size_t usual_records = 16;
  while (count > 0 && back.step() == true) count -= back.integer(1) < 0 ? std::min(count, usual_records) : 1;
  if (count == 0 && back.bytes(0) > leaf) leaf = back.bytes(0);
  back.reset();
  return leaf;
}

// Scans the rows with the former leaves on top.
Result<void> StoredLeaves::scan_shown(const Keyspace& keyspace, std::string_view from, Visit visit) {
  if (former_.empty()) return scan_rows(keyspace, from, visit);
  const FormerLeaves::Leaves& hidden = former_.of(keyspace.id);
  auto former = hidden.lower_bound(from);
  Result<void> checked;
  bool going = true;
  const auto visit_former = [&] {
    const auto& [leaf, was] = *former++;
    if (was.state == FormerLeaves::State::damaged) checked = check_reported(keyspace, leaf);
    going = checked && (was.state != FormerLeaves::State::whole || visit(leaf, was.value));
  };
  auto scanned = scan_rows(keyspace, from, [&](std::string_view leaf, std::string_view value) {
    while (going && former != hidden.end() && former->first < leaf) visit_former();
    if (going && former != hidden.end() && former->first == leaf) {
      visit_former();
    } else if (going && !former_.is_new(keyspace.id, leaf)) {
      going = visit(leaf, value);
    }
    return going;
  });
  if (!scanned) return scanned;
  while (going && former != hidden.end()) visit_former();
  return checked;
}

Result<void> StoredLeaves::scan_rows(const Keyspace& keyspace, std::string_view from, Visit visit) {
  std::string after;
  if (is_in_last_bundle(keyspace.id, from)) {
    const std::shared_ptr<const Bundle> bundle = bundle_;
    if (!visit_bundled(bundle->leaves_from(from), visit)) return {};
    from = after.assign(bundle->leaves().back().leaf) += '\0';
  }
  if (is_in_last_block(keyspace.id, from)) {
    const std::shared_ptr<const Block> block = block_;
    const Visited visited = visit_block(keyspace.id, from, visit);
    if (visited == Visited::enough) return {};
    from = after.assign(block->last_leaf());
    if (visited == Visited::malformed)
      return damage_.examine({keyspace.id, after}).and_then([&](RowState) {
        return check_reported(keyspace, from);
      });
    from = after += '\0';
  }
  if (auto begun = database_.begin_reading(); !begun) return begun;
  auto rows = database_.statements().take_scan(database_.connection());
  if (!rows) return tl::unexpected(rows.error());
  const absl::Cleanup give_back = [&] { database_.statements().give_back_scan(std::move(*rows)); };
  rows->bind(keyspace.id, from);
  std::string next(from);
  for (bool is_first = true;; is_first = false) {
    const auto found = rows->step();
    if (!found) return tl::unexpected(found.error());
    if (auto checked = check_pages(); !checked) return checked;
    // The row of a range may lie before `from`, if its key is damaged.
    if (is_first && quarantine().range_at(keyspace.id, from) != nullptr)
      if (auto checked = check_reported(keyspace, from); !checked) return checked;
    if (!*found) return {};
    const LeafRow row = LeafRow::in(*rows, keyspace.id);
    // A damaged key may be out of order. A stale row may lie among the leaves of the next block, and hides
    // them from a search, too.
    const bool trusts_keys = damage_.is_none();
    if (trusts_keys && row.leaf < next && row.is_whole()) return damage_.handle_disorder();
    const auto goes_on =
        visit_row(keyspace, row, is_first || trusts_keys ? std::string_view(next) : "", visit);
    if (!goes_on) return tl::unexpected(goes_on.error());
    if (!*goes_on) return {};
    if (damage_.is_none()) next.assign(row.leaf) += '\0';
  }
}

// Returns whether the scan goes on.
Result<bool> StoredLeaves::visit_row(const Keyspace& keyspace, const LeafRow& row, std::string_view from,
                                     Visit visit) {
  const bool is_sound = row.is_whole() && quarantine().range_at(keyspace.id, row.leaf) == nullptr;
  if (is_sound && row.names_block()) {
    auto block = read_block(database_, row);
    if (!block) return tl::unexpected(block.error());
    note_block(row, std::move(*block));
    const Visited visited = block_ ? visit_block(keyspace.id, from, visit) : Visited::malformed;
    if (visited != Visited::malformed) return visited == Visited::all;
  } else if (is_sound) {
    if (!row.is_stub()) return visit(row.leaf, row.value);
    auto is_read = read_bundle(database_, row, reuse_bundle());
    if (!is_read) return is_read;
    if (*is_read) {
      bundle_keyspace_ = keyspace.id;
      bundle_number_ = row.bundle;
      const std::shared_ptr<const Bundle> bundle = bundle_;
      return visit_bundled(bundle->leaves_from(from), visit);
    }
  }
  return damage_.examine({keyspace.id, std::string(row.leaf)})
      .and_then([&](RowState) { return check_reported(keyspace, row.leaf); })
      .map([] { return true; });
}

// Unpacks one record of the last block at a time, because most scans end after the first.
StoredLeaves::Visited StoredLeaves::visit_block(std::int64_t keyspace, std::string_view from, Visit visit) {
  const std::shared_ptr<const Block> block = block_;
  for (const BlockRecord& record : block->records_from(from)) {
    if (!reuse_bundle().unpack({&record, 1})) return Visited::malformed;
    bundle_keyspace_ = block_ == block ? keyspace : 0;
    bundle_number_ = BlockRows::first_number;
    const std::shared_ptr<const Bundle> bundle = bundle_;
    if (!visit_bundled(from.empty() ? bundle->leaves() : bundle->leaves_from(std::exchange(from, {})), visit))
      return Visited::enough;
  }
  return Visited::all;
}

// A scan may skip a lost leaf only if the engine knows of it.
Result<void> StoredLeaves::check_reported(const Keyspace& keyspace, std::string_view leaf) const {
  if (const auto* const range = quarantine().range_at(keyspace.id, leaf)) leaf = range->first;
  if (quarantine().is_reported({keyspace.id, std::string(leaf)})) return {};
  return tl::unexpected(damaged_leaf(keyspace.name, leaf));
}

// ---- what earlier searches have found ----

// Caches all leaves of the last bundle when find() has read it for the second time. In a store that is much
// larger than the cache, few bundles are read twice, and their leaves would only displace others.
void StoredLeaves::cache_if_popular() {
  constexpr std::size_t counted_bundles_max = 4'096;
  // During a commit, a bundle may have leaves that readers must not see.
  if (!cache_.is_half_empty() || database_.is_writing() || has_hidden() || !damage_.is_none()) return;
  if (bundle_reads_.size() == counted_bundles_max) bundle_reads_.clear();
  if (++bundle_reads_[bundle_number_] != 2) return;
  for (const LeafBytes& each : bundle_->leaves()) cache_.put(bundle_keyspace_, each.leaf, each.value);
}

bool StoredLeaves::is_in_last_bundle(std::int64_t keyspace, std::string_view key) const {
  return bundle_keyspace_ == keyspace && bundle_->spans(key) && damage_.is_none();
}

// Earlier rows may have further leaves of the block's first document.
bool StoredLeaves::is_in_last_block(std::int64_t keyspace, std::string_view key) const {
  if (!block_ || block_keyspace_ != keyspace || key > block_->last_leaf() || !damage_.is_none()) return false;
  const std::string_view first = block_->records().front().prefix;
  return key.substr(0, first.size()) > first;
}

void StoredLeaves::note_block(const LeafRow& stub, std::shared_ptr<const Block> block) {
  block_ = std::move(block);
  block_keyspace_ = stub.keyspace;
  block_number_ = stub.bundle;
}

Bundle& StoredLeaves::reuse_bundle() {
  bundle_keyspace_ = 0;
  if (bundle_.use_count() != 1) bundle_ = std::make_shared<Bundle>();
  return *bundle_;
}

void StoredLeaves::forget_searches() {
  scanned_.clear();
  bundle_keyspace_ = 0;
  block_.reset();
}

void StoredLeaves::forget_rows() {
  forget_searches();
  cache_.clear();
}

void StoredLeaves::trim_memory() {
  cache_.release();
  scanned_.release();
  decltype(bundle_reads_)().swap(bundle_reads_);
  std::string().swap(found_);
}

// ---- writing ----

Result<void> StoredLeaves::write(std::int64_t keyspace, const KeyspaceRecord& part) {
  if (auto begun = damage_.begin_repairs(keyspace, part); !begun) return begun;
  FormerLeaves* const former = hides_writes_ ? &former_ : nullptr;
  writer_.begin(keyspace, former);
  // The records of a backup don't count the leaves.
  const std::size_t leaves = std::max(clamped_size(part.leaf_count), part.leaves.size());
  if (auto begun = block_writer_.begin(keyspace, leaves, former); !begun) return begun;
  const auto first = write_where_read(keyspace, part.leaves);
  forget_searches();
  if (!first) return tl::unexpected(first.error());
  for (BundleWriter::Edits rest = std::span(part.leaves).subspan(*first); !rest.empty();) {
    if (hides_writes_) pause();
    if (!database_.is_writing()) return failure(Errc::storage, "the store: a failed read ended the commit");
    const auto written = write_some(keyspace, rest);
    if (!written) return tl::unexpected(written.error());
    rest = rest.subspan(*written);
  }
  forget_searches();  // Readers have come in during the pauses.
  return damage_.end_repairs(keyspace, part);
}

// An update has usually just read its bundle or block. Returns how many edits it has written there.
Result<std::size_t> StoredLeaves::write_where_read(std::int64_t keyspace, BundleWriter::Edits edits) {
  if (edits.empty()) return 0;
  const std::string_view leaf = edits.front().first;
  if (is_in_last_block(keyspace, leaf)) return block_writer_.edit_block(edits, block_, block_number_);
  if (bundle_number_ < 0 || !is_in_last_bundle(keyspace, leaf)) return 0;
  return writer_.edit_bundle(edits, *bundle_, bundle_number_);
}

// Returns how many edits it has written.
Result<std::size_t> StoredLeaves::write_some(std::int64_t keyspace, BundleWriter::Edits edits) {
  const auto& [leaf, value] = edits.front();
  const bool has_bundles = !bundle_prefix(leaf).empty();
  if (has_bundles ||
      (!value.empty() && last_block() != 0 && cache_.find(keyspace, leaf).value_or("").empty()))
    if (auto written = block_writer_.write_some(edits); written != 0U) return written;
  if (has_bundles) return writer_.write_some(edits);
  return write_unbundled(keyspace, leaf, value).map([] { return std::size_t{1}; });
}

// A leaf that an update replaces is in the cache, and a new one needs no search. So most take one statement.
Result<void> StoredLeaves::write_unbundled(std::int64_t keyspace, std::string_view leaf,
                                           std::string_view value) {
  if (quarantine().range_at(keyspace, leaf) != nullptr) return {};  // See BundleWriter::write_some().
  if (!hides_writes_) return put_or_erase_row(database_, keyspace, {leaf, value});
  if (const auto kept = cache_.find(keyspace, leaf); kept && !kept->empty()) {
    former_.keep(keyspace, leaf, {FormerLeaves::State::whole, std::string(*kept)});
    return put_or_erase_row(database_, keyspace, {leaf, value});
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
  if (*found == RowState::whole) former.state = FormerLeaves::State::whole;
  if (*found == RowState::damaged) former = {FormerLeaves::State::damaged, {}};
  former_.keep(keyspace, leaf, std::move(former));
  return put_or_erase_row(database_, keyspace, {leaf, value});
}

void StoredLeaves::keep_former(std::int64_t keyspace, std::string_view leaf, std::string_view value) {
  if (!hides_writes_) return;
  cache_.update(keyspace, leaf, {});
  scanned_.clear();
  const auto state = value.empty() ? FormerLeaves::State::absent : FormerLeaves::State::whole;
  former_.keep(keyspace, leaf, {state, std::string(value)});
}

void StoredLeaves::show_written() {
  former_.clear();
  forget_searches();
}

void StoredLeaves::note(std::int64_t keyspace, const KeyspaceRecord& part) {
  forget_searches();
  if (quarantine().end_repairs()) cache_.clear();
  for (const auto& [leaf, value] : part.leaves) {
    cache_.update(keyspace, leaf, value);
    if (!quarantine().empty() || quarantine().has_doubted())
      quarantine().release({keyspace, leaf}, value.empty());
  }
}

}  // namespace syncline
