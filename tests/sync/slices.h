// Three replicas whose passes a test moves frame by frame, and slice by slice.
#pragma once

#include <gtest/gtest.h>

#include <set>

#include "tests/sync/peers.h"

namespace syncline::slices {

using std::chrono::milliseconds;
using Stage = PassProgress::Stage;
using DotsByLeaf = std::map<std::string, std::set<Dot>>;

inline std::string item(std::size_t number) { return leaf(std::to_string(100 + number)); }

inline std::vector<std::string> items(std::size_t begin, std::size_t end) {
  std::vector<std::string> all;
  while (begin < end) all.push_back(item(begin++));
  return all;
}

struct State {
  explicit State(const Peer& peer) : version(peer.version()) {
    for (const auto& [key, live] : peer.content())
      for (const LiveDot& each : live) dots[key].insert(each.dot);
  }

  // A dot stays if both sides have it live, or if the other side has never seen it.
  void merge(const State& other) {
    DotsByLeaf merged;
    for (const auto& [one, two] : {std::pair<const State*, const State*>(this, &other), {&other, this}})
      for (const auto& [key, live] : one->dots)
        for (const Dot& dot : live)
          if (!two->version.contains(dot) || (two->dots.contains(key) && two->dots.at(key).contains(dot)))
            merged[key].insert(dot);
    dots = std::move(merged);
    version.merge(other.version);
  }

  Version version;
  DotsByLeaf dots;
};

// `giver` sends a pass to `taker`, which has a disk. `other` is a third replica.
class Slices {
 public:
  // Without arguments, each chunk and each slice has one leaf.
  explicit Slices(std::size_t memory_bytes = 1, std::size_t chunk_bytes = 1)
      : taker(2, {.pass_memory_bytes = memory_bytes}, true), options{.chunk_bytes = chunk_bytes} {
    options.compress = false;
  }

  std::optional<Stage> stage() const {
    const auto passes = taker.engine->passes(clock.now);
    return passes.empty() ? std::nullopt : std::optional(passes.front().stage);
  }
  void connect() {
    link.reset();
    link.emplace(clock, giver, taker, options);
  }
  // Links the third replica to the taker. Its later frames wait until the test delivers them.
  void hold_pushes() {
    pushes.emplace(clock, other, taker, options);
    pushes->run(milliseconds(50));
  }
  // Moves one frame in each direction, or lets time pass. Returns whether the taker has the whole pass now.
  bool move() {
    if (stage() == Stage::merging) return true;
    link->collect(1);
    const std::uint64_t closed = link->session(0).metrics().passes_out;
    link->collect(0, 1);
    if (link->session(0).metrics().passes_out > closed) closing.emplace(giver);
    const bool has_asked = link->deliver(1);
    if (!link->deliver(0) && !has_asked) {
      clock.pass(milliseconds(100));
      for (const std::size_t end : {0U, 1U}) link->session(end).handle_timeout(clock.now);
    }
    return stage() == Stage::merging;
  }
  // Returns false if no pass was staged.
  bool receive() {
    connect();
    for (int frames = 0; frames < 1'000; ++frames)
      if (move()) return true;
    return false;
  }
  // Runs one slice, and returns whether more follow. Expects that the taker shows either nothing of the pass,
  // or its merge with `sent`.
  bool slice(const State* sent = nullptr) {
    State expected(taker);
    const bool has_early = taker.engine->metrics().changes_waiting > 0;
    const std::uint64_t merged = taker.engine->metrics().passes_merged;
    clock.pass(milliseconds(1));
    link->session(1).handle_timeout(clock.now);
    const bool is_merged = taker.engine->metrics().passes_merged > merged;
    if (is_merged && sent != nullptr) expected.merge(end_of_pass(*sent));
    if (!is_merged || (sent != nullptr && !has_early)) expect_state(expected);
    return stage() == Stage::merging;
  }
  // A pass that writers outpace ends at a snapshot, which is older than its closing chunk.
  State end_of_pass(const State& sent) const {
    if (taker.version().includes(sent.version)) return sent;
    for (auto each = overtaken.rbegin(); each != overtaken.rend(); ++each)
      if (taker.version().includes(each->version)) return *each;
    return sent;
  }
  // Runs slices without reading the state, which may be damaged.
  void run_slices(int count) {
    for (; count > 0 && stage() == Stage::merging; --count, taker.persist()) {
      clock.pass(milliseconds(1));
      link->session(1).handle_timeout(clock.now);
    }
  }
  void finish() {
    for (int slices = 0; slices < 10'000 && slice(); ++slices) taker.persist();
    taker.persist();
    EXPECT_NE(stage(), Stage::merging);
  }
  void tidy() {
    const State before(taker);
    ASSERT_TRUE(taker.engine->tidy());
    expect_state(before);
  }
  void expect_state(const State& expected) const {
    const State found(taker);
    EXPECT_EQ(found.dots, expected.dots);
    EXPECT_EQ(found.version, expected.version);
    EXPECT_EQ(taker.engine->leaf_count(*taker.shop), expected.dots.size());
    EXPECT_EQ(taker.engine->digests(*taker.shop), *taker.engine->recompute_digests(*taker.shop));
  }
  // Expects that the disk alone has a state that adds up, as after a power failure now.
  void expect_sound_disk() const {
    sim::Disk copy = *taker.disk;
    const auto engine = *Engine::restore({}, copy, copy.head());
    if (const KeyspaceState* const shop = engine->find_keyspace("shop")) {
      EXPECT_EQ(engine->digests(*shop), *engine->recompute_digests(*shop));
    }
  }
  // Links two replicas until they are equal.
  void sync(Peer& a, Peer& b) {
    Link both(clock, a, b, options);
    both.run(milliseconds(50));
    for (int round = 0; round < 600 && !(both.session(0).in_sync() && both.session(1).in_sync()); ++round)
      both.run(milliseconds(50));
    expect_equal(a, b);
  }
  void tidy_up() {
    taker.persist();
    for (int slices = 0; slices < 10'000 && taker.engine->is_untidy(); ++slices) {
      ASSERT_TRUE(taker.engine->tidy());
      taker.persist();
    }
    EXPECT_FALSE(taker.disk->keyspace("shop")->shows_merged);
  }
  void expect_agreement() {
    link.reset();
    sync(giver, taker);
    tidy_up();
    expect_equal(giver, taker);
    EXPECT_EQ(giver.engine->metrics().divergence_detected + taker.engine->metrics().divergence_detected, 0U);
    EXPECT_EQ(taker.engine->metrics().dots_reused, 0U);
  }

  TestClock clock;
  Peer giver{1};
  Peer taker;
  Peer other{3};
  SessionSetup options;
  std::optional<State> closing;  // The giver's state when it read the last closing chunk.
  std::vector<State> overtaken;  // Its states before the writes during this pass, the oldest first.
  std::optional<Link> link;
  std::optional<Link> pushes;
};

enum class Write { nothing, put, remove };

inline void write(Slices& world, Peer& peer, Write what, const std::string& key) {
  if (what == Write::put) peer.put(world.clock, {key}, "new");
  if (what == Write::remove && !peer.live(key).empty()) peer.remove(world.clock, {key});
}

}  // namespace syncline::slices
