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

TEST(AlarmStories, AFrozenHubBringsNoDeadOneBack) {
  expect_true_alarms(
      "start a ephemeral; start b ephemeral; start c ephemeral; start d ephemeral; settle; lose a; lose b; "
      "wait 1s; start e ephemeral; start f ephemeral; wait 20s; freeze e; wait 20s; calm");
}

}  // namespace
}  // namespace syncline::lives
