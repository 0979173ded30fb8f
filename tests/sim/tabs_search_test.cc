// Searches all short sequences of what tabs, their keeper and a copy of its profile can do (tab_world.h).
#include <gtest/gtest.h>

#include <cstdio>
#include <string>

#include "tests/sim/tab_world.h"
#include "tests/sync/planted_defect.h"
#include "tests/sync/search_worlds.h"

namespace syncline::sim {
namespace {

using enum TabWorld::Act;
using enum TabWorld::Who;

void search_tabs(TabWorld::Scene scene, unsigned steps) {
  const auto holds = [](TabWorld& world, const TabWorld::Path& path) {
    const std::string wrong = world.verdict();
    EXPECT_EQ(wrong, "") << TabWorld::describe(path);
    return wrong.empty();
  };
  const std::size_t states = search_worlds<TabWorld, TabWorld::Step>(scene, steps, holds);
  std::printf("%s: depth %u, %zu states of real replicas\n", scene.name, steps, states);
  EXPECT_GT(states, steps * steps);
  scene.loses_last_sync = true;
  expect_defect_found<TabWorld, TabWorld::Step>(
      scene, steps, [](TabWorld& world) { EXPECT_EQ(world.verdict(), ""); }, TabWorld::describe);
}

TEST(OwnWorkSearch, TabsLoseNothingThatWasSaved) { search_tabs({.name = "tabs"}, depth(3, 3, 5)); }

TEST(OwnWorkSearch, TabsOfACopiedProfileLoseNothingThatWasSaved) {
  const TabWorld::Path writes{{add, x, 0}, {sync, x, 0}, {add, y, 0}, {sync, y, 0}};
  search_tabs({.name = "a copied profile", .is_copied = true, .after_copy = writes}, depth(2, 3, 4));
}

TEST(OwnWorkSearch, AProfileThatIsCopiedWithUnsentWorkCountsNothingTwice) {
  const TabWorld::Path unsent{{add, y, 0}, {add, y, 1}, {sync, y, 0}, {sync, y, 1}};
  search_tabs({.name = "unsent work", .is_copied = true, .before_copy = unsent, .after_copy = {{add, x, 0}}},
              depth(2, 2, 4));
}

// Y's link stands still after some frames. Meanwhile X meets the hub, and Y's second tab builds on the
// changes of the first one.
TEST(OwnWorkSearch, ATabThatWritesWhileItsKeeperSendsLosesNothing) {
  const TabWorld::Path writes{{add, x, 0}, {sync, x, 0}, {add, y, 0},
                              {add, y, 0}, {sync, y, 0}, {sync, y, 1}};
  for (const bool checks_names : {true, false}) {
    for (std::size_t frames = 3; frames < 15; ++frames) {
      TabWorld world({.is_copied = true, .after_copy = writes, .checks_names = checks_names});
      {
        Meeting meeting = world.link(y);
        meeting.move(frames);
        for (const TabWorld::Step& step : TabWorld::Path{{meet, x}, {clear, y, 1}, {sync, y, 1}})
          world.take(step);
        meeting.move();
      }
      ASSERT_EQ(world.verdict(), "") << frames << " frames; the hub checks names: " << checks_names;
    }
  }
}

}  // namespace
}  // namespace syncline::sim
