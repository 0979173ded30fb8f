// Nodes connect, agree, lose each other and connect again.
#include "net/node.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <future>
#include <thread>

#include "net/peers/tuning.h"
#include "tests/net/fixture.h"
#include "tests/net/raw_peer.h"
#include "tests/support/descriptors.h"
#include "tests/support/noise.h"

namespace syncline {
namespace {

using namespace test;

TEST(Node, TwoMeetAndAgree) {
  Peer a(quick());
  a.put("from a", "1");
  Peer b(quick({a.address()}));
  b.put("from b", "2");
  EXPECT_TRUE(eventually([&] { return agree(a, b); }));
  EXPECT_EQ(b.get("from a"), Value("1"));
  EXPECT_EQ(a.get("from b"), Value("2"));

  ASSERT_TRUE(a.node->wait_until_synced(patience));
  ASSERT_TRUE(b.node->wait_until_synced(patience));
  EXPECT_TRUE(eventually([&] { return b.peers(State::connected)[0].last_synced.count() >= 0; }));
  const auto seen = b.peers(State::connected);
  ASSERT_EQ(seen.size(), 1U);
  EXPECT_EQ(seen[0].address, a.address());
  EXPECT_TRUE(seen[0].outbound);
  EXPECT_LE(seen[0].last_synced, b.replica.now().monotonic);
  EXPECT_EQ(seen[0].last_error, "");
  EXPECT_GT(b.node->metrics().traffic.bytes_in, 0U);
}

TEST(Node, ChangesArePushedWhileConnected) {
  Peer a(quick());
  Peer b(quick({a.address()}));
  ASSERT_TRUE(eventually([&] { return a.connected() == 1 && b.connected() == 1; }));
  ASSERT_TRUE(a.node->wait_until_synced(patience));
  ASSERT_TRUE(b.node->wait_until_synced(patience));
  for (int i = 0; i < 100; ++i) a.put(std::to_string(i), "x");
  EXPECT_TRUE(b.shop.wait_for(a.shop.version(), patience));
  EXPECT_TRUE(eventually([&] { return b.node->metrics().traffic.changes_in == 100; }));
  EXPECT_EQ(b.node->metrics().traffic.full_passes_in, 0U);
}

TEST(Node, MetricsCanBePassedOn) {
  Peer hub(quick());
  const Peer device(attached({hub.address()}));
  hub.put("k", "v");
  ASSERT_TRUE(eventually([&] { return hub.connected() == 1 && device.connected() == 1; }));
  std::map<std::string, std::uint64_t> reported;
  const auto report = [&](const char* name, std::uint64_t value) { reported[name] = value; };
  const std::optional<Node>& node = device.node;
  {
    const syncline::NodeMetrics metrics = node->metrics();
    report("syncline_hubs", metrics.links.hubs);
    report("syncline_bytes_in", metrics.traffic.bytes_in);
  }
  EXPECT_EQ(reported["syncline_hubs"], 1U);
  EXPECT_GT(reported["syncline_bytes_in"], 0U);
  const NodeMetrics metrics = hub.node->metrics();
  EXPECT_EQ(metrics.links.hubs, 0U);
  EXPECT_EQ(metrics.links.devices, 1U);
  EXPECT_EQ(metrics.engine.changes_local, 1U);
  EXPECT_EQ(metrics.store.pages, 0U);
}

TEST(Node, MeetsOverIpv6) {
  const int probe = open_socket(AF_INET6);
  sockaddr_in6 loopback{};
  loopback.sin6_family = AF_INET6;
  loopback.sin6_addr = in6addr_loopback;
  const bool available = ::bind(probe, reinterpret_cast<const sockaddr*>(&loopback), sizeof loopback) == 0;
  ::close(probe);
  if (!available) GTEST_SKIP() << "this machine has no ::1";

  auto options = quick();
  options.listen = "[::1]:0";
  Peer a(std::move(options));
  EXPECT_TRUE(a.address().starts_with("[::1]:"));
  Peer b(quick({a.address()}));
  a.put("k", "v");
  EXPECT_TRUE(eventually([&] { return agree(a, b) && b.get("k") == Value("v"); }));
}

TEST(Node, MeetsByName) {
  Peer a(quick());
  Peer b(quick({"localhost:" + std::to_string(a.node->port())}));
  ASSERT_TRUE(eventually([&] { return b.connected() == 1; }));
  // Shows the address that the peer names. The dialled name leads to the same peer.
  EXPECT_EQ(b.peers(State::connected)[0].address, a.address());
  EXPECT_TRUE(eventually([&] { return b.node->peers().size() == 1; }));
}

TEST(Node, ComesBackWhenThePeerDoesOnTheSamePort) {
  Peer a(quick());
  Peer b(quick({a.address()}));
  ASSERT_TRUE(eventually([&] { return b.connected() == 1; }));
  const std::string address = a.address();
  a.node.reset();
  ASSERT_TRUE(eventually([&] { return b.connected() == 0; }));
  EXPECT_TRUE(eventually([&] { return !b.node->peers().empty() && b.node->peers()[0].last_error != ""; }));
  b.put("meanwhile", "1");
  auto options = quick();
  options.listen = address;
  a.start(std::move(options));
  ASSERT_EQ(a.address(), address);
  EXPECT_TRUE(eventually([&] { return agree(a, b) && a.get("meanwhile") == Value("1"); }));
}

TEST(Node, StoppingDeliversWhatWasJustWritten) {
  Peer a(quick());
  Peer b(quick({a.address()}));
  ASSERT_TRUE(eventually([&] { return a.connected() == 1; }));
  ASSERT_TRUE(a.node->wait_until_synced(patience));
  Version last;
  for (int i = 0; i < 1'000; ++i) last = a.put(std::to_string(i), "written in the last moment");
  EXPECT_TRUE(a.node->stop_within(patience));
  EXPECT_TRUE(b.shop.wait_for(last, patience));
  EXPECT_TRUE(a.node->peers().empty());
}

// A link writes 256 KiB per turn, so the rest must follow in later turns.
TEST(Node, StoppingDeliversALargeLastChange) {
  Peer a(quick());
  Peer b(quick({a.address()}));
  ASSERT_TRUE(a.node->wait_until_synced(patience));
  const auto written = a.shop.update([](Update& tx) {
    for (int i = 0; i < 20; ++i) tx.map("photos").set(std::to_string(i), std::string(60'000, 'x'));
  });
  ASSERT_TRUE(written);
  EXPECT_TRUE(a.node->stop_within(patience));
  EXPECT_TRUE(b.shop.wait_for(*written, patience));
}

// The node's thread writes, and stops the node. So the link has no turn to send before the stop.
// stop() has only a second, which a busy machine may use up. So one attempt of several suffices.
TEST(Node, StoppingDeliversWhatTheNodesThreadWroteLast) {
  bool has_arrived = false;
  for (int attempt = 0; attempt < 6 && !has_arrived; ++attempt) {
    auto options = quick();
    tune(options).write_queue_bytes_max =
        4096;  // Each turn sends one push, so the stop comes before the last.
    options.session.push_bytes = 4096;
    Peer a(options);
    Peer b(quick({a.address()}));
    ASSERT_TRUE(a.node->wait_until_synced(patience));
    Version last;
    std::promise<void> asked_to_stop;
    a.node->post([&] {
      Random random(1);
      for (int i = 0; i < 30; ++i) last = a.put(std::to_string(i), noisy_text(random, 20'000));
      a.node->stop();
      asked_to_stop.set_value();
    });
    asked_to_stop.get_future().wait();
    has_arrived = b.shop.wait_for(last, patience / 6).has_value();
  }
  EXPECT_TRUE(has_arrived);
}

// The kernel takes a little at a time, so most of the data waits until the peer reads.
TEST(Node, StoppingDeliversThroughASmallQueue) {
  auto options = quick();
  tune(options).write_queue_bytes_max = 4096;
  Peer a(options);
  Peer b(quick({a.address()}));
  ASSERT_TRUE(a.node->wait_until_synced(patience));
  Version last;
  for (int i = 0; i < 20; ++i) last = a.put(std::to_string(i), std::string(60'000, 'x'));
  EXPECT_TRUE(a.node->stop_within(patience));
  EXPECT_TRUE(b.shop.wait_for(last, patience));
}

TEST(Node, AStoppedNodeAnswersButDoesNothing) {
  Peer a(quick());
  const auto port = a.node->port();
  a.node->stop();
  a.node->stop();
  EXPECT_EQ(a.node->port(), port);
  const auto joined = a.node->join("127.0.0.1:1");
  ASSERT_FALSE(joined);
  EXPECT_EQ(joined.error().code, Errc::closed);
  const auto waited = a.node->wait_until_synced(patience);
  ASSERT_FALSE(waited);
  EXPECT_EQ(waited.error().code, Errc::closed);
  a.node->pause();
  a.node->sync_now();
  a.node->post([] { ADD_FAILURE(); });
}

TEST(Node, StoppingEndsAWait) {
  Peer a(quick());
  std::thread stopper([&] { a.node->stop(); });
  const auto waited = a.node->wait_until_synced(patience);
  stopper.join();
  ASSERT_FALSE(waited);
  EXPECT_EQ(waited.error().code, Errc::closed);
}

TEST(Node, WaitingAloneTimesOut) {
  Peer a(quick());
  const auto waited = a.node->wait_until_synced(milliseconds(1));
  ASSERT_FALSE(waited);
  EXPECT_EQ(waited.error().code, Errc::timeout);
}

TEST(Node, PausesAndResumes) {
  Peer a(quick());
  Peer b(quick({a.address()}));
  ASSERT_TRUE(eventually([&] { return a.connected() == 1 && b.connected() == 1; }));
  b.node->pause();
  ASSERT_TRUE(eventually([&] { return a.connected() == 0 && b.connected() == 0; }));
  // The paused node neither dials nor accepts connections.
  a.put("k", "v");
  ASSERT_TRUE(a.node->join(b.address()));
  ASSERT_TRUE(eventually([&] { return a.error(State::waiting) != ""; }));
  EXPECT_EQ(b.get("k"), std::nullopt);
  b.node->resume();
  EXPECT_TRUE(eventually([&] { return agree(a, b); }));
}

TEST(Node, ReportsPeersThatConnectAndLeave) {
  struct Events {
    std::mutex mutex;
    std::vector<PeerState> all;
    std::size_t size() {
      const std::lock_guard lock(mutex);
      return all.size();
    }
  } events;
  auto options = quick();
  options.on_peer = [&](const PeerState& peer) {
    const std::lock_guard lock(events.mutex);
    events.all.push_back(peer);
  };
  Peer a(std::move(options));
  Peer b(quick({a.address()}));
  ASSERT_TRUE(eventually([&] { return events.size() == 1; }));
  b.node->stop();
  ASSERT_TRUE(eventually([&] { return events.size() == 2; }));
  EXPECT_EQ(events.all[0].state, State::connected);
  EXPECT_EQ(events.all[0].address, b.address());
  EXPECT_FALSE(events.all[0].outbound);
  EXPECT_EQ(events.all[1].state, State::waiting);
  EXPECT_EQ(events.all[1].address, b.address());
  EXPECT_NE(events.all[1].last_error.find("closed by the peer"), std::string::npos);
  EXPECT_GT(events.all[1].traffic.bytes_in, 0U);
  EXPECT_EQ(a.log.count(LogLevel::info, "peer connected"), 1U);
  EXPECT_TRUE(eventually([&] { return a.log.count(LogLevel::info, "peer lost") == 1; }));
}

TEST(Node, PostRunsOnItsThreadInOrder) {
  Peer a(quick());
  std::vector<int> order;
  std::promise<std::thread::id> id;
  for (int i = 0; i < 3; ++i) a.node->post([&order, i] { order.push_back(i); });
  a.node->post([&] {
    const auto waited = a.node->wait_until_synced(patience);
    EXPECT_EQ(waited.error().code, Errc::invalid_argument);  // It would wait for itself.
    id.set_value(std::this_thread::get_id());
  });
  EXPECT_NE(id.get_future().get(), std::this_thread::get_id());
  EXPECT_EQ(order, (std::vector<int>{0, 1, 2}));
}

TEST(Node, SyncNowComparesAtOnce) {
  auto options = quick();
  options.tick_interval = milliseconds(20'000);
  Peer a(options);
  options.join = {a.address()};
  Peer b(std::move(options));
  ASSERT_TRUE(a.node->wait_until_synced(patience));
  ASSERT_TRUE(b.node->wait_until_synced(patience));
  const auto before = a.node->metrics().traffic.ticks_equal;
  b.node->sync_now();
  EXPECT_TRUE(eventually([&] { return a.node->metrics().traffic.ticks_equal > before; }));
}

TEST(Node, TrafficOutlivesLinks) {
  Peer a(quick());
  {
    Peer b(quick({a.address()}));
    b.put("k", "v");
    ASSERT_TRUE(eventually([&] { return agree(a, b); }));
  }
  ASSERT_TRUE(eventually([&] { return a.connected() == 0; }));
  EXPECT_GE(a.node->metrics().traffic.leaves_in + a.node->metrics().traffic.changes_in, 1U);
  const auto bytes = a.node->metrics().traffic.bytes_in;
  a.node->stop();
  EXPECT_EQ(a.node->metrics().traffic.bytes_in, bytes);
}

TEST(Node, SaysWhenThePortIsTaken) {
  Peer a(quick());
  Peer b;
  auto options = quick();
  options.listen = a.address();
  const auto started = Node::start(b.replica, std::move(options));
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().code, Errc::network);
  EXPECT_NE(started.error().detail.find(a.address()), std::string::npos);
  EXPECT_NE(started.error().detail.find("in use"), std::string::npos);
  EXPECT_NE(started.error().detail.find("another port"), std::string::npos);
  // The replica isn't bound to a cluster yet.
  EXPECT_TRUE(b.replica.bind_cluster("another"));
}

TEST(Node, RefusesOptionsThatCannotWork) {
  const std::vector<std::pair<std::string, std::function<void(NodeOptions&)>>> faults = {
      {"cluster", [](NodeOptions& o) { o.cluster = ""; }},
      {"cluster", [](NodeOptions& o) { o.cluster = std::string(256, 'c'); }},
      {"host:port", [](NodeOptions& o) { o.listen = "7946"; }},
      {"listen", [](NodeOptions& o) { o.listen = "example.com:1"; }},
      {"IPv6", [](NodeOptions& o) { o.listen = "::1:7946"; }},
      {"port", [](NodeOptions& o) { o.listen = "127.0.0.1:70000"; }},
      {"port", [](NodeOptions& o) { o.join = {"127.0.0.1:0"}; }},
      {"253", [](NodeOptions& o) { o.join = {std::string(254, 'h') + ":1"}; }},
      {"advertise", [](NodeOptions& o) { o.advertise = "example.com:0"; }},
      {"tick_interval", [](NodeOptions& o) { o.tick_interval = milliseconds(0); }},
      {"dead_after", [](NodeOptions& o) { o.dead_after = o.tick_interval; }},
      {"backoff_max", [](NodeOptions& o) { o.backoff_max = milliseconds(1); }},
      {"peers_max", [](NodeOptions& o) { o.peers_max = 0; }},
  };
  Peer a;
  for (const auto& [word, plant] : faults) {
    auto options = quick();
    plant(options);
    const auto started = Node::start(a.replica, std::move(options));
    ASSERT_FALSE(started) << word;
    EXPECT_EQ(started.error().code, Errc::invalid_argument);
    EXPECT_NE(started.error().detail.find(word), std::string::npos) << started.error().detail;
  }
}

TEST(Node, PlaintextOffThisMachineNeedsTheSwitch_R_SEC_1) {
  Peer a;
  for (const bool listening : {true, false}) {
    auto options = quick();
    if (listening) {
      options.listen = "0.0.0.0:0";
    } else {
      options.join = {"192.0.2.1:7946"};
    }
    const auto started = Node::start(a.replica, std::move(options));
    ASSERT_FALSE(started);
    EXPECT_EQ(started.error().code, Errc::invalid_argument);
    EXPECT_NE(started.error().detail.find("set insecure_plaintext"), std::string::npos);
  }
  a.start(quick());
  const auto joined = a.node->join("192.0.2.1:7946");
  ASSERT_FALSE(joined);
  EXPECT_NE(joined.error().detail.find("set insecure_plaintext"), std::string::npos);
  EXPECT_EQ(a.log.count(LogLevel::warning, "plaintext"), 0U);

  auto options = quick();
  options.listen = "0.0.0.0:0";
  options.insecure_plaintext = true;
  a.start(std::move(options));
  EXPECT_TRUE(eventually([&] { return a.log.count(LogLevel::warning, "plaintext") == 1; }));
}

TEST(Node, AStoreBelongsToOneCluster) {
  Peer a(quick());
  a.node.reset();
  auto options = quick();
  options.cluster = "another";
  const auto started = Node::start(a.replica, std::move(options));
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().code, Errc::wrong_cluster);
}

TEST(Node, SyncsOnlyTheChosenKeyspaces) {
  auto options = quick();
  options.keyspaces = {"shop"};
  Peer a(std::move(options));
  Peer b(quick({a.address()}));
  auto secret = a.replica.keyspace("secret");
  auto theirs = b.replica.keyspace("secret");
  ASSERT_TRUE(secret.update([](Update& tx) { tx.counter("c").add(1); }));
  a.put("k", "v");
  ASSERT_TRUE(eventually([&] { return agree(a, b); }));
  ASSERT_TRUE(b.node->wait_until_synced(patience));
  EXPECT_TRUE(theirs.version().empty());
}

TEST(Node, SocketsAreClosedOnExec) {
  Peer a(quick());
  Peer b(quick({a.address()}));
  ASSERT_TRUE(eventually([&] { return a.connected() == 1; }));
  std::size_t sockets = 0;
  for (int fd = 3; fd < 1024; ++fd) {
    int type = 0;
    socklen_t size = sizeof type;
    if (::getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size) != 0) continue;
    ++sockets;
    EXPECT_NE(::fcntl(fd, F_GETFD) & FD_CLOEXEC, 0);
  }
  EXPECT_GE(sockets, 4U);  // Two listeners, and two ends of a connection.
}

TEST(Node, StopsWhileDialling) {
  const DeadPort dead;
  for (int i = 0; i < 10; ++i) {
    Peer a(quick({dead.address(), "no-such-name.invalid:1", "localhost:" + std::to_string(dead.port())}));
    if (i % 2 == 0) {
      EXPECT_TRUE(eventually([&] { return a.error(State::waiting) != ""; }));
    }
  }
}

TEST(Node, StartsAndStopsManyTimes) {
  Peer a(quick());
  Peer b;
  Peer c;
  for (int i = 0; i < 30; ++i) {
    b.start(quick({a.address()}));
    c.start(quick({b.address()}));
    const Version written = b.put("round", std::to_string(i));
    if (i % 3 == 0) {
      EXPECT_TRUE(eventually([&] { return a.has(written) && c.has(written); }));
    }
    b.node.reset();
    if (i % 2 == 0) c.node.reset();
  }
}

TEST(Node, MovesLikeAnyValue) {
  Peer a(quick());
  Peer b(quick());
  Node moved = std::move(*a.node);
  EXPECT_TRUE(moved.join(b.address()));
  EXPECT_TRUE(eventually([&] { return b.connected() == 1; }));
  moved = std::move(*b.node);  // Stops the node that `moved` held before.
  EXPECT_TRUE(
      eventually([&] { return moved.peers().empty() || moved.peers()[0].state != State::connected; }));
  EXPECT_GT(moved.port(), 0);
  a.node.reset();
  b.node.reset();
}

// One attempt suffices, so a busy machine can't fail it.
TEST(Node, AnUpdateDoesNotWaitForTheWatcherOfAPeersChange) {
  Peer here(quick());
  Peer peer(quick({here.address()}));
  std::timed_mutex cache;
  std::atomic<int> entered = 0, left = 0;
  std::atomic<bool> has_overtaken = false;
  const auto watch = here.shop.watch("", [&](const EventBatch& batch) {
    if (batch.local) return;
    ++entered;
    has_overtaken = std::unique_lock(cache, std::chrono::system_clock::now() + milliseconds(100)).owns_lock();
    ++left;
  });
  for (int attempt = 0; attempt < 20 && !has_overtaken; ++attempt) {
    std::unique_lock lock(cache);
    peer.put("flag", std::to_string(attempt));
    ASSERT_TRUE(eventually([&] { return entered > attempt; }));
    here.put("hits", std::to_string(attempt));
    lock.unlock();
    ASSERT_TRUE(eventually([&] { return left > attempt; }));
  }
  EXPECT_TRUE(has_overtaken);
}

}  // namespace
}  // namespace syncline
