// What nodes know of each other: Node::nodes(), its events, and Node::leave().
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "store/health/health_admin.h"
#include "tests/net/fixture.h"

namespace syncline {
namespace {

using namespace test;
using std::chrono::seconds;

std::set<std::string> stores(const Peer& peer) {
  std::set<std::string> found;
  for (const NodeInfo& node : peer.node->nodes()) found.insert(node.store);
  return found;
}

// Returns the store of the hub at which `peer` sees the device. Empty if it sees no such device.
std::string hub_of(const Peer& device, const Peer& peer) {
  for (const NodeInfo& node : peer.node->nodes())
    if (node.store == device.replica.member_id()) return node.hub;
  return {};
}

// Collects events, from any thread.
class Events {
 public:
  std::function<void(const NodeEvent&)> hook() {
    return [this](const NodeEvent& event) {
      const std::lock_guard lock(mutex_);
      all_.emplace_back(event.kind, event.node.store);
    };
  }
  std::ptrdiff_t count(NodeEvent::Kind kind, const std::string& store) const {
    const std::lock_guard lock(mutex_);
    return std::count(all_.begin(), all_.end(), std::pair(kind, store));
  }

 private:
  mutable std::mutex mutex_;
  std::vector<std::pair<NodeEvent::Kind, std::string>> all_;
};

TEST(Nodes, AreListedByAllHubs) {
  Peer a(quick());
  Peer b(quick({a.address()})), c(quick({a.address()}));
  Peer x(attached({a.address()}));
  const std::set all = {a.replica.member_id(), b.replica.member_id(), c.replica.member_id(),
                        x.replica.member_id()};
  for (const Peer* hub : {&a, &b, &c}) {
    EXPECT_TRUE(eventually([&] { return stores(*hub) == all; }));
    for (const NodeInfo& node : hub->node->nodes()) {
      EXPECT_EQ(node.is_hub(), node.store != x.replica.member_id());
      EXPECT_EQ(node.address.empty(), node.store == x.replica.member_id());
      EXPECT_GT(node.since, milliseconds(0));
      EXPECT_LE(node.since, hub->replica.now().monotonic);
    }
  }
  EXPECT_TRUE(eventually([&] { return hub_of(x, x) != "" && hub_of(x, x) == hub_of(x, c); }));
  EXPECT_TRUE(eventually([&] { return stores(x).size() < 4; })) << "A device only sees itself and its hubs.";
}

TEST(Nodes, AreListedByADeviceThatAsks) {
  Peer a(quick());
  Peer b(quick({a.address()})), c(quick({a.address()}));
  Peer x(attached({a.address()}));
  auto options = attached({b.address()});
  options.watch_nodes = true;
  Peer y(options);
  EXPECT_TRUE(eventually([&] { return stores(y).size() == 5 && hub_of(x, y) == hub_of(x, x); }));
  x.node.reset();
  EXPECT_TRUE(eventually([&] { return stores(y).size() == 4; }));
}

TEST(Nodes, HaveEventsWhenTheyComeMoveAndLeave) {
  // The device has two seconds to attach to another hub, also on a busy machine.
  const auto calm = [](NodeOptions options) {
    options.tick_interval = milliseconds(400);
    return options;
  };
  Peer a(calm(quick()));
  Events events;
  auto options = calm(quick({a.address()}));
  options.on_node = events.hook();
  Peer b(options);
  Peer c(calm(quick({a.address()})));
  ASSERT_TRUE(eventually([&] { return c.connected() == 2; }));
  Peer x(calm(attached({a.address(), c.address()})));
  const std::string device = x.replica.member_id();
  ASSERT_TRUE(eventually([&] { return x.connected() == 2; }));
  ASSERT_TRUE(eventually([&] { return events.count(NodeEvent::Kind::appeared, device) == 1; }));
  EXPECT_TRUE(
      eventually([&] { return events.count(NodeEvent::Kind::appeared, a.replica.member_id()) == 1; }));
  std::string first;
  ASSERT_TRUE(eventually([&] { return (first = hub_of(x, x)) != "" && first == hub_of(x, b); }));
  const auto lose = [&](Peer& hub) {
    if (hub.replica.member_id() == first) hub.node.reset();
  };
  ASSERT_NE(first, b.replica.member_id());
  lose(a), lose(c);
  EXPECT_TRUE(eventually([&] { return events.count(NodeEvent::Kind::left, first) == 1; }));
  EXPECT_TRUE(eventually([&] { return hub_of(x, b) != "" && hub_of(x, b) != first; }));
  EXPECT_TRUE(eventually([&] { return events.count(NodeEvent::Kind::moved, device) >= 1; }));
  x.node.reset();
  EXPECT_TRUE(eventually([&] { return events.count(NodeEvent::Kind::left, device) == 1; }));
}

// With these ticks, a node without a goodbye would be listed for minutes.
TEST(Nodes, ThatSayGoodbyeAreGoneAtOnce) {
  const auto slow = [](NodeOptions options) {
    options.tick_interval = seconds(60);
    options.dead_after = seconds(600);
    return options;
  };
  Peer a(slow(quick()));
  Peer b(slow(quick({a.address()}))), c(slow(quick({a.address()})));
  ASSERT_TRUE(eventually([&] { return HealthAdmin(a.replica).addresses().size() == 2; }));
  // Otherwise `b` could leave before it has met `c`, or before `a` lists both.
  for (const Peer* hub : {&a, &b, &c})
    ASSERT_TRUE(eventually([&] { return hub->connected() == 2 && stores(*hub).size() == 3; }));
  const std::string address = b.address();
  b.node->leave();
  for (const Peer* hub : {&a, &c}) {
    EXPECT_TRUE(eventually([&] { return !stores(*hub).contains(b.replica.member_id()); }));
    EXPECT_TRUE(eventually([&] { return HealthAdmin(hub->replica).addresses().size() == 1; }));
    EXPECT_TRUE(eventually(
        [&] { return std::ranges::count(hub->node->peers(), address, &PeerState::address) == 0; }));
  }
  c.node->stop();
  ASSERT_TRUE(eventually([&] { return a.connected() <= 1; }));
  EXPECT_TRUE(stores(a).contains(c.replica.member_id())) << "It is expected back.";
  EXPECT_EQ(HealthAdmin(a.replica).addresses().size(), 1U);
  Peer x(slow(attached({a.address()})));
  ASSERT_TRUE(eventually([&] { return hub_of(x, a) == a.replica.member_id(); }));
  x.node->leave();
  EXPECT_TRUE(eventually([&] { return !stores(a).contains(x.replica.member_id()); }));
}

TEST(Nodes, ThatWereAwayHearOfGoodbyes) {
  Peer a(quick());
  Peer b(quick({a.address()})), c(quick({a.address()}));
  ASSERT_TRUE(eventually([&] { return HealthAdmin(c.replica).addresses().size() == 2; }));
  c.node->stop();
  b.node->leave();
  ASSERT_TRUE(eventually([&] { return !stores(a).contains(b.replica.member_id()); }));
  c.start(quick());
  EXPECT_TRUE(
      eventually([&] { return c.connected() == 1 && HealthAdmin(c.replica).addresses().size() == 1; }));
}

TEST(Nodes, ADeviceMovesToItsReserveHubIfTheActiveOneIsCutOff) {
  Peer a(quick());
  Peer b(quick());
  Peer x(attached({a.address(), b.address()}));
  ASSERT_TRUE(eventually([&] { return x.connected() == 2; }));
  ASSERT_TRUE(x.node->wait_until_synced(patience));
  const auto is_active = [&](Peer& hub) {
    return std::ranges::any_of(x.node->peers(), [&](const PeerState& each) {
      return each.address == hub.address() && each.role == PeerState::Role::hub;
    });
  };
  Peer& reserve = is_active(a) ? b : a;
  EXPECT_TRUE(eventually([&] {
    return x.shop.wait_for(reserve.put("tea", "2.50"), patience).has_value() && is_active(reserve);
  }));
}

TEST(Nodes, ADeviceMovesToItsReserveHubIfTheActiveOneBringsNothing) {
  // The hubs list a device for four of their ticks after it chose another one.
  Events events;
  NodeOptions options = quick();
  options.tick_interval = milliseconds(400);
  Peer reserve(options);
  options.on_node = events.hook();
  options.keyspaces = {"menu"};  // So it never brings the shop.
  Peer active(options);
  Peer x(attached({active.address()}));
  ASSERT_TRUE(eventually([&] { return hub_of(x, active) == active.replica.member_id(); }));
  ASSERT_TRUE(active.node->join(reserve.address()));
  ASSERT_TRUE(eventually([&] { return x.connected() == 2; }));
  ASSERT_TRUE(x.node->wait_until_synced(patience));

  ASSERT_TRUE(x.shop.wait_for(reserve.put("tea", "2.50"), patience));
  EXPECT_TRUE(eventually([&] { return hub_of(x, active) == reserve.replica.member_id(); }));
  EXPECT_EQ(events.count(NodeEvent::Kind::left, x.replica.member_id()), 0);
  EXPECT_EQ(x.node->metrics().links.lost, 0U);
}

}  // namespace
}  // namespace syncline
