#include "store/disk/file/gathered_writes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

namespace syncline {
namespace {

using ::testing::ElementsAre;
using ::testing::Pair;

struct Gathering : ::testing::Test {
  std::vector<std::pair<std::int64_t, std::string>> written;
  int outcome = 0;
  GatheredWrites writes{[this](std::string_view bytes, std::int64_t offset) {
    written.emplace_back(offset, bytes);
    return outcome;
  }};
};

TEST_F(Gathering, JoinsOnlyConsecutiveWritesAndKeepsTheirOrder) {
  EXPECT_EQ(writes.add("ab", 10), 0);
  EXPECT_EQ(writes.add("c", 12), 0);
  EXPECT_EQ(writes.add("x", 11), 0);
  EXPECT_EQ(writes.flush(), 0);
  EXPECT_EQ(writes.flush(), 0);
  EXPECT_THAT(written, ElementsAre(Pair(10, "abc"), Pair(11, "x")));
}

TEST_F(Gathering, AReadWaitsOnlyForItsOwnBytes) {
  EXPECT_EQ(writes.add("ab", 10), 0);
  EXPECT_EQ(writes.flush_for_read(0, 10), 0);
  EXPECT_EQ(writes.flush_for_read(12, 5), 0);
  EXPECT_TRUE(written.empty());
  EXPECT_EQ(writes.flush_for_read(11, 1), 0);
  EXPECT_THAT(written, ElementsAre(Pair(10, "ab")));
}

TEST_F(Gathering, WritesAtItsLimitAndReportsTheErrorOnce) {
  outcome = 13;
  EXPECT_EQ(writes.add(std::string(GatheredWrites::bytes_max, 'a'), 0), 0);
  EXPECT_EQ(writes.add("b", GatheredWrites::bytes_max), 13);
  EXPECT_EQ(writes.flush(), 0);
  EXPECT_EQ(written.size(), 1U);
}

}  // namespace
}  // namespace syncline
