#include "tests/sim/delivery/bad_days.h"

#include <gmock/gmock.h>

#include <cstdlib>

#include "tests/support/sanitizer.h"
#include "tests/support/scale.h"

namespace syncline::sim {
namespace {

// SYNCLINE_SEED repeats one run.
TEST(BadDays, WorkArrivesOrBothSidesNameAReasonWhoseRemedyWorks) {
  if (const char* const chosen = std::getenv("SYNCLINE_SEED")) {
    EXPECT_EQ(BadDays(std::stoull(chosen)).play(), "");
    return;
  }
  const std::uint64_t seeds = test_scale() == Scale::small  ? (is_sanitized ? 20 : 200)
                              : test_scale() == Scale::full ? 2'000
                                                            : 50'000;
  std::set<Obstacle> remedied;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    BadDays days(seed);
    const std::string finding = days.play();
    ASSERT_TRUE(finding.empty()) << "seed " << seed << ": " << finding;
    remedied.insert(days.remedied().begin(), days.remedied().end());
  }
  EXPECT_THAT(remedied, ::testing::IsSupersetOf({Obstacle::read_only, Obstacle::no_access,
                                                 Obstacle::hub_lost_data, Obstacle::hub_cannot_write}));
}

}  // namespace
}  // namespace syncline::sim
