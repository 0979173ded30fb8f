// Whether two replicas ever hold one key at the same time, by the rules of store/agreed/leases/lease_terms.h.
#include "store/agreed/leases/lease_terms.h"

#include <gtest/gtest.h>

#include "tests/store/lease_world.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

using namespace std::chrono_literals;
using Defect = LeaseWorld::Defect;

TEST(LeaseTerms, TheHolderStopsBeforeOthersBegin) {
  constexpr auto sent = 10'000ms, seen = 10'000ms;  // Nobody can see a renewal earlier.
  const HeldTerm held(1'000ms, sent);
  EXPECT_FALSE(held.is_over(sent + 939ms));
  EXPECT_TRUE(held.is_over(sent + 940ms));
  SeenTerm other;
  other.see(Renewal{7, 1'000ms}, seen);
  EXPECT_FALSE(other.is_over(seen + 1'059ms));
  EXPECT_TRUE(other.is_over(seen + 1'060ms));
}

TEST(LeaseTerms, OnlyANewDotIsARenewal) {
  SeenTerm other;
  other.see(Renewal{7, 1'000ms}, 0ms);
  other.see(Renewal{7, 1'000ms}, 900ms);
  EXPECT_TRUE(other.is_over(1'060ms));
  other.see(Renewal{8, 1'000ms}, 1'059ms);
  EXPECT_FALSE(other.is_over(1'060ms));
}

TEST(LeaseTerms, AFreeKeyCanBeTakenAtOnce) {
  SeenTerm other;
  other.see(std::nullopt, 5ms);
  EXPECT_TRUE(other.is_over(5ms));
  other.see(Renewal{7, Renewal::forever}, 6ms);
  EXPECT_FALSE(other.is_over(24h * 365'000)) << "it isn't a lease, so its holder must free it";
}

LeaseWorld::Counts run_many(std::size_t runs, Defect defect) {
  LeaseWorld::Counts all;
  for (std::uint64_t seed = 1; seed <= runs; ++seed) {
    const LeaseWorld::Counts counts = LeaseWorld(seed, defect).run(60s);
    all.two_holders += counts.two_holders;
    all.taken += counts.taken;
    all.renewed += counts.renewed;
    all.held += counts.held;
  }
  return all;
}

// 18 million simulated milliseconds at full scale.
TEST(LeaseWorld, NeverHasTwoHolders_R_ORD_4) {
  const std::size_t runs = scaled(300);
  const LeaseWorld::Counts counts = run_many(runs, Defect::none);
  EXPECT_EQ(counts.two_holders, 0U);
  EXPECT_GT(counts.taken, 5 * runs);
  EXPECT_GT(counts.renewed, 20 * runs);
  EXPECT_GT(counts.held, runs * 20s);
}

// Without these, the test above would show nothing.
TEST(LeaseWorld, HasTwoHoldersIfARuleIsBroken) {
  EXPECT_GT(run_many(20, Defect::compares_holders).two_holders, 0U);
  EXPECT_GT(run_many(20, Defect::counts_from_answer).two_holders, 0U);
  EXPECT_GT(run_many(20, Defect::clocks_sleep).two_holders, 0U);
  EXPECT_GT(run_many(20, Defect::clocks_differ_by_20).two_holders, 0U);
}

TEST(LeaseWorld, HasANewHolderSoonAfterOneDies_R_ORD_4) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    LeaseWorld world(seed, Defect::none);
    world.run(5s, true);
    ASSERT_EQ(world.holders(), 1U) << "seed " << seed;
    world.kill_holder();
    ASSERT_EQ(world.holders(), 0U);
    world.run(LeaseWorld::ttl * 3 / 2, true);
    EXPECT_EQ(world.holders(), 1U) << "seed " << seed;
  }
}

}  // namespace
}  // namespace syncline
