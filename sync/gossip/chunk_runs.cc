// Translates between stored leaves and the runs of a chunk.
//
// A pass sends whole leaves. If the asker's version has a dot, then the asker has its payload or has removed
// it. So a pass that the log names leaves such payloads out, and the asker takes them from its own leaf.
// Other passes need all payloads, because the asker checks them against the sender's digest.
#include <algorithm>

#include "sync/gossip/chunk_reader.h"
#include "sync/gossip/pass_sender.h"
#include "sync/state/dot_ranges.h"

namespace syncline {
namespace {

// Leaving out fewer bytes doesn't pay for the asker's second read of the leaf.
constexpr std::size_t left_out_bytes_min = 8;

// The actor of a chunk's last dot. The next dot usually has it, too.
struct StagedActor {
  std::uint32_t told;     // Its index in the chunk.
  std::uint32_t staged;   // Its number in the pass.
  std::uint64_t counter;  // In the chunk's version.
};

// Returns whether the runs have one actor and follow each other. Then no dot is there twice.
bool ascend(std::span<const IndexedLiveDot> runs) {
  const auto goes_back = [](const IndexedLiveDot& a, const IndexedLiveDot& b) {
    return a.dot.actor != b.dot.actor || b.dot.counter < a.dot.counter + a.count;
  };
  return std::adjacent_find(runs.begin(), runs.end(), goes_back) == runs.end();
}

bool has_a_dot_twice(std::string_view value) {
  std::vector<IndexedLive> runs;
  parse_leaf(value, runs);
  const auto overlap = [](const IndexedLive& a, const IndexedLive& b) {
    return a.dot.actor == b.dot.actor && b.dot.counter < a.end();
  };
  return std::adjacent_find(runs.begin(), runs.end(), overlap) != runs.end();
}

}  // namespace

// Gives `chunk` the leaves and names that were read. It borrows from `read` and `live`.
void PassSender::fill_chunk(const OutboundPass::Chunk& read, Chunk& chunk,
                            std::vector<IndexedLiveDot>& live) const {
  const bool may_leave_out = !needs_payloads_ && !chunk.full && !chunk.by_digests;
  std::vector<std::size_t> ends;
  ends.reserve(read.leaves.size());
  live.reserve(read.leaves.size());
  for (const auto& [leaf, value] : read.leaves) {
    for_each_run_in(value, [&](IndexedLive run) {
      const std::uint64_t known = may_leave_out ? asked_[run.dot.actor] : 0;
      if (known >= run.dot.counter && run.payload.bytes.size() >= left_out_bytes_min) {
        const IndexedLive piece = run.take(known - run.dot.counter + 1);
        live.push_back({keyspace_.names.named(piece.dot), 0, {}, piece.count, true});
      }
      if (run.count > 0)
        live.push_back({keyspace_.names.named(run.dot), run.payload.stamp, run.payload.bytes, run.count});
    });
    ends.push_back(live.size());
  }
  chunk.leaves.reserve(ends.size());
  for (std::size_t i = 0, at = 0; i < ends.size(); at = ends[i++])
    chunk.leaves.push_back({read.leaves[i].first, {live.data() + at, ends[i] - at}});

  for (const auto& [range, leaf] : read.dead)
    chunk.dead.push_back({keyspace_.names.named(range.first()), leaf, range.count});
  std::sort(chunk.dead.begin(), chunk.dead.end(),
            [](const RowName& a, const RowName& b) { return a.dot < b.dot; });
}

// Writes the dots of a leaf whose payloads were left out, as far as they are live here. Returns false if this
// replica can't tell what the sender has: its own leaf is lost, or a dot was used twice.
bool ChunkReader::stage_left_out(const LeafView& leaf, PassActors& actors, LeafValueWriter& staged) const {
  const KeyspaceState& state = keyspace_.state;
  std::vector<IndexedRange> wanted;
  for (const IndexedLiveDot& live : leaf.dots) {
    if (!live.is_left_out) continue;
    const auto dot = keyspace_.names.dot_of(live.dot);
    if (!dot || is_stranger(dot->actor)) return false;
    wanted.push_back({dot->actor, dot->counter, live.count});
    if (!state.version().contains(wanted.back().last())) return false;
  }
  if (wanted.empty()) return true;
  const auto own = state.leaves().find_for_write(leaf.leaf);
  if (!own) return false;
  sort_and_join(wanted);
  std::vector<IndexedRange> found;
  for_each_run_in(own->value, [&](const IndexedLive& run) {
    cut_at(wanted, run, [&](IndexedLive piece, bool is_wanted) {
      if (!is_wanted) return;
      found.push_back({piece.dot.actor, piece.dot.counter, piece.count});
      piece.dot.actor = keyspace_.names.strangers().number_in(actors, piece.dot.actor);
      staged.add(piece);
    });
  });
  sort_and_join(found);
  return std::none_of(wanted.begin(), wanted.end(), [&](const IndexedRange& range) {
    return !has_any_of(found, range.first()) && is_named_elsewhere(state, leaf.leaf, range.first());
  });
}

// Translates a dot of a chunk into the pass's numbers for actors.
Result<IndexedDot> ChunkReader::staged_dot(const IndexedDot& told, PassActors& actors) const {
  const auto dot = keyspace_.names.dot_of(told);
  if (!dot) return dot;
  return IndexedDot{keyspace_.names.strangers().number_in(actors, dot->actor), dot->counter};
}

void ChunkReader::begin(StagedPass& pass) {
  const LocalVersion asked = keyspace_.names.strangers().version_of(pass.actors, pass.asked).known;
  version_ = pass.actors.add(keyspace_.state.actors(), keyspace_.names.beside_names(asked));
}

Result<StagedChunk> ChunkReader::read(const Chunk& chunk, PassActors& actors) {
  StagedChunk staged;
  for (const IndexedDot& entry : chunk.version) {
    const auto dot = staged_dot(entry, actors);
    if (!dot) return tl::unexpected(dot.error());
    version_.raise(dot->actor, dot->counter);
  }
  staged.version = version_;
  staged.new_round = chunk.new_round;
  staged.leaves.reserve(chunk.leaves.size());
  std::optional<StagedActor> last;
  std::string bytes;
  for (const LeafView& leaf : chunk.leaves) {
    LeafValueWriter value(bytes);
    if (!stage_left_out(leaf, actors, value)) return failure(Errc::damaged, "a payload was left out");
    for (const IndexedLiveDot& live : leaf.dots) {
      if (!last || last->told != live.dot.actor) {
        const auto dot = staged_dot(live.dot, actors);
        if (!dot) return tl::unexpected(dot.error());
        last = {live.dot.actor, dot->actor, staged.version[dot->actor]};
      }
      if (live.dot.counter + live.count - 1 > last->counter)
        return failure(Errc::malformed, "a live dot beyond the version");
      if (!live.is_left_out)
        value.add({{last->staged, live.dot.counter}, {live.stamp, live.payload}, live.count});
    }
    if (!ascend(leaf.dots) && has_a_dot_twice(bytes))
      return failure(Errc::malformed, "a leaf has a dot twice");
    staged.leaves.emplace_back(leaf.leaf, bytes);
  }
  staged.dead.reserve(chunk.dead.size());
  for (const RowName& row : chunk.dead) {
    const auto dot = staged_dot(row.dot, actors);
    if (!dot) return tl::unexpected(dot.error());
    const IndexedRange range{dot->actor, dot->counter, row.count};
    if (!staged.version.contains(range.last()))
      return failure(Errc::malformed, "a dead dot beyond the version");
    staged.dead.emplace_back(range, std::string(row.leaf));
  }
  return staged;
}

Result<void> ChunkReader::read_frontier(const Chunk& chunk, StagedPass& pass) const {
  pass.frontier.clear();
  for (const std::uint32_t actor : chunk.frontier) {
    const auto dot = staged_dot({actor, 0}, pass.actors);
    if (!dot) return tl::unexpected(dot.error());
    pass.frontier.push_back(dot->actor);
  }
  return {};
}

Result<void> ChunkReader::read_erasures(const Chunk& chunk, StagedPass& pass) const {
  pass.erasures = chunk.erasures;
  if (!pass.erasures) return {};
  for (IndexedRange& dots : *pass.erasures) {
    const auto dot = staged_dot(dots.first(), pass.actors);
    if (!dot) return tl::unexpected(dot.error());
    dots.actor = dot->actor;
  }
  return {};
}

}  // namespace syncline
