// Passes that the sender's log can't continue. Digests find what the staged leaves still lack.
#include <gtest/gtest.h>

#include "tests/support/scale.h"
#include "tests/sync/slices.h"

namespace syncline::slices {
namespace {

constexpr std::size_t shared_leaves = 120;
constexpr std::size_t changed_leaves = 12;
constexpr std::size_t spills_at_once = 1;
constexpr std::size_t never_spills = 1 << 20;

// The giver has removed leaf 0 and changed the next ones, and its log doesn't tell. Leaf 0 isn't sent.
class Absence : public Slices {
 public:
  explicit Absence(std::size_t memory_bytes, std::size_t leaves = shared_leaves) : Slices(memory_bytes) {
    giver.put(clock, items(0, leaves));
    sync(giver, taker);
    tidy_up();
  }

  void change_leaves() {
    giver.remove(clock, {item(0)});
    giver.put(clock, items(1, changed_leaves), "changed");
    forget();
  }
  void forget() { giver.engine->cut_log(*giver.shop, 0); }
  std::uint64_t leaves_in() { return link->session(1).metrics().leaves_in; }
  // Lets a new link bring this many leaves, and ends it.
  void receive_part(std::uint64_t leaves, bool restarts) {
    connect();
    for (int frames = 0; frames < 1'000 && leaves_in() < leaves; ++frames) move();
    EXPECT_EQ(leaves_in(), leaves);
    link.reset();
    taker.persist();
    if (restarts) taker.restart();
  }
  // Runs a new link until a pass is merged. Expects the merge of both states, and returns the leaves that
  // came.
  std::uint64_t receive_rest() {
    State expected(taker);
    expected.merge(State(giver));
    const std::uint64_t merged = taker.engine->metrics().passes_merged;
    connect();
    for (int steps = 0; steps < 2'000 && taker.engine->metrics().passes_merged == merged; ++steps)
      if (move()) run_slices(1);
    taker.persist();
    expect_state(expected);
    EXPECT_EQ(taker.engine->metrics().digest_misses, 0U);
    return leaves_in();
  }
};

// What happens to a leaf between two attempts.
enum class Meanwhile { nothing, giver_puts, giver_removes, taker_puts, taker_removes, comes_and_goes, count };

void let_happen(Absence& world, Meanwhile what, const std::string& key) {
  if (what == Meanwhile::giver_puts) write(world, world.giver, Write::put, key);
  if (what == Meanwhile::giver_removes) write(world, world.giver, Write::remove, key);
  if (what == Meanwhile::taker_puts) write(world, world.taker, Write::put, key);
  if (what == Meanwhile::taker_removes) write(world, world.taker, Write::remove, key);
  if (what != Meanwhile::comes_and_goes) return;
  // Both get a dot of the third replica, which the giver removes.
  world.other.put(world.clock, {key}, "passing");
  world.pushes->collect(0);
  while (world.pushes->deliver(0)) continue;
  EXPECT_TRUE(world.taker.version().includes(world.other.version()));
  Peer copy(4);
  world.sync(world.other, copy);
  world.sync(copy, world.giver);
  world.giver.remove(world.clock, {key});
}

void run_resumed_case(std::size_t memory_bytes, bool restarts, std::size_t number, Meanwhile first,
                      Meanwhile second) {
  SCOPED_TRACE(::testing::Message() << "memory " << memory_bytes << ", restarts " << restarts << ", leaf "
                                    << number << ", events " << static_cast<int>(first) << " and "
                                    << static_cast<int>(second));
  Absence world(memory_bytes);
  world.change_leaves();
  world.receive_part(4, restarts);
  world.hold_pushes();
  let_happen(world, first, item(number));
  let_happen(world, second, item(number));
  world.pushes.reset();
  world.taker.persist();
  world.forget();
  EXPECT_LE(world.receive_rest(), changed_leaves - 4 + 1);
  world.expect_agreement();
}

// Leaf 0 is staged as absent, and leaf 1 with its value. Leaf 10 is still to come, and leaf 50 was equal.
TEST(ResumedPassSearch, EveryWriteBetweenTwoAttemptsGivesTheMergeOfBothStates) {
  constexpr int events = static_cast<int>(Meanwhile::count);
  const int seconds = test_scale() == Scale::deep ? events : 1;
  for (const std::size_t memory_bytes : {spills_at_once, never_spills})
    for (const std::size_t number : {0U, 1U, 10U, 50U})
      for (int event = 0; event < events * seconds && !HasFailure(); ++event)
        for (const bool restarts : {false, true})
          if (test_scale() != Scale::small || (number < 2 && restarts))
            run_resumed_case(memory_bytes, restarts, number, static_cast<Meanwhile>(event % events),
                             static_cast<Meanwhile>(event / events));
}

// Each attempt meets another run of the giver. The second asks for all leaves, and the third continues that.
TEST(ResumedPassSearch, AFullPassInMemoryContinuesWithAnotherPeerAfterAnyTwoWrites) {
  constexpr int events = static_cast<int>(Meanwhile::comes_and_goes);
  for (int event = 0; event < 2 * events * events && !HasFailure(); ++event) {
    SCOPED_TRACE(event);
    Absence world(never_spills, 1);
    world.giver.put(world.clock, items(0, changed_leaves));
    for (const std::uint64_t leaves : {2U, 6U}) {
      world.receive_part(leaves, false);
      ++world.giver.node.back();
    }
    const std::string key = item(event % 2 == 0 ? 1 : 10);  // One is staged, and one is still to come.
    let_happen(world, static_cast<Meanwhile>(event / 2 % events), key);
    let_happen(world, static_cast<Meanwhile>(event / 2 / events), key);
    world.taker.persist();
    EXPECT_LE(world.receive_rest(), changed_leaves - 6 + 1);
    world.expect_agreement();
  }
}

TEST(ResumedPass, BringsEachLeafOnceOverManyLinksAndRestarts) {
  for (const std::size_t memory_bytes : {spills_at_once, never_spills}) {
    Absence world(memory_bytes);
    world.change_leaves();
    for (int links = 0; links < 3; ++links) world.receive_part(3, links != 1);
    EXPECT_EQ(world.receive_rest(), changed_leaves - 1 - 9);
  }
}

TEST(ResumedPass, ContinuesWithAnotherPeer) {
  Absence world(spills_at_once);
  world.change_leaves();
  world.receive_part(8, false);
  world.sync(world.giver, world.other);
  std::swap(world.giver, world.other);
  world.forget();
  EXPECT_EQ(world.receive_rest(), changed_leaves - 1 - 8);
}

TEST(ResumedPass, ThatTheLogBeganContinuesAfterTheLogIsCut) {
  Absence world(spills_at_once);
  world.giver.put(world.clock, items(0, changed_leaves), "changed");
  world.receive_part(4, false);
  world.forget();
  world.receive_part(4, true);
  EXPECT_EQ(world.receive_rest(), changed_leaves - 8);
}

TEST(ResumedPass, ARepairContinuesAfterARestart) {
  Absence world(spills_at_once);
  for (const std::string& key : items(0, changed_leaves)) ASSERT_TRUE(world.taker.disk->lose("shop", key));
  ASSERT_TRUE(world.taker.engine->scrub(*world.taker.shop, 1'000));
  world.receive_part(8, true);
  ASSERT_TRUE(world.taker.engine->scrub(*world.taker.shop, 1'000));

  world.connect();
  for (int steps = 0; steps < 2'000 && world.taker.content().size() < shared_leaves; ++steps)
    if (world.move()) world.run_slices(1);

  EXPECT_EQ(world.leaves_in(), changed_leaves - 8);
  expect_equal(world.giver, world.taker);
}

// A first pass whose giver changes leaves that it has sent, and then loses its log.
class OverflowedLog : public ::testing::Test, protected Slices {
 protected:
  OverflowedLog() {
    giver.put(clock, items(0, shared_leaves));
    giver.engine->cut_log(*giver.shop, 0);
    connect();
    move_until(shared_leaves / 2);
    giver.put(clock, items(0, changed_leaves), "changed");
  }

  std::uint64_t leaves_in() { return link->session(1).metrics().leaves_in; }
  void move_until(std::uint64_t leaves) {
    for (int frames = 0; frames < 1'000 && leaves_in() < leaves; ++frames) move();
  }
  void merge() {
    for (int steps = 0; steps < 2'000 && taker.version() != giver.version(); ++steps)
      if (move()) run_slices(1);
    taker.persist();
    expect_state(State(giver));
  }
};

TEST_F(OverflowedLog, CostsOnlyWhatChanged) {
  giver.engine->cut_log(*giver.shop, 0);
  merge();
  EXPECT_EQ(leaves_in(), shared_leaves + changed_leaves);
}

TEST_F(OverflowedLog, CostsOnlyWhatChangedInALaterRound) {
  move_until(shared_leaves + 4);
  link.reset();
  giver.engine->cut_log(*giver.shop, 0);
  connect();
  merge();
  EXPECT_EQ(leaves_in(), changed_leaves - 4);
}

// The store still has the header of a full pass, whose rounds a log could continue.
TEST_F(OverflowedLog, ARestartRemembersThatDigestsTookOver) {
  giver.engine->cut_log(*giver.shop, 0);
  move_until(shared_leaves + 4);
  link.reset();
  taker.persist();
  taker.restart();
  connect();
  merge();
  EXPECT_LE(leaves_in(), changed_leaves - 4);
  EXPECT_EQ(taker.engine->metrics().digest_passes, 1U);
}

}  // namespace
}  // namespace syncline::slices
