// The table of beacons, without links or keyspaces.
#include "sync/beacons/beacon_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace syncline {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class BeaconTableTest : public testing::Test {
 protected:
  // Offers a beacon whose value is its number. It waits for the change with the counter `after`.
  bool offer(const BeaconKey& key, const BeaconRoute& route, std::uint64_t number, std::uint64_t after = 0,
             const std::string& keyspace = "board") {
    return table.offer(keyspace, key, route, {number, {{{}, after}}, std::to_string(number), now},
                       [this](std::span<const Dot> dots) { return dots.front().counter <= changes_; });
  }
  void receive_changes(std::uint64_t counter) {
    changes_ = counter;
    table.release("board", [this](std::span<const Dot> dots) { return dots.front().counter <= changes_; });
  }
  std::string shown() const {
    const auto& entries = table.entries("board");
    return entries.contains(ada) && entries.at(ada).shown() ? entries.at(ada).shown()->value : "nothing";
  }
  // Returns the keyspaces that changed since the last call, with "!" if readers would notice.
  std::string take_changed() {
    std::string all;
    table.for_each_changed(
        std::exchange(seen_, table.revision()),
        [&](const std::string& name, bool is_read) { all += name + (is_read ? "!" : "."); });
    return all;
  }
  static BeaconKey sender(const std::string& name, std::size_t number) {
    return {name, {{static_cast<std::uint8_t>(number), static_cast<std::uint8_t>(number >> 8)}}};
  }

  BeaconTable table;
  milliseconds now{0};
  const BeaconKey ada = sender("ada", 1);
  const BeaconRoute near{.link = table.open_link(), .hops = 1, .is_limited = true};
  const BeaconRoute far{.link = table.open_link(), .hops = 2};

 private:
  std::uint64_t changes_ = 0;
  std::uint64_t seen_ = 0;
};

TEST_F(BeaconTableTest, KeepsTheHighestNumber) {
  offer(ada, near, 5);
  EXPECT_EQ(take_changed(), "board!");
  offer(ada, far, 4);
  offer(ada, far, 5);
  EXPECT_EQ(shown(), "5");
  EXPECT_EQ(take_changed(), "");
}

TEST_F(BeaconTableTest, AnEntryLastsWhileAnyLinkOffersIt) {
  offer(ada, far, 1);
  offer(ada, near, 1);
  EXPECT_EQ(table.entries("board").at(ada).route(), near);
  take_changed();
  table.withdraw_all("board", near.link);
  EXPECT_EQ(table.entries("board").at(ada).route(), far);
  EXPECT_EQ(take_changed(), "board.");
  table.withdraw("board", ada, near.link);
  EXPECT_EQ(shown(), "1");
  table.withdraw("board", ada, far.link);
  EXPECT_EQ(take_changed(), "board!");
  EXPECT_TRUE(table.empty());
}

TEST_F(BeaconTableTest, BeaconsAppearAlthoughChangesAlwaysLagBehind) {
  for (std::uint64_t number = 1; number <= 3; ++number) offer(ada, near, number, number);
  EXPECT_EQ(shown(), "nothing");
  EXPECT_EQ(take_changed(), "");
  receive_changes(2);
  EXPECT_EQ(shown(), "1");
  offer(ada, near, 4, 4);
  receive_changes(3);
  EXPECT_EQ(shown(), "3");
  receive_changes(4);
  EXPECT_EQ(shown(), "4");
}

TEST_F(BeaconTableTest, AChangeThatNeverComesHoldsUpNoLaterBeacon) {
  offer(ada, near, 1, 99);
  offer(ada, near, 2);
  EXPECT_EQ(shown(), "2");
  receive_changes(99);
  EXPECT_EQ(shown(), "2");
}

TEST_F(BeaconTableTest, OthersExpireAndOwnBeaconsAreRenewed) {
  offer(ada, near, 1);
  offer(sender("waiting", 2), near, 1, 99);
  EXPECT_EQ(table.due(), seconds(30));
  now = seconds(15);
  offer(sender("", 3), {}, 1, 0, "mine");
  EXPECT_THAT(table.handle_timeout(seconds(25) - milliseconds(1)), testing::IsEmpty());
  EXPECT_THAT(table.handle_timeout(now = seconds(25)), testing::ElementsAre("mine"));
  offer(sender("", 3), {}, 2, 0, "mine");
  EXPECT_EQ(table.entries("board").size(), 2U);
  EXPECT_THAT(table.handle_timeout(seconds(30)), testing::IsEmpty());
  EXPECT_TRUE(table.entries("board").empty());
  EXPECT_EQ(table.due(), seconds(35));
}

TEST_F(BeaconTableTest, LimitsEachName) {
  const BeaconTable::Limits limits = BeaconTable::of_name_max;
  for (std::size_t i = 0; i < limits.all; ++i) {
    const std::string keyspace = std::to_string(i / limits.in_keyspace);
    ASSERT_TRUE(offer(sender("eve", i), near, 1, 0, keyspace));
    const bool is_full = (i + 1) % limits.in_keyspace == 0;
    ASSERT_FALSE(is_full && offer(sender("eve", 999), near, 1, 0, keyspace));
  }
  EXPECT_FALSE(offer(sender("eve", 999), near, 1));
  EXPECT_TRUE(offer(sender("eve", 0), near, 2, 0, "0")) << "known senders go on";
  EXPECT_TRUE(offer(ada, near, 1));
  table.forget("0");
  EXPECT_TRUE(offer(sender("eve", 999), near, 1));
}

TEST_F(BeaconTableTest, LimitsEachKeyspaceAndAll) {
  const BeaconTable::Limits limits = BeaconTable::senders_max;
  for (std::size_t i = 0; i < limits.all; ++i) {
    ASSERT_TRUE(offer(sender("", i), far, 1, 0, std::to_string(i / limits.in_keyspace)));
    ASSERT_FALSE(i == limits.in_keyspace && offer(ada, far, 1, 0, "0"));
  }
  EXPECT_FALSE(offer(ada, far, 1));
  EXPECT_TRUE(offer(sender("", 0), {}, 1)) << "there is always room for the own beacon";
}

}  // namespace
}  // namespace syncline
