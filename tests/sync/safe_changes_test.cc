// Which changes a hub may show to devices, and how long it waits for other hubs.
#include "sync/state/safe_changes.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>

namespace syncline {
namespace {

using std::chrono::milliseconds;

constexpr std::uint64_t hub_h = 7, hub_k = 8, hub_l = 9;

// The log of a hub with one writer, whose changes have one dot each.
class SafeChangesTest : public testing::Test {
 protected:
  void write(std::uint64_t changes) {
    for (; changes > 0; --changes) log.append({.actor = 0, .first = log.end() + 1, .count = 1});
  }
  std::uint64_t shown(milliseconds now) { return safe.shown_end(log, log.end(), now); }
  bool acknowledge(std::uint64_t hub, std::uint64_t changes) {
    return safe.handle_hub(hub, IndexedDot{0, changes}, log);
  }

  RecentLog log;
  SafeChanges safe;
};

TEST_F(SafeChangesTest, TheOnlyHubShowsAllAtOnce) {
  write(2);
  EXPECT_EQ(shown(milliseconds(0)), 2U);
  EXPECT_FALSE(safe.due());
}

TEST_F(SafeChangesTest, AChangeWaitsForAnotherHub) {
  safe.expect_hubs();
  write(2);
  EXPECT_EQ(shown(milliseconds(0)), 0U);
  EXPECT_TRUE(acknowledge(hub_h, 1)) << "a device waits for it";
  EXPECT_EQ(shown(milliseconds(5)), 1U);
  EXPECT_FALSE(acknowledge(hub_k, 1)) << "it brings nothing new";
  EXPECT_TRUE(acknowledge(hub_k, 2));
  EXPECT_EQ(shown(milliseconds(9)), 2U);
  EXPECT_FALSE(safe.due());
}

TEST_F(SafeChangesTest, PatienceEndsAfterASecond) {
  acknowledge(hub_h, 0);
  write(1);
  EXPECT_EQ(shown(milliseconds(0)), 0U);
  ASSERT_TRUE(safe.due());
  EXPECT_EQ(*safe.due(), milliseconds(1'000));
  EXPECT_EQ(shown(milliseconds(999)), 0U);
  EXPECT_FALSE(safe.has_shown_unsafe(log));
  EXPECT_EQ(shown(milliseconds(1'000)), 1U);
  EXPECT_TRUE(safe.has_shown_unsafe(log));
  write(1);
  EXPECT_EQ(shown(milliseconds(1'001)), 2U) << "no hub has come back";
  acknowledge(hub_h, 2);
  EXPECT_FALSE(safe.has_shown_unsafe(log));
  write(1);
  EXPECT_EQ(shown(milliseconds(1'002)), 2U) << "a hub has come back";
}

// Acknowledgements keep coming, but the hub is far behind.
TEST_F(SafeChangesTest, ASlowHubDelaysAChangeForLessThanTwoSeconds) {
  acknowledge(hub_h, 0);
  write(100);
  shown(milliseconds(0));
  acknowledge(hub_h, 50);
  write(100);
  EXPECT_EQ(shown(milliseconds(500)), 50U);
  EXPECT_EQ(shown(milliseconds(1'000)), 200U);
}

TEST_F(SafeChangesTest, TheLogKeepsAChangeUntilAnotherHubHasIt) {
  acknowledge(hub_h, 0);
  write(1);
  EXPECT_FALSE(safe.needs_oldest(log)) << "there was never a device";
  safe.add_device();
  EXPECT_TRUE(safe.needs_oldest(log));
  acknowledge(hub_h, 1);
  EXPECT_FALSE(safe.needs_oldest(log));
}

TEST_F(SafeChangesTest, TheTwoQuickestHubsAreAskedWhileThereAreDevices) {
  for (const std::uint64_t hub : {hub_h, hub_k, hub_l}) acknowledge(hub, 0);
  EXPECT_FALSE(safe.asks(hub_h)) << "there is no device";
  safe.add_device();
  EXPECT_TRUE(safe.asks(hub_h) && safe.asks(hub_k));
  EXPECT_FALSE(safe.asks(hub_l));
  write(1);
  shown(milliseconds(0));
  acknowledge(hub_l, 1);
  EXPECT_TRUE(safe.asks(hub_l) && safe.asks(hub_h));
  EXPECT_FALSE(safe.asks(hub_k));
  safe.remove_device();
  EXPECT_FALSE(safe.asks(hub_l));
}

TEST_F(SafeChangesTest, AfterItsSessionsEndedAHubWaitsAgain) {
  acknowledge(hub_h, 1);
  write(1);
  EXPECT_EQ(shown(milliseconds(0)), 1U);
  safe.clear();
  EXPECT_EQ(shown(milliseconds(0)), 0U);
}

}  // namespace
}  // namespace syncline
