// Short stories, each of which fails if one rule of beginning or ending is left out. Most are shrunk failures
// of the search. `lives_test play` shows what happens in one.
#include <fmt/core.h>
#include <gmock/gmock.h>

#include "tests/net/lives/search.h"

namespace syncline::lives {
namespace {

void expect_to_pass(std::string_view story) {
  for (const Violation& each : play_apart(parse_story(story)).violations)
    ADD_FAILURE() << each.check << " fails " << each.detail;
}

// ---- what the defaults promise ----

TEST(Stories, ThePlainWaitCoversUnsentWork) {
  for (const char* const work : {"order", "tenant", "file"})
    expect_to_pass(
        fmt::format("set options defaults; set links certificates; start a lasting; start b device; settle; "
                    "throttle b 2000; deliver b {0}; start c lasting; settle; throttle a 2000; deliver a {0}",
                    work));
}

TEST(Stories, AHubInMemoryTellsThatItsHeirLacksAKeyspace) {
  for (const char* const stop : {"stop", "shut-down"})
    expect_to_pass(fmt::format(
        "set options defaults; start a memory; settle; serve-tenant a; start b memory; await b; sync b; {} a",
        stop));
}

TEST(Stories, ALastingHubThatHasLostItsDiskWaitsForTheOperator) {
  for (const char* const join : {"name", "addresses", "pods"})
    expect_to_pass(fmt::format(
        "set options defaults; set join {}; start a lasting; settle; write a; wipe a; start a lasting; "
        "wait 80s; expect-unready a; back-up a; bootstrap a; expect-ready a; restart a; expect-ready a",
        join));
}

TEST(Stories, HubsInMemoryWaitForEachAddressThatTheyJoin) {
  expect_to_pass(
      "set options defaults; set join addresses; start a memory; write a; freeze a; start b memory; "
      "start c memory; wait 80s; expect-unready b; expect-unready c; thaw a; settle; expect-loaded b");
}

// ---- how a replica begins ----

TEST(Stories, ARefusedHubBeginsNoCluster) {
  expect_to_pass(
      "set links secret; set bootstrap 5s; start a lasting; settle; write a; replace-secret; "
      "start b lasting; wait 32s; calm");
}

TEST(Stories, WithNeverTheFirstPodWaitsForTheOthers) {
  expect_to_pass(
      "set join pods; set bootstrap never; start a lasting; start b lasting; start c lasting; "
      "bootstrap a; settle; write b; wait 1s; stop a b c; wipe a; start a lasting; wait 80s; calm");
}

TEST(Stories, ANewHubWaitsForItsDevices) {
  expect_to_pass(
      "set bootstrap 30s; start a ephemeral; start b device; bootstrap a; settle; write b; stop a; "
      "wait 20s; start c ephemeral; await c; calm");
}

TEST(Stories, ANewHubOutwaitsAResetOfItsDevicesLink) {
  expect_to_pass(
      "set bootstrap 30s; start a lasting; start b device; settle; write a; fill a; stop a; throttle d 2000; "
      "start d lasting; wait 32s; reset d; wait 1s; expect-unready d");
}

TEST(Stories, AHubThatClosesBeginsNoCluster) {
  expect_to_pass(
      "set links certificates; set join balancer; set bootstrap 30s; start a lasting; start b device; "
      "bootstrap a; write a; sync a; lose a; start c lasting; await c; move c");
}

TEST(Stories, APartialAnswerIsNotTheLastWord) {
  expect_to_pass(
      "set bootstrap 30s; start a ephemeral; bootstrap a; settle; write a; dns b partial; "
      "start b ephemeral; await b; calm");
  // The two new hubs first find only each other, and the old one doesn't dial them.
  expect_to_pass(
      "set bootstrap 30s; start c ephemeral; bootstrap c; settle; write c; dns c stale; dns a partial; "
      "dns b partial; start a ephemeral; start b ephemeral; await a; calm");
}

TEST(Stories, ANameWhoseOnlyRecordChangesIsDialledBesideItsOldLink) {
  expect_to_pass(
      "option a hold tenant/; start a lasting; dns b partial; start b lasting; wait 13s; expect-ready b");
}

TEST(Stories, ANewHubWaitsForTheKeyspaceOfItsVersion) {
  for (const char* const hold : {"tenant/", "nothing", "all"})
    expect_to_pass(fmt::format(
        "option a hold {0}; option b hold {0}; option c hold {0}; start a lasting; await a; upgrade; "
        "start b ephemeral; await b; flag b; wait 2s; distance b 30ms; start c ephemeral; await c",
        hold));
}

TEST(Stories, AnOrderThatIsNotComparedYetIsNoStall) {
  expect_to_pass(
      "set delay 80ms; start a lasting; voters a; restart a; upgrade; start b lasting; await b; flag b; "
      "serve-tenant b; distance b 30ms; start c lasting; await c");
}

TEST(Stories, ANewGroupOutwaitsAResetOfItsFirstSync) {
  expect_to_pass(
      "option a hold app; option b hold tenant/; start a lasting; settle; attach a; fill a; throttle b 2000; "
      "start b ephemeral; wait 1s; reset b");
}

TEST(Stories, ANewGroupBeginsWithTheKeyspacesThatBothHaveOpened) {
  expect_to_pass(
      "option a hold app; option b hold tenant/; start a lasting; settle; write a; fill a; throttle b 20000; "
      "start b ephemeral; await b");
}

TEST(Stories, AHubThatIsBehindMakesNoOtherReady) {
  expect_to_pass(
      "start a lasting; start b lasting; settle; cut a b; write b; distance b 30ms; start c lasting; await "
      "c");
  expect_to_pass(
      "start a lasting; start b lasting; settle; wait 2s; fill b; throttle a 2000; fill b; write b; "
      "distance b 30ms; start c device; await c");
}

TEST(Stories, AHubWhoseChangesStallHoldsNoOtherUpForEver) {
  expect_to_pass(
      "start a lasting; start b lasting; settle; write a; wait 1s; cut a b; write b; lose-write b; "
      "start c ephemeral; wait 110s; expect-ready c");
}

TEST(Stories, AResetDuringALongFirstSyncBeginsNoCluster) {
  expect_to_pass(
      "set bootstrap 30s; start a ephemeral; bootstrap a; write a; fill a; throttle b 2000; "
      "start b ephemeral; wait 32s; reset b; await b; calm");
}

TEST(Stories, APurgeDuringAFirstSyncBeginsNoCluster) {
  expect_to_pass(
      "start a lasting; start b lasting; settle; write a; wait 1s; fill b; throttle c 2000; start c lasting; "
      "wait 1s; lose-write c");
}

TEST(Stories, AHubThatHasSeenDataLooksAgain) {
  expect_to_pass(
      "set bootstrap 30s; start a ephemeral; bootstrap a; fill a; isolate b; "
      "start b ephemeral; wait 28s; heal; throttle b 2000; wait 13s; lose a; wait 32s; expect-unready b; "
      "wait 20s; expect-ready b");
}

TEST(Stories, AnOutageOfNamesBeginsNoCluster) {
  for (const std::string answers : {"failing", "masked"}) {
    expect_to_pass("set bootstrap 30s; start a ephemeral; bootstrap a; write a; outage b " + answers +
                   "; start b ephemeral; wait 120s; outage b over; await b; calm");
    expect_to_pass(
        "set join pods; start a ephemeral; start b ephemeral; start c ephemeral; settle; write b; "
        "isolate a; wipe a; wait 32s; heal; outage a " +
        answers + "; start a ephemeral; wait 6s");
  }
}

TEST(Stories, AFailedLookupStartsTheTimeToLookAgain) {
  expect_to_pass(
      "set bootstrap 30s; start a ephemeral; wait 20s; outage a masked; wait 3s; outage a over; wait 20s; "
      "expect-unready a; wait 13s; expect-ready a");
}

TEST(Stories, AHubStillBeginsIfItsNameDoesNotExist) {
  expect_to_pass("set bootstrap 30s; option a join wrong; start a ephemeral; wait 32s; expect-ready a");
}

TEST(Stories, ANewHubWaitsForQuietDevicesWithTheProfile) {
  expect_to_pass(
      "set profile instances; option b idle_interval 50s; start a ephemeral; start b ephemeral-device; "
      "bootstrap a; settle; write a; wait 6s; lose a; start c ephemeral; await c; calm");
}

TEST(Stories, ADeviceDialsItsNameWhateverItsLastHubThereHeld) {
  expect_to_pass(
      "option a hold tenant/; set bootstrap 30s; start b lasting; start c device; settle; lose b; write c; "
      "start d lasting; await d; lose d; start a lasting; await a; start e ephemeral; await e; lose a; "
      "lose e; start f lasting; await f");
}

TEST(Stories, ABalancerMayLeadElsewhereNextTime) {
  for (int seed = 1; seed <= 6; ++seed)
    expect_to_pass("set seed " + std::to_string(seed) +
                   "; set join balancer; set bootstrap 30s; start a lasting; bootstrap a; write a; "
                   "start b ephemeral; start c ephemeral; await b; await c; calm");
}

TEST(Stories, TwoClustersBehindABalancerBecomeOne) {
  expect_to_pass(
      "set join balancer; set bootstrap 30s; start a lasting; await a; write a; isolate b; start b lasting; "
      "await b; write b; calm");
}

TEST(Stories, AHubWithAMistypedClusterBeginsNone) {
  expect_to_pass(
      "set bootstrap 30s; start a ephemeral; bootstrap a; write a; option b cluster wrong; "
      "option c cluster wrong; start b lasting; start c ephemeral; wait 80s; expect-unready b; calm");
}

TEST(Stories, ALastingHubNeedsNoOperatorBesideHubsWithoutPrefixes) {
  expect_to_pass(
      "option a hold nothing; option b bootstrap_after never; start a ephemeral; await a; write a; "
      "start b lasting; wait 6s; expect-ready b; stop a; calm");
}

TEST(Stories, ABeginningIsVisible) {
  expect_to_pass("start a lasting; settle; write a; stop a; start b lasting; wait 1s; calm");
}

TEST(Stories, ADeployHidesNoPartition) {
  expect_to_pass(
      "start a ephemeral; start b ephemeral; start c ephemeral; settle; isolate c; wait 13s; isolate d; "
      "start d ephemeral; await d; leave c; wait 32s; calm");
}

TEST(Stories, ANewHubMissesALastingOne) {
  expect_to_pass("start a lasting; start b lasting; wait 100ms; stop b; start c ephemeral; wait 32s; calm");
}

TEST(Stories, ANewHubMissesALastingOneThatWasLinkedOnlyForAMoment) {
  expect_to_pass(
      "start a lasting; start b lasting; await b; stop a; start c lasting; await c; leave b; wait 32s; calm");
}

TEST(Stories, AllHubsMissALastingOneThatOnlyOneHasMetBeforeItsRestart) {
  for (const std::string end : {"stop", "kill"}) {
    expect_to_pass(
        "set seed 1011287; set options defaults; start a lasting; start b lasting; start c lasting; settle; "
        "isolate c; isolate d; start d memory; await d; " +
        end + " c; stop d; calm");
  }
}

TEST(Stories, AHubThatBeginsItsClusterJustNowOwesNoData) {
  expect_to_pass(
      "set join addresses; set profile instances; start a ephemeral; start b device; settle; wait 1s; "
      "wait 3s; sync b; wait 1s; deliver b tenant; wait 32s; wait 6s");
}

TEST(Stories, DoubtEndsAmongFixedAddresses) {
  expect_to_pass(
      "set join pods; start a ephemeral; start b ephemeral; wait 100ms; lose a; wait 32s; "
      "start c ephemeral; calm");
}

TEST(Stories, DoubtEndsWhenANewStoreTakesTheAddress) {
  expect_to_pass("start a ephemeral; start b lasting; settle; wipe b; start b lasting; calm");
}

TEST(Stories, ForgettingReachesAFrozenHubThatJoinsTheAddress) {
  expect_to_pass(
      "set join addresses; start a lasting; start b lasting; start c lasting; settle; write a; freeze c; "
      "leave a; forget a; thaw c; wait 13s; expect-healthy c; calm");
}

TEST(Stories, AHubAtAForgottenAddressIsMissedAgain) {
  expect_to_pass(
      "set join addresses; start a lasting; start b lasting; start c lasting; settle; write a; freeze c; "
      "stop a; forget a; thaw c; wait 13s; start a lasting; wait 32s; stop a; wait 13s; "
      "expect-warning c; calm");
}

TEST(Stories, AnEmptyHubMayBeginAgainAfterARestart) {
  expect_to_pass("start a lasting; await a; stop a; start a lasting; start b lasting; await b; calm");
}

TEST(Stories, ANewHubMakesNoBackup) {
  expect_to_pass("start a lasting; settle; write a; start b lasting; back-up b; calm");
  expect_to_pass(
      "set expiry on; set profile lasting-hubs; start a lasting; start b lasting; settle; back-up b");
}

TEST(Stories, HalfOfTheClocksEraseNothing) {
  expect_to_pass(
      "set expiry on; start a ephemeral; start b lasting; start c lasting; start d ephemeral; settle; "
      "revoke a; log-in a; clock b 1h; isolate b; clock a 1h; isolate a; wait 32s; calm");
  expect_to_pass(
      "set expiry on; start a ephemeral; start b lasting; start c lasting; start d ephemeral; settle; "
      "log-in a; wait 2s; clock b 1h; clock a 1h; cut a c; cut a d; cut b c; cut b d; wait 62s; calm");
}

TEST(Stories, AFormerMajorityOfClocksErasesNothing) {
  expect_to_pass(
      "set expiry on; start a lasting; start b lasting; start c lasting; settle; revoke a; wait 1s; "
      "clock b 1h; clock c 1h; isolate b c; wait 32s; clock c 0s; heal; wait 32s; revoke a; wait 13s; calm");
}

TEST(Stories, ADeadFamilyKeepsNoHubWaiting) {
  expect_to_pass("set families dead-ipv6; start a lasting; start b lasting; calm");
}

TEST(Stories, ADeviceThatStartsOverWhileItLoadsIsNotReady) {
  expect_to_pass(
      "start a lasting; lose-write a; write a; start b ephemeral-device; wait 32s; start-over b; "
      "wait 1s; calm");
}

// ---- how a copy goes ----

TEST(Stories, ALastingHubDoesNotLeaveToAnEphemeralOne) {
  expect_to_pass("start a ephemeral; start b lasting; settle; write a; wait 1s; leave b; calm");
}

TEST(Stories, ALastingHubHandsNothingOverToAnEphemeralOne) {
  expect_to_pass("start a ephemeral; start b lasting; settle; write a; wait 1s; hand-over b; calm");
}

TEST(Stories, TwoHubsThatStopDoNotRelyOnEachOther) {
  expect_to_pass("set writes steady; start a ephemeral; start b ephemeral; wait 1s; leave b a; calm");
}

TEST(Stories, AnHeirNeedsItsDatabase) {
  expect_to_pass(
      "start a lasting; start b lasting; settle; write a; wait 1s; lose-database b; leave a; calm");
}

TEST(Stories, AnHeirReadsItsCopyAgain) {
  expect_to_pass("start a lasting; start b lasting; settle; write a; wait 1s; lose-write b; leave a; calm");
}

TEST(Stories, AnEarlierAcknowledgementIsNoProof) {
  expect_to_pass(
      "start a ephemeral; start b ephemeral-device; settle; write a; wait 1s; lose a; stop b; calm");
}

TEST(Stories, AnHeirIsReady) {
  expect_to_pass(
      "set bootstrap never; start a ephemeral; start b ephemeral-device; write b; wait 1s; stop b; calm");
  expect_to_pass(
      "set bootstrap never; start a ephemeral; bootstrap a; start b ephemeral-device; settle; write b; "
      "lose a; start a ephemeral; wait 20s; stop b; calm");
}

TEST(Stories, AnHeirHasEqualDigests) {
  expect_to_pass(
      "set links certificates; start a lasting; start b ephemeral-device; settle; lose-write a; "
      "overwrite a; wait 3s; leave b; calm");
}

TEST(Stories, AnHeirHasTheAttachedFiles) {
  expect_to_pass(
      "start a ephemeral; start b lasting; settle; attach a; wait 3s; lose-files b; leave a; calm");
}

TEST(Stories, AnEarlierCheckOfAFileIsNoProofForADevice) {
  expect_to_pass(
      "set bootstrap never; start a lasting; start b device; attach b; start c ephemeral; await c; "
      "stop c; lose-files a; discard b");
  expect_to_pass(
      "start a ephemeral; start b ephemeral; start c memory-device; attach c; wait 1s; leave b; "
      "lose-files a; leave c");
  expect_to_pass(
      "set links certificates; start a ephemeral; start b ephemeral; start c memory-device; attach c; "
      "wait 1s; leave b; lose-files a; leave c");
}

TEST(Stories, FailedWritesBesideADamagedValueHideNoStalePage) {
  expect_to_pass(
      "set writes steady; start a lasting; start b lasting; lose-write b; stop a; wait 6s; damage-value b; "
      "wait 3s; calm");
}

TEST(Stories, NoHubMissesAStoreWhoseSuccessorHasLeft) {
  expect_to_pass(
      "start a lasting; start b lasting; settle; back-up a; restore b; wait 1s; leave b; wait 32s");
}

TEST(Stories, ADeviceKeepsTheLastCopyOfOtherWriters) {
  expect_to_pass(
      "start a ephemeral; settle; write a; start b ephemeral-device; wait 1s; stop a; stop b; calm");
}

TEST(Stories, ADeviceDoesNotLeaveWithWorkSetAside) {
  expect_to_pass("start a lasting; start b ephemeral-device; settle; write b; start-over b; leave b; calm");
}

TEST(Stories, ADeviceKeepsTheOnlyGoodCopy) {
  expect_to_pass(
      "set links certificates; start a lasting; start b device; settle; lose-write a; overwrite a; "
      "wait 3s; start-over b; calm");
}

TEST(Stories, AnAdoptionSavesWhatADamagedHubHasLost) {
  expect_to_pass("set links certificates; start a lasting; start b device; lose-write a; lose-write a; calm");
}

TEST(Stories, GivingUpDamageErasesNothingOnAnotherHub) {
  expect_to_pass(
      "set writes steady; start a lasting; start b lasting; isolate b; wait 32s; damage-value b; calm");
}

TEST(Stories, AKeyThatADamagedHubHasSkippedStaysLostAfterARestart) {
  expect_to_pass(
      "start a lasting; start b lasting; start c ephemeral-device; settle; write c; start d device; "
      "leave c b; damage-value a; write d; wait 1s; leave a; calm");
}

TEST(Stories, GivingUpDamageKeepsWhatAnAdoptionHasBrought) {
  expect_to_pass(
      "set links certificates; start a lasting; start b ephemeral-device; bootstrap a; write a; "
      "damage-value a; write b; calm");
}

// ---- sync and health ----

TEST(Stories, AStrictWaitFailsForDeniedWork) {
  expect_to_pass(
      "set links certificates; start a lasting; start b ephemeral-device; settle; order b; "
      "sync-strictly b; calm");
}

TEST(Stories, MembersWithoutAMajorityAreNotHealthy) {
  expect_to_pass(
      "start a lasting; start b lasting; settle; members a; wait 3s; stop b; forget b; wait 32s; calm");
}

TEST(Stories, AHubThatReachesAMajorityOnlyThroughAnotherIsNotHealthy) {
  expect_to_pass(
      "start a ephemeral; start b lasting; start c lasting; settle; members b; cut c a; wait 32s; calm");
}

TEST(Stories, AMemberThatLeavesTakesNoMajorityAlong) {
  expect_to_pass("start a lasting; start b lasting; members a; wait 1s; leave b; wait 32s; calm");
}

TEST(Stories, AHubThatNoPeerCanLoadFromIsNotHealthy) {
  expect_to_pass("start a lasting; lose-write a; start b device; wait 2s; expect-warning a; calm");
}

TEST(Stories, AHubThatLacksTheChangesOfADamagedMemberWarnsInTime) {
  expect_to_pass(
      "start a lasting; start b lasting; settle; members a; write a; wait 1s; isolate b; lose-write b; "
      "wait 12s; heal; wait 32s; wait 80s; calm");
}

TEST(Stories, AnIdleHubInMemoryFollowsARecovery) {
  expect_to_pass(
      "start a lasting; start b ephemeral; settle; voters a; move a; wait 3s; recover a; wait 13s; "
      "expect-healthy b; calm");
}

TEST(Stories, AHubInMemoryCanEndItsWarningAboutADeviceThatIsGone) {
  expect_to_pass(
      "set links certificates; start a lasting; start b ephemeral-device; settle; write a; wait 1s; lose a; "
      "start c ephemeral; leave b; calm");
}

TEST(Stories, GivingUpAValueBesideAStalePageRemovesNothingAtPeers) {
  expect_to_pass(
      "start a lasting; start b device; write b; sync b; lose-write a; overwrite a; damage-value a; calm");
  expect_to_pass(
      "start a lasting; start b ephemeral-device; bootstrap a; write a; lose-write a; lose-write a; "
      "damage-value a; calm");
}

TEST(Stories, ARestartAfterAFutileRepairHidesNoStalePage) {
  expect_to_pass(
      "set links certificates; start a lasting; start b lasting; start c ephemeral-device; settle; write b; "
      "wait 1s; lose-database a; wait 13s; lose-write b; overwrite b; wait 16s; lose-write b; calm");
}

TEST(Stories, ADropSetsWorkAsideThatNoHubHasHeardOf) {
  expect_to_pass("start a device; write a; drop a");
  expect_to_pass("start a lasting; start b device; settle; stop a; drop b; write b; drop b");
}

TEST(Stories, ADeviceNoticesThatTheClockOfItsHubWasSet) {
  expect_to_pass("start a ephemeral; clock a 1h; start b ephemeral-device; wait 1s; calm");
}

TEST(Stories, ALoneVoterWithDamagedVotesCanRecover) {
  expect_to_pass("start a lasting; voters a; lose-write a; move a; calm");
}

TEST(Stories, ADeviceSetsAsideWhatAFailingHubLacks) {
  const std::string before =
      "set writes steady; start a device; start b lasting; start c lasting; lose-database b; wait 1s; lose "
      "c; ";
  expect_to_pass(before + "start-over a");
  expect_to_pass(before + "drop a");
}

TEST(Stories, ARestartHidesNoPartition) {
  expect_to_pass(
      "start a lasting; start b ephemeral; start c ephemeral; settle; "
      "write a; lose b; lose c; wait 32s; restart a; wait 5s; expect-warning a; forget b; forget c; wait 5s; "
      "restart a; expect-healthy a; calm");
}

TEST(Stories, ALoneHubSoonDialsItsBalancerAgain) {
  expect_to_pass(
      "option a tick_interval 12s; option b tick_interval 12s; option c tick_interval 12s; option d "
      "tick_interval 12s; option e tick_interval 12s; option f tick_interval 12s; set seed 91477; set links "
      "secret; set join balancer; start a lasting; start b ephemeral; replace-secret; wait 32s; "
      "rotate-secret; lose a; start c lasting; wait 3s; rotate-secret; wait 13s; replace-secret; start d "
      "ephemeral; start e lasting; wait 100ms; wait 13s; write g; kill b; start f ephemeral; wait 1s; "
      "rotate-secret; calm");
}

TEST(Stories, ExpiryGoesOnOnceADeadSeedIsForgotten) {
  expect_to_pass(
      "set expiry on; set join addresses; start a lasting; write a; start b ephemeral; restart a; "
      "expire-at-once a; wait 2s; kill b; wait 390s; calm");
}

TEST(Stories, AHubWhoseNameStillExistsCountsBeyondAPartition) {
  expect_to_pass(
      "set join pods; set expiry on; start a ephemeral; start b ephemeral; settle; revoke b; "
      "start c ephemeral; await c; stop c; clock a 1h; isolate a; spread");
}

TEST(Stories, AMemberInDoubtWarnsIfItCannotCatchUp) {
  expect_to_pass(
      "start a lasting; start b lasting; start c lasting; members a; wait 1s; stop a; forget a; hand-over c; "
      "wait 32s; expect-warning c; calm");
}

TEST(Stories, ASecondRestartHidesNoPartition) {
  expect_to_pass(
      "start a lasting; start b ephemeral; start c ephemeral; settle; write a; lose b; lose c; wait 32s; "
      "restart a; wait 5s; restart a; wait 5s; expect-warning a");
}

TEST(Stories, AThawedHubTakesNewHubsForSuccessorsOfTheDead) {
  expect_to_pass(
      "start a ephemeral; start b ephemeral; await b; wait 1s; start c ephemeral; freeze a; wait 1s; wait "
      "32s; "
      "start d lasting; leave c; lose b; start e ephemeral; wait 100ms; calm");
}

TEST(Stories, AStalePageWithRowsOutOfOrderIsRebuilt) {
  expect_to_pass(
      "set seed 63510; set writes steady; set profile lasting-hubs; start a lasting; start b lasting; "
      "start c device; wait 100ms; bootstrap b; settle; write c; wait 1s; discard b; wait 32s; lose-write a; "
      "wait 5ms; discard c; write c; leave a; wait 6s; start d lasting; await d; distance d 30ms; "
      "start e lasting; await e; start f memory-device; lose-write d; calm");
}

TEST(Stories, AStalePageThatEndsScansEarlyIsRebuilt) {
  expect_to_pass(
      "option b hold tenant/; option d hold tenant/; set join balancer; set delay 80ms; set writes steady; "
      "start a lasting; start b lasting; bootstrap b; settle; attach a; wait 1s; outage d failing; start d "
      "lasting; wait 32s; wait 1s; wait 1s; write d; damage-value d; wait 1s; start e lasting; wait 6s; "
      "outage e over; lose-write e; overwrite e; wait 3s; lose-write e; calm");
}

TEST(Stories, ADevicesRepairWritesNoMarkOfExpiry) {
  expect_to_pass(
      "set seed 36520; set links certificates; set delay 10ms; set expiry on; start a lasting; "
      "start b lasting; start c device; lose-write b; clock b -1h; wait 100ms; hand-over a; calm");
}

TEST(Stories, EmptyHubsLoadFromANewHubThatTookOverTheData) {
  expect_to_pass(
      "start a lasting; settle; write a; start b lasting; hand-over a; start c ephemeral; await c; "
      "expect-loaded c; calm");
}

TEST(Stories, EmptyHubsLoadFromANewHubThatADeviceHasFilled) {
  expect_to_pass(
      "set profile instances; start a ephemeral; start b device; settle; write b; wait 1s; kill a; "
      "start c ephemeral; start d ephemeral; start e ephemeral; await e; expect-loaded e; calm");
}

TEST(Stories, ANewHubWithOnlyPartsAwaitsAHubInItsJoin) {
  expect_to_pass(
      "option a hold tenant/; option b hold nothing; set join pods; set bootstrap never; start a ephemeral; "
      "start b ephemeral; start c ephemeral; bootstrap c; settle; stop c; start d ephemeral; wait 80s; "
      "expect-unready d; expect-warning d");
}

TEST(Stories, AMajorityOfTheLivingHubsForgetsTheOthers) {
  expect_to_pass(
      "start a ephemeral; start b ephemeral; start c ephemeral; start d ephemeral; settle; "
      "start e ephemeral; kill d; start f ephemeral; isolate a e f; wait 52s; freeze f; spread; "
      "expect-healthy a");
}

TEST(Stories, AHubThatHandedAllOverIsNoSignOfData) {
  expect_to_pass(
      "start a lasting; start b lasting; settle; attach a; wait 1s; hand-over b; isolate b; isolate c; "
      "start c lasting; await c");
}

TEST(Stories, AHubForgetsOthersJustBeforeItMissesItsMajority) {
  expect_to_pass(
      "start a ephemeral; start b ephemeral; start c ephemeral; start d ephemeral; start e ephemeral; "
      "wait 1s; isolate d; isolate a; wait 51s; freeze c; wait 32s");
}

TEST(Stories, AnOfflineDeviceRemembersThatItsHubWasDamaged) {
  expect_to_pass(
      "set writes steady; start a lasting; start b device; wait 1s; start-over b; damage-value a; wait 6s; "
      "start-over b");
}

TEST(Stories, ARebuildLeavesNoStaleRowInTheCache) {
  expect_to_pass(
      "set seed 45766; set delay 80ms; set writes steady; start a lasting; start b lasting; settle; wait "
      "1s; wait 100ms; lose-write b; overwrite b; wait 3s; wait 32s; lose-write b; wait 3s; wait 3s; start "
      "c device; wait 1s; wait 1s; leave c; lose-write a; calm");
}

TEST(Stories, AMemberAnnouncesItselfAfterItsListWasRepaired) {
  expect_to_pass(
      "set links secret; set delay 80ms; set writes steady; start a lasting; start b lasting; wait 13s; "
      "members a; damage-value b; lose-write a; calm");
}

TEST(Stories, ARestoredHubCanForgetTheStoreThatItReplaced) {
  expect_to_pass(
      "set join addresses; start a lasting; force-backup a; start b lasting; wait 1s; restore b; wait 100ms; "
      "stop b; calm");
}

TEST(Stories, ANameThatGainsAFamilyStillLeadsToItsLinkedHub) {
  expect_to_pass(
      "option b bootstrap_after 90s; set join pods; set families both; start b ephemeral; dns d partial; "
      "start d ephemeral; wait 100ms; calm");
}

TEST(Stories, AHubFromAForcedBackupStillAwaitsItsData) {
  expect_to_pass(
      "set bootstrap never; start a lasting; bootstrap a; write a; stop a; start b lasting; write-early b; "
      "force-backup b; restore b; wait 5s; start a; calm");
}

}  // namespace
}  // namespace syncline::lives
