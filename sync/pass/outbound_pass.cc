#include "sync/pass/outbound_pass.h"

#include <algorithm>
#include <utility>

#include "sync/pass/leaf_symbols.h"
#include "sync/pass/overlaid_leaves.h"
#include "sync/state/dot_ranges.h"
#include "sync/state/key_head.h"
#include "sync/state/leaf_value.h"
#include "sync/state/sketch.h"

namespace syncline {
namespace {

std::size_t bytes_of(const OutboundPass::Chunk& chunk) {
  std::size_t bytes = 0;
  for (const auto& [leaf, value] : chunk.leaves) bytes += leaf.size() + value.size();
  return bytes;
}

// Sorts leaves with their dots. Eight bytes of each leaf decide nearly all comparisons, so the sort seldom
// reads the leaves, which are scattered over the log.
template <class Names>
Names sorted_by_leaf(const Names& names) {
  std::size_t shared = std::string_view::npos;
  for (const auto& name : names) shared = common_prefix(names.front().first.substr(0, shared), name.first);
  std::vector<std::pair<std::uint64_t, const typename Names::value_type*>> order;
  order.reserve(names.size());
  for (const auto& name : names) order.emplace_back(head_of(name.first, shared), &name);
  // Each actor's names often ascend already. That suits a merge sort, and makes std::sort() slow.
  std::stable_sort(order.begin(), order.end(), [](const auto& a, const auto& b) {
    return a.first != b.first ? a.first < b.first : *a.second < *b.second;
  });
  Names sorted;
  sorted.reserve(names.size());
  for (const auto& each : order) sorted.push_back(*each.second);
  return sorted;
}

}  // namespace

OutboundPass::OutboundPass(const KeyspaceState& keyspace, LocalVersion asked, bool full,
                           const std::vector<std::string>& besides)
    : keyspace_(&keyspace),
      repairs_(keyspace.repairs()),
      base_(std::move(asked)),
      besides_(besides),
      full_(full) {}

Result<OutboundPass> OutboundPass::resume(const KeyspaceState& keyspace, LocalVersion base,
                                          LocalVersion start, bool from_nothing, std::string cursor) {
  if (!keyspace.persisted_version().includes(start))
    return failure(Errc::invalid_argument, "the pass to continue doesn't fit this replica's version");
  OutboundPass pass(keyspace, std::move(base), from_nothing);
  pass.start_ = std::move(start);
  pass.first_ = false;
  pass.in_round_ = true;
  pass.from_nothing_ = from_nothing;
  if (from_nothing) {
    pass.cursor_ = std::move(cursor);
    return pass;
  }
  Arena leaves;
  auto names = pass.names_between(pass.base_, pass.start_, leaves);
  if (!names) return tl::unexpected(names.error());
  pass.named_ = NamedLeaves(std::move(*names));
  pass.at_ = pass.named_.place_after(cursor);
  return pass;
}

OutboundPass OutboundPass::by_digests(const KeyspaceState& keyspace, LocalVersion asked, std::uint64_t salt) {
  OutboundPass pass(keyspace, std::move(asked), false);
  pass.start_ = keyspace.persisted_version();
  pass.naming_ = std::make_unique<Naming>();
  pass.naming_->salt = salt;
  return pass;
}

Result<void> OutboundPass::take_cells(const Sketch& sketch) {
  if (!waits() || sketch.first != naming_->cells.size())
    return failure(Errc::malformed, "a sketch that wasn't asked for");
  if (sketch.first == 0) naming_->list = sketch.list;
  naming_->cells.insert(naming_->cells.end(), sketch.cells.begin(), sketch.cells.end());
  naming_->complete = true;
  return {};
}

// Finds the leaves that differ by the peer's sketch. If it needs more cells, it sets `chunk.more_cells`. It
// reads leaves at the same moment as the chunk.
Result<void> OutboundPass::name_by_sketch(Chunk& chunk) {
  OverlaidLeaves own(*keyspace_);
  LeafSymbols mine(RangeFilter(naming_->list), naming_->salt);
  if (!naming_->list.ranges.empty())
    if (const auto scanned = mine.scan(own); !scanned) return scanned;
  std::vector<std::uint64_t> cells = naming_->cells;
  mine.add_to(0, cells);
  const auto symbols = decode_symbols(std::move(cells));
  if (!symbols && naming_->cells.size() > 2 * keyspace_->leaves().count() + 64)
    return failure(Errc::limit, "finding the leaves that differ costs more than sending all");
  if (!symbols) {
    // A leaf that both sides have adds two symbols, but the estimate counted only one.
    naming_->complete = false;
    chunk.more_cells = std::max<std::uint64_t>(16, naming_->cells.size());
    return {};
  }
  LeafSymbols::Names names;
  for (const std::uint64_t symbol : *symbols) names.insert(symbol_name(symbol));
  auto leaves = mine.find_leaves(own, names);
  if (!leaves) return tl::unexpected(leaves.error());
  Names named;
  for (const std::string& leaf : *leaves) named.emplace_back(leaf, IndexedRange{});
  std::sort(named.begin(), named.end());
  named_ = NamedLeaves(std::move(named));
  chunk.symbols.assign(names.begin(), names.end());  // Symbols that aren't ours belong to the receiver.
  std::sort(chunk.symbols.begin(), chunk.symbols.end());
  naming_->cells = {};
  return {};
}

Result<OutboundPass::Names> OutboundPass::names_between(const LocalVersion& base, const LocalVersion& end,
                                                        Arena& leaves) const {
  const std::vector<IndexedDot> missing = end.since(base);
  std::uint64_t dots = 0;
  for (const auto& [actor, last] : missing) dots += last - base[actor];
  constexpr std::uint64_t reserved_max = 16'384;  // One name can stand for many dots.
  Names names;
  names.reserve(static_cast<std::size_t>(std::min(dots, reserved_max)));
  for (const auto& [actor, last] : missing) {
    if (!keyspace_->log().covers(actor, base[actor] + 1, last))
      return failure(Errc::version_too_old, "the log doesn't name all leaves");
    keyspace_->log().for_each_name(actor, base[actor] + 1, last, [&](const RowName& name) {
      names.emplace_back(leaves.copy(name.leaf), IndexedRange{name.dot.actor, name.dot.counter, name.count});
    });
  }
  return sorted_by_leaf(names);
}

// Reads the named leaves from place `at` until the chunk has `bytes`.
Result<void> OutboundPass::read_named(Chunk& chunk, const Names& names, std::size_t& at,
                                      std::size_t bytes) const {
  std::size_t size = bytes_of(chunk);
  std::vector<IndexedRange> live;
  while (at < names.size() && (size < bytes || chunk.leaves.empty())) {
    const std::string_view leaf = names[at].first;
    const auto found =
        snapshot_ != nullptr ? snapshot_->find(leaf) : keyspace_->leaves().find_persisted(leaf);
    if (!found) return tl::unexpected(found.error());
    const std::string_view value = found->value_or(std::string_view());
    live.clear();
    for_each_run_in(value, [&](const IndexedLive& run) {
      live.push_back({run.dot.actor, run.dot.counter, run.count});
    });
    sort_and_join(live);
    for (; at < names.size() && names[at].first == leaf; ++at) {
      const IndexedRange& dots = names[at].second;
      if (dots.counter == 0) continue;
      cut_at(live, RowName{dots.first(), leaf, dots.count}, [&](const RowName& piece, bool is_live) {
        if (is_live) return;
        chunk.dead.emplace_back(IndexedRange{dots.actor, piece.dot.counter, piece.count}, leaf);
        size += sizeof(IndexedDot);
      });
    }
    size += leaf.size() + value.size();
    chunk.leaves.emplace_back(chunk.bytes->copy(leaf), chunk.bytes->copy(value));
  }
  return {};
}

// Reads all leaves after the cursor until the chunk has `bytes`. Returns false if there are no more.
Result<bool> OutboundPass::read_all(Chunk& chunk, std::size_t bytes) {
  std::size_t size = 0;
  bool more = false;
  chunk.leaves.reserve(std::min(bytes / 64, keyspace_->leaves().count()));  // A guess.
  std::string from = cursor_;
  if (!from.empty()) from.push_back('\0');
  const auto add = [&](std::string_view leaf, std::string_view value) {
    more = size >= bytes;
    if (more) return false;
    size += leaf.size() + value.size();
    chunk.leaves.emplace_back(chunk.bytes->copy(leaf), chunk.bytes->copy(value));
    return true;
  };
  const auto scanned =
      snapshot_ != nullptr ? snapshot_->scan(from, add) : keyspace_->leaves().scan_persisted(from, add);
  if (!scanned) return tl::unexpected(scanned.error());
  if (!chunk.leaves.empty()) cursor_ = chunk.leaves.back().first;
  return more;
}

// Ends the round. If the leaves that changed since it began fit into this chunk, they are added and the pass
// is complete. Otherwise they get another round.
Result<void> OutboundPass::try_to_close(Chunk& chunk, std::size_t bytes) {
  Arena keys;
  auto touched = names_between(start_, chunk.version, keys);
  if (!touched) return tl::unexpected(touched.error());
  Chunk rest{.bytes = chunk.bytes};
  std::size_t at = 0;
  if (const auto read = read_named(rest, *touched, at, bytes); !read) return read;
  if (at < touched->size()) return {};
  // Leaves of this chunk were read a moment ago, so a second copy is equal.
  std::vector<Chunk::Leaf> leaves;
  std::set_union(chunk.leaves.begin(), chunk.leaves.end(), rest.leaves.begin(), rest.leaves.end(),
                 std::back_inserter(leaves));
  chunk.leaves = std::move(leaves);
  chunk.dead.insert(chunk.dead.end(), rest.dead.begin(), rest.dead.end());
  chunk.closing = true;
  chunk.digests = keyspace_->persisted_digests();
  chunk.frontier = keyspace_->persisted_frontier();
  closed_ = true;
  return {};
}

// Returns whether more was written during the round than it has sent. The log might then be cut before the
// round ends.
bool OutboundPass::is_outpaced(std::size_t chunk_bytes) {
  if (race_.has_tried_snapshot) return false;
  const RecentLog& log = keyspace_->log();
  std::uint64_t& place = race_.log_counted;
  for (place = std::max(place, log.begin()); place < keyspace_->persisted_log_end(); ++place)
    race_.written_bytes += log[place].size();
  return race_.written_bytes > race_.sent_bytes + chunk_bytes;
}

// Fixes the version at which the pass ends. From then on, it needs no log.
void OutboundPass::take_snapshot() {
  race_.has_tried_snapshot = true;
  Arena leaves;
  auto changed = names_between(start_, keyspace_->persisted_version(), leaves);
  if (!changed) return;  // The end of the round reports that.
  last_round_ = NamedLeaves(std::move(*changed));
  snapshot_ = std::make_unique<LeafSnapshot>(*keyspace_, [this](std::string_view leaf) {
    return (from_nothing_ ? leaf > cursor_ : named_.has(leaf, at_)) || last_round_.has(leaf);
  });
  if (snapshot_->is_lost()) drop_snapshot();
}

void OutboundPass::drop_snapshot() {
  snapshot_.reset();
  last_round_ = {};
}

// Frees what the snapshot kept for this chunk, and closes the pass if no leaf is left.
void OutboundPass::finish_from_snapshot(Chunk& chunk) {
  if (!chunk.leaves.empty()) snapshot_->release(chunk.leaves.front().first, chunk.leaves.back().first);
  if (in_round_ || last_round_.leaves() > 0) return;
  chunk.closing = true;
  chunk.digests = snapshot_->digests();
  chunk.frontier = snapshot_->frontier();
  closed_ = true;
}

// A new replica may have a few changes already, such as its own and its seeds.
bool OutboundPass::is_first_sync() const {
  constexpr std::uint64_t share_max = 16;
  std::uint64_t all = 0;
  std::uint64_t known = 0;
  for (const IndexedDot& last : start_.since({})) {
    all += last.counter;
    if (base_[last.actor] > 0) known += last.counter;
  }
  return known <= all / share_max;
}

// The log also names leaves that were erased. A new replica must not learn of them, and for any other they
// may be far more than all that exist.
bool OutboundPass::prefers_all() const {
  const std::size_t leaves = keyspace_->leaves().count();
  if (!is_first_sync()) return avoids_erased_ && named_.leaves() > 4 * leaves + 1'024;
  // Before a commit, the count isn't that of the disk. A pass with few names must still stay small.
  return named_.leaves() > (keyspace_->has_unpersisted() ? leaves / 2 : leaves);
}

Result<void> OutboundPass::begin_round(Chunk& chunk) {
  const bool by_sketch = first_ && naming_ != nullptr;
  const std::uint64_t leaves_before = round_leaves();
  if (!first_) base_ = std::move(start_);
  // In a digest pass the round starts at the version of the digests, so later changes aren't missed.
  if (!by_sketch) start_ = chunk.version;
  chunk.new_round = true;
  from_nothing_ = first_ && full_;
  named_ = {};
  at_ = 0;
  race_ = {keyspace_->persisted_log_end()};
  if (snapshot_ != nullptr) {
    std::swap(named_, last_round_);
  } else if (by_sketch) {
    if (auto named = name_by_sketch(chunk); !named || chunk.more_cells > 0) return named;
  } else if (!from_nothing_) {
    Arena leaves;
    auto names = names_between(base_, start_, leaves);
    if (!names) return tl::unexpected(names.error());
    const std::size_t named = names->size();
    for (const std::string& leaf : besides_) names->emplace_back(leaf, IndexedRange{});
    if (names->size() != named) std::sort(names->begin(), names->end());
    named_ = NamedLeaves(std::move(*names));
    besides_.clear();
    if (first_ && prefers_all()) {
      from_nothing_ = full_ = true;
      named_ = {};
    }
    // Further rounds must shrink by a quarter, and not bring the whole keyspace many times.
    if (!first_ && (4 * round_leaves() > 3 * leaves_before || sent_leaves_ > keyspace_->leaves().count()))
      take_snapshot();
  }
  first_ = false;
  in_round_ = true;
  return {};
}

Result<OutboundPass::Chunk> OutboundPass::next(std::size_t bytes) {
  SYNCLINE_ASSERT(!closed_);
  if (keyspace_->repairs() != repairs_)
    return failure(Errc::invalid_argument, "a repair changed leaves that were already sent");
  if (snapshot_ == nullptr && in_round_ && is_outpaced(bytes)) take_snapshot();
  if (snapshot_ != nullptr && snapshot_->is_lost()) drop_snapshot();
  Chunk chunk;
  chunk.version = snapshot_ != nullptr ? snapshot_->version() : keyspace_->persisted_version();
  if (!in_round_) {
    if (const auto begun = begin_round(chunk); !begun) return tl::unexpected(begun.error());
    if (chunk.more_cells > 0) return chunk;
  }
  bool more = false;
  if (from_nothing_) {
    const auto read = read_all(chunk, bytes);
    if (!read) return tl::unexpected(read.error());
    more = *read;
  } else {
    const auto read = read_named(chunk, named_.names(), at_, bytes);
    if (!read) return tl::unexpected(read.error());
    more = at_ < named_.names().size();
  }
  in_round_ = more;
  race_.sent_bytes += bytes_of(chunk);
  sent_leaves_ += chunk.leaves.size();
  if (snapshot_ != nullptr) {
    finish_from_snapshot(chunk);
  } else if (!more) {
    if (const auto closed = try_to_close(chunk, bytes); !closed) return tl::unexpected(closed.error());
  }
  std::sort(chunk.dead.begin(), chunk.dead.end());
  return chunk;
}

}  // namespace syncline
