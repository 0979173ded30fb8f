// Shows that a search is deep enough to find a defect that was planted in its world.
#pragma once

#include <gtest/gtest-spi.h>
#include <gtest/gtest.h>

#include <cstdio>
#include <functional>
#include <vector>

#include "tests/sync/search_worlds.h"

namespace syncline {

// Expects that an expectation fails on some path of up to `depth` steps, in a step or in check(world). Prints
// the shortest such path, and what failed.
template <class World, class Step, class Scope, class Check, class Describe>
void expect_defect_found(const Scope& flawed, unsigned depth, const Check& check, const Describe& describe) {
  ::testing::TestPartResultArray failures;
  std::vector<Step> last;
  {
    const ::testing::ScopedFakeTestPartResultReporter reporter(&failures);
    search_worlds<World, Step>(flawed, depth, [&](World& world, const std::vector<Step>& path) {
      last = path;
      std::invoke(check, world);
      return failures.size() == 0;
    });
  }
  ASSERT_GT(failures.size(), 0) << depth << " steps don't find the planted defect";
  std::printf("the planted defect needs %zu of %u steps: %s\n%.200s\n", last.size(), depth,
              describe(last).c_str(), failures.GetTestPartResult(0).summary());
}

}  // namespace syncline
