// Stories of warnings that must come, and of those that must not; see alarms.h.
#include <gmock/gmock.h>

#include "tests/net/lives/search.h"

namespace syncline::lives {
namespace {

void expect_true_alarms(std::string_view story) {
  for (const Violation& each : play_apart(parse_story(story)).violations)
    ADD_FAILURE() << each.check << " fails " << each.detail;
}

TEST(AlarmStories, ASlowClockThatStopsErasingIsAWarning) {
  expect_true_alarms(
      "set expiry on; clock c -24h; start a ephemeral; start b ephemeral; start c ephemeral; settle; "
      "expire-at-once a; wait 390s; calm");
}

TEST(AlarmStories, ALostFileWithoutAReferenceIsAttachedAgain) {
  expect_true_alarms(
      "set writes steady; start a lasting; wait 1s; damage-value a; attach a; lose-files a; calm");
}

TEST(AlarmStories, AFrozenHubBringsNoDeadOneBack) {
  expect_true_alarms(
      "start a ephemeral; start b ephemeral; start c ephemeral; start d ephemeral; settle; lose a; lose b; "
      "wait 1s; start e ephemeral; start f ephemeral; wait 20s; freeze e; wait 20s; calm");
}

TEST(AlarmStories, AHubThatLeavesBringsNoDeadOneBack) {
  expect_true_alarms(
      "start a lasting; start b ephemeral; await b; kill b; wait 1s; start b ephemeral; await b; stop b");
  expect_true_alarms(
      "set ids reuse; set seed 101042; start a ephemeral; wait 100ms; count a; start b ephemeral; await b; "
      "lose a; start c ephemeral-file; wait 32s; lose b; start d ephemeral; await d; "
      "start e ephemeral-device; await e; wait 2s; start f ephemeral; await f; stop f");
}

TEST(AlarmStories, ALookupBringsNoHubBackWhoseAddressHasHadAnotherOwner) {
  expect_true_alarms(
      "start a lasting; start b lasting; settle; start c ephemeral; wait 2s; kill c; lose-database b; "
      "start c ephemeral; await c; count c; stop c");
}

TEST(AlarmStories, APartitionBringsNoHubBackWhosePortHasRefused) {
  expect_true_alarms(
      "start a ephemeral; start b ephemeral; settle; kill b; wait 1s; start c ephemeral; await c; isolate a; "
      "wait 13s; start b ephemeral; wait 13s");
}

TEST(AlarmStories, AHubKeepsNoDoubtAboutTheFormerOwnerOfItsAddress) {
  expect_true_alarms(
      "set seed 15076; set join addresses; set bootstrap 30s; set expiry on; start a ephemeral; "
      "start b ephemeral; start c lasting; wait 100ms; bootstrap b; settle; write b; revoke c; log-in c; "
      "wait 1s; write b; wipe b; wait 5ms; dns c stale; wait 13s; wipe c; wait 13s; dns d partial; "
      "start d ephemeral; wait 32s; clock d 0s; start c lasting; write a; start e device; wait 100ms; calm");
}

TEST(AlarmStories, AHubInheritsNoDoubtAboutOneThatItSawLeave) {
  expect_true_alarms(
      "set ids reuse; set join addresses; set writes steady; start a lasting; start b ephemeral-file; "
      "settle; "
      "start c lasting; start d ephemeral; await d; leave a; wait 5s");
}

}  // namespace
}  // namespace syncline::lives
