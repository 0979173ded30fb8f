#include "store/disk/file/leaves/bundle_writer.h"

#include <algorithm>

#include "absl/cleanup/cleanup.h"

namespace syncline {
namespace {

// For fewer leaves, a stub and a bundle cost more than rows do.
constexpr std::size_t bundled_leaves_min = 4;
// One in so many new rows looks for neighbours to gather.
constexpr std::uint64_t gathering_odds = 32;

// A large leaf has its own row, so that edits of its neighbours don't rewrite it.
bool needs_own_row(const LeafBytes& each) { return each.value.size() > Bundle::bytes_max / 2; }

}  // namespace

// ---- edits ----

Result<std::size_t> BundleWriter::write_some(Edits edits) {
  using Kind = LeafDamage::Spot::Kind;
  const auto& [leaf, value] = edits.front();
  const auto spot = damage_.locate(keyspace_, leaf, row_bytes_, bundle_);
  if (!spot) return tl::unexpected(spot.error());
  if (const auto checked = damage_.check_pages(); !checked) return tl::unexpected(checked.error());
  // The leaf is lost with its range, as if the damage had come after the commit. The log has its change.
  if (is_lost(leaf)) return 1;
  if (spot->row && spot->row->leaf < leaf) return damage_.handle_disorder();
  if (spot->kind == Kind::gap) return fill_gap(edits, spot->row);
  if (spot->row->names_block()) return damaged("a block of the store reads differently each time");
  if (spot->kind == Kind::bundle) return edit_bundle(edits, bundle_, spot->row->bundle);
  spot->kind == Kind::own_row ? keep(leaf, FormerLeaves::State::whole, spot->row->value)
                              : keep(leaf, FormerLeaves::State::damaged);
  return put_or_erase_row(database_, keyspace_, {leaf, value}).map([] { return std::size_t{1}; });
}

void BundleWriter::keep(std::string_view leaf, FormerLeaves::State state, std::string_view value) {
  if (former_ != nullptr) former_->keep(keyspace_, leaf, {state, std::string(value)});
}

Result<std::size_t> BundleWriter::fill_gap(Edits edits, const std::optional<LeafRow>& next) {
  constexpr std::size_t edits_max = 16 * Bundle::leaves_max;  // Readers get a turn after so many.
  const std::string_view prefix = bundle_prefix(edits.front().first);
  std::size_t count = 0;
  leaves_.clear();
  for (const auto& [leaf, value] : edits.first(std::min(edits.size(), edits_max))) {
    if (count > 0 && (!leaf.starts_with(prefix) || (next && leaf >= next->leaf) || is_lost(leaf))) break;
    if (!value.empty()) leaves_.push_back({leaf, value});
    ++count;
  }
  if (leaves_.empty()) return count;
  const std::string_view last = leaves_.back().leaf;
  if (former_ != nullptr) former_->keep_absent(keyspace_, leaves_.front().leaf, last);
  Result<void> done = add(leaves_);
  if (done && leaves_.size() < bundled_leaves_min && hash_bytes(last, 0) % gathering_odds < leaves_.size())
    done = gather_around(last);
  return done.map([count] { return count; });
}

Result<std::size_t> BundleWriter::edit_bundle(Edits edits, const Bundle& bundle, std::int64_t number) {
  const Leaves stored = bundle.leaves();
  const LeafRow stub{.keyspace = keyspace_, .leaf = stored.back().leaf, .bundle = number};
  auto old = stored.begin();
  std::size_t count = 0;
  leaves_.clear();
  for (; count < edits.size() && edits[count].first <= stub.leaf; ++count) {
    const auto& [leaf, value] = edits[count];
    while (old->leaf < leaf) leaves_.push_back(*old++);
    old->leaf == leaf ? keep(leaf, FormerLeaves::State::whole, old++->value)
                      : keep(leaf, FormerLeaves::State::absent);
    if (!value.empty()) leaves_.push_back({leaf, value});
  }
  leaves_.insert(leaves_.end(), old, stored.end());
  const auto counted = [count] { return count; };
  const bool keeps_stub = leaves_.size() >= bundled_leaves_min && leaves_.back().leaf == stub.leaf;
  if (const auto bytes = keeps_stub ? Bundle::encode(leaves_, bundle_bytes_) : std::nullopt)
    return put_bundle(database_, stub, leaves_.size(), *bytes, Sql::update_bundle).map(counted);
  const Result<void> done = erase_row(database_, stub);
  return (done ? add(leaves_) : done).map(counted);
}

// ---- new rows ----

Result<void> BundleWriter::add(Leaves leaves) {
  for (;;) {
    const auto large = std::find_if(leaves.begin(), leaves.end(), needs_own_row);
    if (auto done = add_small({leaves.begin(), large}); !done || large == leaves.end()) return done;
    if (auto done = put_or_erase_row(database_, keyspace_, *large); !done) return done;
    leaves = {large + 1, leaves.end()};
  }
}

Result<void> BundleWriter::add_small(Leaves leaves) {
  if (leaves.size() < bundled_leaves_min) {
    for (const LeafBytes& each : leaves)
      if (auto done = put_or_erase_row(database_, keyspace_, each); !done) return done;
    return {};
  }
  const auto bytes = Bundle::encode(leaves, bundle_bytes_);
  if (!bytes) {
    const std::size_t half = leaves.size() / 2;
    return add_small(leaves.first(half)).and_then([&] { return add_small(leaves.subspan(half)); });
  }
  if (!last_number_) {
    const auto last = database_[Sql::last_bundle].bind().only_integer();
    if (!last) return tl::unexpected(last.error());
    last_number_ = std::max<std::int64_t>(*last, 0);
  }
  const LeafRow stub{.keyspace = keyspace_, .leaf = leaves.back().leaf, .bundle = ++*last_number_};
  return put_row(database_, stub).and_then([&] {
    return put_bundle(database_, stub, leaves.size(), *bytes, Sql::add_bundle);
  });
}

// ---- gathering ----

Result<void> BundleWriter::gather_around(std::string_view leaf) {
  const std::string_view prefix = bundle_prefix(leaf);
  Statement& back = database_[Sql::walk_back].bind(keyspace_, prefix, leaf);
  std::string from(leaf);
  std::size_t rows = 0;
  Result<bool> found;
  for (; (found = back.step()) == true && back.is_null(1) && rows < 4 * Bundle::leaves_max; ++rows)
    from = back.bytes(0);
  back.reset();
  if (!found) return tl::unexpected(found.error());
  return gather(prefix, from, rows + gathering_odds).map([](const Gathered&) {});
}

Result<BundleWriter::Gathered> BundleWriter::gather(std::string_view prefix, std::string_view from,
                                                    std::size_t rows_max) {
  std::vector<Run> runs(1);
  auto gathered = read_runs(prefix, from, rows_max, runs);
  if (!gathered) return gathered;
  for (const Run& run : runs) {
    if (run.size() < bundled_leaves_min) continue;
    leaves_.clear();
    for (const auto& [leaf, value] : run) leaves_.push_back({leaf, value});
    auto done = database_[Sql::erase_leaves].bind(keyspace_, leaves_.front().leaf, leaves_.back().leaf).run();
    if (done) done = add_small(leaves_);
    if (!done) return tl::unexpected(done.error());
  }
  return gathered;
}

// Appends the series of rows that may share bundles. Leaves damaged rows to reads and scrubs.
Result<BundleWriter::Gathered> BundleWriter::read_runs(std::string_view prefix, std::string_view from,
                                                       std::size_t rows_max, std::vector<Run>& runs) {
  auto rows = database_.statements().take_scan(database_.connection());
  if (!rows) return tl::unexpected(rows.error());
  const absl::Cleanup give_back = [&] { database_.statements().give_back_scan(std::move(*rows)); };
  rows->bind(keyspace_, from);
  Gathered gathered;
  for (std::size_t bytes = 0;; ++gathered.rows) {
    const auto found = rows->step();
    if (!found) return tl::unexpected(found.error());
    if (const auto checked = damage_.check_pages(); !checked) return tl::unexpected(checked.error());
    if (!*found || !rows->bytes(0).starts_with(prefix)) return gathered;
    const LeafRow row = LeafRow::in(*rows, keyspace_);
    const std::string_view object = bundle_prefix(row.leaf);
    const bool fits = !object.empty() && !row.is_stub() && !needs_own_row({row.leaf, row.value}) &&
                      row.is_whole() &&
                      (damage_.is_none() || !damage_.quarantine().may_be({keyspace_, std::string(row.leaf)}));
    if (const Run& run = runs.back();
        !run.empty() && (!fits || run.size() == Bundle::leaves_max || !run.front().first.starts_with(object)))
      runs.emplace_back();
    if (runs.back().empty() && gathered.rows + bytes / Bundle::bytes_max >= rows_max) {
      gathered.next = row.leaf;
      return gathered;
    }
    if (fits) runs.back().emplace_back(row.leaf, row.value);
    bytes += row.leaf.size() + row.value.size();
  }
}

}  // namespace syncline
