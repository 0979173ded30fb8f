// Searches all states of the stability model in a small scope. Then it switches off each rule once, and
// expects that the search finds the error which the rule prevents.
#include <gtest/gtest.h>

#include <string>

#include "tests/support/scale.h"
#include "tests/sync/model_checks.h"
#include "tests/sync/stability_model.h"

namespace syncline::stability_model {
namespace {

TEST(StabilityModel, WhatAllShareHoldsThroughJoinsLeavesAndLoss) {
  expect_no_violation(
      "one row shared",
      search({.start = Start::shared, .depth = depth(6, 7, 8), .calls = 2, .misfortunes = 2}));
}

TEST(StabilityModel, WhatIsApartHoldsThroughJoinsLeavesAndLoss) {
  expect_no_violation("rows apart", search({.start = Start::apart, .depth = depth(6, 7, 8)}));
}

class RuleLeftOut : public testing::TestWithParam<Broken> {};

TEST_P(RuleLeftOut, IsFound) {
  SearchOutcome outcome;
  for (const Start start : {Start::shared, Start::apart})
    if (outcome.violation.empty()) outcome = search({.start = start, .depth = 8, .broken = GetParam()});
  expect_violation(name(GetParam()), outcome);
}

INSTANTIATE_TEST_SUITE_P(StabilityModel, RuleLeftOut, testing::ValuesIn(all_broken),
                         [](const auto& param) { return std::string(name(param.param)); });

}  // namespace
}  // namespace syncline::stability_model
