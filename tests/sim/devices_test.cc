// Simulates hubs and devices under policies that change; see policies.h.
#include <gtest/gtest.h>

#include "tests/sim/sim.h"
#include "tests/support/scale.h"

namespace syncline::sim {
namespace {

// No hub takes a change that no policy allowed, and all changes of devices that aren't revoked arrive.
TEST(SimulatedDevices, DoOnlyWhatAPolicyAllowsAndLoseNothing_R_SEC_3) {
  Marks marks;
  const std::uint64_t seeds = test_scale() == Scale::small ? 20 : scaled(1'000);
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const SimOptions options{.seed = seed, .events = 1'500, .devices = true};
    Sim sim(options);
    ASSERT_TRUE(sim.run()) << replay(options) << "\n" << *sim.violation();
    marks.add(sim.counts().marks);
  }
  for (const Mark mark : {Mark::name_revoked, Mark::greeting_refused, Mark::carrier_demoted, Mark::lie_told,
                          Mark::lie_refused, Mark::seed_made_again})
    EXPECT_GT(marks[mark], 0U) << name(mark) << " was never reached";
}

}  // namespace
}  // namespace syncline::sim
