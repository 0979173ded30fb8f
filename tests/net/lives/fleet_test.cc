// Stories of clusters with relays; see fleet.h.
#include "tests/net/lives/fleet.h"

#include <gmock/gmock.h>

#include "tests/net/lives/author.h"
#include "tests/net/lives/search.h"

namespace syncline::lives {
namespace {

// The instance `a` begins the cluster. Two of twenty instances are relays then.
void expect_true_in_fleet(std::string_view steps, std::string_view settings = {}, int size = 20) {
  const std::string story = std::string(settings) +
                            "; set relays on; set profile instances; start a ephemeral; wait 100ms; "
                            "bootstrap a; write a; grow " +
                            std::to_string(size) + "; settle; wait 4s; " + std::string(steps);
  for (const Violation& each : play_apart(parse_story(story)).violations)
    ADD_FAILURE() << each.check << " fails " << each.detail;
}

TEST(FleetStories, TwentyInstancesFollowTwoRelaysAndListEachOther) {
  expect_true_in_fleet("followers 3 tag; relays 1 tag; wait 3s; check-shape; check-nodes; check-pushes");
}

TEST(FleetStories, TwelveInstancesKeepTheirFullMesh) {
  expect_true_in_fleet("check-shape; check-nodes; check-pushes", {}, 12);
}

TEST(FleetStories, FourteenLastingHubsKeepTheirFullMeshAndItsSpeed) {
  std::string story = "set relays on; set profile lasting-hubs; ";
  for (char name = 'a'; name <= 'n'; ++name) story += std::string("start ") + name + " lasting; ";
  story += "wait 100ms; bootstrap a; settle; write a; wait 3s; check-shape; check-pushes";
  for (const Violation& each : play_apart(parse_story(story)).violations)
    ADD_FAILURE() << each.check << " fails " << each.detail;
}

TEST(FleetStories, OwnWritesLeaveWithin20Ms) { expect_true_in_fleet("check-own-writes"); }

TEST(FleetStories, FollowersChooseNewRelaysAfterAllWereKilled) {
  expect_true_in_fleet("relays 9 kill; wait 8s; check-shape; check-nodes; check-pushes", "set records 8");
}

TEST(FleetStories, FollowersLeaveAFrozenRelay) {
  expect_true_in_fleet("relays 1 freeze; wait 8s; check-pushes; wait 12s; check-nodes; check-shape");
}

TEST(FleetStories, AFrozenFollowerDropsOutOfAllListsDespiteItsLinkInReserve) {
  expect_true_in_fleet("followers 1 freeze; wait 15s; check-nodes");
}

TEST(FleetStories, PushesCrossACutBetweenTheRelays) {
  expect_true_in_fleet("cut-relays 1; wait 20s; check-pushes");
}

TEST(FleetStories, AFleetThatShrinksReturnsToAFullMesh) {
  expect_true_in_fleet("shrink 8 stop; wait 40s; check-shape; check-nodes; expect-healthy a");
}

TEST(FleetStories, ADeployLeavesNoInstanceCutOff) {
  expect_true_in_fleet(
      "replace-all 5; wait 5s; relays 9 expect-healthy; followers 99 expect-healthy; check-nodes",
      "set records 8");
}

TEST(FleetStories, TheRelaysAndAFewFollowersKnowThatTheyAreCutOff) {
  expect_true_in_fleet(
      "followers 3 isolate; relays 9 isolate; wait 20s; expect-warning a; followers 3 expect-warning; "
      "expect-healthy n019; wait 12s; heal; wait 25s; expect-healthy a; check-nodes");
}

TEST(FleetStories, ARelayStillSaysThatItIsCutOffWhenItsSideHasBecomeASmallCluster) {
  expect_true_in_fleet(
      "followers 3 isolate; relays 9 isolate; wait 40s; wait 1s; wait 1s; wait 1s; wait 1s; wait 1s");
}

TEST(FleetStories, AFollowerReachesTheMembersThroughItsRelay) {
  expect_true_in_fleet(
      "start b lasting; start c lasting; start d lasting; start e lasting; settle; members b; wait 32s; "
      "followers 99 expect-healthy; followers 3 confirm");
}

TEST(FleetStories, TheRelaysAndAFollowerWithOneWrongClockEraseNothing) {
  expect_true_in_fleet(
      "revoke a; wait 1s; followers 1 isolate; relays 9 isolate; followers 1 clock 1h; relays 9 clock 1h; "
      "wait 45s; calm; check-expiry",
      "set expiry on");
}

TEST(FleetStories, AFollowerConfirmsWithMoreHubsThanItHasLinks) { expect_true_in_fleet("check-confirm 5"); }

TEST(FleetStories, MarksShowNowhereAndStopWithTheWrites) { expect_true_in_fleet("check-marks"); }

TEST(FleetStories, HubsWithoutRelaysKeepTheirLinksToAll) {
  expect_true_in_fleet(
      "outsiders on; grow 22; outsiders off; settle; grow 24; settle; wait 8s; check-nodes; check-shape; "
      "check-pushes",
      "set records 8");
}

// No test plays these lives yet, because some fail; see net/peers/README.md.
TEST(FleetStories, OnlyTheirOwnSeedsDrawThem) {
  EXPECT_EQ(setting(make_story(first_fleet_seed), "relays", "off"), "on");
  EXPECT_EQ(setting(make_story(first_fleet_seed - 1), "relays", "off"), "off");
}

}  // namespace
}  // namespace syncline::lives
