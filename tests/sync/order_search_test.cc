// Searches for two different decisions at one position: all short schedules, and many long ones at random.
#include <gtest/gtest.h>

#include <array>
#include <optional>
#include <random>
#include <string>

#include "sync/state/digest.h"
#include "tests/support/scale.h"
#include "tests/sync/order_world.h"
#include "tests/sync/state_search.h"

namespace syncline {
namespace {

class AllSchedules : public StateSearch<OrderWorld> {
 public:
  explicit AllSchedules(bool restores) : restores_(restores) {}

 private:
  void expand(const OrderWorld& world) override {
    const auto offer_after = [&](std::uint32_t step, auto&& change) {
      OrderWorld next = world;
      change(next);
      offer(next, step);
    };
    for (std::uint32_t at = 0; at < world.size(); ++at) {
      const std::uint32_t step = at * 100;
      offer_after(step, [&](OrderWorld& next) { next.think(at, true, false); });
      offer_after(step + 1, [&](OrderWorld& next) { next.think(at, true, true); });
      if (!world.is_on_disk(at)) {
        offer_after(step + 2, [&](OrderWorld& next) { next.write(at); });
        offer_after(step + 3, [&](OrderWorld& next) { next.crash(at); });
      }
      if (restores_) offer_after(step + 4, [&](OrderWorld& next) { next.restore(at, 0); });
      for (std::uint32_t from = 0; from < world.size(); ++from) {
        offer_after(step + 10 + from, [&](OrderWorld& next) { next.hear(at, from, false); });
        offer_after(step + 20 + from, [&](OrderWorld& next) { next.sync(at, from); });
      }
    }
  }
  bool is_bad(const OrderWorld& world) const override { return world.is_broken(); }
  Hash128 hash(const OrderWorld& world) const override {
    const std::string key = world.key();
    return {hash_bytes(key, 1), hash_bytes(key, 2)};
  }
  std::string describe(std::uint32_t step) const override { return std::to_string(step); }

  bool restores_;
};

TEST(Order, NoShortScheduleDecidesTwoThingsAtOnePosition_R_ORD_1) {
  for (const bool restores : {false, true}) {
    const SearchOutcome outcome = AllSchedules(restores).run(OrderWorld(3), depth(7, 9, 11));
    EXPECT_GT(outcome.states, 10'000U);
    EXPECT_TRUE(outcome.violation.empty()) << testing::PrintToString(outcome.violation);
  }
}

// Returns how many decisions there were, or nothing if two differ.
std::optional<std::size_t> walk(std::uint64_t seed, std::size_t voters, OrderWorld::Defect defect = {}) {
  std::mt19937_64 rng(seed);
  const auto below = [&](std::uint64_t n) { return static_cast<std::size_t>(rng() % n); };
  const bool restores = below(4) == 0;
  const bool changes_voters = below(4) == 0;
  const std::size_t count = changes_voters ? 5 : voters;
  OrderWorld world(count, voters, defect);
  for (int i = 0; i < (count == 3 ? 80 : 200) && !world.is_broken(); ++i) {
    const std::size_t at = below(count);
    switch (below(16)) {
      case 0:
        world.crash(at);
        break;
      case 1:
        if (restores && below(4) == 0) world.restore(at, below(64));
        break;
      case 2:
        world.sync(at, below(count));
        break;
      case 3:
      case 4:
      case 5:
      case 6:
      case 7:
      case 8: {
        if (below(2) == 0) world.hear_early(at, below(3) / 2);
        const bool changes = changes_voters && below(4) == 0;
        world.think(at, below(8) != 0, below(5) == 0,
                    changes ? static_cast<std::uint8_t>(1 + below(31)) : std::uint8_t{0});
        if (below(4) != 0) world.write(at);
        break;
      }
      case 9:
        world.write(at);
        break;
      default:
        world.hear(at, below(count), below(4) != 0);
    }
  }
  return world.is_broken() ? std::nullopt : std::optional(world.decisions());
}

TEST(Order, NoLongScheduleDecidesTwoThingsAtOnePosition_R_ORD_1) {
  const std::uint64_t walks = scaled(200'000);
  for (const std::size_t voters : {3U, 5U}) {
    std::size_t decisions = 0;
    for (std::uint64_t seed = 1; seed <= walks; ++seed) {
      const auto decided = walk(seed, voters);
      ASSERT_TRUE(decided) << voters << " voters, seed " << seed;
      decisions += *decided;
    }
    EXPECT_GT(decisions, walks / 4) << "the walks decide too little to find anything";
  }
}

// Voter 0 proposes again and again, and often crashes before its disk has the proposal.
class CrashingMaker : public AllSchedules {
 public:
  CrashingMaker() : AllSchedules(false) {}

 private:
  void expand(const OrderWorld& world) override {
    for (std::uint32_t step = 0; step < names.size(); ++step) {
      OrderWorld next = world;
      if (step == 7) next.hear(0, 1, true), next.hear(0, 2, true);
      if (step == 0 || step == 7) next.think(0, true, false);
      if (step == 1) next.write(0);
      if (step == 2) next.crash(0);
      if (step >= 3 && step < 7) {
        const std::size_t at = 1 + (step - 3) % 2;
        next.hear_early(at, 0);
        if (step >= 5) next.hear(at, 0, true), next.hear(at, 3 - at, true), next.sync(at, 0);
        next.think(at, false, false), next.write(at);
      }
      offer(next, step);
    }
  }
  std::string describe(std::uint32_t step) const override { return names[step]; }

  static constexpr std::array names = {"0 proposes",    "0 writes",    "0 crashes",   "1 hears early",
                                       "2 hears early", "1 hears all", "2 hears all", "0 hears all"};
};

TEST(Order, AProposalMayLeaveBeforeTheDiskHasIt_R_ORD_1) {
  const SearchOutcome outcome = CrashingMaker().run(OrderWorld(3), depth(8, 14, 18));
  EXPECT_TRUE(outcome.violation.empty()) << testing::PrintToString(outcome.violation);
  const OrderWorld wrong(3, 3, OrderWorld::Defect::owner_after_restart);
  EXPECT_EQ(CrashingMaker().run(wrong, 8).violation,
            (std::vector<std::string>{"0 proposes", "0 crashes", "1 hears early", "0 proposes", "0 writes",
                                      "1 hears all", "0 hears all"}));
}

// order_sim_test has five more, about requests and reads.
TEST(Order, LongSchedulesFindNineDefectsOfVoters) {
  using Defect = OrderWorld::Defect;
  for (const Defect defect :
       {Defect::promise_not_kept, Defect::takes_any_value, Defect::half_is_enough,
        Defect::owner_after_restart, Defect::answers_when_behind, Defect::equal_ballots,
        Defect::answers_before_the_disk, Defect::keeps_old_promise, Defect::asks_old_voters}) {
    std::uint64_t seed = 1;
    while (seed <= 200'000 && walk(seed, 3 + seed % 2, defect)) ++seed;
    EXPECT_LE(seed, 200'000U) << "defect " << static_cast<int>(defect);
    EXPECT_TRUE(walk(seed, 3 + seed % 2)) << "seed " << seed << " fails without the defect, too";
  }
}

ActorId voter(std::uint8_t number) {
  ActorId id;
  id.bytes.fill(number);
  return id;
}

// The newer one of two accepted decisions may be decided already. Long schedules rarely lead here.
TEST(Poll, GoesOnWithWhatWasAcceptedLast_R_ORD_1) {
  const ActorId a = voter(1), b = voter(2), c = voter(3);
  const Ballot mine{3, a};
  Vote own;
  own.promised = mine;
  Poll poll(0, {a, b, c}, b);
  poll.add(b, {0, mine, {1, b}, "older"});
  poll.add(c, {0, mine, {2, c}, "newer"});
  const auto next = poll.next_vote(
      a, own, [] { return std::string("own wish"); }, false);
  ASSERT_TRUE(next);
  EXPECT_EQ(next->accepted, mine);
  EXPECT_EQ(next->decision, "newer");
}

// Otherwise, the next run could write the first acceptance again, and take the ballot, too.
TEST(FirstBallot, BelongsToTheRunThatStoredTheFirstAcceptance_R_ORD_1) {
  const ActorId a = voter(1);
  const Vote first{0, {1, a}, {1, a}, "x"}, second{0, {2, a}, {2, a}, "x"};
  Poll poll(0, {a, voter(2), voter(3)}, a);
  FirstBallot run, next_run;
  run.note_vote({}, first);
  run.note_decision(poll, a, 1);
  EXPECT_FALSE(run.position()) << "the vote isn't on disk";
  poll.add(a, first);
  run.note_decision(poll, a, 1);
  EXPECT_EQ(run.position(), 1U);
  next_run.note_vote(first, second);
  next_run.note_decision(poll, a, 1);
  EXPECT_FALSE(next_run.position());
}

// A peer may write votes although nobody chose it.
TEST(Poll, CountsOnlyVoters_R_ORD_1) {
  const ActorId a = voter(1), b = voter(2), c = voter(3), stranger = voter(9);
  const Ballot ballot{1, b};
  Poll poll(0, {a, b, c}, b);
  poll.add(b, {0, ballot, ballot, "proposed"});
  poll.add(stranger, {0, ballot, ballot, "proposed"});
  EXPECT_EQ(poll.decision(), nullptr);
  poll.add(c, {0, ballot, ballot, "proposed"});
  ASSERT_NE(poll.decision(), nullptr);
  EXPECT_EQ(*poll.decision(), "proposed");
}

// After any trouble, one voter that insists gets its wish, as soon as votes arrive.
TEST(Order, GoesOnAfterEveryTrouble_R_ORD_2) {
  for (std::uint64_t seed = 1; seed <= 20'000; ++seed) {
    std::mt19937_64 rng(seed);
    OrderWorld world(3);
    for (int i = 0; i < 60; ++i) {
      const std::size_t at = rng() % 3;
      if (rng() % 3 == 0) world.think(at, true, rng() % 3 == 0);
      if (rng() % 3 == 0) world.write(at);
      if (rng() % 12 == 0) world.crash(at);
      if (rng() % 2 == 0) world.hear(at, rng() % 3, true);
    }
    const std::size_t before = world.decisions();
    const std::size_t insistent = rng() % 3;
    for (int round = 0; round < 8; ++round) {
      for (std::size_t at = 0; at < 3; ++at) {
        for (std::size_t from = 0; from < 3; ++from) world.hear(at, from, true);
        for (std::size_t from = 0; from < 3; ++from) world.sync(at, from);
        world.think(at, at == insistent, at == insistent && round == 1);
        world.write(at);
      }
    }
    ASSERT_GT(world.decisions(), before) << "seed " << seed;
  }
}

}  // namespace
}  // namespace syncline
