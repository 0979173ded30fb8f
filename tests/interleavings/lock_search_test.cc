// Interleaves random programs on the replica's lock alone.
#include <gtest/gtest.h>

#include "tests/interleavings/lock_program.h"
#include "tests/interleavings/search.h"
#include "tests/support/scale.h"

namespace syncline::interleavings {
namespace {

constexpr Program program{.play = play_lock_program, .seeds_in_process = 1'000};

TEST(LockSearch, OnlyWorkWithoutCommonClaimsOverlapsAndAllThreadsEnd) {
  EXPECT_EQ(search(program, 1, scaled(1'000'000)).failure, "");
}

TEST(LockSearch, ASeedReplaysExactlyAloneAndAfterOthers) {
  for (std::uint64_t seed = 2; seed <= 40; ++seed) {
    const std::uint64_t trace = search(program, seed, 1).trace;
    EXPECT_EQ(search(program, 1, seed).trace, trace) << seed;
    EXPECT_NE(search(program, seed - 1, 1).trace, trace) << seed;
  }
}

}  // namespace
}  // namespace syncline::interleavings

int main(int argc, char** argv) {
  return syncline::interleavings::run_main(syncline::interleavings::program, argc, argv);
}
