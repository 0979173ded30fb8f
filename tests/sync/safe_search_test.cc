// Searches all states of the model of hubs that die for good. Then it switches off each rule once, and
// expects the shortest sequence of steps that breaks the replicas without it. sync/border/README.md
// explains the rules.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/support/scale.h"
#include "tests/sync/model_checks.h"
#include "tests/sync/safe_model.h"

namespace syncline::safe_model {
namespace {

TEST(SafeModel, NoWorkDependsOnAHubThatIsGone_R_AE_5) {
  expect_no_violation("a hub and a device leave for good", search(Faults::deaths, depth(5, 7, 9)));
}

TEST(SafeModel, ACopiedDeviceUsesNoDotTwice) {
  expect_no_violation("a device is copied", search(Faults::copies, depth(6, 8, 9)));
}

struct Needed {
  Broken rule;
  Faults faults;
  std::vector<std::string> steps;
};

class RuleOfSafeChanges : public testing::TestWithParam<Needed> {};

TEST_P(RuleOfSafeChanges, IsNeeded) {
  EXPECT_EQ(search(GetParam().faults, 9, GetParam().rule).violation, GetParam().steps);
}

INSTANTIATE_TEST_SUITE_P(
    SafeModel, RuleOfSafeChanges,
    testing::Values(
        Needed{Broken::shows_at_once,
               Faults::deaths,
               {"G writes a change", "G pushes change 1 to X", "G is gone for good"}},
        Needed{Broken::ends_passes_at_once,
               Faults::deaths,
               {"G writes a change", "G reads a pass for X", "G ends the pass for X", "G is gone for good"}},
        Needed{Broken::trusts_writers,
               Faults::deaths,
               {"X writes a change", "X pushes change 1 to G", "G pushes change 1 to Y", "G is gone for good",
                "X is gone for good"}},
        Needed{Broken::counts_what_was_sent,
               Faults::deaths,
               {"G writes a change", "G loses frames to H", "G pushes change 1 to X", "G is gone for good"}},
        Needed{Broken::forgets_after_one,
               Faults::deaths,
               {"X writes a change", "X pushes change 1 to G", "G tells its version to X", "X cuts its log",
                "G is gone for good"}},
        Needed{Broken::hides_versions, Faults::copies, {"X writes a change", "Y writes a change"}}),
    [](const auto& param) { return std::string(name(param.param.rule)); });

}  // namespace
}  // namespace syncline::safe_model
