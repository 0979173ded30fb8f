// Searches all states of the pass model in a small scope. Then it switches off each rule once, and expects
// that the search finds the error which the rule prevents.
#include <gtest/gtest.h>

#include <string>

#include "tests/support/scale.h"
#include "tests/sync/model_checks.h"
#include "tests/sync/pass_model.h"

namespace syncline::model {
namespace {

TEST(SyncModel, OneLeafHolds) {
  expect_no_violation("one leaf", search({.leaves = 1, .depth = depth(6, 8, 9), .rows = 6}));
}

TEST(SyncModel, TwoLeavesAndCutPassesHold) {
  expect_no_violation("two leaves, passes cut", search({.leaves = 2, .depth = depth(6, 7, 8), .rows = 5}));
}

TEST(SyncModel, WholePassesAndPushesHold) {
  expect_no_violation(
      "two leaves, whole passes",
      search({.leaves = 2, .depth = depth(6, 8, 9), .rows = 6, .stepwise_passes = false, .log_cuts = false}));
}

TEST(SyncModel, DigestPassesHold) {
  expect_no_violation("two leaves, digest passes", search({.leaves = 2,
                                                           .depth = depth(7, 7, 9),
                                                           .rows = 4,
                                                           .stepwise_passes = false,
                                                           .digest_passes = true}));
}

// One leaf allows a deeper search. That covers changes which the receiver makes while it waits.
TEST(SyncModel, DigestPassesOfOneLeafHold) {
  expect_no_violation("one leaf, digest passes", search({.leaves = 1,
                                                         .depth = depth(7, 8, 11),
                                                         .rows = 4,
                                                         .stepwise_passes = false,
                                                         .log_cuts = false,
                                                         .digest_passes = true}));
}

SearchOutcome search_resumed(unsigned active, unsigned leaves, unsigned steps,
                             Broken broken = Broken::nothing) {
  return search({.leaves = leaves,
                 .depth = steps,
                 .rows = 4,
                 .log_cuts = false,
                 .digest_passes = true,
                 .resumed_digests = true,
                 .active = active,
                 .broken = broken});
}

TEST(SyncModel, DigestsContinueAnyPass) {
  expect_no_violation("resumed by digests, one leaf", search_resumed(2, 1, depth(10, 10, 13)));
  expect_no_violation("resumed by digests, two leaves", search_resumed(2, 2, depth(6, 7, 10)));
  expect_no_violation("resumed by digests, three replicas", search_resumed(3, 1, depth(6, 7, 9)));
}

// ResumedPassSearch has this trace with real engines.
TEST(SyncModel, KeptLeavesNeedTheLastVersion) {
  expect_violation(name(Broken::kept_at_old_version), search_resumed(2, 1, 10, Broken::kept_at_old_version));
}

TEST(SyncModel, LossOfALeafHolds) {
  expect_no_violation("two leaves, one lost", search({.leaves = 2,
                                                      .depth = depth(6, 8, 9),
                                                      .rows = 4,
                                                      .stepwise_passes = false,
                                                      .digest_passes = test_scale() == Scale::deep,
                                                      .losses = true}));
}

class DigestsLeftOut : public testing::TestWithParam<Broken> {};

TEST_P(DigestsLeftOut, IsFound) {
  expect_violation(name(GetParam()), search({.leaves = 2,
                                             .depth = 10,
                                             .rows = 4,
                                             .stepwise_passes = false,
                                             .log_cuts = false,
                                             .digest_passes = true,
                                             .broken = GetParam()}));
}
INSTANTIATE_TEST_SUITE_P(SyncModel, DigestsLeftOut, testing::ValuesIn(all_broken_digests),
                         [](const auto& param) { return std::string(name(param.param)); });

class LossesLeftOut : public testing::TestWithParam<Broken> {};

TEST_P(LossesLeftOut, IsFound) {
  expect_violation(name(GetParam()), search({.leaves = 2,
                                             .depth = 8,
                                             .rows = 4,
                                             .stepwise_passes = false,
                                             .losses = true,
                                             .broken = GetParam()}));
}
INSTANTIATE_TEST_SUITE_P(SyncModel, LossesLeftOut, testing::ValuesIn(all_broken_losses),
                         [](const auto& param) { return std::string(name(param.param)); });

class LeftOut : public testing::TestWithParam<Broken> {};

TEST_P(LeftOut, IsFound) {
  expect_violation(name(GetParam()),
                   search({.leaves = 2, .depth = 8, .rows = 4, .log_cuts = false, .broken = GetParam()}));
}

INSTANTIATE_TEST_SUITE_P(SyncModel, LeftOut, testing::ValuesIn(all_broken),
                         [](const auto& param) { return std::string(name(param.param)); });

}  // namespace
}  // namespace syncline::model
