// Stories in which writers hand their ids on. The step `ids a 2` expects at most two writers.
#include <gmock/gmock.h>

#include <string>

#include "tests/net/lives/search.h"

namespace syncline::lives {
namespace {

Verdict play_with_reuse(const std::string& story) {
  return play_apart(parse_story("set ids reuse; " + story));
}

void expect_reuse_to_pass(const std::string& story) {
  for (const Violation& each : play_with_reuse(story).violations)
    ADD_FAILURE() << each.check << " fails " << each.detail;
}

// Returns steps in which a machine starts, counts and ends, several times.
std::string lives_of(const std::string& name, const std::string& kind, int lives, const char* end = "stop") {
  const std::string life =
      "start " + name + " " + kind + "; await " + name + "; count " + name + "; " + end + " " + name + "; ";
  std::string steps;
  for (int i = 0; i < lives; ++i) steps += life;
  return steps;
}

TEST(ReuseStories, EachKindOfInstanceTakesTheIdOfTheLastOne) {
  for (const char* const kind : {"ephemeral", "ephemeral-file", "ephemeral-device", "memory-device"}) {
    SCOPED_TRACE(kind);
    expect_reuse_to_pass("start a lasting; settle; " + lives_of("b", kind, 4) + "ids a 1; calm");
  }
}

TEST(ReuseStories, WithoutTheOptionEachLifeLeavesAnId) {
  const std::string story = "start a lasting; settle; " + lives_of("b", "ephemeral", 2) + "ids a 1";
  EXPECT_TRUE(play_apart(parse_story(story)).has("ids/many"));
}

TEST(ReuseStories, DevicesUnderAPolicyKeepToTheIdsOfTheirNames) {
  const std::string both = lives_of("b", "ephemeral-device", 1) + lives_of("c", "ephemeral-device", 1);
  expect_reuse_to_pass("set links certificates; start a lasting; settle; " + both + both + "ids a 2; calm");
}

TEST(ReuseStories, ANewHubAsksEachHubBeforeItIsReady) {
  for (const std::string delay : {"20ms", "80ms", "200ms"})
    expect_reuse_to_pass("set delay " + delay +
                         "; start a ephemeral; start b ephemeral; start c ephemeral; start d ephemeral; "
                         "settle; count a; count b; count c; count d; wait 1s; " +
                         lives_of("e", "ephemeral", 6) + "ids a 5; calm");
}

TEST(ReuseStories, HubsThatLeavePassTheirSpareIdsOn) {
  expect_reuse_to_pass(
      "start a ephemeral; start b ephemeral; settle; count a; count b; wait 1s; stop a; start c lasting; "
      "await c; stop b; start d ephemeral; start e ephemeral; settle; count d; count e; wait 1s; ids c 2; "
      "calm");
}

TEST(ReuseStories, AFrozenHubDelaysReadinessOnlyBriefly) {
  expect_reuse_to_pass(
      "start a lasting; start b lasting; settle; count a; wait 1s; freeze b; start c ephemeral; wait 4s; "
      "count c; wait 1s; ids a 2; calm");
  const std::string story =
      "start a lasting; start b lasting; settle; count a; wait 1s; freeze b; start c ephemeral; wait 4s; "
      "count c; wait 1s; ids a 1";
  EXPECT_TRUE(play_with_reuse(story).has("ids/many")) << "the new hub hasn't counted";
}

TEST(ReuseStories, AKilledWritersIdIsNeverUsedAgain) {
  expect_reuse_to_pass("start a lasting; start b lasting; settle; " + lives_of("c", "ephemeral-device", 1) +
                       "start c ephemeral-device; await c; wait 1s; isolate b c; count c; wait 3s; kill c; " +
                       lives_of("d", "ephemeral-device", 2) + "calm");
}

TEST(ReuseStories, ARestoredHubHasNoSpareIds) {
  expect_reuse_to_pass("start a lasting; settle; " + lives_of("b", "ephemeral-device", 1) +
                       "back-up a; start b ephemeral-device; await b; isolate b; count b; restore a; " +
                       lives_of("c", "ephemeral-device", 1) + "calm");
}

TEST(ReuseStories, AHubThatWasFrozenGivesNoId) {
  const std::string life = lives_of("b", "ephemeral-device", 1);
  const auto reuses_after = [&](const std::string& pause) {
    return !play_with_reuse("start a lasting; settle; " + life + pause + life + "ids a 1").has("ids/many");
  };
  EXPECT_TRUE(reuses_after("wait 60s; "));
  EXPECT_FALSE(reuses_after("freeze a; wait 7s; thaw a; "));
  EXPECT_FALSE(reuses_after("clock a 60s; "));
}

}  // namespace
}  // namespace syncline::lives
