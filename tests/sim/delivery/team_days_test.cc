#include "tests/sim/delivery/team_days.h"

#include <gmock/gmock.h>

#include <cstdlib>

#include "tests/support/scale.h"

namespace syncline::sim {
namespace {

// SYNCLINE_SEED repeats one run.
TEST(TeamDays, WorkAndPhotosArriveOrStayWithTheirWriter) {
  if (const char* const chosen = std::getenv("SYNCLINE_SEED")) {
    EXPECT_EQ(TeamDays(std::stoull(chosen)).play(), "");
    return;
  }
  const std::uint64_t seeds = test_scale() == Scale::small ? 100 : scaled(1'000);
  std::set<TeamDays::Outcome> outcomes;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    TeamDays days(seed);
    const std::string finding = days.play();
    EXPECT_TRUE(finding.empty()) << "seed " << seed << ": " << finding;
    outcomes.insert(days.outcomes().begin(), days.outcomes().end());
  }
  using enum TeamDays::Outcome;
  EXPECT_THAT(outcomes, ::testing::ElementsAre(photo_arrived, photo_set_aside, write_denied, work_forbidden,
                                               copy_evicted));
}

}  // namespace
}  // namespace syncline::sim
