// Nodes that attach to hubs instead of joining the mesh.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>

#include "net/peers/tuning.h"
#include "tests/net/fixture.h"

namespace syncline {
namespace {

using namespace test;
using Role = PeerState::Role;

std::size_t count(const Peer& peer, Role role) {
  const auto peers = peer.peers(State::connected);
  return static_cast<std::size_t>(
      std::count_if(peers.begin(), peers.end(), [&](const PeerState& one) { return one.role == role; }));
}

bool has_two_hubs(const Peer& device) {
  return device.connected() == 2 && count(device, Role::hub) == 1 && count(device, Role::reserve_hub) == 1;
}

TEST(Devices, GetEachChangeOnceFromOneOfTwoHubs) {
  NodeOptions options = quick();
  options.tick_interval = tune(options).session.pass_grace =
      milliseconds(20'000);  // So only pushes bring changes.
  Peer a(options);
  options.join = {a.address()};
  Peer b(options), c(options);
  ASSERT_TRUE(eventually([&] { return a.connected() == 2 && b.connected() == 2 && c.connected() == 2; }));
  options = attached({a.address()});
  options.tick_interval = tune(options).session.pass_grace = milliseconds(20'000);
  Peer x(options), y(options);
  const std::array<Peer*, 5> all = {&a, &b, &c, &x, &y};
  ASSERT_TRUE(eventually([&] { return has_two_hubs(x) && has_two_hubs(y); }));
  EXPECT_TRUE(eventually(
      [&] { return count(a, Role::device) + count(b, Role::device) + count(c, Role::device) == 4; }));
  for (Peer* const peer : all) ASSERT_TRUE(peer->node->wait_until_synced(patience));
  // The hubs learn what each device wants only a moment after it has connected.
  int number = 0;
  const auto arrives_once = [&] {
    std::vector<std::uint64_t> before;
    for (Peer* const peer : all) before.push_back(peer->node->metrics().traffic.changes_in);
    const Version written = x.put("k", std::to_string(++number));
    bool once = true;
    for (std::size_t i = 0; i < all.size(); ++i) {
      EXPECT_TRUE(all[i]->shop.wait_for(written, patience));
      once = once && all[i]->node->metrics().traffic.changes_in - before[i] == (all[i] == &x ? 0U : 1U);
    }
    return once;
  };
  EXPECT_TRUE(eventually(arrives_once));
}

TEST(Devices, ReplaceAHubThatIsGone) {
  Peer a(quick());
  Peer b(quick({a.address()})), c(quick({a.address()}));
  ASSERT_TRUE(eventually([&] { return a.connected() == 2 && b.connected() == 2 && c.connected() == 2; }));
  Peer x(attached({a.address(), b.address()}));
  ASSERT_TRUE(eventually([&] { return has_two_hubs(x); }));
  for (Peer* const hub : {&a, &b, &c}) {
    const auto peers = x.peers(State::connected);
    const bool is_active = std::any_of(peers.begin(), peers.end(), [&](const PeerState& one) {
      return one.role == Role::hub && one.address == hub->address();
    });
    if (!is_active) continue;
    hub->node.reset();
    break;
  }
  ASSERT_TRUE(eventually([&] { return has_two_hubs(x); }));
  const Version written = x.put("k", "v");
  for (Peer* const hub : {&a, &b, &c}) {
    if (!hub->node) continue;
    EXPECT_TRUE(hub->shop.wait_for(written, patience));
  }
}

TEST(Devices, LearnOfHubsThatStartLater) {
  Peer a(quick());
  Peer x(attached({a.address()}));
  ASSERT_TRUE(eventually([&] { return x.connected() == 1; }));
  Peer b(quick({a.address()}));
  EXPECT_TRUE(eventually([&] { return has_two_hubs(x); }));
}

TEST(Devices, StartAsTheirPageSays) {
  auto server = *Replica::open();
  auto phone = *Replica::open();
  auto shown = server.keyspace("shop");
  phone.keyspace("shop");
  ASSERT_TRUE(shown.update([](Update& tx) { tx.counter("visits").add(1); }));
  auto hub = syncline::Node::start(server, {.cluster = "corner-shop", .listen = "127.0.0.1:0"});
  auto device = syncline::Node::start(phone, {.cluster = "corner-shop", .attach = {hub->address()}});
  ASSERT_TRUE(device);
  ASSERT_TRUE(device->wait_until_synced(patience));
  EXPECT_EQ(phone.keyspace("shop").counter("visits").total(), 1);
}

TEST(Devices, AcceptNoConnections) {
  auto replica = Replica::open();
  NodeOptions options = attached({"127.0.0.1:7001"});
  options.listen = "127.0.0.1:0";
  const auto started = Node::start(*replica, options);
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().code, Errc::invalid_argument);
  EXPECT_NE(started.error().detail.find("device"), std::string::npos);
}

}  // namespace
}  // namespace syncline
