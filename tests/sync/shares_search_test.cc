// Searches the model of members that begin and cease to hold a keyspace. Then it switches off each rule once,
// and expects that the search finds the error which the rule prevents.
#include <gtest/gtest.h>

#include <vector>

#include "tests/support/scale.h"
#include "tests/sync/model_checks.h"
#include "tests/sync/shares_model.h"

namespace syncline::shares_model {
namespace {

using enum Verb;

// C has the keyspace outside its prefixes, and all know it. A and B write concurrently, and all get A's row.
std::vector<Step> before_a_hand_over() {
  return {{c, begins}, {c, narrows}, {a, learns, c}, {b, learns, c},
          {a, writes}, {b, writes},  {b, pulls, a},  {c, pulls, a}};
}

// A device keeps a cut from before C had the keyspace. Then A's row becomes stable, and C hands over.
std::vector<Step> with_an_old_cut() {
  std::vector<Step> steps{{b, writes}, {a, pulls, b}, {b, acknowledges}, {b, tells_device}};
  const std::vector<Step> middle = before_a_hand_over();
  steps.insert(steps.end(), middle.begin(), middle.end());
  steps.insert(steps.end(),
               {{b, acknowledges}, {c, hears, b}, {c, acknowledges}, {a, hears, c}, {a, acknowledges}});
  return steps;
}

TEST(SharesModel, NoRowIsLostOrCollectedEarlyWhileMembersBeginAndCease) {
  expect_no_violation("from the start", search({.depth = depth(7, 8, 11), .moves = 4}));
  expect_no_violation("before a hand-over",
                      search({.start = before_a_hand_over(), .depth = depth(11, 12, 20)}));
  expect_no_violation("with an old cut",
                      search({.start = with_an_old_cut(), .depth = depth(6, 9, 20), .rows = 3}));
}

TEST(SharesModel, StabilityNeedsEachRule) {
  expect_violation("a new start for newcomers", search({.depth = 7, .broken = Broken::ignores_newcomers}));
  expect_violation("counting leftovers", search({.depth = 4, .broken = Broken::counts_only_prefixes}));
  expect_violation("new incarnations", search({.start = {{a, writes}, {a, acknowledges}, {b, hears, a}},
                                               .depth = 6,
                                               .broken = Broken::keeps_incarnation}));
}

TEST(SharesModel, CollectingNeedsEachRule) {
  expect_violation(
      "keeping what was heard",
      search({.start = before_a_hand_over(), .depth = 11, .broken = Broken::parts_stable_and_heard}));
  expect_violation(
      "a hash of all members",
      search({.start = with_an_old_cut(), .depth = 6, .rows = 3, .broken = Broken::names_only_holders}));
}

TEST(SharesModel, HandingOverNeedsEachRule) {
  expect_violation("waiting for the heir", search({.depth = 3, .broken = Broken::drops_at_once}));
  expect_violation("an heir that stays", search({.depth = 7, .moves = 4, .broken = Broken::trusts_leavers}));
}

}  // namespace
}  // namespace syncline::shares_model
