// Searches all states of the model of confirm() and catch_up() in a small scope. Then it switches off each
// rule once, and expects that the search finds the error which the rule prevents.
#include <gtest/gtest.h>

#include <string>

#include "tests/support/scale.h"
#include "tests/sync/model_checks.h"
#include "tests/sync/waits_model.h"

namespace syncline::waits_model {
namespace {

TEST(WaitsModel, AReadAfterCatchingUpSeesWhatAMajorityConfirmed) {
  expect_no_violation("one write, one read", search(depth(10, 12, 15)));
}

class RuleOfWaits : public testing::TestWithParam<Broken> {};

TEST_P(RuleOfWaits, IsNeeded) { expect_violation(name(GetParam()), search(10, GetParam())); }

INSTANTIATE_TEST_SUITE_P(WaitsModel, RuleOfWaits, testing::ValuesIn(all_broken),
                         [](const auto& param) { return std::string(name(param.param)); });

}  // namespace
}  // namespace syncline::waits_model
