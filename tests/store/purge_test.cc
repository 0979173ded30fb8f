// Backups and purged stores have no erased or overwritten values, and still deliver every write.
#include <set>

#include "sim/rng.h"
#include "store/open/peer_link.h"
#include "tests/store/file_fixture.h"

namespace syncline {
namespace {

constexpr ActorPrefix kiosks{{4, 5, 6}};
constexpr std::string_view secret = "SECRET";

// Writes secrets into many types, and in later changes erases or overwrites each.
void write_and_regret(Keyspace shop) {
  const auto numbered = [](int i) { return "SECRET-" + std::to_string(i) + std::string(60, '.'); };
  must(shop.update([&](Update& tx) {
    tx.reg("card").set("SECRET card");
    tx.reg("SECRET key").set(1);
    tx.reg("pin").set(std::string(20'000, '.') + "SECRET pin");
    tx.text("note").insert(0, "keep SECRET keep");
    tx.list("buy").push_back("tea");
    tx.list("buy").push_back("SECRET item");
    tx.map("user").set("SECRET field", "SECRET value");
    tx.counter("sold").add(5);
    for (int i = 0; i < 300; ++i) tx.set("tags").insert(numbered(i));
    tx.set("tags").insert("new");
  }));
  must(shop.update([&](Update& tx) {
    tx.erase("card");
    tx.erase("SECRET key");
    tx.reg("pin").set(0);
    tx.text("note").erase(5, 7);
    tx.list("buy").erase(1);
    tx.map("user").erase("SECRET field");
    tx.counter("sold").add(2);
    for (int i = 0; i < 300; ++i) tx.set("tags").erase(numbered(i));
  }));
}
constexpr const char* regretted = R"({"buy":["tea"],"note":"keep keep","pin":0,"sold":7,"tags":["new"]})";

void sell(Replica& replica) {
  must(replica.keyspace("shop").update([](Update& tx) { tx.counter("sold").add(1); }));
}
std::string shop_json(Replica& replica) { return must(replica.keyspace("shop").to_json()); }
std::int64_t sold_by(Replica& replica) { return must(replica.keyspace("shop").counter("sold").total()); }

class Purge : public FileTest {
 protected:
  // Returns the files that begin with this path and have a secret.
  std::vector<std::string> leaks(const std::string& at) {
    std::vector<std::string> found;
    for (const auto& file : std::filesystem::directory_iterator(std::filesystem::path(at).parent_path()))
      if (file.path().string().starts_with(at) && read(file.path()).find(secret) != std::string::npos)
        found.push_back(file.path().filename());
    return found;
  }

  // Links a device to the hub, which accepts only its pushes, and lets three seconds pass.
  void attach(Replica& device) {
    must(device.write_as(kiosks));
    TwoLinks links{PeerLink::open(device, {.relay = false, .attached = true}, nullptr),
                   PeerLink::open(hub, {.relay = false}, nullptr)};
    with_session(links.b(), &Session::limit_peer, {{{"shop", Access::write}}, kiosks});
    for (int step = 0; step < 60; ++step, clock.advance(50ms), links.run()) must(links.exchange());
  }

  std::string saved = folder / "saved.db";
  Replica hub = open_replica(clock, 100);
  Keyspace hubs = hub.keyspace("shop");
};

// The parameter says where the replica keeps its data.
class PurgeAnyStore : public Purge, public ::testing::WithParamInterface<std::string> {
 protected:
  Replica open_any() {
    if (GetParam() == "file") return open(path);
    ReplicaOptions options;
    if (GetParam() == "records") options.store = std::make_shared<MapStore>();
    return open_replica(clock, ++seed, std::move(options));
  }
};
INSTANTIATE_TEST_SUITE_P(Stores, PurgeAnyStore, ::testing::Values("file", "memory", "records"),
                         [](const auto& each) { return each.param; });

TEST_P(PurgeAnyStore, ABackupHasNoErasedValues) {
  Replica replica = open_any();
  write_and_regret(replica.keyspace("shop"));
  must(replica.backup(saved));
  EXPECT_THAT(leaks(saved), ::testing::IsEmpty());
  Replica restored = open(saved);
  EXPECT_EQ(shop_json(restored), regretted);
  EXPECT_EQ(must(restored.scrub()).damaged_pages, 0U);
}

TEST_P(PurgeAnyStore, RemovesReplacedItemsAndTheFormatsOfErasedText) {
  Replica replica = open_any();
  Keyspace shop = replica.keyspace("shop");
  must(shop.update([](Update& tx) {
    for (const char* const item : {"SECRET 1", "SECRET 2", "tea"}) tx.list("buy").push_back(item);
    tx.doc("post").put(R"("see this link")");
    tx.doc("post").text().mark({4, 9}, "link", "SECRET link", Expand::none);
    tx.text("note").assign("see this link");
    tx.text("note").mark({4, 9}, "link", "SECRET link");
    tx.text("note").mark({0, 3}, "bold", true);
  }));
  must(shop.update([](Update& tx) {
    tx.list("buy").set(0, "jam"), tx.list("buy").set(1, "bun");
    tx.doc("post").text().erase(4, 5), tx.text("note").erase(4, 5);
  }));
  EXPECT_EQ(must(replica.purge()).hidden_kept, 0U);
  must(replica.backup(saved));
  EXPECT_THAT(leaks(saved), ::testing::IsEmpty());
  ASSERT_TRUE(Wire(clock, replica, hub).sync());
  EXPECT_EQ(shop_json(hub), R"({"buy":["jam","bun","tea"],"note":"see link","post":"see link"})");
  EXPECT_EQ(must(hubs.text("note").spans()).size(), 1U);
  const Version purged = shop.version();
  must(replica.purge());
  EXPECT_EQ(shop.version(), purged);
}

TEST_P(PurgeAnyStore, RevivesNoElementThatAPeerHasErased) {
  Replica replica = open_any();
  Keyspace shop = replica.keyspace("shop");
  const std::vector<std::string> keys{"a", "b"};
  for (const std::string& key : keys) {
    must(shop.update([&](Update& tx) {
      for (const char* const item : {"tea", "jam"}) tx.list("list/" + key).push_back(item);
      tx.doc("doc/" + key).put(R"({"l":["tea","jam"]})");
    }));
    must(shop.update([&](Update& tx) {
      tx.list("list/" + key).set(0, "SECRET"), tx.doc("doc/" + key).at("/l/0").set("SECRET");
    }));
  }
  ASSERT_TRUE(Wire(clock, replica, hub).sync());
  must(hubs.update([](Update& tx) {
    tx.list("list/a").erase(0), tx.doc("doc/a").at("/l/0").erase();
    tx.erase("list/b"), tx.doc("doc/b").at("/l").erase();
  }));
  must(replica.purge());
  EXPECT_EQ(must(shop.list("list/a").size()), 2U);
  std::string patches;
  std::vector<ListEdit> edits;
  const Subscription watching = shop.watch("", [&](const EventBatch& batch) {
    for (const Event& event : batch.events) {
      if (event.key == "doc/a") patches += event.patch;
      if (event.key == "list/a") edits.insert(edits.end(), event.list.begin(), event.list.end());
    }
  });
  ASSERT_TRUE(Wire(clock, replica, hub).sync());
  EXPECT_EQ(shop_json(replica), R"({"doc/a":{"l":["jam"]},"doc/b":{},"list/a":["jam"]})");
  EXPECT_EQ(shop_json(hub), shop_json(replica));
  EXPECT_EQ(must(shop.list("list/a").size()), 1U);
  EXPECT_THAT(must(shop.doc("doc/b").conflicts()), ::testing::IsEmpty());
  EXPECT_EQ(patches, R"([{"op":"replace","path":"/l","value":["jam"]}])");
  EXPECT_THAT(edits, ::testing::ElementsAre(ListEdit{0, 1, {}}));

  EXPECT_EQ(must(replica.purge()).hidden_kept, 0U);
  must(replica.backup(saved));
  EXPECT_THAT(leaks(saved), ::testing::IsEmpty());
}

// Each value is written once.
TEST_P(PurgeAnyStore, InRandomHistoriesNoErasedValueReturns) {
  Replica replica = open_any();
  Keyspace shop = replica.keyspace("shop");
  sim::Rng random(7);
  std::set<std::int64_t> gone;
  std::int64_t next = 0;
  const auto values_in = [](const Keyspace& keyspace) { return must(keyspace.list("l").values()); };
  for (int step = 0; step < 300; ++step) {
    const bool is_hub = random.one_in(2);
    Keyspace& writer = is_hub ? hubs : shop;
    const std::vector<Value> values = values_in(writer);
    const auto at = static_cast<std::size_t>(random.below(values.size() + 1));
    if (random.one_in(4)) must((is_hub ? hub : replica).purge());
    ASSERT_EQ(values_in(writer), values) << step;
    must(writer.update([&](Update& tx) {
      if (at == values.size() || random.one_in(5)) return void(tx.list("l").insert(at, ++next));
      gone.insert(*values[at].integer());
      random.one_in(3) ? tx.list("l").erase(at) : tx.list("l").set(at, ++next);
    }));
    if (!random.one_in(3)) continue;
    ASSERT_TRUE(Wire(clock, replica, hub).sync());
    ASSERT_EQ(values_in(shop), values_in(hubs)) << step;
    for (const Value& value : values_in(shop)) ASSERT_FALSE(gone.contains(*value.integer())) << step;
  }
  EXPECT_FALSE(values_in(shop).empty());
}

TEST_P(PurgeAnyStore, ABackupAndItsOriginalCountEachWriteOnce) {
  Replica replica = open_any();
  write_and_regret(replica.keyspace("shop"));
  must(replica.backup(saved));
  sell(replica);
  Replica restored = open(saved);
  ASSERT_TRUE(Wire(clock, restored, hub).sync());
  ASSERT_TRUE(Wire(clock, replica, hub).sync());
  EXPECT_EQ(sold_by(hub), 8);
  EXPECT_EQ(replica.metrics().changes_moved, 0U);
}

TEST_P(PurgeAnyStore, TheBackupOfADeviceDeliversWhatNoHubHad) {
  Replica device = open_any();
  must(device.write_as(kiosks));
  write_and_regret(device.keyspace("shop"));
  attach(device);
  sell(device);
  must(device.backup(saved));
  EXPECT_THAT(leaks(saved), ::testing::IsEmpty());
  Replica restored = open(saved);
  attach(restored);
  EXPECT_EQ(sold_by(hub), 8);
  attach(device);
  EXPECT_EQ(sold_by(hub), 8);
  EXPECT_EQ(hubs.digests(), restored.keyspace("shop").digests());
}

TEST_P(PurgeAnyStore, WorkFromBeforeADeviceHadANameIsDelivered) {
  Replica replica = open_any();
  write_and_regret(replica.keyspace("shop"));
  EXPECT_EQ(must(replica.purge()).changes_kept, 0U);
  sell(replica);
  const std::string written = shop_json(replica);
  attach(replica);
  EXPECT_EQ(shop_json(hub), written);
  EXPECT_EQ(hubs.digests(), replica.keyspace("shop").digests());
}

TEST_F(Purge, ARestoredBackupCanBecomeADevice) {
  Replica replica = open(path);
  write_and_regret(replica.keyspace("shop"));
  must(replica.backup(saved));
  Replica restored = open(saved);
  attach(restored);
  EXPECT_EQ(shop_json(hub), regretted);
}

TEST_F(Purge, LeavesNoErasedValueInAnyFileAndKeepsTheIdentity) {
  std::optional<ActorId> actor;
  {
    Replica replica = open(path);
    write_and_regret(replica.keyspace("shop"));
    actor = replica.keyspace("shop").actor();
    ASSERT_THAT(leaks(path), ::testing::Not(::testing::IsEmpty()));
    EXPECT_EQ(must(replica.purge()).changes_kept, 0U);
    EXPECT_THAT(leaks(path), ::testing::IsEmpty());
    EXPECT_FALSE(std::filesystem::exists(path + "-compact"));
    EXPECT_EQ(shop_json(replica), regretted);
    EXPECT_EQ(must(replica.scrub()).damaged_pages, 0U);
    sell(replica);
  }
  Replica replica = open(path);
  EXPECT_EQ(replica.keyspace("shop").actor(), actor);
  ASSERT_TRUE(Wire(clock, replica, hub).sync());
  EXPECT_EQ(sold_by(hub), 8);
}

TEST_F(Purge, APeerThatHasTheValuesStillLearnsOfTheirErasure) {
  Replica replica = open(path);
  Keyspace shop = replica.keyspace("shop");
  Wire wire(clock, replica, hub);
  must(shop.update([](Update& tx) { tx.set("tags").insert("SECRET"), tx.reg("tea").set(1); }));
  ASSERT_TRUE(wire.sync());
  must(shop.update([](Update& tx) { tx.erase("tags"); }));
  must(replica.purge());
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(shop_json(hub), R"({"tea":1})");
  EXPECT_THAT(leaks(path), ::testing::IsEmpty());
}

TEST_F(Purge, ADeviceKeepsItsChangesUntilAHubHasThem) {
  {
    Replica device = open(path);
    must(device.write_as(kiosks));
    write_and_regret(device.keyspace("shop"));
  }
  Replica device = open(path);  // The store remembers that it is a device.
  EXPECT_EQ(must(device.purge()).changes_kept, 2U);
  attach(device);
  EXPECT_EQ(shop_json(hub), regretted);
  EXPECT_EQ(must(device.purge()).changes_kept, 0U);
  EXPECT_THAT(leaks(path), ::testing::IsEmpty());
}

TEST_F(Purge, AHubWithANameKeepsNoChanges) {
  Replica replica = open(path);
  replica.declare_hub();
  must(replica.write_as(kiosks));
  write_and_regret(replica.keyspace("shop"));
  EXPECT_EQ(must(replica.purge()).changes_kept, 0U);
}

TEST_F(Purge, DropsChangesOfOthersBetweenThoseThatWaitForAHub) {
  {
    Replica device = open(path);
    must(device.write_as(kiosks));
    sell(device);
    attach(device);
    write_and_regret(hubs);
    attach(device);
    sell(device);
  }
  {
    Replica device = open(path);  // It no longer knows that the hub has its first change.
    EXPECT_EQ(must(device.purge()).changes_kept, 2U);
    EXPECT_THAT(leaks(path), ::testing::IsEmpty());
  }
  Replica device = open(path);
  attach(device);
  EXPECT_EQ(sold_by(hub), 9);
}

TEST_F(Purge, AFailedCommitLosesNoChangeThatWaitsForAHub) {
  const auto disk = std::make_shared<MapStore>();
  const auto open_device = [&] { return open_replica(clock, ++seed, {.store = disk}); };
  {
    Replica device = open_device();
    must(device.write_as(kiosks));
    sell(device);
    attach(device);
    must(hubs.update([](Update& tx) { tx.reg("tea").set(1); }));
    attach(device);
    sell(device);
  }
  Replica device = open_device();
  disk->fail_next(1);
  EXPECT_EQ(code_of(device.purge()), "storage");
  attach(device);
  EXPECT_EQ(sold_by(hub), 2);
}

}  // namespace
}  // namespace syncline
