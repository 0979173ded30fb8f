// Nodes that lost each other for a long time, or restarted, connect again without NodeOptions::join.
#include <gtest/gtest.h>

#include <array>
#include <memory>

#include "net/peers/tuning.h"
#include "store/health/health_admin.h"
#include "store/open/peer_link.h"
#include "tests/net/fixture.h"
#include "tests/net/raw_peer.h"
#include "tests/support/folder.h"

namespace syncline {
namespace {

using namespace test;

constexpr std::size_t failures_max = 3;

NodeOptions forgetful(std::vector<std::string> join = {}) {
  auto options = quick(std::move(join));
  tune(options).failures_max = failures_max;
  return options;
}

TEST(Reunion, ANodeThatWasAwayForLongIsStillDialled) {
  Peer a(forgetful());
  std::string address;
  {
    const Peer b(forgetful({a.address()}));
    address = b.address();
    ASSERT_TRUE(eventually([&] { return a.connected() == 1; }));
  }
  const auto in_vain = [&] { return a.log.count(LogLevel::debug, "peer=" + address + " reason=network"); };
  ASSERT_TRUE(eventually([&] { return in_vain() > 2 * failures_max; }));
  EXPECT_EQ(a.node->metrics().addresses.kept, 1U);
  auto options = forgetful();
  options.listen = address;
  const Peer back(options);  // It knows no address, so only `a` can dial.
  EXPECT_TRUE(eventually([&] { return agree(a, back) && back.connected() == 1; }));
}

// No `join` leads from one half to the other. All nodes met through one that is gone.
TEST(Reunion, HalvesThatWereCutForLongMeetAgain) {
  auto matchmaker = std::make_unique<Peer>(forgetful());
  std::array<Peer, 4> all;
  for (Peer& peer : all) peer.start(forgetful({matchmaker->address()}));
  for (const Peer& peer : all) ASSERT_TRUE(eventually([&] { return peer.connected() == 4; }));
  matchmaker.reset();
  auto& [a, b, c, d] = all;
  const std::vector left = {a.address(), b.address()};
  const std::vector right = {c.address(), d.address()};
  // First, only the left half refuses, so the right half dials in vain. Then it is the other way round.
  const auto in_vain = [](const Peer& peer) { return peer.log.count(LogLevel::info, "peer lost"); };
  for (Peer* peer : {&a, &b}) peer->node->block(right);
  for (Peer* peer : {&c, &d}) {
    const std::size_t before = in_vain(*peer);
    ASSERT_TRUE(eventually([&] { return in_vain(*peer) > before + 4 * failures_max; }));
  }
  for (Peer* peer : {&c, &d}) {
    peer->node->block(left);
    ASSERT_TRUE(eventually([&] { return peer->peers(State::blocked).size() == 2; }));
  }
  for (Peer* peer : {&a, &b}) {
    peer->node->block({});
    const std::size_t before = in_vain(*peer);
    ASSERT_TRUE(eventually([&] { return in_vain(*peer) > before + 4 * failures_max; }));
  }
  a.put("left", "1");
  d.put("right", "2");
  for (Peer* peer : {&c, &d}) peer->node->block({});
  for (const Peer& peer : all) {
    EXPECT_TRUE(eventually([&] { return peer.connected() == 3; }));
    EXPECT_TRUE(eventually([&, &first = a, &last = d] { return agree(first, peer) && agree(last, peer); }));
  }
}

TEST(Reunion, ReplicasInFilesFindEachOtherAfterAllRestarted) {
  const Folder folder;
  std::array<std::string, 3> addresses;
  const auto path = [&](std::size_t i) { return folder / std::to_string(i) + ".db"; };
  {
    std::vector<std::unique_ptr<Peer>> first;
    for (std::size_t i = 0; i < addresses.size(); ++i) {
      first.push_back(std::make_unique<Peer>(path(i)));
      first[i]->start(i == 0 ? quick() : quick({addresses[0]}));
      addresses[i] = first[i]->address();
    }
    for (const auto& peer : first) ASSERT_TRUE(eventually([&] { return peer->connected() == 2; }));
  }
  std::vector<std::unique_ptr<Peer>> again;
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    auto options = quick();
    options.listen = addresses[i];
    again.push_back(std::make_unique<Peer>(path(i)));
    again[i]->start(std::move(options));
  }
  for (const auto& peer : again) EXPECT_TRUE(eventually([&] { return peer->connected() == 2; }));
}

TEST(Reunion, AReplicaInMemoryKeepsAddressesOverARestartOfItsNode) {
  Peer a(quick());
  const Peer b(quick());
  ASSERT_TRUE(a.node->join(b.address()));
  ASSERT_TRUE(eventually([&] { return a.connected() == 1; }));
  a.start(quick());
  EXPECT_TRUE(eventually([&] { return a.connected() == 1; }));
}

TEST(Reunion, AnAddressThatIsForgottenIsGoneFromTheFile) {
  const Folder folder;
  Peer a(folder / "a.db");
  a.start(quick());
  std::string address;
  {
    const Peer b(quick({a.address()}));
    address = b.address();
    ASSERT_TRUE(eventually([&] { return a.connected() == 1; }));
    ASSERT_TRUE(eventually([&] { return HealthAdmin(a.replica).addresses().size() == 1; }));
    EXPECT_EQ(HealthAdmin(a.replica).addresses()[0].address, address);
    EXPECT_EQ(HealthAdmin(a.replica).addresses()[0].store, b.replica.member_id());
  }
  ASSERT_TRUE(eventually([&] { return a.connected() == 0; }));
  EXPECT_EQ(a.node->forget("nonsense").error().code, Errc::invalid_argument);
  ASSERT_TRUE(a.node->forget(address));
  EXPECT_TRUE(
      eventually([&] { return HealthAdmin(a.replica).addresses().empty() && a.node->peers().empty(); }));
  EXPECT_TRUE(eventually([&] { return a.node->metrics().addresses.known == 0; }));
  a.node->stop();
  EXPECT_EQ(a.node->forget(address).error().code, Errc::closed);
}

// Only the address of a node that completed a handshake in this cluster is stored.
TEST(Reunion, WhatAPeerOnlyTellsOfIsNotKept_R_SEC_4) {
  Peer a(forgetful());
  const DeadPort invented;
  auto liar_replica = Replica::open();
  RawPeer liar(a.node->port());
  ASSERT_TRUE(liar.greet(*liar_replica, "test"));
  with_session(liar.link(), &Session::send_addresses, {invented.address()});
  liar.flush();
  ASSERT_TRUE(eventually([&] { return a.node->metrics().addresses.forgotten == 1; }));
  a.node->stop();
  EXPECT_TRUE(HealthAdmin(a.replica).addresses().empty());
}

}  // namespace
}  // namespace syncline
