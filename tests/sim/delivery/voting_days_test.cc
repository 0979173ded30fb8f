#include "tests/sim/delivery/voting_days.h"

#include <gtest/gtest.h>

#include "tests/support/scale.h"

namespace syncline::sim {
namespace {

TEST(VotingDays, HubsOfOneOrderConvergeAndARivalOrderStaysApart) {
  const std::uint64_t seeds = test_scale() == Scale::small ? 6 : scaled(100);
  for (std::uint64_t seed = 1; seed <= seeds; ++seed)
    EXPECT_EQ(VotingDays(seed).play(), "") << "seed " << seed;
}

}  // namespace
}  // namespace syncline::sim
