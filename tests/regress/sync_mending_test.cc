// Tests a replica that knows that it lost a leaf. It refuses to read the leaf, no peer takes it for removed,
// and a peer that has the leaf restores it.
#include <gtest/gtest.h>

#include <set>

#include "tests/support/scale.h"
#include "tests/sync/example_leaves.h"
#include "tests/sync/peers.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

const std::string n = leaf("n");

// Removes changes and leaves from a message, so that only the ids of actors arrive.
bool keep_news(Message& message) {
  if (auto* const push = std::get_if<Push>(&message)) push->changes.clear();
  if (const auto* const chunk = std::get_if<Chunk>(&message))
    message = Push{chunk->keyspace, std::vector<ActorId>(chunk->definitions), {}};
  return true;
}

struct LostLeaf : testing::Test {
  LostLeaf() {
    a.put(clock, {k, m});
    b.put(clock, {n});
    run(a, b, milliseconds(2'000));
  }

  void run(Peer& one, Peer& other, milliseconds time) {
    Link link(clock, one, other);
    link.run(time);
  }
  // Damages a leaf of B. B's store notices it.
  void lose(const std::string& leaf) {
    ASSERT_TRUE(b.disk->lose("shop", leaf));
    b.restart();
    EXPECT_TRUE(*b.engine->distrust(*b.shop, leaf));
    EXPECT_TRUE(contains(b.notices(), Notice::Kind::leaf_lost));
  }

  TestClock clock;
  Peer a{1}, b{2, {}, true}, c{3};
};

TEST_F(LostLeaf, IsNeitherThereNorAbsent_R_DUR_6) {
  lose(k);
  const auto found = b.engine->find(*b.shop, k);
  ASSERT_FALSE(found.has_value());
  EXPECT_EQ(found.error().code, Errc::damaged);
  EXPECT_TRUE((*b.engine->find(*b.shop, m)).has_value());
  const auto scanned = b.engine->scan(*b.shop, {}, [](std::string_view, std::string_view) { return true; });
  ASSERT_FALSE(scanned.has_value());
  EXPECT_EQ(scanned.error().code, Errc::damaged);
  EXPECT_TRUE(
      b.engine->scan(*b.shop, m, [](std::string_view, std::string_view) { return true; }).has_value());
  Transaction tx = b.engine->begin(*b.shop, clock.now);
  tx.put(tx.open(k), 0, "blind");
  EXPECT_EQ(b.engine->commit(std::move(tx)).error().code, Errc::damaged);
  EXPECT_EQ(b.engine->lost_leaves(*b.shop), std::vector{k});
}

TEST_F(LostLeaf, ComesBackFromAPeerAndIsWhole_R_DUR_6) {
  const Content whole = b.content();
  lose(k);
  {
    Link link(clock, a, b);
    link.run(milliseconds(2'000));
    EXPECT_TRUE(link.session(1).in_sync());
    EXPECT_EQ(link.session(1).metrics().full_passes_in, 0U);  // B got only this leaf, not the whole keyspace.
    EXPECT_EQ(link.session(1).metrics().leaves_in, 1U);
  }
  EXPECT_EQ(b.content(), whole);
  expect_equal(a, b);
  EXPECT_TRUE(contains(b.notices(), Notice::Kind::leaf_mended));
  EXPECT_TRUE(b.disk->leaf("shop", k).has_value());
  b.restart();
  EXPECT_EQ(b.content(), whole);
  EXPECT_EQ(*b.engine->recompute_digests(*b.shop), b.engine->digests(*b.shop));
}

TEST_F(LostLeaf, ThatWasRemovedMeanwhileIsGone) {
  lose(k);
  a.remove(clock, {k});
  Link link(clock, a, b);
  link.run(milliseconds(3'000));
  EXPECT_TRUE(b.live(k).empty());
  expect_equal(a, b);
}

TEST_F(LostLeaf, ThatWasWrittenMeanwhileHasTheNewValue) {
  lose(k);
  const Dot later = a.put(clock, {k, m}, "later");
  Link link(clock, a, b);
  link.run(milliseconds(3'000));
  EXPECT_EQ(b.live(k), std::vector{later});
  expect_equal(a, b);
}

// B doesn't have the leaf, but B's version includes it. Neither a fresh peer nor one that gets all of B's
// leaves may take it for removed.
TEST_F(LostLeaf, IsRemovedNowhere_R_DUR_6) {
  run(a, c, milliseconds(1'000));
  lose(k);
  b.put(clock, {m}, "news");
  b.engine->cut_log(*b.shop, 0);
  Peer fresh(4);
  Link to_fresh(clock, b, fresh);
  to_fresh.run(milliseconds(3'000));
  EXPECT_TRUE(fresh.version().empty());
  Link bc(clock, b, c);
  bc.run(milliseconds(3'000));
  EXPECT_FALSE(c.live(k).empty());
  Link ab(clock, a, b);
  for (int turn = 0; turn < 10; ++turn) {
    ab.run(milliseconds(1'000));
    bc.run(milliseconds(1'000));
    to_fresh.run(milliseconds(1'000));
  }
  // A had missed B's last write. Still, B's digest showed that A has exactly the lost leaf.
  for (const Peer* peer : {&b, &c, &fresh}) expect_equal(a, *peer);
  EXPECT_FALSE(a.live(k).empty());
}

// A peer that lacks some of B's writes may lack the last write to the lost leaf. Here it does, and B's digest
// shows it.
TEST_F(LostLeaf, IsRestoredOnlyByAPeerThatHasAllEarlierWrites) {
  Peer behind(5);
  run(a, behind, milliseconds(1'000));
  const Dot later = b.put(clock, {k}, "later");
  b.persist();
  lose(k);
  b.engine->cut_log(*b.shop, 0);  // Only B has its last write, and can no longer send it.
  run(behind, b, milliseconds(5'000));
  EXPECT_EQ(b.engine->lost_leaves(*b.shop), std::vector{k});
  EXPECT_FALSE(b.engine->find(*b.shop, k).has_value());
  EXPECT_FALSE(behind.version().contains(later));
}

// B learns that k was removed, but not that C has everything that B had. A still has the copy that B lost,
// but that is now older than what B's version says about k.
TEST_F(LostLeaf, IsNotMendedByAnOldCopyOnceItsRemovalWasHeardOf_R_DUR_6) {
  run(a, c, milliseconds(1'000));
  const Dot news = b.put(clock, {m}, "news");
  b.persist();
  Peer knows_news(4);
  run(b, knows_news, milliseconds(1'000));
  lose(k);
  b.engine->cut_log(*b.shop, 0, true);  // It would show that the news isn't about k.
  c.remove(clock, {k});
  for (Peer* other : {&c, &a}) {
    Link link(clock, *other, b);
    link.operate_on(1, keep_news);
    link.run(milliseconds(3'000));
    ASSERT_FALSE(other->version().contains(news));
    EXPECT_EQ(b.engine->lost_leaves(*b.shop), std::vector{k});
  }
  run(knows_news, c, milliseconds(1'000));
  Link bc(clock, b, c);
  bc.run(milliseconds(3'000));
  expect_equal(b, c);
  EXPECT_TRUE(b.live(k).empty());
  run(a, b, milliseconds(2'000));
  expect_equal(a, b);
}

// After a silent loss, B computes its digests again from the leaves that it has. A leaf that it knows to be
// lost isn't among them. So B must not believe a peer with equal digests that never had the leaf.
TEST_F(LostLeaf, IsNotTakenForAbsentAfterARecount_R_DUR_6) {
  ASSERT_TRUE(b.disk->lose("shop", n));
  b.restart();
  while (!(*b.engine->scrub(*b.shop, 100)).finished) continue;
  ASSERT_TRUE(b.disk->lose("shop", k));
  ASSERT_TRUE(*b.engine->distrust(*b.shop, k));
  {
    Link link(clock, a, b);  // This repair brings back n. B's request for k gets lost.
    link.operate_on(1, [](Message& message) {
      const auto* const want = std::get_if<Want>(&message);
      return want == nullptr || want->lost.empty();
    });
    link.run(milliseconds(1'000));
  }
  ASSERT_TRUE((*b.engine->find(*b.shop, n)).has_value());
  Peer fresh(4);
  run(fresh, b, milliseconds(5'000));
  EXPECT_EQ(b.engine->lost_leaves(*b.shop), std::vector{k});
  run(a, b, milliseconds(5'000));
  run(fresh, b, milliseconds(5'000));
  EXPECT_FALSE(a.live(k).empty());
  expect_equal(a, b);
  expect_equal(a, fresh);
}

TEST_F(LostLeaf, ThatIsFoundWhileAnotherIsRestoredIsNotTakenForAbsent_R_DUR_6) {
  const Content whole = b.content();
  lose(k);
  ASSERT_TRUE(b.disk->rot("shop", m));
  Link link(clock, a, b);
  link.run(milliseconds(3'000));
  EXPECT_EQ(b.content(), whole);
  EXPECT_EQ(b.engine->metrics().divergence_detected, 0U);
}

// A repair keeps what only one side has, so it can bring back removed data.
TEST_F(LostLeaf, StartsNoRepairOfAllLeaves_R_DUR_6) {
  lose(k);
  b.engine->cut_log(*b.shop, 0, true);
  c.put(clock, {k});
  run(b, c, milliseconds(500));
  run(a, c, milliseconds(500));
  ASSERT_EQ(a.version(), b.version());
  run(a, b, milliseconds(3'000));
  expect_equal(a, b);
  for (const Peer* peer : {&a, &b}) EXPECT_EQ(peer->engine->metrics().divergence_detected, 0U);
}

// A and C are linked only through B, which has lost k. Only A has what B had.
class LostBetweenPeers {
 public:
  static constexpr unsigned steps = 10;

  LostBetweenPeers() {
    write(a_, true), write(a_, true);
    meet(a_);
    EXPECT_TRUE(b_.disk->rot("shop", k));
    EXPECT_FALSE(b_.engine->find(*b_.shop, k));
  }
  void take(unsigned step) {
    Peer& peer = step % 2 == 0 ? a_ : c_;
    if (step < 4) return write(peer, step < 2);
    if (step < 6) return meet(peer);
    if (step == 6) return Link(clock_, a_, c_).run(milliseconds(0));
    if (step == 7) b_.put(clock_, {m});
    b_.persist();
    if (step == 8) b_.engine->cut_log(*b_.shop, 0);
    if (step == 9) b_.restart();
    taken_.insert(step);
    check();
  }
  void finish() {
    for (Peer* peer : {&c_, &a_, &c_, &a_}) meet(*peer);
    // After a restart, only the log can show that B's own write wasn't about k.
    if (taken_ == std::set{7U, 8U, 9U}) return;
    expect_equal(a_, b_), expect_equal(c_, b_);
  }

 private:
  void write(Peer& peer, bool puts) {
    const std::vector<Dot> seen = peer.live(k);
    if (!puts && seen.empty()) return;
    const Dot dot = puts ? peer.put(clock_, {k}) : peer.remove(clock_, {k});
    if (puts) removed_by_[dot];
    for (const Dot& each : seen) removed_by_[each].push_back(dot);
  }
  void meet(Peer& peer) {
    Link(clock_, peer, b_).run(milliseconds(300));
    check();
  }
  // If B can read k, it has exactly the dots that its version calls for.
  void check() const {
    if (!b_.engine->find(*b_.shop, k)) return;
    const auto has = [version = b_.version()](const Dot& dot) { return version.contains(dot); };
    std::vector<Dot> expected;
    for (const auto& [dot, removers] : removed_by_)
      if (has(dot) && std::none_of(removers.begin(), removers.end(), has)) expected.push_back(dot);
    EXPECT_EQ(b_.live(k), expected);
  }

  TestClock clock_;
  Peer a_{1}, b_{2, {}, true}, c_{3};
  std::map<Dot, std::vector<Dot>> removed_by_;
  std::set<unsigned> taken_;  // The steps of B.
};

TEST(LostLeafSearch, PeersRestoreItTogether_R_DUR_6) {
  const unsigned paths = depth(100, 1'000, 100'000);  // Each digit is a step.
  for (unsigned path = paths; path < 2 * paths && !HasFailure(); ++path) {
    SCOPED_TRACE(path);
    LostBetweenPeers world;
    for (unsigned rest = path; rest > 1; rest /= LostBetweenPeers::steps)
      world.take(rest % LostBetweenPeers::steps);
    world.finish();
  }
}

// If the commit of the restored leaf fails, the leaf is lost again.
TEST_F(LostLeaf, IsLostAgainWhenItsRecordFails) {
  lose(k);
  b.disk_works = false;
  run(a, b, milliseconds(1'000));
  const auto record = b.engine->poll_record();
  ASSERT_TRUE(record.has_value());
  EXPECT_TRUE(b.engine->lost_leaves(*b.shop).empty());
  b.engine->handle_failed(Error{Errc::storage, "disk full"});
  EXPECT_EQ(b.engine->lost_leaves(*b.shop), std::vector{k});
  b.disk_works = true;
  Link link(clock, a, b);
  link.run(milliseconds(2'000));
  expect_equal(a, b);
}

// Two replicas that lost different leaves restore each other's.
TEST_F(LostLeaf, OnBothSidesIsRestoredOnBoth) {
  lose(k);
  ASSERT_TRUE(*a.engine->distrust(*a.shop, m));
  Link link(clock, a, b);
  link.run(milliseconds(3'000));
  expect_equal(a, b);
  EXPECT_EQ(a.content().size(), 3U);
}

// Two replicas each lose a range. The places are every possible leaf from "1" to "4", of which "3" is absent.
class TwoLostRanges {
 public:
  static constexpr unsigned places = 4, twists = 7;
  struct Places {
    unsigned first, last;
  };

  TwoLostRanges() {
    a_.put(clock_, {at(1), at(2), at(3)});
    Link link(clock_, a_, b_);
    link.settle();
    b_.put(clock_, {at(4)});
    b_.remove(clock_, {at(3)});
    link.run(milliseconds(200));
    EXPECT_EQ(a_.version(), b_.version());
    common_ = a_.content();
  }
  // Lets either or both change a place while they are apart, or cuts their logs.
  void twist(unsigned number, unsigned place) {
    if (number == 1 || number == 4) b_.put(clock_, {at(place)}, "later");
    if (number == 2 && place != 3) b_.remove(clock_, {at(place)});
    if (number == 3 || number == 4) a_.put(clock_, {at(place)}, "concurrent");
    if (number == 5) b_.put(clock_, {leaf("9")});
    for (Peer* const peer : {&a_, &b_}) {
      peer->persist();
      copies_.push_back(peer->content());
      if (number >= 5) peer->engine->cut_log(*peer->shop, 0, true);
    }
  }
  void lose(Places of_a, Places of_b) {
    lose(a_, of_a);
    lose(b_, of_b);
  }
  void meet(bool has_bounds = true) {
    Link link(clock_, a_, b_);
    for (const std::size_t end : {0U, 1U})
      if (!has_bounds) link.operate_on(end, drop_bounds);
    link.run(milliseconds(4'000));
  }
  bool is_repaired() const {
    return a_.engine->lost_leaves(*a_.shop).empty() && b_.engine->lost_leaves(*b_.shop).empty();
  }
  // Expects what a merge of the undamaged states has.
  void expect_merged() const {
    expect_equal(a_, b_);
    for (unsigned place = 1; place <= places; ++place) {
      std::set<Dot> expected;
      for (std::size_t side = 0; side < 2; ++side)
        for (const Dot& dot : dots_in(copies_[side], place))
          if (dots_in(copies_[1 - side], place).contains(dot) || !dots_in(common_, place).contains(dot))
            expected.insert(dot);
      EXPECT_EQ(dots_in(a_.content(), place), expected) << place;
    }
  }

 private:
  static std::string at(unsigned place) { return leaf(std::to_string(place)); }
  static bool drop_bounds(Message& message) {
    if (auto* const want = std::get_if<Want>(&message); want != nullptr && want->full) want->lost.clear();
    return true;
  }
  static std::set<Dot> dots_in(Content content, unsigned place) {
    std::set<Dot> dots;
    for (const LiveDot& each : content[at(place)]) dots.insert(each.dot);
    return dots;
  }
  // Like the range of a block, it begins right behind the leaf before it.
  static void lose(Peer& peer, Places lost) {
    for (unsigned place = lost.first; place <= lost.last; ++place) peer.disk->lose("shop", at(place));
    peer.restart();
    EXPECT_TRUE(*peer.engine->distrust_range(*peer.shop, at(lost.last),
                                             lost.first == 1 ? "" : at(lost.first - 1) + '\0',
                                             at(lost.last) + '\0'));
  }

  TestClock clock_;
  Peer a_{1, {}, true}, b_{2, {}, true};
  Content common_;
  std::vector<Content> copies_;
};

TEST(LostRangeSearch, TwoDamagedReplicasRepairEachOtherUnlessTheirRangesOverlap_R_DUR_6) {
  std::vector<TwoLostRanges::Places> ranges;
  for (unsigned first = 1; first <= TwoLostRanges::places; ++first)
    for (unsigned last = first; last <= TwoLostRanges::places; ++last) ranges.push_back({first, last});
  const std::size_t pairs = ranges.size() * ranges.size();
  const std::size_t cases = pairs * TwoLostRanges::twists * TwoLostRanges::places;
  for (std::size_t number = 0; number < cases && !HasFailure(); number += depth(11U, 1U, 1U)) {
    SCOPED_TRACE(number);
    const auto of_a = ranges[number % ranges.size()], of_b = ranges[number % pairs / ranges.size()];
    const auto twist = static_cast<unsigned>(number / pairs);
    TwoLostRanges world;
    world.twist(twist / TwoLostRanges::places, twist % TwoLostRanges::places + 1);
    world.lose(of_a, of_b);
    world.meet();
    const bool are_apart = of_a.last < of_b.first || of_b.last < of_a.first;
    ASSERT_EQ(world.is_repaired(), are_apart);
    if (are_apart) world.expect_merged();
  }
}

TEST(LostRangeSearch, ASenderThatIgnoresTheBoundsRepairsNothingAndHarmsNothing_R_DUR_6) {
  TwoLostRanges world;
  world.twist(0, 1);
  world.lose({1, 2}, {4, 4});
  world.meet(false);
  EXPECT_FALSE(world.is_repaired());
  world.meet();
  world.expect_merged();
}

// The store notices the damage when it reads the leaf.
TEST_F(LostLeaf, IsFoundOutByReading_R_DUR_6) {
  ASSERT_TRUE(b.disk->rot("shop", k));
  EXPECT_EQ(b.engine->find(*b.shop, k).error().code, Errc::damaged);
  EXPECT_EQ(b.engine->lost_leaves(*b.shop), std::vector{k});
  Link link(clock, a, b);
  link.run(milliseconds(2'000));
  expect_equal(a, b);
}

}  // namespace
}  // namespace syncline
