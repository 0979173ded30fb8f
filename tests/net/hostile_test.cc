// Peers that are unknown, dead or slow. The tests check how much they can cost, and for how long.
#include <gtest/gtest.h>

#include <csignal>
#include <fstream>
#include <future>
#include <memory>

#include "net/peers/tuning.h"
#include "store/open/peer_link.h"
#include "tests/net/fixture.h"
#include "tests/net/raw_peer.h"
#include "tests/support/folder.h"
#include "tests/support/heap.h"

namespace syncline {
namespace {

using namespace test;

// Returns a greeting for the test's cluster, as bytes.
std::string hello(Replica& replica) {
  const auto link = replica.connect({.cluster = "test"}, [] {});
  return *link->send();
}

TEST(Hostile, APeerWithoutACompleteGreetingIsDropped_R_SEC_7) {
  auto options = quick();
  options.handshake_timeout = milliseconds(100);
  Peer a(std::move(options));
  auto other = Replica::open();
  const std::string greeting = hello(*other);
  for (const std::string& said :
       {std::string(), greeting.substr(0, 4), greeting.substr(0, greeting.size() - 1)}) {
    RawPeer stranger(a.node->port());
    ASSERT_TRUE(stranger.send(said));
    EXPECT_TRUE(stranger.closed_by_peer());
  }
  EXPECT_TRUE(eventually([&] { return a.peers(State::refused).size() == 3; }));
  EXPECT_NE(a.error(State::refused).find("no greeting within 100 ms"), std::string::npos);
}

TEST(Hostile, GarbageClosesTheConnection) {
  Peer a(quick());
  auto other = Replica::open();
  std::string flipped = hello(*other);
  flipped[flipped.size() / 2] = static_cast<char>(~flipped[flipped.size() / 2]);
  for (const std::string& said : {std::string("GET / HTTP/1.1\r\n\r\n"), std::string(100'000, '\xff'),
                                  std::string(64, '\0'), flipped}) {
    RawPeer stranger(a.node->port());
    stranger.send(said);
    EXPECT_TRUE(stranger.closed_by_peer());
  }
  EXPECT_TRUE(eventually([&] { return a.peers(State::refused).size() == 4; }));
  EXPECT_EQ(a.connected(), 0U);
}

TEST(Hostile, AFloodOfStrangersDoesNotFloodTheLog) {
  Peer a(quick());
  for (int i = 0; i < 200; ++i) {
    RawPeer stranger(a.node->port());
    stranger.send("GET / HTTP/1.1\r\n\r\n");
    EXPECT_TRUE(stranger.closed_by_peer());
  }
  EXPECT_TRUE(eventually([&] { return a.log.count(LogLevel::warning, "more strangers refused") > 0; }));
  EXPECT_LT(a.log.count(LogLevel::warning, "stranger refused"), 200U);
  EXPECT_LE(a.peers(State::refused).size(), 16U);
}

// Announces a frame that never ends.
TEST(Hostile, AStrangerFillsNoMoreThanFourKibibytes_R_SEC_7) {
  Peer a(quick());
  auto other = Replica::open();
  std::string endless = hello(*other).substr(0, 8);
  endless[0] = '\x00';  // Little-endian length: 64 KiB.
  endless[1] = '\x00';
  endless[2] = '\x01';
  endless[3] = '\x00';
  endless.append(50'000, 'x');
  RawPeer stranger(a.node->port());
  stranger.send(endless);
  EXPECT_TRUE(stranger.closed_by_peer());
  ASSERT_TRUE(eventually([&] { return !a.peers(State::refused).empty(); }));
  EXPECT_NE(a.error(State::refused).find("no greeting within 4096 bytes"), std::string::npos)
      << a.error(State::refused);
  EXPECT_EQ(a.node->metrics().traffic.frames_in, 0U);
}

TEST(Hostile, OnlySoManyStrangersAtOnce_R_RES_1_R_SEC_7) {
  auto options = quick();
  options.handshakes_max = 8;  // One host may have four of them.
  Peer a(std::move(options));
  std::vector<std::unique_ptr<RawPeer>> silent;
  for (int i = 0; i < 4; ++i) {
    silent.push_back(std::make_unique<RawPeer>(a.node->port()));
    ASSERT_NE(silent.back()->receive(), "");  // The node sent its greeting, so it accepted us.
  }
  RawPeer fifth(a.node->port());
  EXPECT_TRUE(fifth.closed_by_peer());
  silent.pop_back();
  EXPECT_TRUE(eventually([&] { return a.peers(State::handshaking).size() == 3; }));
  RawPeer sixth(a.node->port());
  EXPECT_NE(sixth.receive(), "");
}

// All strangers come from one address. Half of the places for handshakes stay free for other addresses.
TEST(Hostile, AThousandSilentStrangersCostLittleAndKeepNoDeviceOut_R_RES_1_R_SEC_7) {
  if (!has_loopback_host(2)) GTEST_SKIP() << "this machine has no 127.0.0.2";
  const Folder folder;
  std::ofstream(folder / "secret") << std::string(64, '5');
  auto options = quick();
  options.security.secret = folder / "secret";
  options.handshake_timeout = std::chrono::hours(1);  // No stranger leaves.
  Peer hub(options);
  const std::size_t before = heap_bytes();
  std::vector<std::unique_ptr<RawPeer>> strangers;
  for (int i = 0; i < 1'000; ++i)
    strangers.push_back(std::make_unique<RawPeer>(hub.node->port(), 0, std::uint8_t{2}));
  EXPECT_TRUE(strangers.back()->closed_by_peer());
  EXPECT_EQ(hub.peers(State::handshaking).size(), 64U);
  EXPECT_LE(heap_bytes(), before + 64 * std::size_t{32} * 1024);

  options.listen.clear();
  options.attach = {hub.address()};
  const Peer device(options);
  EXPECT_TRUE(eventually([&] { return device.connected() == 1; }));
}

TEST(Hostile, APeerThatGreetsAndFallsSilentIsDropped) {
  auto options = quick();
  options.dead_after = milliseconds(150);
  Peer a(std::move(options));
  auto other = Replica::open();
  RawPeer silent(a.node->port());
  ASSERT_TRUE(silent.greet(*other, "test", "127.0.0.1:1"));
  EXPECT_TRUE(silent.closed_by_peer());
  EXPECT_TRUE(eventually([&] { return a.log.count(LogLevel::info, "silent for 150 ms") == 1; }));
}

// The peer asks for everything and keeps sending, but reads nothing.
TEST(Hostile, WhoNeverReadsIsCappedAndThenDropped_R_RES_1_R_RES_2) {
  constexpr std::size_t cap = 64 * 1024;
  auto options = quick();
  tune(options).write_queue_bytes_max = cap;
  options.dead_after = milliseconds(1'000);
  options.read_bytes_per_second_min = 4 << 20;
  Peer a(std::move(options));
  // Ten times what the kernel's buffers hold.
  for (int i = 0; i < 1'000; ++i) a.put(std::to_string(i), std::string(60'000, 'x'));

  auto other = Replica::open();
  other->keyspace("shop");
  RawPeer greedy(a.node->port(), 4096);
  ASSERT_TRUE(greedy.greet(*other, "test"));
  std::size_t greatest = 0;
  bool asked = false;
  ASSERT_TRUE(eventually([&] {
    for (const PeerState& peer : a.node->peers()) greatest = std::max(greatest, peer.write_queue_bytes);
    if (!asked) {  // Wait until chunks arrive.
      const std::string bytes = greedy.receive();
      asked = !greedy.link().receive(bytes) || greedy.link().metrics().leaves_in > 0 || bytes.empty();
      greedy.link().run();
      greedy.flush();
    } else {
      PeerLink::of(greedy.link()).tick_now();  // The peer still seems to be alive.
      greedy.flush();
    }
    return a.log.count(LogLevel::info, "didn't read for 1000 ms") == 1;
  }));
  EXPECT_GT(greatest, 0U);
  // A turn may start a last frame while a single byte is free.
  EXPECT_LE(greatest, cap + WireLimits{}.frame_bytes_max);
  EXPECT_TRUE(eventually([&] { return a.connected() == 0; }));
}

TEST(Hostile, ResetsDuringWritesDoNotEndTheProcess) {
  // Without a handler, as in most applications, SIGPIPE would end the process.
  struct sigaction default_action {};
  default_action.sa_handler = SIG_DFL;
  struct sigaction before {};
  ASSERT_EQ(::sigaction(SIGPIPE, &default_action, &before), 0);
  Peer a(quick());
  for (int i = 0; i < 100; ++i) {
    auto other = Replica::open();
    other->keyspace("shop");
    RawPeer rude(a.node->port());
    ASSERT_TRUE(rude.greet(*other, "test"));
    rude.flush();
    // A busy node greets before it reads, and has room for only so many strangers.
    ASSERT_TRUE(eventually([&] { return a.connected() > 0; }));
    a.put(std::to_string(i), std::string(60'000, 'x'));
    rude.reset();
    a.put(std::to_string(i), "again");
  }
  EXPECT_TRUE(eventually([&] { return a.connected() == 0; }));
  ::sigaction(SIGPIPE, &before, nullptr);
}

TEST(Hostile, ALoopThatStoodStillBlamesNobody_R_TIME_3) {
  auto options = quick();
  options.dead_after = milliseconds(300);
  options.tick_interval = milliseconds(20);
  Peer a(options);
  options.dead_after = milliseconds(60'000);
  options.join = {a.address()};
  Peer b(std::move(options));
  ASSERT_TRUE(eventually([&] { return a.connected() == 1 && b.connected() == 1; }));
  // `b` keeps ticking while `a` stands still for at least twice its `dead_after`.
  a.node->post([&] {
    const auto until = b.replica.now().monotonic + milliseconds(600);
    EXPECT_TRUE(eventually([&] { return b.replica.now().monotonic >= until; }));
  });
  std::promise<void> awake;
  a.node->post([&] { awake.set_value(); });
  awake.get_future().wait();
  const auto before = a.node->metrics().traffic.frames_in;
  EXPECT_TRUE(eventually([&] { return a.node->metrics().traffic.frames_in > before + 20; }));
  EXPECT_EQ(a.log.count(LogLevel::info, "peer lost"), 0U);
  EXPECT_EQ(b.log.count(LogLevel::info, "peer lost"), 0U);
  EXPECT_EQ(a.connected(), 1U);
}

TEST(Hostile, AHostWhoseHandshakesFailMustWait_R_SEC_7) {
  if (!has_loopback_host(2) || !has_loopback_host(3))
    GTEST_SKIP() << "this machine lacks 127.0.0.2 or 127.0.0.3";
  Peer hub(quick());
  const auto is_greeted = [&](std::uint8_t host) {
    return !RawPeer(hub.node->port(), 0, host).receive().empty();
  };
  EXPECT_TRUE(eventually([&] { return !is_greeted(2); }));
  EXPECT_TRUE(is_greeted(3));
  EXPECT_TRUE(eventually([&] { return is_greeted(2); }));
}

}  // namespace
}  // namespace syncline
