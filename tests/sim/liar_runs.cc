// Lies with runs and ranges of dots, about texts and lists.
#include <array>

#include "crdt/sequence/elements.h"
#include "crdt/sequence/pages.h"
#include "sync/state/digest.h"
#include "tests/sim/liar.h"

namespace syncline::sim {

// Returns a page on which readers accept the dot.
std::string Liar::some_page(const Dot& dot) {
  const std::string key = "k" + std::to_string(rng_.below(run_.shape.operations.keys));
  const std::string object = leaf_prefix(key, rng_.one_in(3) ? Type::list : Type::text);
  std::string page;
  sequence::page_key(page, object, sequence::LeafKind::content, dot);
  return page;
}

// Returns the payloads of `count` dots. Headers hang on any dot, even on a future one or in a circle.
std::string Liar::some_run(Dot dot, std::uint64_t count) {
  if (count == 1 && rng_.one_in(2))
    return sequence::ElementDot{dot, sequence::ElementDot::Kind::value, rng_.below(3), rng_.below(3),
                                some_payload()}
        .to_payload();
  constexpr std::array<std::string_view, 5> units{"x", "y", "é", "\xc0\x80", "\x81\xff"};
  std::string payloads;
  for (; count > 0; --count, ++dot.counter) {
    if (!rng_.one_in(3)) {
      payloads += rng_.pick(units);
      continue;
    }
    Dot parent = dots_.empty() || rng_.one_in(2) ? dot : dots_[rng_.below(dots_.size())];
    parent.counter = rng_.below(parent.counter + 8);
    payloads += sequence::to_payload({dot, parent, rng_.one_in(2) ? Side::left : Side::right});
  }
  return payloads;
}

// Sends a change whose rows have any order. Often it is the first change of an actor, so the peer applies it.
void Liar::lie_push_of_runs(std::uint32_t keyspace) {
  Push push{.keyspace = keyspace};
  const IndexedDot first = rng_.one_in(2) ? IndexedDot{index_of(keyspace, self_, push.definitions), 1}
                                          : some_dot(keyspace, push.definitions);
  const IndexedDot last = some_dot(keyspace, push.definitions);
  const std::uint64_t from = rng_.between(1, last.counter);
  const std::array<IndexedRange, 2> removed{
      {{last.actor, from, last.counter - from + 1}, {last.actor, from}}};
  Dot dot{told_[keyspace].actors[first.actor], first.counter};
  std::deque<std::string> bytes;
  std::vector<RowView> rows(rng_.between(1, 4));
  for (RowView& row : rows) {
    row.leaf = bytes.emplace_back(rng_.one_in(3) ? some_leaves().front() : some_page(dot));
    row.count = rng_.between(1, 6);
    row.has_payload = !rng_.one_in(5);
    if (row.has_payload) row.payload = bytes.emplace_back(some_run(dot, row.count));
    if (!row.has_payload || rng_.one_in(4)) row.removed = removed;
    dot.counter += row.count;
  }
  push.changes.push_back({first.actor, first.counter, rng_.below(1'000), {}, rows, need_runs(rows)});
  say(push);
}

// Sends a whole pass with one leaf. Its runs may overlap, and some lack their payloads.
void Liar::lie_chunk_of_runs(std::uint32_t keyspace) {
  Chunk chunk{.keyspace = keyspace};
  chunk.pass = passes_.empty() ? 0 : passes_.back();
  chunk.number = told_[keyspace].passes[chunk.pass]++;
  chunk.new_round = chunk.closing = true;
  const IndexedDot first = rng_.one_in(4) ? some_dot(keyspace, chunk.definitions)
                                          : IndexedDot{index_of(keyspace, self_, chunk.definitions), 1};
  const ActorId actor = told_[keyspace].actors[first.actor];
  chunk.version = {{first.actor, first.counter + 20}};
  // If the actor is new to the peer, this digest is often right, and the peer merges the pass.
  chunk.digests.context = heard_[keyspace].context;
  chunk.digests.context += hash_entry(actor, first.counter + 20);
  const std::string leaf = rng_.one_in(3) ? some_leaves().front() : some_page({actor, first.counter});
  std::deque<std::string> bytes;
  std::vector<IndexedLiveDot> runs(rng_.between(1, 3));
  for (IndexedLiveDot& live : runs) {
    live.dot = {first.actor, first.counter + rng_.below(15)};
    live.count = rng_.between(1, 6);
    live.is_left_out = rng_.one_in(6);
    if (!live.is_left_out) live.payload = bytes.emplace_back(some_run({actor, live.dot.counter}, live.count));
  }
  chunk.leaves.push_back({leaf, runs});
  if (rng_.one_in(2)) chunk.dead.push_back({{first.actor, 1}, leaf, first.counter});
  say(chunk);
}

}  // namespace syncline::sim
