// Starting over and dropping keep the work that waits (docs/apps/delivery.md).
#include <fstream>
#include <sstream>

#include "store/disk/journal/journal.h"
#include "tests/store/delivery_fixture.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

// The hub has "tea", "cake" and "sent". Offline, the device has erased "cake" and written "sold".
class SettingAside : public DeviceAndHub {
 protected:
  static constexpr const char* work = R"({"cake":null,"sold":1})";

  void work_offline() {
    start_device();
    put(*hub, "tea"), put(*hub, "cake"), put(*device, "sent");
    connect();
    line.reset();
    must(shop().update([](Update& tx) { tx.erase("cake"), tx.reg("sold").set(1); }));
  }
  std::shared_ptr<MapStore> use_own_store() {
    auto store = std::make_shared<MapStore>();
    device_options = [store] { return ReplicaOptions{.store = store, .host_runs = true}; };
    return store;
  }
  static std::string listed(Replica& replica) {
    std::string text;
    for (const SetAside& item : must(replica.set_aside())) text += item.values;
    return text;
  }
};

TEST_F(SettingAside, KeepsTheWorkOfARemovedDeviceUntilItIsDismissed) {
  work_offline();
  connect(nothing());
  start_device();
  const auto time = device->now().wall;
  EXPECT_EQ(must(device->start_over("shop")), work);
  EXPECT_EQ(must(shop().to_json()), "{}");
  start_device();
  EXPECT_EQ(must(device->set_aside()),
            (std::vector{SetAside{1, "shop", time, Obstacle::no_access, work, "", {}, true}}));
  int calls = 0;
  const Subscription watch = device->watch_set_aside([&] { ++calls; });
  must(device->dismiss(1));
  EXPECT_EQ(calls, 1);
  EXPECT_EQ(code_of(device->dismiss(1)), "invalid_argument");
  start_device();
  EXPECT_EQ(listed(*device), "");
}

TEST_F(SettingAside, WorksOfflineInAnOwnStore) {
  use_own_store();
  work_offline();
  start_device();
  must(device->drop_keyspace("shop"));
  start_device();
  EXPECT_EQ(listed(*device), work);
}

TEST_F(SettingAside, IsReadFromAJournalOfThisReleaseAndOfTheFirstOne) {
  auto journal = must(Journal::open({}));
  device_options = [&journal] { return ReplicaOptions{.store = journal, .host_runs = true}; };
  work_offline();
  must(device->start_over("shop"));
  connect();
  put(*device, "late");
  connect(may(Access::read));
  std::ostringstream golden;
  golden << std::ifstream(source_path("tests/store/golden_journal/delivery-1.journal"), std::ios::binary)
                .rdbuf();
  for (const std::string& saved : {journal->take_entry(true)->bytes, golden.str()}) {
    journal = must(Journal::open(saved));
    start_device();
    EXPECT_EQ(listed(*device), work);
    EXPECT_EQ(device_says(), "refused 1 read_only");
    EXPECT_TRUE(shop().delivery().loaded);
  }
}

TEST_F(SettingAside, KeepsNothingThatAHubHasAndNothingOnAHub) {
  work_offline();
  connect();
  start_device();
  must(device->drop_keyspace("shop"));
  put(*hub, "late");
  must(hub->drop_keyspace("shop"));
  EXPECT_EQ(listed(*device) + listed(*hub), "");
}

TEST_F(SettingAside, LosesNothingIfTheCommitFails) {
  const auto store = use_own_store();
  for (const bool heals : {false, true}) {
    work_offline();
    store->fail_next(heals ? 1 : 1'000);
    EXPECT_EQ(code_of(device->drop_keyspace("shop")), "storage");
    EXPECT_EQ(listed(*device), work);
    device.reset();
    store->fail_next(0);
    start_device();
    EXPECT_EQ(listed(*device), heals ? work : "");
    EXPECT_EQ(device_says(), heals ? "offline 0" : "offline 1");
  }
}

TEST_F(SettingAside, HasALimitButTakesOneItemOfAnySize) {
  engine.log_unsent_bytes_max = 50'000;
  start_device();
  put(*device, "a", std::string(60'000, 'a'));
  must(device->drop_keyspace("shop"));
  EXPECT_EQ(listed(*device), R"({"a":")" + std::string(60'000, 'a') + R"("})");
  put(*device, "b");
  EXPECT_EQ(code_of(device->drop_keyspace("shop")), "limit");
  EXPECT_EQ(must(shop().to_json()), R"({"b":1})");
  must(device->dismiss(1));
  must(device->drop_keyspace("shop"));
  EXPECT_EQ(must(device->set_aside()).at(0).id, 2U);
}

TEST_F(SettingAside, SurvivesPurgeAndBackupAndReachesNoPeer) {
  work_offline();
  must(device->start_over("shop"));
  EXPECT_EQ(must(device->purge()).changes_kept, 0U);
  must(device->backup(folder / "backup.db"));
  Replica copy = open_replica(clock, 7, {.path = folder / "backup.db"});
  EXPECT_EQ(listed(copy), work);
  connect(AccessRules());
  EXPECT_FALSE(hub->find_keyspace(aside_keyspace));
  EXPECT_TRUE(hub->offered().empty());
  EXPECT_EQ(device->keyspaces(), std::vector<std::string>{"shop"});
  EXPECT_EQ(code_of(device->drop_keyspace(aside_keyspace)), "invalid_argument");
}

}  // namespace
}  // namespace syncline
