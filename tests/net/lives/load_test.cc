// Stories of narrow links, of writers that never pause, and of many keyspaces; see load.h.
#include <gmock/gmock.h>

#include "store/health/data_age.h"
#include "tests/net/lives/search.h"
#include "tests/support/scale.h"

namespace syncline::lives {
namespace {

// The instance `a` receives 100 kB a second.
void expect_true_under_load(std::string_view others, std::string_view steps) {
  std::string story = "set profile instances; start a ephemeral; ";
  for (const char name : others) story += std::string("start ") + name + " ephemeral; ";
  story += "wait 100ms; bootstrap b; settle; write a; narrow a 100000; ";
  for (const Violation& each : play_apart(parse_story(story.append(steps))).violations)
    ADD_FAILURE() << each.check << " fails " << each.detail;
}

TEST(LoadStories, AnInstanceCatchesUpAfterAFreezeAlthoughFourWritersFillMostOfItsLink) {
  expect_true_under_load("bcde",
                         "stream b 17500 99999 4000; stream c 17500 99999 4000; stream d 17500 99999 4000; "
                         "stream e 17500 99999 4000; wait 4s; freeze a; wait 15s; thaw a; catch-up a");
}

TEST(LoadStories, TheGiverOfAPassStaysSuspendedUntilTheNextOne) {
  expect_true_under_load("bc",
                         "stream b 35000 2001 2000; stream c 35000 2001 2000; wait 4s; isolate a; wait 15s; "
                         "heal; narrow a 100000; catch-up a");
}

TEST(LoadStories, AnInstanceCatchesUpAlthoughThePassesOfManyKeyspacesFillItsQueues) {
  expect_true_under_load("bcde",
                         "stream b 17500 10001 2000 20; stream c 17500 10001 2000 20; "
                         "stream d 17500 10001 2000 20; stream e 17500 10001 2000 20; "
                         "wait 4s; freeze a; wait 25s; thaw a; catch-up a");
}

TEST(LoadStories, AnInstanceWarnsSoonAfterALongOutage) {
  for (const char* const outage :
       {"freeze a; wait 40s; thaw a", "isolate a; wait 40s; heal; narrow a 100000"})
    expect_true_under_load("b", std::string("stream b 60000 99999 4000; wait 4s; ") + outage + "; watch 30s");
}

TEST(LoadStories, AHubThatCatchesUpAtOnceDoesNotWarn) {
  std::string story =
      "set delay 80ms; start a lasting; settle; start b lasting; settle; stream b 60000 99 400; wait 4s; "
      "kill a; wait 40s; start a lasting; wait 2s";
  for (int i = 0; i < 20; ++i) story += "; wait 500ms; expect-healthy a";
  for (const Violation& each : play_apart(parse_story(story)).violations)
    ADD_FAILURE() << each.check << " fails " << each.detail;
}

TEST(LoadStories, AHubWarnsSoonAfterALateRestart) {
  const char* const story =
      "start a lasting; settle; start b lasting; settle; narrow a 100000; stream b 60000 99999 4000; wait "
      "4s; "
      "kill a; wait 40s; start a lasting; watch 30s";
  for (const Violation& each : play_apart(parse_story(story)).violations)
    ADD_FAILURE() << each.check << " fails " << each.detail;
}

TEST(LoadStories, AnInstanceWarnsWhenAPassFollowsALongQueue) {
  expect_true_under_load("bc", "stream b 200000 1001 4000; stream c 200000 1001 4000; watch 60s");
}

// If `a` repeated its question for each keyspace, `b` would warn of the queue.
TEST(LoadStories, QuestionsAboutManyKeyspacesDoNotFillANarrowLink) {
  std::string steps = "narrow a 5000; narrow b 5000; ";
  for (int i = 0; i < 6; ++i) steps += "stream b 2000 5000 450 2000; ";
  expect_true_under_load("b", steps + "wait 4s; freeze a; wait 40s; thaw a; wait 55s; expect-healthy b");
}

TEST(LoadStories, AnOverloadedInstanceAdvancesAndKeepsItsSize) {
  expect_true_under_load("b", "stream b 300000 1000 4000; watch 240s; calm");
}

TEST(LoadStories, AnInstanceWarnsOfDataThatWaitsInItsLink) {
  expect_true_under_load("b",
                         "narrow a 10000; stream b 20000 200 4000; watch 40s; expect-healthy a; watch 50s; "
                         "expect-warning a; narrow a 0; watch 6s; expect-healthy a");
}

TEST(LoadStories, ADeviceWarnsOfDataThatWaitsInItsLink) {
  const char* const story =
      "start b lasting; settle; start a device; settle; subscribe a; narrow a 10000; stream b 20000 200 "
      "4000; "
      "wait 100s; expect-warning a; narrow a 0; wait 10s; expect-healthy a";
  for (const Violation& each : play_apart(parse_story(story)).violations)
    ADD_FAILURE() << each.check << " fails " << each.detail;
}

TEST(LoadStories, ADeviceGoesOnWarningAfterATransferThatFilledItsLink) {
  const char* const story =
      "start b lasting; settle; start a device; settle; subscribe a; narrow a 5000; "
      "stream b 7000 99999 1400; wait 2s; freeze a; wait 40s; thaw a; wait 85s; expect-warning a";
  for (const Violation& each : play_apart(parse_story(story)).violations)
    ADD_FAILURE() << each.check << " fails " << each.detail;
}

TEST(LoadStories, KeepEachPromise) {
  const std::string failures = search({.first_seed = 90'000, .lives = 1 + scaled(12)});
  EXPECT_TRUE(failures.empty()) << failures;
}

TEST(DataAge, StaysHighWhenALongTransferEndsBehindItsGiver) {
  using std::chrono::seconds;
  const auto gap_of = [](std::uint64_t next, std::uint64_t last) {
    PeerGap gap;
    gap.next = {{ActorId(), next}};
    gap.surplus.raise(ActorId(), last);
    return gap;
  };
  DataAge age;
  age.look(gap_of(1, 10), seconds(0));
  age.look(gap_of(11, 500), seconds(100));
  EXPECT_EQ(age.age(seconds(100)), seconds(100));
  age.look(gap_of(501, 502), seconds(102));
  EXPECT_EQ(age.age(seconds(102)), seconds(0));
}

}  // namespace
}  // namespace syncline::lives
