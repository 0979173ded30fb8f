// Quiet devices, and waits that need a fresh answer, over real sockets.
#include <atomic>
#include <future>
#include <thread>

#include "tests/net/fixture.h"
#include "tests/net/raw_peer.h"

namespace syncline::test {
namespace {

// Stops the thread of a node while this object exists. The sockets stay open, as behind a dead route.
class FrozenNode {
 public:
  explicit FrozenNode(Node& node) {
    const auto frozen = std::make_shared<std::promise<void>>();
    const std::future<void> is_frozen = frozen->get_future();
    node.post([frozen, thawed = thaw_.get_future().share()] {
      frozen->set_value();
      thawed.wait();
    });
    is_frozen.wait();
  }
  ~FrozenNode() { thaw_.set_value(); }
  FrozenNode(const FrozenNode&) = delete;
  FrozenNode& operator=(const FrozenNode&) = delete;

 private:
  std::promise<void> thaw_;
};

class QuietDevice : public testing::Test {
 protected:
  void start(milliseconds dead_after = milliseconds(60'000)) {
    NodeOptions options = attached({hub.address()});
    options.idle_interval = std::chrono::hours(1);
    options.dead_after = dead_after;
    device.start(options);
    ASSERT_TRUE(device.node->wait_until_synced(patience));
  }

  Peer hub{quick()};
  Peer device;
};

TEST_F(QuietDevice, AWaitNeedsAnAnswerThatCameAfterItsCall) {
  start();
  std::optional<FrozenNode> frozen(std::in_place, *hub.node);
  const Version written = hub.put("k", "new");
  EXPECT_FALSE(device.node->wait_until_synced(milliseconds(100)));
  std::promise<bool> has_it;
  device.node->wait_until_synced_async(
      patience, [&](const Result<void>& synced) { has_it.set_value(synced && device.has(written)); });
  frozen.reset();
  EXPECT_TRUE(has_it.get_future().get());
}

TEST_F(QuietDevice, AnAnswerWithoutNewsEndsAWait) {
  start();
  for (int round = 0; round < 20; ++round) {
    const auto synced = std::make_shared<std::promise<bool>>();
    std::future<bool> outcome = synced->get_future();
    device.node->wait_until_synced_async(
        std::chrono::hours(1), [synced](const Result<void>& done) { synced->set_value(done.has_value()); });
    ASSERT_EQ(outcome.wait_for(patience), std::future_status::ready);
    EXPECT_TRUE(outcome.get());
  }
}

TEST_F(QuietDevice, AnUnansweredWriteEndsTheLink) {
  start(milliseconds(500));
  const FrozenNode frozen(*hub.node);
  device.put("k", "v");
  EXPECT_TRUE(eventually([&] { return device.log.count(LogLevel::info, "silent for") > 0; }));
}

TEST_F(QuietDevice, DialsBesideItsLinkAfterAChangeOfNetworkAndKeepsOne) {
  start();
  std::optional<FrozenNode> frozen(std::in_place, *hub.node);
  device.node->reconnect();
  EXPECT_TRUE(eventually([&] { return device.peers(State::handshaking).size() == 1; }));
  EXPECT_EQ(device.connected(), 1U);
  frozen.reset();
  EXPECT_TRUE(eventually([&] { return device.node->peers().size() == 1 && hub.connected() == 1; }));
  const Version written = hub.put("k", "v");
  EXPECT_TRUE(eventually([&] { return device.has(written); }));
}

TEST_F(QuietDevice, CountsOnceWhileItsOldLinkLingers) {
  const std::string hello = *device.replica.connect({.cluster = "test", .attached = true}, nullptr)->send();
  const auto has_logged = [&](const char* text, std::size_t times) {
    const bool has_come = eventually([&] { return hub.log.count(LogLevel::info, text) == times; });
    const FrozenNode after_its_report(*hub.node);
    return has_come;
  };
  RawPeer older(hub.node->port());
  RawPeer newer(hub.node->port());
  ASSERT_TRUE(older.send(hello) && has_logged("peer connected", 1));
  ASSERT_TRUE(newer.send(hello) && has_logged("peer connected", 2));
  EXPECT_EQ(hub.connected(), 1U);
  newer.reset();
  ASSERT_TRUE(has_logged("peer lost", 1));
  EXPECT_EQ(hub.connected(), 1U);
}

TEST_F(QuietDevice, TakesATickOfAMinute) {
  device.start({.cluster = "test", .attach = {hub.address()}, .tick_interval = std::chrono::minutes(1)});
  EXPECT_TRUE(device.node && device.node->wait_until_synced(patience));
}

// ---- rounds ----

TEST(PushInterval, IsForDevicesAndAtMostATick) {
  Peer peer;
  const auto complaint = [&](NodeOptions options, milliseconds interval) {
    options.push_interval = interval;
    const auto node = Node::start(peer.replica, std::move(options));
    return node ? std::string() : node.error().detail;
  };
  const Peer hub(quick());
  const std::string range = "push_interval must be between zero and the tick_interval of 50 ms";
  EXPECT_EQ(complaint(attached({hub.address()}), milliseconds(51)), range);
  EXPECT_EQ(complaint(attached({hub.address()}), milliseconds(-1)), range);
  EXPECT_TRUE(complaint(quick(), milliseconds(50)).starts_with("push_interval is for devices"));
  EXPECT_EQ(complaint(attached({hub.address()}), milliseconds(50)), "");
}

NodeOptions instance_of(const std::string& hub) {
  NodeOptions options = attached({hub});
  options.ephemeral = options.watch_nodes = true;
  options.push_interval = options.tick_interval;
  options.idle_interval = std::chrono::seconds(1);
  return options;
}

TEST(PushInterval, KeepsWaitsAndStopsTrueUnderSteadyWrites) {
  Peer hub(quick());
  ASSERT_TRUE(hub.replica.add_member(hub.replica.member_id()));
  Peer device(instance_of(hub.address()));
  ASSERT_TRUE(device.node->wait_until_synced(patience));
  std::atomic<bool> is_over = false;
  std::thread writer([&] { eventually([&] { return hub.put("busy", "v").empty() || is_over; }); });
  const Version before = hub.put("first", "v");
  EXPECT_TRUE(device.node->wait_until_synced(patience) && device.has(before));
  const Version confirmed = device.put("second", "v");
  EXPECT_TRUE(device.shop.confirm(confirmed, Quorum::majority(), patience) && hub.has(confirmed));
  const Version last = device.put("third", "v");
  EXPECT_TRUE(device.node->stop_within(patience) && hub.has(last));
  is_over = true;
  writer.join();
}

TEST(PushInterval, AStoppingHubSendsWhatItHasHeldBack) {
  Peer hub(quick());
  NodeOptions options = instance_of(hub.address());
  options.tick_interval = options.push_interval = milliseconds(300);
  Peer device(options);
  // A change that the hub has looked at, but not sent, waits for a round.
  const auto holds = [&] {
    const std::uint64_t sent = hub.node->metrics().traffic.changes_out;
    hub.put("k", "v");
    for (int turn = 0; turn < 3; ++turn) const FrozenNode after_its_work(*hub.node);
    return sent > 0 && hub.node->metrics().traffic.changes_out == sent;
  };
  ASSERT_TRUE(eventually(holds));
  hub.node->stop();
  EXPECT_TRUE(eventually([&] { return agree(hub, device); }));
}

TEST(PushInterval, DevicesNoticeLostPeersAndOutliveAllTheirHubs) {
  const auto ephemeral_hub = [](std::vector<std::string> join) {
    NodeOptions options = quick(std::move(join));
    options.ephemeral = true;
    options.dead_after = milliseconds(500);
    return options;
  };
  Peer first(ephemeral_hub({}));
  Peer watcher(instance_of(first.address()));
  Peer cut(instance_of(first.address()));
  Peer frozen(instance_of(first.address()));
  const auto sees = [&](std::size_t count) {
    return eventually([&] { return watcher.node->nodes().size() == count; });
  };
  ASSERT_TRUE(sees(4));
  cut.node->pause();
  EXPECT_TRUE(sees(3));
  {
    const FrozenNode silent(*frozen.node);
    const Version written = first.put("k", "unanswered");
    EXPECT_TRUE(sees(2));
    EXPECT_TRUE(eventually([&] { return watcher.has(written); }));
  }
  const Peer second(ephemeral_hub({first.address()}));
  ASSERT_TRUE(eventually([&] { return watcher.connected() == 2 && frozen.connected() == 2; }));
  EXPECT_TRUE(first.node->stop_within(patience));
  const Version written = frozen.put("k", "after the first hub");
  EXPECT_TRUE(eventually([&] { return watcher.has(written) && agree(watcher, second); }));
  EXPECT_TRUE(sees(3));
}

}  // namespace
}  // namespace syncline::test
