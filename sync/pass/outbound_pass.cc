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
  pass.keep(std::move(*names));
  const auto after =
      std::upper_bound(pass.names_.begin(), pass.names_.end(), std::string_view(cursor),
                       [](std::string_view leaf, const Name& name) { return leaf < name.first; });
  pass.at_ = static_cast<std::size_t>(after - pass.names_.begin());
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
  keep(std::move(named));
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

// Copies the names of a round, each leaf once, so that they last until the round ends.
void OutboundPass::keep(Names names) {
  const auto is_new = [&names](std::size_t i) { return i == 0 || names[i].first != names[i - 1].first; };
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < names.size(); ++i)
    if (is_new(i)) bytes += names[i].first.size();
  std::vector<char> keys;
  keys.reserve(bytes);  // Reserved, so that views into it stay valid.
  std::string_view kept;
  names_.clear();
  names_.reserve(names.size());
  named_leaves_ = 0;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (is_new(i)) {
      ++named_leaves_;
      keys.insert(keys.end(), names[i].first.begin(), names[i].first.end());
      kept = {keys.data() + keys.size() - names[i].first.size(), names[i].first.size()};
    }
    names_.emplace_back(kept, names[i].second);
  }
  keys_ = std::move(keys);
}

// Reads the named leaves from place `at` until the chunk has `bytes`.
Result<void> OutboundPass::read_named(Chunk& chunk, const Names& names, std::size_t& at,
                                      std::size_t bytes) const {
  std::size_t size = bytes_of(chunk);
  std::vector<IndexedRange> live;
  while (at < names.size() && (size < bytes || chunk.leaves.empty())) {
    const std::string_view leaf = names[at].first;
    const auto found = keyspace_->leaves().find_persisted(leaf);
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
  const auto scanned =
      keyspace_->leaves().scan_persisted(from, [&](std::string_view leaf, std::string_view value) {
        more = size >= bytes;
        if (more) return false;
        size += leaf.size() + value.size();
        chunk.leaves.emplace_back(chunk.bytes->copy(leaf), chunk.bytes->copy(value));
        return true;
      });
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
  if (!is_first_sync()) return avoids_erased_ && named_leaves_ > 4 * leaves + 1'024;
  // Before a commit, the count isn't that of the disk. A pass with few names must still stay small.
  return named_leaves_ > (keyspace_->has_unpersisted() ? leaves / 2 : leaves);
}

Result<void> OutboundPass::begin_round(Chunk& chunk) {
  const bool by_sketch = first_ && naming_ != nullptr;
  if (!first_) base_ = std::move(start_);
  // In a digest pass the round starts at the version of the digests, so later changes aren't missed.
  if (!by_sketch) start_ = chunk.version;
  chunk.new_round = true;
  from_nothing_ = first_ && full_;
  names_.clear();
  at_ = 0;
  if (by_sketch) {
    if (auto named = name_by_sketch(chunk); !named || chunk.more_cells > 0) return named;
  } else if (!from_nothing_) {
    Arena leaves;
    auto names = names_between(base_, start_, leaves);
    if (!names) return tl::unexpected(names.error());
    const std::size_t named = names->size();
    for (const std::string& leaf : besides_) names->emplace_back(leaf, IndexedRange{});
    if (names->size() != named) std::sort(names->begin(), names->end());
    keep(std::move(*names));
    besides_.clear();
    if (first_ && prefers_all()) {
      from_nothing_ = full_ = true;
      keep({});
    }
  }
  first_ = false;
  in_round_ = true;
  return {};
}

Result<OutboundPass::Chunk> OutboundPass::next(std::size_t bytes) {
  SYNCLINE_ASSERT(!closed_);
  if (keyspace_->repairs() != repairs_)
    return failure(Errc::invalid_argument, "a repair changed leaves that were already sent");
  Chunk chunk;
  chunk.version = keyspace_->persisted_version();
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
    const auto read = read_named(chunk, names_, at_, bytes);
    if (!read) return tl::unexpected(read.error());
    more = at_ < names_.size();
  }
  if (!more) {
    in_round_ = false;
    if (const auto closed = try_to_close(chunk, bytes); !closed) return tl::unexpected(closed.error());
  }
  std::sort(chunk.dead.begin(), chunk.dead.end());
  return chunk;
}

}  // namespace syncline
