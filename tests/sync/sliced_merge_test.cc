// Passes that are merged in slices. The limits are so small that a few leaves take this way.
//
// The reference is the rule of merging on plain dots. Peers in memory must also reach the same state without
// a repair.
#include <gtest/gtest.h>

#include "sync/tuning.h"
#include "sync/watched_leaves.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"
#include "tests/sync/slices.h"

namespace syncline::slices {
namespace {

// One case of the search. The third replica writes each leaf as a digit of `writes` says, and the giver gets
// that. Before the slice `when`, the taker writes a leaf itself, or gets the pushes of the third replica.
// Returns false if the merge has fewer slices.
bool run_case(std::size_t leaves, std::size_t writes, bool is_full, std::size_t when, std::size_t event) {
  SCOPED_TRACE(::testing::Message() << "writes " << writes << ", full " << is_full << ", before slice "
                                    << when << ", event " << event);
  Slices world;
  world.other.put(world.clock, items(0, leaves));
  world.sync(world.other, world.taker);
  world.tidy_up();
  world.hold_pushes();
  for (std::size_t i = 0; i < leaves; ++i, writes /= 3)
    write(world, world.other, static_cast<Write>(writes % 3), item(i));
  world.other.put(world.clock, {item(leaves)});
  world.pushes->collect(0);
  world.sync(world.other, world.giver);
  if (is_full) world.giver.engine->cut_log(*world.giver.shop, 0);
  EXPECT_TRUE(world.receive());
  const State sent(world.giver);
  for (std::size_t i = 0; i < when; ++i, world.taker.persist())
    if (!world.slice(&sent)) return false;
  if (event == 0) {
    while (world.pushes->deliver(0)) continue;
    EXPECT_EQ(world.taker.version(), sent.version);
  } else {
    write(world, world.taker, event % 2 == 0 ? Write::put : Write::remove, item((event - 1) / 2));
  }
  for (int slices = 0; slices < 100 && world.slice(&sent); ++slices) world.taker.persist();
  EXPECT_TRUE(world.taker.version().includes(sent.version));
  world.taker.persist();
  world.expect_sound_disk();
  const State merged(world.taker);
  world.tidy_up();
  world.expect_state(merged);
  return true;
}

TEST(SlicedMergeSearch, EveryWriteBeforeEverySliceGivesTheMergeOfBothStates) {
  const std::size_t leaves = depth(1, 2, 4);
  std::size_t histories = 1;
  for (std::size_t i = 0; i < leaves; ++i) histories *= 3;
  std::size_t cases = 0;
  for (std::size_t writes = 0; writes < histories; ++writes)
    for (const bool is_full : {false, true})
      for (std::size_t event = 0; event <= 2 * (leaves + 1); ++event)
        for (std::size_t when = 0; !HasFailure() && run_case(leaves, writes, is_full, when, event); ++when)
          ++cases;
  EXPECT_GT(cases, 60U);
}

// A history with all kinds of passes, writes on both sides, late commits, partitions and restarts.
class RandomHistory {
 public:
  explicit RandomHistory(std::uint64_t seed)
      : random_(seed),
        world_(1 + random_.below(1'500), 1 + random_.below(300)),
        leaves_(seed % 3 == 0 ? 150 : 24) {}

  void run() {
    world_.giver.put(world_.clock, items(0, leaves_));
    for (int round = 0; round < 3 && !::testing::Test::HasFailure(); ++round) {
      if (round > 0) {
        world_.sync(world_.other, world_.taker);
        world_.hold_pushes();
      }
      for (std::size_t i = random_.below(12); i > 0; --i) {
        change(world_.other);
        if (world_.pushes) world_.pushes->collect(0);
      }
      world_.sync(world_.other, world_.giver);
      for (std::size_t i = 1 + random_.below(12); i > 0; --i) change(world_.giver);
      for (std::size_t i = random_.below(4); i > 0; --i) change(world_.taker);
      if (random_.chance(1, 2)) world_.giver.engine->cut_log(*world_.giver.shop, 0);
      if (receive()) merge();
      for (std::size_t i = random_.below(8); i > 0; --i) tidy_a_little();
      world_.link.reset();
      world_.pushes.reset();
    }
    world_.expect_agreement();
  }
  std::size_t merges = 0;
  std::size_t digest_merges = 0;

 private:
  void change(Peer& peer) {
    write(world_, peer, random_.chance(1, 3) ? Write::remove : Write::put, item(random_.below(leaves_ + 5)));
  }
  void restart() {
    world_.link.reset();
    world_.pushes.reset();
    world_.taker.restart();
    world_.connect();
  }
  bool receive() {
    world_.overtaken.clear();
    world_.connect();
    for (int frames = 0; frames < 1'000; ++frames) {
      if (world_.move()) return true;
      if (world_.taker.version().includes(world_.giver.version())) return false;
      if (random_.chance(1, 12)) {
        world_.overtaken.emplace_back(world_.giver);
        change(random_.chance(1, 2) ? world_.giver : world_.taker);
      }
      if (random_.chance(1, 100)) world_.connect();
      if (random_.chance(1, 100)) world_.taker.persist(), restart();
    }
    return false;
  }
  void merge() {
    const State sent = world_.closing.value_or(State(world_.giver));
    const std::uint64_t by_digests = world_.taker.engine->metrics().digest_passes;
    const std::uint64_t before = world_.taker.engine->metrics().passes_merged;
    for (int slices = 0; world_.slice(&sent); ++slices) {
      ASSERT_LT(slices, 5'000);
      if (random_.chance(1, 3)) change(world_.taker);
      if (world_.pushes && random_.chance(1, 3)) world_.pushes->deliver(0);
      if (random_.chance(3, 4)) world_.taker.persist();
      if (random_.chance(1, 10)) world_.expect_sound_disk();
      if (random_.chance(1, 200)) return restart();
    }
    merges += world_.taker.engine->metrics().passes_merged - before;
    digest_merges += world_.taker.engine->metrics().digest_passes - by_digests;
  }
  void tidy_a_little() {
    if (random_.chance(1, 2)) change(world_.taker);
    if (!world_.taker.engine->awaits_slice()) world_.tidy();
    if (random_.chance(1, 2)) change(world_.taker);
    if (random_.chance(2, 3)) world_.taker.persist();
    world_.expect_sound_disk();
    if (random_.chance(1, 10)) restart();
  }

  Random random_;
  Slices world_;
  std::size_t leaves_;
};

TEST(SlicedMerge, RandomHistoriesEndAsInMemory) {
  std::size_t merges = 0;
  std::size_t digest_merges = 0;
  for (std::uint64_t seed = 1; seed <= std::max<std::size_t>(scaled(150), 12) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomHistory history(seed);
    history.run();
    merges += history.merges;
    digest_merges += history.digest_merges;
  }
  EXPECT_GT(merges, 10U);
  EXPECT_GT(digest_merges, 0U);
}

// The taker has twenty leaves of the giver.
class SlicedMergeOfKnownData : public ::testing::Test, protected Slices {
 protected:
  SlicedMergeOfKnownData() {
    giver.put(clock, items(0, 20));
    sync(giver, taker);
    tidy_up();
  }
};

TEST_F(SlicedMergeOfKnownData, PeersSeeThePassOnlyOnceItIsOnDisk) {
  Peer late(4);
  const State before(taker);
  giver.put(clock, items(10, 30), "later");
  ASSERT_TRUE(receive());
  while (slice()) taker.persist();
  ASSERT_EQ(taker.version(), giver.version());
  taker.disk_works = false;

  Link(clock, taker, late).run(milliseconds(500));

  EXPECT_EQ(State(late).dots, before.dots);
  EXPECT_EQ(late.version(), before.version);
}

TEST_F(SlicedMergeOfKnownData, AFailedCommitTakesThePassBackWhole) {
  const State before(taker);
  giver.put(clock, items(10, 30), "later");
  ASSERT_TRUE(receive());
  while (slice()) taker.persist();
  link.reset();

  ASSERT_TRUE(taker.engine->poll_record());
  taker.engine->handle_failed({Errc::storage, "the disk failed"});

  expect_state(before);
  expect_agreement();
}

TEST_F(SlicedMergeOfKnownData, AFailedReadDropsThePassAndALaterOneWorks) {
  for (std::uint64_t read = 1; taker.disk->reads_failed() + 1 == read; ++read) {
    giver.put(clock, items(10, 16), std::to_string(read));
    ASSERT_TRUE(receive());
    taker.disk->fail_read(read);
    run_slices(1'000);
    taker.disk->heal();
    EXPECT_EQ(stage() == Stage::paused, taker.disk->reads_failed() == read);
    expect_sound_disk();
    expect_agreement();
  }
  EXPECT_GT(taker.disk->reads_failed(), 10U);
}

TEST_F(SlicedMergeOfKnownData, AWriterThatNeverRestsDoesNotKeepTheMergeFromEnding) {
  giver.put(clock, items(0, 20), "later");
  ASSERT_TRUE(receive());
  const State sent(giver);
  for (int slices = 0; slices < 100 && slice(&sent); ++slices) {
    taker.put(clock, items(0, 20), "mine");
    taker.persist();
  }
  EXPECT_TRUE(taker.version().includes(sent.version));
}

TEST_F(SlicedMergeOfKnownData, WritesCountWhileTheMergeWaitsForALink) {
  giver.put(clock, items(0, 20), "later");
  ASSERT_TRUE(receive());
  while (taker.engine->passes(clock.now).front().share < 0.5) run_slices(1);
  link.reset();
  taker.put(clock, {item(1)}, "mine");
  taker.remove(clock, {item(2)});
  State expected(taker);
  expected.merge(State(giver));

  connect();
  link->operate_on(1, [](const Message& message) { return !std::holds_alternative<Push>(message); });
  link->settle();
  EXPECT_GE(taker.engine->passes(clock.now).front().share, 0.5);
  run_slices(100);

  expect_state(expected);
}

TEST_F(SlicedMergeOfKnownData, WatchersGetOneEventWithTheFormerValues) {
  giver.put(clock, {item(1), item(25)}, "later");
  giver.remove(clock, {item(2), item(3)});
  taker.engine->watch(*taker.shop, true);
  ASSERT_TRUE(receive());
  const std::string former(**taker.engine->find(*taker.shop, item(2)));
  finish();

  std::vector<std::map<std::string, std::string>> batches;
  while (const auto event = taker.engine->poll_event()) {
    const auto* const changed = std::get_if<LeavesChanged>(&*event);
    if (changed == nullptr) continue;
    auto& batch = batches.emplace_back();
    for (const ChangedLeaf& each : changed->leaves) EXPECT_TRUE(batch.emplace(each.leaf, each.before).second);
  }
  ASSERT_EQ(batches.size(), 1U);
  EXPECT_EQ(batches[0].size(), 4U);
  EXPECT_EQ(batches[0].at(item(2)), former);
  EXPECT_EQ(batches[0].at(item(25)), "");
}

TEST_F(SlicedMergeOfKnownData, WatchersWithALimitGetAnEventWithoutLeaves) {
  giver.put(clock, {item(1), item(2), item(25)}, "later");
  const auto watched = std::make_shared<WatchedLeaves>();
  watched->add("", 2);
  taker.engine->watch_only(*taker.shop, watched);
  ASSERT_TRUE(receive());
  finish();

  std::vector<LeavesChanged> changes;
  while (const auto event = taker.engine->poll_event())
    if (const auto* const changed = std::get_if<LeavesChanged>(&*event)) changes.push_back(*changed);
  ASSERT_EQ(changes.size(), 1U);
  EXPECT_TRUE(changes[0].is_too_large && changes[0].leaves.empty());
}

TEST_F(SlicedMergeOfKnownData, ARepairBringsBackWhatTheDiskLostAndRemovesNothing) {
  for (const std::string& key : items(3, 9)) ASSERT_TRUE(taker.disk->lose("shop", key));
  ASSERT_FALSE(taker.engine->scrub(*taker.shop, 100).value().sound);

  ASSERT_TRUE(receive());
  run_slices(1'000);

  expect_equal(giver, taker);
  EXPECT_EQ(taker.content().size(), 20U);
  EXPECT_EQ(taker.engine->repairs(*taker.shop), 1U);
  EXPECT_TRUE(taker.engine->scrub(*taker.shop, 100).value().sound);
}

TEST_F(SlicedMergeOfKnownData, ALeafThatIsLostBeforeAnySliceIsRepaired) {
  for (int when = 0; when < 24 && !HasFailure(); when += 2) {
    SCOPED_TRACE(when);
    giver.put(clock, items(4, 12), std::to_string(when));
    ASSERT_TRUE(receive());
    run_slices(when);
    ASSERT_TRUE(taker.disk->rot("shop", item(5)));
    ASSERT_TRUE(taker.engine->distrust(*taker.shop, item(5)));
    run_slices(1'000);

    EXPECT_EQ(taker.engine->lost_leaves(*taker.shop).size(), 0U);
    expect_equal(giver, taker);
    expect_agreement();
  }
}

TEST_F(SlicedMergeOfKnownData, ADotThatWasUsedTwiceKeepsBothLeaves) {
  Peer twin(1);  // It draws the giver's ids.
  twin.put(clock, items(50, 70));
  other.put(clock, items(80, 83));
  sync(twin, other);
  other.engine->cut_log(*other.shop, 0);

  Link(clock, other, taker, options).run(milliseconds(10'000));

  EXPECT_EQ(taker.content().size(), 43U);
  EXPECT_GT(taker.engine->metrics().dots_reused, 0U);
}

TEST(SlicedMerge, ASmallPassThatRemovesMuchIsMergedInSlices) {
  Slices world(20'000, 100'000);
  world.giver.put(world.clock, items(0, 60));
  world.sync(world.giver, world.taker);
  EXPECT_FALSE(world.taker.engine->is_untidy());  // That pass was merged in memory.
  world.giver.remove(world.clock, items(1, 60));
  world.giver.engine->cut_log(*world.giver.shop, 0);

  ASSERT_TRUE(world.receive());
  world.finish();

  EXPECT_EQ(world.taker.content().size(), 1U);
}

// The giver and the third replica are the only members, so all that they write soon counts as stable.
TEST(SlicedMerge, AGiverKeepsItsStableLogForALongPass) {
  Slices world;
  world.giver = Peer(1, {.tuning = engine_tuning({.log_stable_bytes = 0})});
  world.giver.put(world.clock, items(0, 100));
  const std::vector<ActorId> members{world.giver.engine->reserve_actor(*world.giver.shop),
                                     world.other.engine->reserve_actor(*world.other.shop)};
  world.giver.engine->set_members(MemberList(members, members[0]));
  world.other.engine->set_members(MemberList(members, members[1]));
  Link among_members(world.clock, world.giver, world.other);
  among_members.run(milliseconds(4'000));
  ASSERT_EQ(world.giver.engine->log_bytes(*world.giver.shop), 0U);
  world.connect();
  while (world.link->session(1).metrics().leaves_in < 70) world.move();

  world.giver.put(world.clock, {item(0)}, "later");
  among_members.run(milliseconds(4'000));
  ASSERT_TRUE(world.giver.engine->is_stable(*world.giver.shop, world.giver.version()));
  for (int frames = 0; frames < 1'000 && !world.move();) ++frames;

  EXPECT_EQ(world.link->session(1).metrics().leaves_in, 101U);
}

TEST(SlicedMerge, AFullPassThatDoesNotAddUpIsNeverShown) {
  Slices world;
  world.giver.put(world.clock, items(0, 5));
  world.giver.engine->cut_log(*world.giver.shop, 0);
  world.connect();
  world.link->operate_on(0, [](Message& message) {
    if (auto* const chunk = std::get_if<Chunk>(&message); chunk != nullptr && chunk->number == 2)
      chunk->leaves = {};
    return true;
  });
  for (int frames = 0; frames < 100 && !world.move();) ++frames;
  world.finish();

  EXPECT_TRUE(world.taker.content().empty());
  ASSERT_EQ(world.stage(), Stage::paused);
  EXPECT_EQ(world.taker.engine->passes(world.clock.now).front().problem->code, Errc::malformed);
}

}  // namespace
}  // namespace syncline::slices
