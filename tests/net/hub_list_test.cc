// Hubs share their addresses in the keyspace `syncline.hubs`.
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "store/health/health_admin.h"
#include "sync/engine.h"
#include "tests/net/fixture.h"

namespace syncline {
namespace {

using namespace test;

bool keeps_address(const Peer& peer, const std::string& address) {
  const auto kept = HealthAdmin(peer.replica).addresses();
  return std::any_of(kept.begin(), kept.end(),
                     [&](const NodeAddress& one) { return one.address == address; });
}

// Three hubs that all have the complete list.
class ListedHubs : public ::testing::Test {
 protected:
  using Listed = std::set<std::string>;

  static NodeOptions hub(std::vector<std::string> join = {}) {
    NodeOptions options = quick(std::move(join));
    options.insecure_plaintext = true;
    return options;
  }
  static Listed listed(Peer& peer) {
    Listed found;
    const auto list = peer.replica.find_keyspace(hubs_keyspace);
    if (!list) return found;
    EXPECT_TRUE(list->map("addresses").for_each({}, [&](std::string_view address, const Value&) {
      return found.emplace(address).second;
    }));
    return found;
  }
  void SetUp() override {
    for (Peer* const peer : {&a, &b, &c})
      ASSERT_TRUE(eventually([&] { return listed(*peer) == Listed{a.address(), b.address(), c.address()}; }));
  }

  Peer a{hub()}, b{hub({a.address()})}, c{hub({a.address()})};
};

TEST_F(ListedHubs, ANewHubLearnsOfOneThatIsAway) {
  c.node->pause();
  ASSERT_TRUE(eventually([&] { return a.connected() == 1 && b.connected() == 1; }));
  const Peer d(hub({a.address()}));
  EXPECT_TRUE(eventually([&] { return keeps_address(d, c.address()); }));
}

TEST_F(ListedHubs, ForgettingAnAddressReachesAHubThatWasAway) {
  b.node->stop();
  c.node->stop();
  ASSERT_TRUE(keeps_address(b, c.address()));
  ASSERT_TRUE(eventually([&] { return a.connected() == 0; }));
  ASSERT_TRUE(a.node->forget(c.address()));
  b.start(hub());
  EXPECT_TRUE(eventually([&] { return !keeps_address(b, c.address()); }));
  EXPECT_TRUE(keeps_address(b, a.address()));
}

TEST_F(ListedHubs, AHubThatLeavesIsTakenOff) {
  c.node->leave();
  EXPECT_TRUE(eventually([&] { return listed(a) == Listed{a.address(), b.address()}; }));
}

TEST_F(ListedHubs, ANewPortReplacesTheOldOne) {
  c.start(hub());
  EXPECT_TRUE(eventually([&] { return listed(a) == Listed{a.address(), b.address(), c.address()}; }));
}

TEST_F(ListedHubs, DevicesAndApplicationsDoNotGetTheList) {
  Peer x(attached({a.address()}));
  ASSERT_TRUE(x.shop.wait_for(a.put("tea", "2.50"), patience));
  EXPECT_FALSE(x.replica.find_keyspace(hubs_keyspace));
  EXPECT_EQ(a.replica.keyspaces(), std::vector<std::string>{"shop"});
}

// The list has room for A and two others. A stopping node writes the list a last time.
TEST_F(ListedHubs, AFullListTakesNoMore) {
  b.node->stop();
  c.node->stop();
  NodeOptions small = hub();
  small.peers_max = 2;
  a.start(small);
  const Peer d(quick({a.address()}));
  ASSERT_TRUE(eventually([&] { return a.connected() == 1; }));
  a.node->stop();
  EXPECT_EQ(listed(a).size(), 3U);
}

// Hubs on loopback list no address, like hubs that have only just met.
TEST(ForgottenHubs, AnAddressThatIsNotListedIsForgottenEvenWhereItWasJoined) {
  Peer a(quick()), b(quick({a.address()})), c(quick());
  ASSERT_TRUE(b.node->join(c.address()));
  ASSERT_TRUE(eventually([&] { return keeps_address(b, c.address()); }));
  c.node->pause();
  ASSERT_TRUE(a.node->forget(c.address()));
  ASSERT_TRUE(eventually([&] { return !keeps_address(b, c.address()); }));

  c.node->resume();
  const Keyspace shared = b.replica.keyspace(hubs_keyspace);
  EXPECT_TRUE(eventually([&] { return !shared.map("forgotten").find(c.address()).value(); })) << "it is back";
  EXPECT_TRUE(eventually([&] { return keeps_address(b, c.address()); }));
}

}  // namespace
}  // namespace syncline
