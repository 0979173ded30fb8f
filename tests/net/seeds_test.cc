// Hubs that join a name with many records. tests/cluster/lives_test.py uses a real name server.
#include <gmock/gmock.h>

#include <deque>

#include "tests/net/fixture.h"
#include "tests/net/names.h"
#include "tests/net/raw_peer.h"

namespace syncline::test {
namespace {

TEST(Seeds, AHubThatHasAPeerStillDialsEachNewRecord) {
  std::deque<Peer> islands;
  for (int i = 0; i < 10; ++i) islands.emplace_back(quick());
  set_name("all.test", {islands[0].address()});
  const Peer hub(quick({"all.test:1"}));
  ASSERT_TRUE(eventually([&] { return hub.connected() == 1; }));
  std::vector<std::string> records = {hub.address()};
  for (const Peer& each : islands) records.push_back(each.address());
  set_name("all.test", records);
  EXPECT_TRUE(eventually([&] { return hub.connected() == 10 && hub.node->peers().size() == 10; }));
}

TEST(Seeds, ANameThatLedToThisHubIsReadAgain) {
  Peer hub(quick({"own.test:1"}));
  set_name("own.test", {hub.address()});
  ASSERT_TRUE(eventually([&] { return hub.replica.check_ready().has_value(); }));
  const Peer other(quick());
  set_name("own.test", {other.address()});
  EXPECT_TRUE(eventually([&] { return other.connected() == 1; }));
}

TEST(Seeds, AHubThatReachesOnlyItselfWaitsAndAnEmptyAnswerForgetsNothing) {
  Peer old(quick());
  old.put("route", "old");
  old.node->pause();
  Peer hub(quick({"late.test:1"}));
  set_name("late.test", {hub.address(), old.address()});
  ASSERT_TRUE(eventually(
      [&] { return std::ranges::count(hub.node->peers(), old.address(), &PeerState::address) > 0; }));
  set_name("late.test", {});
  ASSERT_TRUE(eventually([&] { return hub.log.count(LogLevel::debug, "the name has no address") > 1; }));
  EXPECT_FALSE(hub.replica.check_ready());
  old.node->resume();
  EXPECT_TRUE(eventually([&] { return hub.replica.check_ready() && hub.get("route"); }));
}

TEST(Seeds, AMinorityOfTheListedHubsBeginsNoClusterAfterItsDuration) {
  const DeadPort first, second;
  NodeOptions options = quick({"minority.test:1"});
  options.bootstrap_after = std::chrono::milliseconds(500);
  Peer hub(options);
  set_name("minority.test", {hub.address(), first.address(), second.address()});
  EXPECT_FALSE(hub.node->wait_until_synced(std::chrono::seconds(2)));
  EXPECT_FALSE(hub.replica.check_ready());
  set_name("minority.test", {hub.address(), first.address()});
  EXPECT_TRUE(eventually([&] { return hub.replica.check_ready().has_value(); }));
}

TEST(Seeds, ARecordIsMissedOnlyWhileTheNameListsItAndItsFamilyIsInUse) {
  const DeadPort dead;
  const Peer other(quick());
  Peer hub(quick({"mixed.test:1"}));
  const std::string six = "[::1]:" + std::to_string(dead.port());
  set_name("mixed.test", {six, hub.address(), other.address(), dead.address()});
  ASSERT_TRUE(eventually([&] {
    const auto found = hub.replica.findings();
    return found.size() == 1 && found[0].subject == dead.address();
  }));
  set_name("mixed.test", {six, hub.address(), other.address()});
  EXPECT_TRUE(eventually([&] { return hub.replica.findings().empty(); }));
}

TEST(Seeds, ADeviceTakesTwoHubs) {
  const Peer a(quick());
  const Peer b(quick({a.address()}));
  const Peer c(quick({a.address()}));
  set_name("hubs.test", {a.address(), b.address(), c.address()});
  const Peer device(attached({"hubs.test:1"}));
  EXPECT_TRUE(eventually(
      [&] { return device.connected() == 2 && a.connected() + b.connected() + c.connected() == 8; }));
}

}  // namespace
}  // namespace syncline::test
