// The state of delivery on a device, and what its hub says of it (docs/apps/delivery.md).
#include "store/open/peer_link.h"
#include "tests/store/delivery_fixture.h"

namespace syncline {
namespace {

using FirstSync = DeviceAndHub;
using Refused = DeviceAndHub;
using Waiting = DeviceAndHub;

TEST_F(FirstSync, ComesWithTheDataAndSurvivesARestart) {
  put(*hub, "tea");
  EXPECT_EQ(code_of(shop().wait_loaded(0ms)), "timeout");
  std::vector<std::string> seen;
  const Subscription watch = device->watch_deliveries([&](const Delivery& now) {
    const std::string text = brief(now) + " " + must(shop().to_json());
    if (seen.empty() || seen.back() != text) seen.push_back(text);
  });
  connect();
  EXPECT_EQ(seen, (std::vector<std::string>{"loading 0 {}", R"(synced 0 {"tea":1})"}));
  start_device();
  const Keyspace keyspace = shop();
  const auto loaded = keyspace.wait_loaded(std::chrono::seconds(30));
  EXPECT_TRUE(loaded);
  EXPECT_EQ(delivery_json(device->deliveries()),
            R"([{"access":"write","cause":null,"connected":false,"keyspace":"shop","loaded":true,)"
            R"("progress":null,"reason":null,"remedy":null,"state":"offline","waiting":0}])");
}

// Tries each order of four steps in which the device writes or the hub's watchers catch up.
TEST_F(Waiting, ForSlowWatchersLosesNothingAndSparesOtherKeyspaces) {
  const auto work = std::make_shared<std::vector<std::function<void()>>>();
  const auto run_watchers = [work] {
    for (const auto& each : std::exchange(*work, {})) each();
  };
  start_hub(
      {.hold = {""}, .events_max = 1, .executor = [work](auto next) { work->push_back(std::move(next)); }});
  std::size_t written = 0, heard = 0;
  const auto watch =
      hub->keyspace("shop").watch("", [&](const EventBatch& batch) { heard += batch.events.size(); });
  const auto write_five = [&] {
    for (int i = 0; i < 5; ++i, run(100ms)) put(*device, std::to_string(++written));
  };
  for (const Access access : {Access::write, Access::carry}) {
    connect(may(access));
    write_five();
    const Version other = must(device->keyspace("other").update([](Update& tx) { tx.counter("c").add(1); }));
    run(20s);
    EXPECT_FALSE(hub->keyspace("shop").version().includes(shop().version()));
    EXPECT_TRUE(hub->keyspace("other").version().includes(other));
    // Only a device with limits sends its changes again. This cause points to the hub's log.
    EXPECT_EQ(hub_says(), access == Access::write ? "ada/shop: not_accepted" : "");
    for (unsigned order = 0; order < 16; ++order) {
      for (unsigned step = 0; step < 4; ++step) ((order >> step) & 1U) != 0 ? write_five() : run_watchers();
      for (int i = 0; i < 600 && (heard < written || device_says() != "synced 0"); ++i, run(100ms))
        run_watchers();
      EXPECT_EQ(heard, written) << order;
      EXPECT_EQ(device_says(), "synced 0") << order;
    }
    run_watchers();
  }
}

TEST_F(FirstSync, ComesForAKeyspaceThatTheHubLacks) {
  for (const Access access : {Access::read, Access::write, Access::carry}) {
    start_hub();
    must(device->drop_keyspace("shop"));
    EXPECT_FALSE(shop().delivery().loaded);
    connect(may(access));
    EXPECT_EQ(device_says(), "synced 0");
    start_device();
    EXPECT_TRUE(shop().delivery().loaded);
    EXPECT_EQ(shop().delivery().access, access);
  }
}

TEST_F(FirstSync, HasWhatTheHubWroteAfterItListedAnEmptyKeyspace) {
  Keyspace at_hub = hub->keyspace("other");
  connect();
  must(at_hub.update([](Update& tx) { tx.reg("tea").set(1); }));
  run(6s);
  const Keyspace here = device->keyspace("other");
  for (int step = 0; step < 100 && !here.delivery().loaded; ++step) run(50ms);
  EXPECT_TRUE(here.delivery().loaded);
  EXPECT_EQ(must(here.to_json()), R"({"tea":1})");
}

TEST_F(FirstSync, FailsAtOnceIfItCannotCome) {
  connect(may(Access::none));
  EXPECT_EQ(device_says(), "unavailable 0 no_access");
  EXPECT_EQ(code_of(shop().wait_loaded(1h)), "denied");
  EXPECT_EQ(hub_says(), "") << "no work waits";
  start_hub({.hold = {"other"}});
  EXPECT_EQ(code_of(shop().wait_loaded(0ms)), "timeout") << "the next hub may serve it";
  connect();
  EXPECT_EQ(device_says(), "unavailable 0 not_held");
  EXPECT_EQ(code_of(shop().wait_loaded(1h)), "no_peer");
  hub->keyspace("shop");
  run(1s);
  EXPECT_EQ(device_says(), "synced 0");
}

TEST_F(FirstSync, WaitsForAnotherGroupOfHubs) {
  start_hub({.hold = {"other"}});
  connect();
  with_session(line->at_hub(), &Session::send_group, {"hub.example:1"}, {"sh"});
  run(1s);
  EXPECT_EQ(device_says(), "offline 0");
  EXPECT_EQ(code_of(shop().wait_loaded(0ms)), "timeout");
}

TEST_F(FirstSync, WaitsWhileTheApplicationDecidesAboutAccess) {
  connect(AccessRules::answered(ada));
  EXPECT_EQ(device_says(), "loading 0");
  must(PeerLink::of(line->at_hub()).set_access("shop", Access::none));
  run(1s);
  EXPECT_EQ(device_says(), "unavailable 0 no_access");
}

TEST_F(Waiting, CountsChangesAcrossRestarts) {
  connect();
  put(*device, "a");
  EXPECT_EQ(device_says(), "sending 1");
  run(1s);
  start_device();
  EXPECT_EQ(device_says(), "offline 0");
  put(*device, "b");
  EXPECT_EQ(device_says(), "offline 1");
  put(*device, "c");
  EXPECT_EQ(device_says(), "offline 2");
  start_device();
  EXPECT_EQ(device_says(), "offline 2");
  connect();
  EXPECT_EQ(device_says(), "synced 0");
}

TEST_F(Waiting, OnASlowLinkIsNoRefusalAndSendsNothingTwice) {
  const Subscription watch =
      device->watch_deliveries([](const Delivery& now) { EXPECT_FALSE(now.obstacle); });
  connect(may(Access::write), 9s);
  for (int i = 0; i < 100; ++i) {
    put(*hub, "tea", i);
    if (i % 7 == 0) put(*device, "sold", i);
    run(1s);
    EXPECT_EQ(hub_says(), "");
  }
  run(40s);
  EXPECT_EQ(device_says(), "synced 0");
  EXPECT_EQ(hub->metrics().changes_duplicate, 0U);
  for (const Notice& notice : device->notices()) EXPECT_NE(notice.kind, Notice::Kind::change_refused);
}

TEST_F(Refused, ForLackOfAccessUntilItIsBack) {
  const std::tuple<AccessRules, std::string, std::string> cases[] = {
      {may(Access::read), "refused 1 read_only", "ada/shop: read_only"},
      {may(Access::none), "refused 1 no_access", "ada/shop: no_access"},
      {nothing(), "refused 1 no_access", "ada/: no_access"}};
  connect();
  for (const auto& [rules, on_device, on_hub] : cases) {
    put(*device, on_hub);
    connect(rules);
    EXPECT_EQ(device_says(), on_device);
    EXPECT_EQ(hub_says(), on_hub);
    start_device();
    EXPECT_EQ(device_says(), on_device);
    connect();
    EXPECT_EQ(device_says(), "synced 0");
    EXPECT_EQ(hub_says(), "");
  }
}

TEST_F(Refused, EndsOnTheHubWhenTheDeviceDropsTheKeyspace) {
  for (const AccessRules& rules : {may(Access::none), nothing()}) {
    put(*device, "sold");
    connect(rules);
    ASSERT_NE(hub_says(), "");
    must(device->drop_keyspace("shop"));
    rules.is_nothing() ? connect(rules) : run(1s);
    EXPECT_EQ(hub_says(), "");
  }
}

TEST_F(Refused, ByAWipedHubThoughTheOldOneAcknowledgedIt) {
  put(*hub, "tea");
  connect();
  put(*device, "sold");
  run(1s);
  ASSERT_EQ(device_says(), "synced 0");
  start_hub();
  connect();
  EXPECT_EQ(device_says(), "refused 1 hub_lost_data");
  EXPECT_EQ(hub_says(), "ada/shop: hub_lost_data");
  EXPECT_EQ(with_session(line->at_hub(), &Session::refuses, "shop"), Obstacle::hub_lost_data);
  EXPECT_EQ(must(device->purge()).changes_kept, 1U);
  start_device();
  {
    const Subscription watch =
        device->watch_deliveries([](const Delivery& now) { EXPECT_TRUE(now.obstacle); });
    connect();
  }
  PeerLink::of(line->at_hub()).adopt("shop");
  run(2s);
  EXPECT_EQ(device_says(), "synced 0");
  EXPECT_EQ(hub_says(), "");
}

TEST_F(Refused, IfTheLogLacksWhatTheHubLost) {
  put(*hub, "price");  // Without changes of others, the hub would take a pass.
  put(*device, "sold");
  connect();
  must(device->purge());
  start_hub();
  connect();
  EXPECT_EQ(device_says(), "refused 1 log_lost");
  EXPECT_EQ(hub_says(), "ada/shop: log_lost");
  EXPECT_EQ(must(device->start_over("shop")), R"({"price":1,"sold":1})");
  run(2s);
  EXPECT_EQ(device_says(), "synced 0");
  EXPECT_EQ(hub_says(), "");
}

TEST_F(Refused, IfTheDeviceHasAnotherNameNow) {
  constexpr ActorPrefix renamed{{9}};
  put(*device, "sold");
  connect();
  start_hub();
  start_device(renamed);
  connect({{{"shop", Access::write}}, renamed});
  EXPECT_EQ(device_says(), "refused 1 foreign_actor");
  EXPECT_EQ(hub_says(), "ada/shop: foreign_actor");
}

TEST_F(Refused, IfTheDeviceMayNoLongerCarryWhatItsWorkBuildsOn) {
  put(*hub, "tea");
  connect(may(Access::carry));
  start_hub();
  put(*device, "sold");
  connect();
  EXPECT_EQ(device_says(), "refused 1 hub_lost_data");
  connect(may(Access::carry));
  EXPECT_EQ(device_says(), "synced 0");
}

TEST_F(Refused, BeyondTheQuotaOfWriters) {
  start_hub({.engine = {.begun_by_name = {0, 0}}});
  hub->keyspace("shop");
  put(*device, "sold");
  connect();
  EXPECT_EQ(device_says(), "refused 1 quota");
  EXPECT_EQ(hub_says(), "ada/shop: quota");
}

TEST_F(Refused, UntilTheHubHasRoomForAnotherKeyspace) {
  start_hub({.hold = {""}, .hold_max = 1});
  must(hub->keyspace("old").update([](Update& tx) { tx.counter("n").add(1); }));
  put(*device, "sold");
  connect();
  EXPECT_EQ(device_says(), "refused 1 quota");
  EXPECT_EQ(hub_says(), "ada/shop: quota");
  must(hub->drop_keyspace("old"));
  run(1min);
  EXPECT_EQ(device_says(), "synced 0");
  EXPECT_EQ(hub_says(), "");
}

TEST_F(Refused, AfterTheHubHasDroppedTheKeyspace) {
  put(*device, "sold");
  connect();
  must(hub->drop_keyspace("shop"));
  run(6s);
  EXPECT_EQ(device_says(), "refused 1 not_held");
  EXPECT_EQ(hub_says(), "ada/shop: not_held");
  hub->keyspace("shop");
  run(2s);
  EXPECT_EQ(device_says(), "synced 0");
  EXPECT_EQ(hub_says(), "");
}

TEST_F(Refused, WhileTheCommitsOfTheHubFail) {
  class NoRoomForLeaves : public MapStore {
   public:
    bool is_full = true;
    Result<void> commit(const Record& record) override {
      for (const KeyspaceRecord& part : record.keyspaces)
        if (is_full && !part.leaves.empty()) return failure(Errc::disk_full, "no space left");
      return MapStore::commit(record);
    }
  };
  const auto disk = std::make_shared<NoRoomForLeaves>();
  start_hub({.store = disk, .host_runs = true, .hold = {""}});
  put(*device, "sold");
  for (int attempt = 0; attempt < 3; ++attempt) connect();
  EXPECT_EQ(device_says(), "refused 1 hub_cannot_write");
  EXPECT_EQ(hub_says(), "ada/shop: hub_cannot_write");
  disk->is_full = false;
  connect();
  run(30s);  // The hub lets its links work for a while before it tries again.
  EXPECT_EQ(device_says(), "synced 0");
  EXPECT_EQ(hub_says(), "");
}

TEST_F(Refused, OnlyIfNoOtherHubTakesIt) {
  put(*device, "sold");
  connect(may(Access::none));
  Replica other = open_replica(clock, 7, {.hold = {""}});
  second_line.emplace(*device, other, may(Access::write));
  run(2s);
  EXPECT_EQ(device_says(), "synced 0");
  EXPECT_EQ(hub_says(), "");
}

}  // namespace
}  // namespace syncline
