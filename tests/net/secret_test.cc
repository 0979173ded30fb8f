// Links that a shared secret encrypts, on real sockets.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "net/peers/tuning.h"
#include "tests/net/fixture.h"
#include "tests/net/tls_peer.h"
#include "tests/support/folder.h"

namespace syncline {
namespace {

using namespace test;

const std::string first_secret = std::string(64, '1') + "\n";
const std::string second_secret = std::string(64, '2') + "\n";

class SharedSecret : public ::testing::Test {
 protected:
  std::string file(const std::string& name, const std::string& text) {
    std::ofstream(folder_ / name, std::ios::binary) << text;
    return folder_ / name;
  }
  // Returns options for a node whose secret is in a file of this name.
  NodeOptions with(const std::string& name, const std::string& text, std::vector<std::string> join = {}) {
    auto options = quick(std::move(join));
    options.security.secret = file(name, text);
    return options;
  }
  std::shared_ptr<const TlsContext> context(const std::string& text) {
    return *TlsContext::read({.secret = file("context", text)}, "test");
  }

 private:
  Folder folder_;
};

TEST_F(SharedSecret, EncryptsAndSyncs_R_SEC_1) {
  Peer a(with("a", first_secret));
  Peer b(with("b", first_secret, {a.address()}));
  const auto written = a.put("apples", "3");
  ASSERT_TRUE(b.shop.wait_for(written, patience));
  EXPECT_TRUE(b.node->wait_until_synced(patience));
  for (const Peer* peer : {&a, &b}) {
    ASSERT_EQ(peer->connected(), 1U);
    EXPECT_TRUE(peer->peers(State::connected).front().encrypted);
    EXPECT_EQ(peer->peers(State::connected).front().name, "");
    EXPECT_EQ(peer->node->metrics().links.refused, 0U);
  }
}

TEST_F(SharedSecret, APeerWithAnotherSecretIsRefusedBeforeAnyData) {
  Peer a(with("a", first_secret));
  Peer b(with("b", second_secret, {a.address()}));
  ASSERT_TRUE(eventually([&] { return b.error(State::waiting) != "" && a.error(State::refused) != ""; }));
  EXPECT_NE(a.error(State::refused).find("the peer doesn't have this node's secret"), std::string::npos)
      << a.error(State::refused);
  EXPECT_NE(b.error(State::waiting).find("the peer refused this node"), std::string::npos)
      << b.error(State::waiting);
  EXPECT_GE(a.node->metrics().links.refused, 1U);
  EXPECT_GE(a.log.count(LogLevel::warning, "stranger refused"), 1U);
  EXPECT_GE(b.log.count(LogLevel::warning, "peer refused"), 1U);
  for (const Peer* peer : {&a, &b}) EXPECT_EQ(peer->node->metrics().traffic.frames_in, 0U);
}

TEST_F(SharedSecret, PlaintextIsRefusedWithAReasonOnBothSides) {
  Peer encrypted(with("a", first_secret));
  Peer plain(quick());
  plain.node->join(encrypted.address());
  ASSERT_TRUE(eventually([&] { return encrypted.error(State::refused) != ""; }));
  EXPECT_NE(encrypted.error(State::refused).find("the peer doesn't encrypt"), std::string::npos);
  ASSERT_TRUE(eventually([&] { return plain.error(State::waiting) != ""; }));
  EXPECT_NE(plain.error(State::waiting).find("the peer encrypts"), std::string::npos);

  Peer dialling(with("b", first_secret, {plain.address()}));
  ASSERT_TRUE(eventually([&] { return plain.error(State::refused) != ""; }));
  EXPECT_NE(plain.error(State::refused).find("the peer encrypts"), std::string::npos);
  ASSERT_TRUE(eventually([&] { return dialling.error(State::waiting) != ""; }));
  EXPECT_NE(dialling.error(State::waiting).find("the peer doesn't encrypt"), std::string::npos);
  EXPECT_EQ(plain.connected() + encrypted.connected() + dialling.connected(), 0U);
}

TEST_F(SharedSecret, ReloadChangesTheSecretOfNewLinksOnly_R_SEC_2) {
  Peer a(with("a", first_secret));
  Peer b(with("b", first_secret, {a.address()}));
  ASSERT_TRUE(eventually([&] { return a.connected() == 1 && b.connected() == 1; }));
  file("a", second_secret + first_secret);  // Accepts both, so that peers can change one by one.
  ASSERT_TRUE(a.node->reload());
  Peer c(with("c", second_secret, {a.address()}));
  Peer d(with("d", first_secret, {a.address()}));
  ASSERT_TRUE(eventually([&] { return a.connected() == 3; }));
  EXPECT_EQ(a.log.count(LogLevel::info, "peer lost") + b.log.count(LogLevel::info, "peer lost"), 0U);

  file("a", "a password\n");
  const auto reloaded = a.node->reload();
  ASSERT_FALSE(reloaded);
  EXPECT_NE(reloaded.error().detail.find("line 1 isn't a secret"), std::string::npos);
  Peer e(with("e", second_secret, {a.address()}));
  EXPECT_TRUE(eventually([&] { return e.connected() >= 1; })) << "a failed reload changes nothing";
}

TEST_F(SharedSecret, ReloadEndsOnlyTheLinksOfARemovedSecret) {
  const Peer dialled(with("dialled", first_secret));
  Peer a(with("a", first_secret + second_secret, {dialled.address()}));
  const Peer dialling(with("dialling", first_secret, {a.address()}));
  const Peer kept(with("kept", second_secret, {a.address()}));
  ASSERT_TRUE(eventually([&] { return a.connected() == 3; }));
  file("a", second_secret);
  ASSERT_TRUE(a.node->reload());
  ASSERT_TRUE(eventually([&] { return a.connected() == 1; }));
  EXPECT_TRUE(kept.shop.wait_for(a.put("after", "1"), patience));
  EXPECT_FALSE(dialled.get("after") || dialling.get("after"));
  EXPECT_EQ(kept.node->metrics().links.lost, 0U);
}

TEST_F(SharedSecret, MuchDataPassesASmallWriteQueue) {
  auto options = with("a", first_secret);
  tune(options).write_queue_bytes_max = 4096;
  Peer a(options);
  Version last;
  for (int i = 0; i < 300; ++i) last = a.put(std::to_string(i), std::string(60'000, 'x'));
  options = with("b", first_secret, {a.address()});
  tune(options).write_queue_bytes_max = 4096;
  Peer b(std::move(options));
  ASSERT_TRUE(b.shop.wait_for(last, patience));
  EXPECT_TRUE(eventually([&] { return agree(a, b); }));
}

TEST_F(SharedSecret, AByteThatIsChangedOnItsWayEndsTheLink) {
  Peer a(with("a", first_secret));
  auto other = Replica::open();
  TlsPeer peer(a.node->port(), context(first_secret));
  ASSERT_TRUE(peer.greet(*other, "test"));
  ASSERT_TRUE(eventually([&] { return a.connected() == 1; }));
  std::string bytes = peer.encrypt("a frame");
  bytes[bytes.size() / 2] = static_cast<char>(bytes[bytes.size() / 2] ^ 1);
  peer.raw().send(bytes);
  EXPECT_TRUE(peer.raw().closed_by_peer());
  EXPECT_TRUE(eventually([&] { return a.log.count(LogLevel::info, "changed on its way") == 1; }));
}

TEST_F(SharedSecret, AStreamThatIsCutInARecordEndsTheLink) {
  Peer a(with("a", first_secret));
  auto other = Replica::open();
  TlsPeer peer(a.node->port(), context(first_secret));
  ASSERT_TRUE(peer.greet(*other, "test"));
  ASSERT_TRUE(eventually([&] { return a.connected() == 1; }));
  const std::string bytes = peer.encrypt("a frame");
  peer.raw().send(std::string_view(bytes).substr(0, bytes.size() / 2));
  peer.raw().end_sending();  // The other half of the connection stays open.
  EXPECT_TRUE(peer.raw().closed_by_peer());
  EXPECT_TRUE(eventually([&] { return a.log.count(LogLevel::info, "closed by the peer") == 1; }));
}

TEST_F(SharedSecret, ASilentOrSlowStrangerIsDroppedInTime_R_SEC_7) {
  auto options = with("a", first_secret);
  options.handshake_timeout = milliseconds(100);
  Peer a(std::move(options));
  RawPeer silent(a.node->port());
  EXPECT_TRUE(silent.closed_by_peer());
  RawPeer slow(a.node->port());
  ASSERT_TRUE(slow.send("\x16\x03\x01"));
  EXPECT_TRUE(eventually([&] { return !slow.send("\x01"); }));
  EXPECT_TRUE(eventually([&] { return a.node->metrics().links.refused == 2; }));
  EXPECT_NE(a.error(State::refused).find("no greeting within 100 ms"), std::string::npos);
}

TEST_F(SharedSecret, AStrangerFillsNoMoreThanFourKibibytes_R_SEC_7) {
  Peer a(with("a", first_secret));
  RawPeer stranger(a.node->port());
  // A record of 16 KiB with the first message of a handshake, which never ends.
  stranger.send(std::string("\x16\x03\x01\x40\x00\x01\x00\x3f\xfc", 9) + std::string(10'000, 'x'));
  EXPECT_TRUE(stranger.closed_by_peer());
  ASSERT_TRUE(eventually([&] { return a.error(State::refused) != ""; }));
  EXPECT_NE(a.error(State::refused).find("no proof within 4096 bytes"), std::string::npos)
      << a.error(State::refused);
}

TEST_F(SharedSecret, OnlySoManyStrangersShakeHandsAtOnce_R_SEC_7) {
  auto options = with("a", first_secret);
  options.handshakes_max = 8;  // One host may have four of them.
  Peer a(std::move(options));
  std::vector<std::unique_ptr<RawPeer>> silent;
  for (int i = 0; i < 4; ++i) silent.push_back(std::make_unique<RawPeer>(a.node->port()));
  ASSERT_TRUE(eventually([&] { return a.peers(State::handshaking).size() == 4; }));
  RawPeer fifth(a.node->port());
  EXPECT_TRUE(fifth.closed_by_peer());
}

TEST_F(SharedSecret, NeedsNoSwitchToLeaveThisMachine) {
  auto options = with("a", first_secret);
  options.listen = "0.0.0.0:0";
  Peer a(std::move(options));
  ASSERT_TRUE(a.node);
  EXPECT_TRUE(a.node->join("192.0.2.1:7946"));
  EXPECT_EQ(a.log.count(LogLevel::warning, "plaintext"), 0U);
}

TEST_F(SharedSecret, AMissingFileIsNamed) {
  Peer a;
  auto options = quick();
  options.security.secret = "nowhere.secret";
  const auto started = Node::start(a.replica, std::move(options));
  ASSERT_FALSE(started);
  EXPECT_EQ(to_string(started.error()),
            "invalid_argument: the secret can't be read: nowhere.secret (No such file or directory)");
}

TEST_F(SharedSecret, AnErrorDoesNotShowASecretThatWasPassedAsItsFile) {
  const std::string word = "0123456789abcdef0123456789abcdef";
  for (const std::string& content : {word + word, "ey." + word + ".c2ln", "-----BEGIN\nab/" + word}) {
    Peer a;
    auto options = quick();
    options.security.secret = content;
    const std::string error = to_string(Node::start(a.replica, std::move(options)).error());
    EXPECT_EQ(error.find("456789"), std::string::npos) << error;
    EXPECT_NE(error.find("name a file"), std::string::npos) << error;
  }
}

}  // namespace
}  // namespace syncline
