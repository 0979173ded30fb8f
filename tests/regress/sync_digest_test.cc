// Tests digest passes. They find what the log can't name, at a cost in proportion to the difference. The
// receiver's version grows only after the digests agreed.
#include <gtest/gtest.h>

#include "tests/sync/peers.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

std::string item(int i) { return leaf("item" + std::to_string(i)); }

// Two replicas that have the same 1,000 leaves.
struct DigestPass : testing::Test {
  DigestPass() {
    std::vector<std::string> all;
    for (int i = 0; i < 1'000; ++i) all.push_back(item(i));
    a.put(clock, all, "old");
    run(a, b, milliseconds(2'000));
    expect_equal(a, b);
  }

  void run(Peer& one, Peer& other, milliseconds time) {
    Link link(clock, one, other);
    link.run(time);
  }
  // Changes, adds and removes a few leaves of A, and cuts its log so that it doesn't name them.
  void go_below_the_log() {
    for (int i = 0; i < 10; ++i) a.put(clock, {item(90 * i)}, "new");
    for (int i = 0; i < 10; ++i) a.put(clock, {item(2'000 + i)}, "added");
    for (int i = 0; i < 10; ++i) a.remove(clock, {item(90 * i + 7)});
    a.engine->cut_log(*a.shop, 0);
  }
  // Runs until B's sketch is on its way.
  void until_sketch_sent(Link& link) {
    for (int i = 0; i < 1'000 && !sketch_seen; ++i) {
      for (const std::size_t from : {0U, 1U}) {
        link.collect(from);
        for (const std::string& frame : link.frames(from)) sketch_seen = sketch_seen || frame[3] == 13;
        if (sketch_seen) return;
        link.deliver(from);
      }
    }
  }

  TestClock clock;
  Peer a{1}, b{2, {}, true}, c{3};
  bool sketch_seen = false;
};

TEST_F(DigestPass, BelowTheLogOnlyWhatDiffersTravels) {
  go_below_the_log();
  Link link(clock, a, b);
  link.run(milliseconds(2'000));
  expect_equal(a, b);
  EXPECT_EQ(link.session(1).metrics().digest_passes_in, 1U);
  EXPECT_EQ(link.session(1).metrics().full_passes_in, 0U);
  EXPECT_LE(link.session(1).metrics().leaves_in, 20U);  // Removed leaves aren't sent: B's own symbols name
                                                        // them.
  EXPECT_TRUE(b.live(item(7)).empty());
  EXPECT_TRUE(link.session(1).in_sync());
}

TEST_F(DigestPass, WorksInBothDirectionsAtOnce) {
  go_below_the_log();
  for (int i = 0; i < 10; ++i) b.put(clock, {item(90 * i)}, "theirs");
  for (int i = 0; i < 10; ++i) b.remove(clock, {item(90 * i + 11)});
  b.persist();
  b.engine->cut_log(*b.shop, 0);
  Link link(clock, a, b);
  link.run(milliseconds(3'000));
  expect_equal(a, b);
  EXPECT_GE(link.session(0).metrics().digest_passes_in + link.session(1).metrics().digest_passes_in, 2U);
  EXPECT_EQ(a.live(item(0)).size(), 2U);
}

// If half of the leaves differ, naming them doesn't pay.
TEST_F(DigestPass, AllLeavesAreSentIfMostDiffer) {
  for (int i = 0; i < 500; ++i) a.put(clock, {item(2 * i)}, "new");
  a.engine->cut_log(*a.shop, 0);
  Link link(clock, a, b);
  link.run(milliseconds(2'000));
  expect_equal(a, b);
  EXPECT_EQ(link.session(1).metrics().full_passes_in, 1U);
}

// An estimate above the limit was once trusted, and all leaves were requested. In a keyspace larger than
// `staged_bytes_max` they never arrived.
TEST_F(DigestPass, TheLargestSketchIsTriedBeforeAllLeavesAreSent) {
  for (int i = 0; i < 100; ++i) a.put(clock, {item(2'000 + i)}, "added");
  a.engine->cut_log(*a.shop, 0);
  SessionSetup options;
  options.limits.sketch_cells_max = 170;  // 100 differences need 190 by the estimate.
  Link link(clock, a, b, options);
  link.run(milliseconds(2'000));
  expect_equal(a, b);
  EXPECT_EQ(link.session(1).metrics().digest_passes_in, 1U);
  EXPECT_EQ(link.session(1).metrics().full_passes_in, 0U);
}

TEST_F(DigestPass, AFreshPeerGetsAFullPass) {
  a.engine->cut_log(*a.shop, 0);
  Link link(clock, a, c);
  link.run(milliseconds(2'000));
  expect_equal(a, c);
  EXPECT_EQ(link.session(1).metrics().full_passes_in, 1U);
}

// Both sides and a third replica write while B's sketch is on its way.
TEST_F(DigestPass, WritesMeanwhileAreMergedToo) {
  go_below_the_log();
  Link link(clock, a, b);
  until_sketch_sent(link);
  ASSERT_TRUE(sketch_seen);
  a.put(clock, {item(1)}, "a meanwhile");
  a.remove(clock, {item(2)});
  b.put(clock, {item(3)}, "b meanwhile");
  b.remove(clock, {item(4)});
  b.put(clock, {item(7)}, "and where A removed");
  c.put(clock, {item(5)}, "c meanwhile");
  run(c, b, milliseconds(100));
  link.run(milliseconds(3'000));
  expect_equal(a, b);
  EXPECT_EQ(link.session(1).metrics().digest_passes_in, 1U);
  EXPECT_EQ(link.session(1).metrics().full_passes_in, 0U);
  EXPECT_EQ(b.live(item(7)).size(), 1U);
}

// This is why the pass also merges the leaves that were touched meanwhile.
//
// C adds x and removes it. A has seen both, and B neither, so their leaves are equal and the sketch doesn't
// name x. Then C's add reaches B by a push, before the removal. When the pass ends, B's version includes the
// removal, so B must not keep x.
TEST_F(DigestPass, ARemovalThatTheSenderKnewAppliesToALateAdd) {
  Peer old{4};
  run(a, c, milliseconds(1'000));
  run(a, old, milliseconds(1'000));
  Link from_c(clock, c, old), to_b(clock, old, b);
  from_c.run(milliseconds(500));
  to_b.run(milliseconds(500));
  const Dot x = c.put(clock, {item(5'000)}, "x");
  from_c.collect(0);  // The add is on its way, but not the removal.
  c.remove(clock, {item(5'000)});
  run(c, a, milliseconds(500));
  go_below_the_log();
  Link link(clock, a, b);
  until_sketch_sent(link);
  ASSERT_TRUE(sketch_seen);
  while (from_c.deliver(0)) {
  }
  to_b.settle();
  ASSERT_EQ(b.live(item(5'000)), std::vector{x});
  ASSERT_FALSE(b.version().includes(a.version()));
  link.run(milliseconds(3'000));
  EXPECT_TRUE(b.live(item(5'000)).empty());
  expect_equal(a, b);
  EXPECT_EQ(link.session(1).metrics().digest_passes_in, 1U);
  EXPECT_EQ(b.engine->metrics().divergence_detected, 0U);
}

// An answer loses a leaf on its way, as if the sketch had missed it. B would never get this leaf if its
// version grew.
TEST_F(DigestPass, ThatMissesALeafRaisesNoVersion) {
  go_below_the_log();
  Link link(clock, a, b);
  int dropped = 0;
  link.operate_on(0, [&](Message& message) {
    auto* chunk = std::get_if<Chunk>(&message);
    if (chunk == nullptr || !chunk->by_digests || chunk->leaves.empty() || dropped > 0) return true;
    ++dropped;
    chunk->leaves.pop_back();
    return true;
  });
  link.run(milliseconds(5'000));
  EXPECT_EQ(dropped, 1);
  EXPECT_EQ(b.engine->metrics().digest_misses, 1U);
  expect_equal(a, b);
}

TEST_F(DigestPass, ThatMissesTwiceIsFollowedByAFullOne) {
  go_below_the_log();
  Link link(clock, a, b);
  link.operate_on(0, [&](Message& message) {
    auto* chunk = std::get_if<Chunk>(&message);
    if (chunk != nullptr && chunk->by_digests && !chunk->leaves.empty()) chunk->leaves.pop_back();
    return true;
  });
  link.run(milliseconds(8'000));
  EXPECT_EQ(b.engine->metrics().digest_misses, 2U);
  EXPECT_EQ(link.session(1).metrics().full_passes_in, 1U);
  expect_equal(a, b);
}

// Over a link that lives for months, some passes miss a leaf. Only two misses in a row lead to a full pass.
TEST_F(DigestPass, ThatMissesNowAndThenIsNotFollowedByAFullOne) {
  Link link(clock, a, b);
  bool drop = false;
  link.operate_on(0, [&](Message& message) {
    auto* chunk = std::get_if<Chunk>(&message);
    if (chunk != nullptr && chunk->by_digests && !chunk->leaves.empty() && std::exchange(drop, false))
      chunk->leaves.pop_back();
    return true;
  });
  link.run(milliseconds(2'000));
  constexpr std::uint64_t rounds = 4;
  for (std::uint64_t round = 0; round < rounds; ++round) {
    for (int i = 0; i < 10; ++i) a.put(clock, {item(90 * i)}, std::to_string(round));
    a.engine->cut_log(*a.shop, 0);
    drop = true;
    link.run(milliseconds(8'000));
    expect_equal(a, b);
  }
  EXPECT_EQ(b.engine->metrics().digest_misses, rounds);
  EXPECT_EQ(link.session(1).metrics().full_passes_in, 0U);
}

// A leaf was lost, and B doesn't know which. The scrub notices that, and a digest pass repairs it without
// removing anything.
TEST_F(DigestPass, RepairsWhatTheScrubFinds_R_AE_1) {
  const Content whole = b.content();
  ASSERT_TRUE(b.disk->lose("shop", item(123)));
  b.restart();
  std::size_t calls = 0;
  for (bool finished = false; !finished; ++calls) {
    const auto scrubbed = b.engine->scrub(*b.shop, 100);
    ASSERT_TRUE(scrubbed.has_value());
    finished = scrubbed->finished;
    EXPECT_EQ(scrubbed->sound, !finished);
    EXPECT_LE(scrubbed->leaves, 100U);
  }
  EXPECT_EQ(calls, 10U);
  EXPECT_TRUE(contains(b.notices(), Notice::Kind::divergence_detected));
  {
    Peer fresh{5};  // Until the repair, no peer may take the leaf for removed.
    run(b, fresh, milliseconds(2'000));
    EXPECT_TRUE(fresh.version().empty());
  }
  {
    Link link(clock, a, b);
    link.run(milliseconds(3'000));
    EXPECT_GE(link.session(1).metrics().digest_passes_in, 1U);
    EXPECT_LE(link.session(1).metrics().leaves_in, 2U);
  }
  EXPECT_EQ(b.content(), whole);
  expect_equal(a, b);
  b.restart();
  expect_equal(a, b);
}

// A scrub that runs beside writes must report no false damage.
TEST_F(DigestPass, AScrubBesideWritesReportsNoFalseDamage) {
  for (int i = 0; i < 40; ++i) {
    const auto scrubbed = b.engine->scrub(*b.shop, 37);
    ASSERT_TRUE(scrubbed.has_value());
    EXPECT_TRUE(scrubbed->sound);
    b.put(clock, {item(25 * i), item(3'000 + i)}, "busy");
    b.remove(clock, {item(999 - 20 * i)});
    if (i % 3 == 0) b.persist();
  }
  EXPECT_EQ(b.engine->metrics().divergence_detected, 0U);
  EXPECT_GT(b.engine->metrics().leaves_scrubbed, 1'000U);
}

// The digests of ranges must stay correct, however leaves change.
TEST_F(DigestPass, DigestsOfRangesStayCorrect) {
  go_below_the_log();
  run(a, b, milliseconds(2'000));  // Now both have built these digests.
  for (int turn = 0; turn < 5; ++turn) {
    for (int i = 0; i < 5; ++i) a.put(clock, {item(90 * i + turn)}, "turn" + std::to_string(turn));
    b.put(clock, {item(700 + turn)}, "from b");
    const Dot lost = b.put(clock, {item(800 + turn)}, "undone");
    (void)lost;
    ASSERT_TRUE(b.engine->poll_record().has_value());
    b.engine->handle_failed(Error{Errc::storage, "disk full"});
    a.engine->cut_log(*a.shop, 0);
    Link link(clock, a, b);
    link.run(milliseconds(2'000));
    expect_equal(a, b);
    EXPECT_EQ(link.session(1).metrics().digest_passes_in, 1U) << turn;
    EXPECT_EQ(b.engine->metrics().digest_misses, 0U);
  }
}

// A peer that requests more and more symbols, or sends useless ones, only wastes its own time.
TEST_F(DigestPass, ASenderThatNeverDecodesIsGivenUp) {
  go_below_the_log();
  Link link(clock, a, b);
  std::size_t asked = 0;
  link.operate_on(0, [&](Message& message) {
    auto* chunk = std::get_if<Chunk>(&message);
    if (chunk == nullptr || !chunk->by_digests) return true;
    message = MoreSymbols{chunk->keyspace, chunk->pass, 1'000'000};
    ++asked;
    return true;
  });
  link.run(milliseconds(3'000));
  EXPECT_EQ(asked, 1U);
  expect_equal(a, b);
  EXPECT_EQ(link.session(1).metrics().full_passes_in, 1U);
}

TEST_F(DigestPass, AnInvalidSketchLeadsToAFullPass) {
  go_below_the_log();
  Link link(clock, a, b);
  link.operate_on(1, [&](Message& message) {
    if (auto* sketch = std::get_if<Sketch>(&message))
      for (std::uint64_t& cell : sketch->cells) cell = cell * 0x9e3779b97f4a7c15 + 1;
    return true;
  });
  link.run(milliseconds(5'000));
  expect_equal(a, b);
  EXPECT_EQ(link.session(1).metrics().full_passes_in, 1U);
}

}  // namespace
}  // namespace syncline
