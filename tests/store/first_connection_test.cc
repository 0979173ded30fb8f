// Work from before a device's first connection arrives, even if its log has dropped most of it.
#include "tests/store/delivery_fixture.h"

namespace syncline {
namespace {

class FirstConnection : public DeviceAndHub {
 protected:
  FirstConnection() {
    engine.log_bytes_max = engine.log_unsent_bytes_max = 2'000;
    engine.change_bytes_max = 4'000;
    start_device();
  }

  void start_without_name() {
    device.reset();
    device = open_replica(clock, seed += 10, device_options());
  }
  // Writes more live data than the log or one change can hold.
  void sell_40() {
    for (int i = 0; i < 40; ++i) {
      must(shop().update([&](Update& tx) {
        tx.counter("sold").add(1);
        tx.text("notes").insert(0, "x");
        tx.reg("receipt/" + std::to_string(i)).set(std::string(200, 'r'));
      }));
    }
  }
  void seed_two_prices() {
    must(shop().seed([](Update& tx) {
      tx.reg("tea").set(2);
      tx.reg("milk").set(3);
    }));
  }
  void expect_delivered(std::int64_t sold) {
    EXPECT_EQ(device_says(), "synced 0");
    EXPECT_EQ(hub_says(), "");
    EXPECT_EQ(must(hub->keyspace("shop").counter("sold").total()), sold);
    EXPECT_EQ(hub->keyspace("shop").digests(), shop().digests());
  }
};

TEST_F(FirstConnection, BringsAllWorkAndNeverLooksRefused) {
  put(*hub, "from the hub");
  sell_40();
  start_device();
  sell_40();
  const Subscription watch =
      device->watch_deliveries([](const Delivery& now) { EXPECT_FALSE(now.obstacle) << brief(now); });
  connect(may(Access::write), 2s);
  run(60s);
  expect_delivered(80);
  EXPECT_EQ(must(hub->keyspace("shop").reg("from the hub").value()), Value(1));
  put(*device, "later");
  run(6s);
  expect_delivered(80);
}

TEST_F(FirstConnection, BringsASeedAndWhatTheWorkReplacedOfIt) {
  seed_two_prices();
  put(*device, "tea", 5);
  sell_40();
  start_device();
  connect();
  expect_delivered(40);
}

TEST_F(FirstConnection, BringsWorkFromBeforeTheDeviceHadAName) {
  start_without_name();
  seed_two_prices();
  put(*device, "tea", 5);
  sell_40();
  start_without_name();
  sell_40();
  start_device();
  start_device();
  connect();
  expect_delivered(80);
  EXPECT_EQ(must(hub->keyspace("shop").reg("tea").value()), Value(5));
}

TEST_F(FirstConnection, CountsOnceWhereverTheLinkBreaks) {
  sell_40();
  for (auto life = 100ms; life < 3s; life += 100ms) {
    line.emplace(*device, *hub, may(Access::write), 100ms);
    run(life);
    start_device();
  }
  connect();
  expect_delivered(40);
}

TEST_F(FirstConnection, CountsOnceIfABackupOfTheDeviceReturns) {
  sell_40();
  must(device->backup(folder / "backup.db"));
  connect();
  device_options = [this] { return ReplicaOptions{.path = folder / "backup.db", .host_runs = true}; };
  start_device();
  connect();
  expect_delivered(40);
}

TEST_F(FirstConnection, WaitsWhileTheDeviceMayOnlyRead) {
  put(*hub, "from the hub");
  sell_40();
  connect(may(Access::read));
  EXPECT_EQ(hub_says(), "ada/shop: read_only");
  EXPECT_EQ(must(hub->keyspace("shop").counter("sold").total()), 0);
  connect();
  expect_delivered(40);
}

TEST_F(FirstConnection, ObeysTheQuotaOfWriters) {
  start_hub({.engine = {.begun_by_name = {.at_first = 0, .a_day = 0}}});
  put(*hub, "from the hub");
  sell_40();
  connect();
  EXPECT_EQ(shop().delivery().obstacle, Obstacle::quota);
  EXPECT_EQ(must(hub->keyspace("shop").counter("sold").total()), 0);
}

TEST_F(FirstConnection, ChangesNoValueUnderTheDotOfAnotherName) {
  // Two hubs with equal random bits write different values under one dot.
  const std::uint64_t before = seed;
  start_hub();
  put(*hub, "price", 9);
  sell_40();
  connect(may(Access::read));
  const auto first_actor = hub->keyspace("shop").actor();
  seed = before;
  start_hub();
  put(*hub, "price", 1);
  ASSERT_EQ(hub->keyspace("shop").actor(), first_actor);
  connect();
  EXPECT_EQ(must(hub->keyspace("shop").reg("price").value()), Value(1));
  EXPECT_EQ(must(hub->keyspace("shop").counter("sold").total()), 0);
}

}  // namespace
}  // namespace syncline
