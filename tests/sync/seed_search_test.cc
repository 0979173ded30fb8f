// Searches all short histories in which stores seed the same defaults; see seed_world.h. seed_test.cc keeps
// the shortest trace against each simpler rule.
#include <gtest/gtest.h>

#include <cstdio>

#include "tests/support/scale.h"
#include "tests/sync/planted_defect.h"
#include "tests/sync/search_worlds.h"
#include "tests/sync/seed_world.h"

namespace syncline::seeding {
namespace {

using enum Act;

void search(Scene scene) {
  const unsigned steps = depth(3, 4, 6);
  const std::size_t states = search_worlds<World, Step>(scene, steps, [&](World& world, const Path& path) {
    SCOPED_TRACE(describe(scene.start) + describe(path));
    world.expect_each_letter_once();
    return !::testing::Test::HasFailure();
  });
  std::printf("depth %u, %zu states of real engines\n", steps, states);
  EXPECT_GT(states, 20U);
  scene.writes_defaults = true;
  expect_defect_found<World, Step>(scene, steps, &World::expect_each_letter_once, describe);
}

TEST(SeedSearch, ALateSeedBringsBackNothing) {
  search({.start = {{x, seed}},
          .steps = {{x, edit}, {x, erase}, {x, meet}, {h, cut}, {y, seed}, {y, edit}, {y, meet}}});
}

// Y seeds while it asks for a pass, while the chunks arrive, or just before the last one.
TEST(SeedSearch, ASeedMayComeDuringAPass) {
  for (const std::size_t frames : {8U, 11U, 14U})
    search({.frames = frames,
            .start = {{h, seed}, {h, edit}},
            .steps = {{h, erase}, {h, cut}, {y, begin_meeting}, {y, seed}, {y, edit}}});
}

TEST(SeedSearch, TwoDifferentSeedsExistOnceEach) {
  search({.access = Access::write,
          .start = {{x, seed}},
          .steps = {{x, seed_other}, {x, erase}, {x, meet}, {y, seed_other}, {y, edit}, {y, meet}}});
}

TEST(SeedSearch, DevicesThatMayOnlyWriteBringTheirSeeds) {
  search({.access = Access::write,
          .steps = {{x, seed}, {x, edit}, {x, cut}, {x, restart}, {x, begin_meeting}, {h, seed}}});
}

TEST(SeedSearch, ASeedStaysWhenWorkMovesToTheDevicesName) {
  search({.access = Access::write,
          .nameless = true,
          .steps = {{x, seed}, {x, edit}, {x, erase}, {x, restart}, {x, meet}, {y, seed}}});
}

TEST(SeedSearch, APurgedDeviceStillBringsItsSeedAndItsWork) {
  for (const bool nameless : {true, false})
    search({.access = Access::write,
            .nameless = nameless,
            .steps = {{x, seed}, {x, edit}, {x, erase}, {x, purge}, {x, meet}}});
}

TEST(SeedSearch, ASeedStaysWhenTheWorkOfACopyMoves) {
  for (const Access access : {Access::write, Access::carry})
    search({.access = access,
            .copies = true,
            .start = {{x, edit}},
            .steps = {{x, seed}, {x, meet}, {y, seed}, {y, edit}, {y, erase}}});
}

TEST(SeedSearch, DamagedLeavesOfASeedAreRepaired) {
  search({.steps = {{x, seed}, {x, edit}, {x, damage}, {x, meet}, {h, seed}, {h, erase}}});
}

TEST(SeedSearch, WorkThatMovesStillWaitsForItsSeed) {
  search({.access = Access::write,
          .nameless = true,
          .loses_seeds = true,
          .steps = {{x, seed}, {x, edit}, {x, erase}, {x, meet}}});
}

}  // namespace
}  // namespace syncline::seeding
