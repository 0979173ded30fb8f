// Peers with other intervals, peers that have left, and a hub's own past: none of them is a fault.
#include <gmock/gmock.h>

#include <deque>
#include <filesystem>
#include <fstream>

#include "tests/net/lives/host.h"
#include "tests/support/folder.h"

namespace syncline::lives {
namespace {

using namespace std::chrono_literals;
using ::testing::Contains;
using ::testing::IsEmpty;
using ::testing::Not;

class Peers : public ::testing::Test {
 protected:
  Host& add(const std::string& kind) {
    const std::string name = "host" + std::to_string(hosts_.size());
    Host& host = hosts_.emplace_back(world_, name, folder_ / name, false);
    host.set_kind(Kind::named(kind));
    return host;
  }
  static std::string address_of(const Host& host) { return host.machine().ip() + ":7946"; }
  static Host::Plan plan_of(const Host& host, std::vector<std::string> seeds = {}) {
    Host::Plan plan{.node = {.cluster = "shop", .insecure_plaintext = true}};
    plan.node.ephemeral = host.kind().is_ephemeral;
    plan.node.forget_after = 120s;
    if (host.kind().is_hub) plan.node.listen = "0.0.0.0:7946";
    (host.kind().is_hub ? plan.node.join : plan.node.attach) = std::move(seeds);
    return plan;
  }
  static void bootstrap(Host& host) {
    EXPECT_TRUE(host.call([](Replica& /*replica*/, Node& node) { return node.bootstrap().has_value(); }));
  }
  void stop(Host& host) {
    EXPECT_TRUE(host.call([](Replica& /*replica*/, Node& node) { return node.stop_within(10s); }));
    host.close();
    world_.pass_time(1s);
  }

  static void put(Host& host, const std::string& key) {
    EXPECT_TRUE(host.call([&](Replica& replica, Node& /*node*/) {
      return replica.keyspace("app").update([&](Update& tx) { tx.doc(key).put(R"({"until":1})"); });
    }));
  }
  static bool has(Host& host, const std::string& key) {
    return host.call([&](Replica& replica, Node& /*node*/) {
      bool is_stored = false;
      EXPECT_TRUE(replica.keyspace("app").read([&](Reader& reader) {
        reader.show_expired();
        for (const std::string& each : reader.keys()) is_stored = is_stored || each == key;
      }));
      return is_stored;
    });
  }
  // Leaves out the findings that these tests cause on purpose.
  static std::vector<std::string> codes_at(Host& host) {
    std::vector<std::string> codes;
    for (const Finding& each : host.findings())
      if (each.code != Finding::Code::cluster_begun) codes.emplace_back(to_string(each.code));
    return codes;
  }

  Folder folder_{virt::place_for_files()};
  virt::World world_{1};
  std::deque<Host> hosts_;
};

// ---- unequal intervals ----

struct Intervals {
  std::chrono::milliseconds tick;
  std::chrono::milliseconds dead_after;
  std::chrono::milliseconds idle{0};  // Only for a device.
};

TEST_F(Peers, KeepTheirLinksWhateverTheirIntervals) {
  const std::vector<Intervals> paces = {{200ms, 600ms}, {1s, 10s}, {1s, 2s, 50s}, {7s, 14s}, {30s, 120s}};
  for (const Intervals& own : paces) {
    for (const Intervals& other : paces) {
      for (const char* const kind : {"ephemeral", "ephemeral-device"}) {
        SCOPED_TRACE(testing::Message() << own.tick.count() << ", " << kind << " " << other.tick.count());
        int lost = 0;
        const auto start = [&](Host& host, const Intervals& pace, std::vector<std::string> seeds) {
          Host::Plan plan = plan_of(host, std::move(seeds));
          plan.node.tick_interval = pace.tick;
          plan.node.dead_after = pace.dead_after;
          if (!host.kind().is_hub) plan.node.idle_interval = pace.idle;
          plan.node.on_peer = [&lost](const PeerState& each) {
            lost += each.state != PeerState::State::connected ? 1 : 0;
          };
          ASSERT_TRUE(host.start(plan));
        };
        Host& hub = add("ephemeral");
        Host& peer = add(kind);
        start(hub, own, {});
        start(peer, other, {address_of(hub)});
        world_.pass_time(35s);
        put(peer, "price");
        EXPECT_TRUE(peer.call([](Replica& /*replica*/, Node& node) { return node.wait_until_synced(2s); }));
        world_.pass_time(20s);
        EXPECT_EQ(lost, 0);
        hub.kill();
        peer.kill();
      }
    }
  }
}

TEST_F(Peers, StillDropASlowHubThatHangs) {
  Host& slow = add("ephemeral");
  Host& usual = add("ephemeral");
  Host::Plan plan = plan_of(slow);
  plan.node.tick_interval = 30s;
  plan.node.dead_after = 120s;
  ASSERT_TRUE(slow.start(plan) && usual.start(plan_of(usual, {address_of(slow)})));
  world_.pass_time(5s);
  ASSERT_EQ(usual.linked_stores().size(), 1U);
  slow.freeze();
  world_.pass_time(12s);
  EXPECT_THAT(usual.linked_stores(), IsEmpty());
}

TEST_F(Peers, HearOfTheDevicesOfASlowHubSoon) {
  Host& slow = add("ephemeral");
  Host& usual = add("ephemeral");
  Host& device = add("ephemeral-device");
  Host::Plan plan = plan_of(slow);
  plan.node.tick_interval = 30s;
  plan.node.dead_after = 120s;
  ASSERT_TRUE(slow.start(plan) && usual.start(plan_of(usual, {address_of(slow)})));
  world_.network().cut(device.machine(), usual.machine());
  world_.pass_time(2s);
  ASSERT_TRUE(device.start(plan_of(device, {address_of(slow)})));
  world_.pass_time(3s);  // A device that moves stays listed for four seconds.
  EXPECT_EQ(usual.call([](Replica& /*replica*/, Node& node) { return node.nodes(); }).size(), 3U);
}

// ---- hubs that have left ----

class ScaledToZero : public Peers {
 protected:
  void start(Host& host, std::vector<std::string> seeds = {}) {
    Host::Plan plan = plan_of(host, std::move(seeds));
    plan.expiry_rules = rules_;
    ASSERT_TRUE(host.start(plan));
    if (&host == &lasting_) bootstrap(host);
    world_.pass_time(3s);
  }
  // Returns the key, which ends in 30 s.
  static std::string put_rate(Host& host) {
    const auto now = (virt::Scheduler::epoch + virt::Scheduler::get().now()) / 1s;
    std::string key = "rate/" + std::to_string(now) + "/ada";
    put(host, key);
    return key;
  }

  std::string rules_ = R"({"app": {"expire": {"rate/{time}/*": {"after": "30s"}}}})";
  Host& lasting_ = add("lasting");
  Host& instance_ = add("ephemeral");
};

TEST_F(ScaledToZero, TheLastingHubErasesAndIsHealthy) {
  start(lasting_);
  start(instance_, {address_of(lasting_)});
  const std::string key = put_rate(instance_);
  stop(instance_);
  world_.pass_time(20s);
  EXPECT_TRUE(has(lasting_, key));
  world_.pass_time(25s);
  EXPECT_FALSE(has(lasting_, key));
  EXPECT_THAT(codes_at(lasting_), IsEmpty());
}

TEST_F(ScaledToZero, AClockThatJumpsAheadErasesNoLiveKey) {
  start(lasting_);
  start(instance_, {address_of(lasting_)});
  const std::string key = put_rate(instance_);
  stop(instance_);
  lasting_.machine().set_clock_lead(2h);
  world_.pass_time(25s);
  EXPECT_TRUE(has(lasting_, key));
  world_.pass_time(20s);
  EXPECT_FALSE(has(lasting_, key));
}

TEST_F(ScaledToZero, ARestartedHubWaitsForHubsThatItHasNotMet) {
  start(lasting_);
  start(instance_, {address_of(lasting_)});
  const std::string key = put_rate(instance_);
  stop(instance_);
  lasting_.close();
  start(lasting_);
  world_.pass_time(100s);
  EXPECT_TRUE(has(lasting_, key));
  EXPECT_THAT(codes_at(lasting_), IsEmpty());
  world_.pass_time(35s);
  EXPECT_FALSE(has(lasting_, key));
}

TEST_F(ScaledToZero, AnInstanceThatIsOnlyCutOffStillCounts) {
  start(lasting_);
  start(instance_, {address_of(lasting_)});
  const std::string key = put_rate(lasting_);
  world_.network().set_side(instance_.machine(), 1);
  world_.pass_time(200s);
  EXPECT_TRUE(has(lasting_, key));
  EXPECT_THAT(codes_at(lasting_), Contains("cut_off"));
}

TEST_F(ScaledToZero, SessionsAreErasedAfterTheGraceWithoutMembers) {
  rules_ = R"({"app": {"expire": {"session/*": {"at": "/until"}}}})";
  start(lasting_);
  start(instance_, {address_of(lasting_)});
  const auto until = (virt::Scheduler::epoch + virt::Scheduler::get().now() + 30s) / 1s;
  ASSERT_TRUE(instance_.call([&](Replica& replica, Node& /*node*/) {
    return replica.keyspace("app").update(
        [&](Update& tx) { tx.doc("session/1").put(R"({"until":)" + std::to_string(until) + "}"); });
  }));
  EXPECT_THAT(codes_at(lasting_), IsEmpty());
  stop(instance_);
  world_.pass_time(140s);
  EXPECT_TRUE(has(lasting_, "session/1"));
  world_.pass_time(25s);
  EXPECT_FALSE(has(lasting_, "session/1"));
  EXPECT_THAT(codes_at(lasting_), IsEmpty());
}

TEST_F(ScaledToZero, ANameThatStillListsTheInstanceIsNoAlarm) {
  const std::string own = lasting_.machine().ip();
  const std::string other = instance_.machine().ip();
  start(lasting_);
  put(lasting_, "price");
  for (const std::vector<std::string>& records : {std::vector{own, other}, std::vector{other}}) {
    SCOPED_TRACE(records.size());
    world_.names().set_records("peers", records);
    lasting_.close();
    start(lasting_, {"peers:7946"});
    start(instance_, {address_of(lasting_)});
    world_.pass_time(20s);
    const std::string key = put_rate(instance_);
    stop(instance_);
    world_.pass_time(45s);
    EXPECT_THAT(codes_at(lasting_), IsEmpty());
    EXPECT_FALSE(has(lasting_, key));

    // The next hub at that address counts again.
    start(instance_, {address_of(lasting_)});
    instance_.kill();
    world_.pass_time(20s);
    EXPECT_THAT(codes_at(lasting_), Contains("cut_off"));
  }
}

// ---- a hub's own address ----

TEST_F(Peers, ARestoredHubDoesNotMissTheFormerStoreAtItsAddress) {
  Host& a = add("lasting");
  Host& b = add("lasting");
  ASSERT_TRUE(a.start(plan_of(a)) && b.start(plan_of(b, {address_of(a)})));
  bootstrap(a);
  put(a, "price");
  world_.pass_time(5s);
  const std::string backup = folder_ / "night.db";
  ASSERT_TRUE(a.call([&](Replica& replica, Node& /*node*/) { return replica.backup(backup); }));
  a.wipe();
  b.wipe();
  std::filesystem::create_directories(b.folder());
  std::filesystem::copy_file(backup, b.database());
  ASSERT_TRUE(b.start(plan_of(b)) && a.start(plan_of(a, {address_of(b)})));
  for (int run = 0; run < 2; ++run) {
    world_.pass_time(20s);
    EXPECT_THAT(codes_at(a), Not(Contains("hub_away")));
    EXPECT_THAT(codes_at(b), Not(Contains("hub_away")));
    b.close();
    ASSERT_TRUE(b.start(plan_of(b)));
  }
}

TEST_F(Peers, AHubWithANewDiskDoesNotMissItsFormerStore) {
  Host& a = add("lasting");
  Host& b = add("lasting");
  const std::vector<std::string> both = {address_of(a), address_of(b)};
  ASSERT_TRUE(a.start(plan_of(a)) && b.start(plan_of(b, both)));
  bootstrap(a);
  world_.pass_time(5s);
  b.wipe();
  ASSERT_TRUE(b.start(plan_of(b, both)));
  world_.pass_time(20s);
  EXPECT_THAT(codes_at(b), IsEmpty());
}

// ---- callers ----

TEST_F(Peers, ACallerThatHangsUpWasNotRefused) {
  Host& hub = add("ephemeral");
  Host& caller = add("ephemeral");
  const auto secret_of = [this](char digit) {
    const std::string path = folder_ / std::string(1, digit);
    std::ofstream(path) << std::string(64, digit) << '\n';
    return path;
  };
  Host::Plan plan = plan_of(hub);
  plan.node.security.secret = secret_of('a');
  ASSERT_TRUE(hub.start(plan));
  world_.network().set_delay(100ms);
  plan.node.join = {address_of(hub)};
  ASSERT_TRUE(caller.start(plan));
  world_.pass_time(320ms);  // It has connected, but the handshake isn't over.
  caller.kill();
  world_.pass_time(2s);
  ASSERT_EQ(world_.network().connections(), 1U);
  EXPECT_THAT(codes_at(hub), IsEmpty());
  EXPECT_FALSE(hub.has_logged("stranger refused"));

  plan.node.security.secret = secret_of('b');
  ASSERT_TRUE(caller.start(plan));
  world_.pass_time(2s);
  EXPECT_THAT(codes_at(hub), Contains("stranger_refused"));
}

// ---- a mistyped cluster ----

class MistypedCluster : public Peers {
 protected:
  MistypedCluster() {
    EXPECT_TRUE(old_.start(plan_of(old_)));
    bootstrap(old_);
    put(old_, "price");
  }
  Result<void> start(Host& host, const std::string& cluster, std::vector<std::string> seeds = {}) {
    host.close();
    seeds.push_back(address_of(old_));
    Host::Plan plan = plan_of(host, std::move(seeds));
    plan.node.cluster = cluster;
    if (host.kind().is_hub) plan.node.bootstrap_after = std::chrono::milliseconds::max();
    Result<void> started = host.start(plan);
    world_.pass_time(3s);
    return started;
  }
  void expect_refusal(Host& host, const std::string& cluster) {
    const Result<void> started = start(host, cluster);
    ASSERT_FALSE(started);
    EXPECT_EQ(started.error().code, Errc::wrong_cluster);
  }

  Host& old_ = add("lasting");
};

TEST_F(MistypedCluster, IsCorrectedWhileTheStoreWaitsAndIsEmpty) {
  Host& hub = add("lasting");
  Host& twin = add("lasting");
  Host& device = add("device");
  ASSERT_TRUE(start(hub, "shpo") && start(twin, "shpo", {address_of(hub)}) && start(device, "shpo"));
  for (Host* const host : {&hub, &twin, &device}) {
    ASSERT_TRUE(start(*host, "shop")) << host->name();
    EXPECT_TRUE(host->is_ready() && has(*host, "price"));
    expect_refusal(*host, "shpo");
  }
}

TEST_F(MistypedCluster, StaysWithDataOrAfterTheWaitOrWhileANodeRuns) {
  Host& writer = add("lasting");
  ASSERT_TRUE(start(writer, "shpo"));
  EXPECT_FALSE(writer.call([](Replica& replica, Node& /*node*/) { return replica.bind_cluster("shop"); }));
  put(writer, "own");
  expect_refusal(writer, "shop");

  Host& founder = add("lasting");
  ASSERT_TRUE(start(founder, "shpo"));
  ASSERT_TRUE(founder.call([](Replica& /*replica*/, Node& node) { return node.bootstrap(); }).value());
  expect_refusal(founder, "shop");
}

}  // namespace
}  // namespace syncline::lives
