// How nodes get past slow lookups, dead addresses and hubs that hang, and how devices spread over hubs.
#include <gmock/gmock.h>

#include <algorithm>
#include <deque>
#include <map>

#include "net/peers/tuning.h"
#include "tests/net/lives/host.h"
#include "tests/net/lives/search.h"
#include "tests/support/folder.h"

namespace syncline::lives {
namespace {

class Dialling : public ::testing::Test {
 protected:
  using Answers = virt::NameServer::Answers;
  using Seconds = std::chrono::seconds;
  using Minutes = std::chrono::minutes;
  static constexpr const char* all_hubs = "hubs.test:7946";

  Host& add_host(const std::string& kind) {
    const std::string name = "host" + std::to_string(hosts_.size());
    Host& host = hosts_.emplace_back(world_, name, folder_ / name, false);
    host.set_kind(Kind::named(kind));
    return host;
  }
  static void start(Host& host, NodeOptions options) {
    if (options.cluster.empty()) options.cluster = "test";
    options.insecure_plaintext = true;
    Host::Plan plan{.node = std::move(options)};
    if (host.kind().is_hub) {
      plan.node.listen = "[::]:7946";
      plan.replica.hold = {""};
    }
    ASSERT_TRUE(host.start(std::move(plan)));
  }
  void list(const Host& hub) {
    records_.push_back(hub.machine().ip());
    world_.names().set_records("hubs.test", records_);
  }
  Host& add_hub(NodeOptions options = {.join = {all_hubs}}) {
    Host& hub = add_host("memory");
    list(hub);
    start(hub, std::move(options));
    hubs_.push_back(&hub);
    return hub;
  }
  void add_devices(std::size_t count, const NodeOptions& options = {.attach = {all_hubs}}) {
    for (std::size_t i = 0; i < count; ++i)
      start(*devices_.emplace_back(&add_host("memory-device")), options);
  }

  static std::string address_of(const Host& host) { return host.machine().ip() + ":7946"; }
  static void write(Host& host) {
    host.call([](Replica& replica, Node& /*node*/) {
      EXPECT_TRUE(replica.keyspace("app").update([](Update& tx) { tx.counter("visits").add(1); }));
    });
  }
  // Returns how many devices have a link to the hub, or have it as their active one.
  std::size_t share_of(const Host& hub, bool only_active = false) {
    std::size_t share = 0;
    for (Host* const device : devices_)
      for (const PeerState& peer :
           device->call([](Replica& /*replica*/, Node& node) { return node.peers(); }))
        if (peer.state == PeerState::State::connected && peer.store == hub.store() &&
            (!only_active || peer.role == PeerState::Role::hub))
          ++share;
    return share;
  }
  bool are_devices_ready_within(Seconds limit) {
    return world_.wait_until([this] { return std::ranges::all_of(devices_, &Host::is_ready); }, limit);
  }
  // Lets time pass, and expects that each device has so many links, and no complaint, all the while.
  void expect_steady_devices(Seconds time, std::size_t links, bool writes = false) {
    for (Seconds passed{0}; passed < time && !HasFailure(); ++passed) {
      if (writes) write(*hubs_[0]);
      world_.pass_time(Seconds(1));
      for (Host* const device : devices_) {
        EXPECT_GE(device->linked_stores().size(), links) << device->name();
        for (const Finding& each : device->findings())
          EXPECT_EQ(each.level, Finding::Level::notice) << each.what;
      }
    }
  }

  Folder folder_{virt::place_for_files()};
  virt::World world_{1};
  std::deque<Host> hosts_;
  std::vector<std::string> records_;
  std::vector<Host*> hubs_;
  std::vector<Host*> devices_;
};

// ---- lookups and families ----

TEST_F(Dialling, ALookupMayOutlastAHandshakeButNotItsOwnLimit) {
  add_hub();
  Host& patient = add_host("memory-device");
  Host& hasty = add_host("memory-device");
  for (const Host* const each : {&patient, &hasty})
    world_.names().set_answers(each->machine(), Answers::slow);
  start(patient, {.attach = {all_hubs}});
  start(hasty, {.attach = {all_hubs}, .resolve_timeout = Seconds(2)});
  world_.pass_time(Seconds(7));
  EXPECT_TRUE(patient.is_ready());
  EXPECT_THAT(hasty.call([](Replica& /*replica*/, Node& node) { return node.peers().at(0).last_error; }),
              ::testing::HasSubstr("wasn't resolved within 2000 ms"));
}

TEST_F(Dialling, SilentLookupsLeaveTheirPlacesToOtherDials) {
  const Host& hub = add_hub();
  for (const char* const kind : {"memory", "memory-device"}) {
    Host& host = add_host(kind);
    world_.names().set_answers(host.machine(), Answers::silent);
    NodeOptions options{.tuning = node_tuning({.dials_max = 2})};
    (host.kind().is_hub ? options.join : options.attach) = {"one.test:1", "two.test:1"};
    start(host, options);
    world_.pass_time(Seconds(1));
    ASSERT_TRUE(host.call([&](Replica& /*replica*/, Node& node) { return node.join(address_of(hub)); }));
    world_.pass_time(Seconds(6));
    EXPECT_THAT(host.linked_stores(), ::testing::Contains(hub.store())) << kind;
  }
}

TEST_F(Dialling, ANewHubBeginsNoClusterWhileItsLookupHangs) {
  Host& hub = add_hub({.join = {all_hubs}, .bootstrap_after = Seconds(15)});
  world_.pass_time(Seconds(2));
  world_.names().set_answers(hub.machine(), Answers::silent);
  world_.pass_time(Seconds(50));
  EXPECT_FALSE(hub.is_ready());
  world_.names().set_answers(hub.machine(), Answers::slow);
  EXPECT_TRUE(world_.wait_until([&] { return hub.is_ready(); }, Seconds(60)));
}

TEST_F(Dialling, ManyDeadAddressesOfOneFamilyCostLessThanASecond) {
  for (int i = 0; i < 70; ++i) records_.push_back("fd00:1::" + std::to_string(i + 1));
  add_hub({});
  add_devices(4);
  EXPECT_TRUE(are_devices_ready_within(Seconds(1)));
}

TEST_F(Dialling, ASlowAttemptGoesOnBesideTheNext) {
  world_.network().set_delay(std::chrono::milliseconds(400));
  add_hub({});
  records_.emplace_back("fd00:1::1");
  world_.names().set_records("hubs.test", records_);
  add_devices(1);
  EXPECT_TRUE(are_devices_ready_within(Seconds(8)));
}

// ---- hubs that don't serve ----

TEST_F(Dialling, DevicesGetPastHubsThatHangOrRefuse) {
  add_hub({}).freeze();
  add_hub({.cluster = "other"});
  add_hub({}).freeze();
  const Host& good = add_hub({});
  add_devices(6);
  EXPECT_TRUE(are_devices_ready_within(Seconds(45)));
  EXPECT_EQ(share_of(good), 6U);
}

TEST_F(Dialling, DevicesLeaveAHubThatNeverGetsItsData) {
  const Host& empty = add_hub({.bootstrap_after = NodeOptions::never});
  add_devices(3, {.attach = {all_hubs}, .rebalance_interval = Seconds(0)});
  world_.pass_time(Seconds(1));
  ASSERT_EQ(share_of(empty), 3U);
  add_hub({});
  EXPECT_TRUE(are_devices_ready_within(Seconds(30)));
  world_.pass_time(Seconds(10));
  EXPECT_EQ(share_of(empty, true), 0U);
}

// ---- spreading ----

TEST_F(Dialling, DevicesSpreadOverTheRecordsOfANameAndStay) {
  for (int i = 0; i < 4; ++i) add_hub();
  world_.pass_time(Seconds(3));
  add_devices(24, {.attach = {all_hubs}, .rebalance_interval = Seconds(10)});
  world_.pass_time(Seconds(2));
  for (const Host* const hub : hubs_) {
    EXPECT_THAT(share_of(*hub), ::testing::AllOf(::testing::Ge(6U), ::testing::Le(18U)));
    EXPECT_THAT(share_of(*hub, true), ::testing::AllOf(::testing::Ge(1U), ::testing::Le(12U)));
  }
  const std::uint64_t connections = world_.network().connections();
  world_.pass_time(Seconds(25));
  EXPECT_EQ(world_.network().connections(), connections);
}

TEST_F(Dialling, AddedHubsGetTheirShareBitByBitUnderSteadyWrites) {
  add_hub();
  add_hub();
  world_.pass_time(Seconds(3));
  add_devices(12, {.attach = {all_hubs}, .rebalance_interval = Seconds(30)});
  world_.pass_time(Seconds(2));
  const std::vector<const Host*> added = {&add_hub(), &add_hub()};
  expect_steady_devices(Seconds(17), 2, true);
  const std::size_t early = share_of(*added[0]) + share_of(*added[1]);
  expect_steady_devices(Seconds(60), 2, true);
  EXPECT_LT(2 * early, share_of(*added[0]) + share_of(*added[1]));
  for (const Host* const hub : added) {
    EXPECT_GE(share_of(*hub), 3U);
    EXPECT_GE(share_of(*hub, true), 1U);
  }
  for (Host* const device : devices_) EXPECT_EQ(device->linked_stores().size(), 2U);
}

TEST_F(Dialling, ASecondHubBecomesActiveForSomeDevices) {
  add_hub();
  add_devices(10, {.attach = {all_hubs}, .rebalance_interval = Seconds(10)});
  ASSERT_TRUE(are_devices_ready_within(Seconds(5)));
  const Host& added = add_hub();
  world_.pass_time(Seconds(20));
  EXPECT_THAT(share_of(added, true), ::testing::AllOf(::testing::Ge(2U), ::testing::Le(8U)));
}

// Like the devices of a URL, these know their hubs only by one name.
TEST_F(Dialling, ADeviceWithOneLinkSwitchesOnlyToARecordThatServesIt) {
  const Host& first = add_hub({.advertise = all_hubs});
  write(*hubs_[0]);
  add_devices(12, {.attach = {all_hubs}, .rebalance_interval = Seconds(10)});
  ASSERT_TRUE(are_devices_ready_within(Seconds(5)));
  add_hub({.advertise = all_hubs}).freeze();
  add_hub({.cluster = "other", .advertise = all_hubs});
  const Host& empty = add_hub({.advertise = all_hubs, .bootstrap_after = NodeOptions::never});
  expect_steady_devices(Seconds(40), 1);
  EXPECT_EQ(share_of(first), 12U);
  EXPECT_EQ(share_of(empty), 0U);
  const Host& good = add_hub({.advertise = all_hubs});
  expect_steady_devices(Seconds(30), 1);
  EXPECT_GE(share_of(good), 3U);
  EXPECT_EQ(share_of(first) + share_of(good), 12U);
}

TEST(DiallingStories, ADeviceWithSlowLookupsGetsPastAFrozenHub) {
  const Story story = parse_story(
      "start a lasting; start b lasting; settle; write a; freeze a; dns y slow; start y device; spread; "
      "calm");
  for (const Violation& each : play_apart(story).violations)
    ADD_FAILURE() << each.check << " fails " << each.detail;
}

}  // namespace
}  // namespace syncline::lives
