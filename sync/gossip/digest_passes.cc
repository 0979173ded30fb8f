// Digest passes find differences that the log doesn't name.
//
//   receiver                           sender
//   Want, hashes of coarse ranges  ->
//                                  <- Ranges: those that differ, split into finer ones
//   Sketch of differing ranges     ->
//                                  <- MoreSymbols, if the sketch can't be decoded
//                                  <- Chunks: the leaves that differ, as in any pass
//
// The receiver may send a Want without hashes, because it can't know that the sender's log is too short. The
// sender then answers with Ranges, too. Both sides choose a full pass if that is cheaper.
//
// Leaves that an unfinished pass has staged count as the receiver's own. That is how a digest pass resumes.
#include <algorithm>
#include <utility>

#include "sync/gossip/pass_receiver.h"
#include "sync/gossip/pass_sender.h"
#include "sync/pass/pass_basis.h"
#include "sync/state/range_digests.h"
#include "sync/state/sketch.h"

namespace syncline {
namespace {

// With fewer leaves, finding differences costs as much as sending all.
constexpr std::uint64_t leaves_min = 64;
// If more than one leaf in this many differs, a full pass is cheaper.
constexpr double full_ratio = 4;
constexpr unsigned coarse_bits_max = 8;

bool is_full_cheaper(double differences, std::uint64_t mine, std::uint64_t theirs) {
  return differences * full_ratio > static_cast<double>(std::max(mine, theirs));
}

double count_missing(const LocalVersion& of, const LocalVersion& in) {
  double rows = 0;
  for (const IndexedDot& entry : of.since(in)) rows += static_cast<double>(entry.counter - in[entry.actor]);
  return rows;
}

// Estimates how many symbols differ if this many leaves do. A leaf counts twice if both sides have it. If the
// peer has everything of ours, the difference in leaf counts is due to leaves that only one side has. All
// other differing leaves are probably on both sides.
double count_symbols(double leaves, std::uint64_t mine, std::uint64_t theirs, bool peer_has_all) {
  if (!peer_has_all) return leaves;
  const double one_sided = static_cast<double>(mine > theirs ? mine - theirs : theirs - mine);
  return leaves + std::max(0.0, leaves - one_sided);
}

}  // namespace

// Adds to a Want what the peer needs to choose a kind of pass.
void PassReceiver::add_digests(Want& want) {
  StagedPass& current = pass();
  want.leaves = keyspace_.state.leaves().count();
  want.repair = current.is_repair();
  current.basis.reset();
  const ActorId drawn = ids_.draw();
  std::copy_n(drawn.bytes.begin(), sizeof want.salt, reinterpret_cast<std::uint8_t*>(&want.salt));
  salt_ = want.salt;
  want.lost = current.lost_bounds = bounds_to_ask_for(current);
  want.repair = want.repair || !want.lost.empty();  // See has_lost_bounds().
  if (current.full) return;
  if (current.kind == PassKind::mend) want.lost = keyspace_.state.leaves().lost().list();
  if (!current.is_repair() && !current.by_digests) return;
  const auto mine = summarise_leaves();
  if (!mine) {
    current.clear();
    want.full = current.full = true;
    return;
  }
  want.by_digests = true;
  want.leaves = mine->count;
  const unsigned bits = std::min(coarse_bits_max, range_bits_for(1e9, want.leaves));
  want.ranges = mine->ranges.list(bits, want.salt);
}

// Sums up our leaves, with those that are staged in their place.
Result<OverlaidLeaves::Summary> PassReceiver::summarise_leaves() {
  OpenKeyspace& state = keyspace_.state;
  if (!state.leaves().lost().empty()) return failure(Errc::damaged, "leaves are lost");
  const auto own = state.persisted_ranges();
  if (!own) return tl::unexpected(own.error());
  return OverlaidLeaves(state, pass()).summarise(**own);
}

// Answers a Want with Ranges. Returns false if another kind of pass is better.
bool PassSender::begin_digest_pass(const Want& want) {
  OpenKeyspace& state = keyspace_.state;
  const std::uint64_t mine = state.leaves().count();
  if (want.full || want.leaves == 0 || std::max(mine, want.leaves) < leaves_min) return false;
  if (!want.by_digests && names_all_since(state, asked_)) return false;
  const double missing = count_missing(state.persisted_version(), asked_);
  if (!want.by_digests &&
      is_full_cheaper(static_cast<double>(mine) - static_cast<double>(want.leaves), mine, mine))
    // The peer lacks most leaves, so it needs a full pass.
    return false;
  const auto ranges = state.persisted_ranges();
  if (!ranges || state.leaf_digests().is_distrusted()) return false;
  Ranges answer{.keyspace = keyspace_.index, .pass = want.pass, .leaves = mine, .list = {}};
  if (want.by_digests) {
    const RangeList coarse = (*ranges)->differing(want.ranges, want.salt);
    const std::size_t differing = coarse.ranges.size();
    const double differences = differing == want.ranges.ranges.size()
                                   ? static_cast<double>(mine)  // All differ, so the number is unknown.
                                   : estimate_differences(want.ranges.ranges.size(), differing);
    answer.list = coarse;
    const unsigned bits = range_bits_for(differences, mine);
    if (bits > coarse.bits) answer.list = (*ranges)->refine(coarse, bits, want.salt);
  } else {
    answer.list = (*ranges)->list(range_bits_for(missing, mine), want.salt);
  }
  pass_ = std::make_unique<OutboundPass>(OutboundPass::by_digests(state, asked_, want.salt));
  link_.outbox.send(answer);
  return true;
}

// Turns the inbound pass into a full one.
Result<void> PassReceiver::ask_for_all() {
  StagedPass& current = pass();
  current.basis.reset();
  current.clear();
  current.full = true;
  state_ = State::asking;
  return {};
}

Result<void> PassReceiver::handle(const Ranges& ranges, Time now) {
  if (!has_asked_for(ranges.pass)) return {};
  StagedPass& current = pass();
  if (current.basis != nullptr || state_ != State::awaiting || current.full)
    return failure(Errc::malformed, "ranges that weren't asked for");
  slot().renew(ticket_, now.monotonic);
  current.switch_to_digests();
  const auto mine = summarise_leaves();
  if (!mine) return ask_for_all();
  RangeList differing = mine->ranges.differing(ranges.list, salt_);
  const std::size_t compared =
      ranges.list.digests.empty() ? std::size_t{1} << ranges.list.bits : ranges.list.ranges.size();
  double differences = estimate_differences(compared, differing.ranges.size());
  // If all ranges differ, the number of differences is unknown. It is hardly more than the number of missing
  // rows.
  if (differing.ranges.size() == compared)
    differences = std::max(differences, count_missing(peer_.version().known, keyspace_.state.version()) +
                                            count_missing(peer_.version().strangers, {}));
  // The versions don't tell how much of that is staged. Only the number of leaves can show that much is left.
  const double surely = current.chunks.empty()
                            ? differences
                            : static_cast<double>(ranges.leaves) - static_cast<double>(mine->count);
  if (is_full_cheaper(surely, mine->count, ranges.leaves)) return ask_for_all();
  differences = std::min(differences, static_cast<double>(std::max(mine->count, ranges.leaves)));
  const double symbols = count_symbols(differences, mine->count, ranges.leaves,
                                       peer_.version().known.includes(keyspace_.state.version()));
  // The estimate counts rows, which may be far more than leaves. A full pass costs many times a sketch, so
  // try the largest allowed sketch first.
  const auto cells = std::min<std::uint64_t>(cells_for(symbols), link_.options.limits.sketch_cells_max);
  auto basis = make_basis(keyspace_.state, current, differing, salt_);
  if (!basis) return ask_for_all();
  current.basis = std::move(*basis);
  send_cells(std::move(differing), cells);
  return {};
}

void PassReceiver::send_cells(RangeList list, std::uint64_t count) {
  PassBasis& basis = *pass().basis;
  Sketch sketch;
  sketch.keyspace = keyspace_.index;
  sketch.pass = id_;
  sketch.list = std::move(list);
  sketch.first = basis.cells;
  sketch.cells.resize(static_cast<std::size_t>(count));
  basis.symbols.add_to(basis.cells, sketch.cells);
  basis.cells += count;
  link_.outbox.send(sketch);
}

Result<void> PassReceiver::handle(const MoreSymbols& more, Time now) {
  if (!has_asked_for(more.pass)) return {};
  StagedPass& current = pass();
  if (current.basis == nullptr || state_ != State::awaiting)
    return failure(Errc::malformed, "symbols asked for without a sketch");
  slot().renew(ticket_, now.monotonic);
  const std::uint64_t room = link_.options.limits.sketch_cells_max - current.basis->cells;
  if (more.count > room) return ask_for_all();
  send_cells({}, more.count);
  return {};
}

// Adds leaves that the sender doesn't have. The first chunk of a digest pass names our leaves that differ at
// the sender. Those that it doesn't send are absent there.
Result<void> PassReceiver::stage_named(const Chunk& chunk, StagedChunk& staged) const {
  const StagedPass& current = pass();
  if (chunk.by_digests != (current.basis != nullptr))
    return failure(Errc::malformed, "a chunk of another kind of pass");
  if (chunk.symbols.empty()) return {};
  if (chunk.number != 0) return failure(Errc::malformed, "symbols in a later chunk");
  const auto leaves = leaves_named(keyspace_.state, current, chunk.symbols);
  if (!leaves) return tl::unexpected(leaves.error());
  const auto sent = [&](const std::string& leaf) {
    const auto it = std::lower_bound(staged.leaves.begin(), staged.leaves.end(), leaf,
                                     [](const auto& one, const std::string& key) { return one.first < key; });
    return it != staged.leaves.end() && it->first == leaf;
  };
  std::vector<std::pair<std::string, std::string>> all;
  for (const std::string& leaf : *leaves)
    if (!sent(leaf)) all.emplace_back(leaf, std::string());
  std::sort(all.begin(), all.end());
  std::vector<std::pair<std::string, std::string>> merged;
  std::merge(std::make_move_iterator(all.begin()), std::make_move_iterator(all.end()),
             std::make_move_iterator(staged.leaves.begin()), std::make_move_iterator(staged.leaves.end()),
             std::back_inserter(merged));
  staged.leaves = std::move(merged);
  return {};
}

// Plans a new pass after a digest pass whose leaves didn't add up to the sender's digest. Two different
// leaves had the same hash, or too much was written here in the meantime. The next pass uses another salt;
// the one after that is full.
void PassReceiver::missed_something(const StagedPass& missed, Time now) {
  needs_.note_miss();
  if (missed.is_repair()) needs_.retry_repair();
  needs_.hasten_repair(now.monotonic + link_.options.tick_interval);
  needs_.wait_from(now.monotonic);
}

}  // namespace syncline
