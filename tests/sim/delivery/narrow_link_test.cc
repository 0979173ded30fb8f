// Syncs over links of 16 kbit/s, in virtual time.
#include <gtest/gtest.h>

#include <set>
#include <utility>

#include "tests/sim/delivery/fleet.h"

namespace syncline::sim {
namespace {

constexpr Fleet::Host first_hub = 0;
constexpr NarrowLink far_away{.bytes_per_second = 2'000, .delay = 2 * second};
constexpr NarrowLink breaking{.bytes_per_second = 2'000, .delay = second, .lifetime = 20 * second};

// One device and its hubs.
class Outpost : public Fleet {
 public:
  explicit Outpost(const std::optional<NarrowLink>& narrow, Host hubs = 1)
      : Fleet({.hubs = hubs}), device(add_device(narrow)) {}

  // Writes values of 1 kB, each in a change of its own.
  void fill(Host host, const std::string& keyspace, int values) {
    replica(device).keyspace(keyspace);
    for (int i = 0; i < values; ++i) {
      const std::string key = std::to_string(host) + "/" + std::to_string(i);
      ASSERT_TRUE(replica(host).keyspace(keyspace).update(
          [&](Update& update) { update.reg(key).set(noise(values_, 1'000)); }));
    }
    run_for(3 * second);
  }
  bool is_equal() {
    const std::vector<std::string> names = replica(device).keyspaces();
    return std::all_of(names.begin(), names.end(), [&](const std::string& name) {
      return replica(device).keyspace(name).digests() == replica(first_hub).keyspace(name).digests();
    });
  }
  // Lets the device sync, and returns how many bytes that took.
  std::uint64_t sync() {
    const std::uint64_t before = network().bytes_sent();
    set_online(device, true);
    std::set<std::pair<Host, int>> alarms;
    const auto is_done = [&] {
      for (Host host = 0; host < size(); ++host)
        for (const syncline::Finding& each : stalls(host)) alarms.emplace(host, static_cast<int>(each.code));
      return is_equal();
    };
    EXPECT_TRUE(run_until(is_done, 900 * second)) << finding();
    EXPECT_EQ(alarms, decltype(alarms)()) << "a slow link still advances";
    set_online(device, false);
    return network().bytes_sent() - before;
  }

  const Host device;

 private:
  Rng values_{1};
};

void expect_little_waste(const std::function<void(Outpost&)>& prepare, const NarrowLink& narrow = far_away,
                         Fleet::Host hubs = 1) {
  Outpost fast(std::nullopt, hubs), slow(narrow, hubs);
  prepare(fast);
  prepare(slow);
  const std::uint64_t needed = fast.sync();
  EXPECT_LE(slow.sync(), needed * 13 / 10);
}

TEST(NarrowLink, AFirstSyncCarriesLittleMoreThanOnAFastLink) {
  expect_little_waste([](Outpost& post) { post.fill(first_hub, "shop", 300); });
}

TEST(NarrowLink, TwoHubsDoNotTakeThePassFromEachOther) {
  expect_little_waste([](Outpost& post) { post.fill(first_hub, "shop", 300); }, far_away, 2);
}

TEST(NarrowLink, ManyKeyspacesWaitForTheirTurn) {
  expect_little_waste([](Outpost& post) {
    for (int i = 0; i < 30; ++i) post.fill(first_hub, "shop/" + std::to_string(i), 15);
  });
}

// A proxy with TLS sends records of 16 KiB, and a browser shows nothing of a record before its end.
TEST(NarrowLink, EightSecondsOfSilenceRepeatNothing) {
  expect_little_waste([](Outpost& post) { post.fill(first_hub, "shop", 300); }, {.packet_bytes = 16'384});
}

TEST(NarrowLink, ARequestBehindAnUploadIsNotRepeated) {
  for (const Access access : {Access::write, Access::carry}) {
    expect_little_waste([&](Outpost& post) {
      post.set_access(post.device, access);
      post.sync();
      post.fill(post.device, "shop/a", 400);
      post.fill(first_hub, "shop/b", 100);
    });
  }
}

TEST(NarrowLink, AnUploadGoesToOneOfTwoHubs) {
  expect_little_waste(
      [](Outpost& post) {
        post.fill(first_hub, "shop", 1);
        post.sync();
        post.fill(post.device, "shop", 200);
      },
      far_away, 2);
}

TEST(NarrowLink, ASketchMayTakeLongerThanTheTimeout) {
  Outpost post(NarrowLink{.delay = 4 * second});
  post.fill(first_hub, "shop", 200);
  post.sync();
  post.fill(first_hub, "shop", 20);
  ASSERT_TRUE(post.replica(first_hub).purge());  // Without the log, digests must find the difference.
  EXPECT_LE(post.sync(), 30'000U);
}

TEST(NarrowLink, ProgressGrowsWithinAChunk) {
  Outpost post(far_away);
  post.fill(first_hub, "shop", 300);
  post.set_online(post.device, true);
  post.run_for(30 * second);
  std::uint64_t before = 0;
  for (int look = 0; look < 30; ++look, post.run_for(3 * second)) {
    const std::vector<PassProgress> passes = post.replica(post.device).passes();
    ASSERT_EQ(passes.size(), 1U);
    EXPECT_GT(passes[0].bytes, before);
    before = passes[0].bytes;
  }
}

TEST(NarrowLink, IsNotInSyncBeforeTheHubHasCreatedAKeyspace) {
  Outpost post(far_away);
  post.fill(post.device, "shop", 1);
  post.replica(post.device).keyspace("forbidden");
  post.set_online(post.device, true);
  ASSERT_TRUE(post.run_until([&] { return post.is_in_sync(post.device); }, 60 * second));
  EXPECT_TRUE(post.is_equal());
}

TEST(BreakingLink, CarriesAFirstSyncAndAnUpload) {
  for (const Fleet::Host hubs : {1U, 2U}) {
    Outpost post(breaking, hubs);
    post.sync();
    post.fill(first_hub, "shop", 200);
    post.fill(post.device, "shop", 100);
    post.sync();
  }
}

// Taking its name turns all earlier work of a device into one change.
TEST(BreakingLink, CarriesAChangeThatIsLargerThanAnyConnection) {
  for (const Access access : {Access::write, Access::carry}) {
    for (const Fleet::Host hubs : {1U, 2U}) {
      Outpost post(breaking, hubs);
      post.set_access(post.device, access);
      post.fill(first_hub, "shop", 20);
      post.fill(post.device, "shop", 100);
      post.sync();
    }
  }
}

// The links break in turns, so each becomes the active one. The device can't apply the writer's changes yet.
TEST(BreakingLink, NoPushesGoAheadOfAFirstSyncWhenHubsTakeTurns) {
  Outpost post(breaking, 2);
  post.fill(first_hub, "shop", 60);
  for (const Fleet::Host hub : {0U, 1U}) ASSERT_TRUE(post.replica(hub).purge());
  const Fleet::Host writer = post.add_device();
  post.replica(writer).keyspace("shop");
  post.set_online(writer, true);
  post.run_for(3 * second);
  post.fill(writer, "shop", 60);
  post.fill(post.device, "shop", 1);
  post.set_online(1, false);
  post.set_online(post.device, true);
  post.run_for(6 * second);
  post.set_online(1, true);
  EXPECT_TRUE(post.run_until([&] { return post.is_equal(); }, 300 * second));
}

TEST(BreakingLink, AFirstSyncEndsAlthoughEachConnectionMeetsAnotherHub) {
  Outpost post(breaking, 2);
  post.fill(first_hub, "shop", 200);
  post.set_online(post.device, true);
  for (Fleet::Host turn = 0; turn < 30 && !post.is_equal(); ++turn) {
    post.set_online(turn % 2, false);
    post.set_online(1 - turn % 2, true);
    post.run_for(20 * second);
  }
  EXPECT_TRUE(post.is_equal()) << post.finding();
}

}  // namespace
}  // namespace syncline::sim
