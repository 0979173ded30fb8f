// Stories of clusters with relays; see fleet.h.
#include "tests/net/lives/fleet.h"

#include <gmock/gmock.h>

#include "tests/net/lives/author.h"
#include "tests/net/lives/search.h"

namespace syncline::lives {
namespace {

void expect_no_violation(const std::string& story) {
  for (const Violation& each : play_apart(parse_story(story)).violations)
    ADD_FAILURE() << each.check << " fails " << each.detail;
}

// The instance `a` begins the cluster. Two of twenty instances are relays then.
void expect_true_in_fleet(std::string_view steps, std::string_view settings = {}, int size = 20) {
  const std::string story = std::string(settings) +
                            "; set profile instances; start a ephemeral; wait 100ms; "
                            "bootstrap a; write a; grow " +
                            std::to_string(size) + "; settle; wait 4s; " + std::string(steps);
  expect_no_violation(story);
}

TEST(FleetStories, TwentyInstancesFollowTwoRelaysAndListEachOther) {
  expect_true_in_fleet("followers 3 tag; relays 1 tag; wait 3s; check-shape; check-nodes; check-pushes");
}

TEST(FleetStories, ARelayStaysListedAfterItsFormerRelayHasBecomeItsFollower) {
  expect_no_violation(
      "set seed 900001101; set expiry on; set profile lasting-hubs; set delay 10ms; start a lasting; "
      "start b lasting; wait 100ms; bootstrap a; grow 15; settle; wait 4s; revoke a; log-in a; "
      "followers 1 write; followers 2 tag; wait 2s; check-nodes");
}

TEST(FleetStories, TwelveInstancesKeepTheirFullMesh) {
  expect_true_in_fleet("check-shape; check-nodes; check-pushes", {}, 12);
}

TEST(FleetStories, FourteenLastingHubsKeepTheirFullMeshAndItsSpeed) {
  std::string story = "set profile lasting-hubs; ";
  for (char name = 'a'; name <= 'n'; ++name) story += std::string("start ") + name + " lasting; ";
  story += "wait 100ms; bootstrap a; settle; write a; wait 3s; check-shape; check-pushes";
  expect_no_violation(story);
}

TEST(FleetStories, OwnWritesLeaveWithin20Ms) { expect_true_in_fleet("check-own-writes"); }

TEST(FleetStories, FollowersChooseNewRelaysAfterAllWereKilled) {
  expect_true_in_fleet("relays 9 kill; wait 8s; check-shape; check-nodes; check-pushes", "set records 8");
}

TEST(FleetStories, ANewInstanceLoadsFromAllItsRecordsWhileTheRelaysAreLost) {
  expect_no_violation(
      "set seed 900002053; set expiry on; set profile instances; set delay 80ms; set records 8; "
      "start a ephemeral; wait 100ms; bootstrap a; grow 10; settle; wait 11s; grow 19; settle; wait 4s; "
      "revoke a; log-in a; followers 1 write; followers 2 tag; wait 2s; followers 2 isolate; followers 1 "
      "write; "
      "wait 32s; heal; followers 1 write; wait 1s; relays 99 lose; wait 3s; grow 19; followers 2 write; wait "
      "13s");
}

TEST(FleetStories, ANewInstanceAwaitsTheWritesThatALostRelayHoldsUp) {
  expect_true_in_fleet("relays 1 lose; wait 1s; followers 99 write; wait 1s; grow 20; settle",
                       "set records 8");
}

TEST(FleetStories, ANewInstanceAwaitsTheNewRelaysAfterAllWereLost) {
  expect_true_in_fleet("relays 9 lose; wait 1s; followers 99 write; wait 1s; grow 20; settle",
                       "set records 8");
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

TEST(FleetStories, AFollowerWarnsIfOnlyItsDeadLinkInReserveLeadsToAMember) {
  expect_no_violation(
      "set profile lasting-hubs; set delay 80ms; start a lasting; start b lasting; wait 100ms; bootstrap a; "
      "write a; grow 16; settle; wait 4s; members a; wait 12s; cut-relays 1; cut-followers 8; wait 31s");
}

TEST(FleetStories, AFollowerReachesAMemberThroughARelayThatIsItsBridge) {
  expect_no_violation(
      "set seed 900001127; set expiry on; set profile lasting-hubs; set delay 80ms; set records 8; "
      "start a lasting; wait 100ms; bootstrap a; grow 10; settle; wait 11s; grow 20; settle; wait 4s; "
      "members a; voters a; revoke a; log-in a; followers 1 write; followers 2 tag; wait 2s; cut-relays 1; "
      "cut-followers 8; wait 32s");
}

TEST(FleetStories, AFollowerDialsTheMembersIfNoRelayReachesAll) {
  expect_no_violation(
      "set profile lasting-hubs; set delay 10ms; start a lasting; start b lasting; wait 100ms; bootstrap a; "
      "write a; grow 15; settle; wait 4s; members a; wait 2s; relays 1 isolate; wait 25s; heal; wait 1s; "
      "cut-relays 99; wait 32s");
}

TEST(FleetStories, ALastingHubThatANewInstanceKnowsOnlyFromAListStaysMissed) {
  expect_no_violation(
      "set seed 900601031; set expiry on; set profile lasting-hubs; set delay 1ms; set records 8; start a "
      "lasting; start b lasting; start c lasting; wait 100ms; bootstrap a; grow 14; settle; wait 4s; members "
      "a; revoke a; log-in a; followers 1 write; followers 2 tag; wait 2s; replace-all 4; followers 2 write; "
      "wait 1s; relays 99 lose; wait 13s; grow 14; followers 2 write; wait 3s; followers 1 kill; wait 3s; "
      "grow 14; followers 2 write; wait 3s; calm; wait 50s");
}

TEST(FleetStories, WhatAHubHasSaidOnALinkInReserveReachesNobody) {
  expect_no_violation(
      "set seed 900703317; set expiry on; set profile lasting-hubs; set delay 1ms; set records 8; start a "
      "lasting; wait 100ms; bootstrap a; grow 16; settle; wait 4s; voters a; revoke a; log-in a; followers 1 "
      "write; followers 2 tag; wait 2s; relays 99 stop; wait 3s; grow 16; followers 1 write; wait 3s; "
      "followers 2 isolate; relays 3 isolate; followers 2 clock 1h; relays 3 clock 1h; wait 45s");
}

TEST(FleetStories, ADeviceAndItsReserveHubWaitForTheRounds) {
  expect_true_in_fleet(
      "start x device; start y device; start z device; settle; wait 5s; check-pushes; check-pushes; "
      "check-pushes; check-pushes",
      "set delay 80ms; set writes steady");
}

TEST(FleetStories, TheRelaysAndAFollowerWithOneWrongClockEraseNothing) {
  expect_true_in_fleet(
      "revoke a; wait 1s; followers 1 isolate; relays 9 isolate; followers 1 clock 1h; relays 9 clock 1h; "
      "wait 45s; calm; check-expiry",
      "set expiry on");
}

TEST(FleetStories, AFollowerConfirmsWithMoreHubsThanItHasLinks) { expect_true_in_fleet("check-confirm 5"); }

TEST(FleetStories, AHubConfirmsWithMoreHubsThanAnyRelayHasLinks) {
  expect_true_in_fleet("wait 11s; grow 16; settle; wait 4s; check-confirm-by-all; wait 35s; check-shape", {},
                       10);
}

TEST(FleetStories, AFollowerHandsOverWhileItsRelaysAreFrozen) {
  expect_true_in_fleet("relays 9 freeze; check-hand-over");
}

TEST(FleetStories, MarksShowNowhereAndStopWithTheWrites) { expect_true_in_fleet("check-marks"); }

TEST(FleetStories, AWriteRuleRefusesNoCountThatFollowsAMark) {
  expect_true_in_fleet("start y device; start z device; settle; check-marks",
                       "set links certificates; guard-marks", 14);
}

TEST(FleetStories, AFollowerGivesItsRightsToAnyOtherHub) { expect_true_in_fleet("check-rights"); }

TEST(FleetStories, PresenceReachesAllHubsAndEnds) { expect_true_in_fleet("check-presence"); }

TEST(FleetStories, TheFileOfAFollowerReachesAllHubs) { expect_true_in_fleet("check-files"); }

TEST(FleetStories, FollowersAgreeThroughTheirRelays) {
  expect_true_in_fleet(
      "start b lasting; start c lasting; start d lasting; start e lasting; start f lasting; settle; voters "
      "b; "
      "wait 15s; check-agreement");
}

TEST(FleetStories, NoWaitLastsUntilARareTick) { expect_true_in_fleet("check-waits"); }

TEST(FleetStories, HubsWithoutRelaysKeepTheirLinksToAll) {
  expect_true_in_fleet(
      "outsiders on; grow 22; outsiders off; settle; grow 24; settle; wait 8s; check-nodes; check-shape; "
      "check-pushes",
      "set records 8");
}

TEST(FleetStories, DrawnLivesPass) { EXPECT_EQ(search({.first_seed = first_fleet_seed, .lives = 4}), ""); }

}  // namespace
}  // namespace syncline::lives
