// A device keeps the last copy of what its hubs have lost, and no link calls them equal
// (docs/operate/deletion.md).
#include <fstream>
#include <sstream>

#include "store/core/commit/told_store.h"
#include "store/core/links/pasted_keyspace.h"
#include "store/disk/journal/journal.h"
#include "store/health/health_admin.h"
#include "store/open/peer_link.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/grants/peer_roles.h"
#include "sync/grants/told_facts.h"
#include "tests/store/delivery_fixture.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

// The device has "tea" and "cake" from its hub, which was then restored with only "tea".
class LostChanges : public DeviceAndHub {
 protected:
  LostChanges() {
    device_options = [this] { return ReplicaOptions{.store = journal, .host_runs = true}; };
    start_device();
    put(*hub, "tea");
    EXPECT_TRUE(Wire(clock, *hub, backup).sync());
    put(*hub, "cake");
    connect(with_role("editor", Access::write, 1));
    line.reset();
    std::swap(*hub, backup);
    hub->declare_hub();
    connect(with_role("editor", Access::write, 1));
    run(2s);
  }
  static AccessRules with_role(const char* role, Access access, std::uint64_t serial) {
    AccessRules rules = nothing();
    rules.set_roles(std::make_shared<PeerRoles>(
        "ada", std::vector{Grant{"shop", role, access, serial, false, access != Access::none}}));
    return rules;
  }
  void restart_from(const std::string& bytes) {
    line.reset();
    device.reset();
    journal = must(Journal::open(bytes));
    start_device();
  }
  std::string saved() {
    must(shop().flush());
    return journal->take_entry(true)->bytes;
  }
  std::string aside() {
    std::string text;
    for (const SetAside& item : must(device->set_aside()))
      text.append(cause_of(*item.obstacle)).append(item.values);
    return text;
  }

  std::shared_ptr<Journal> journal = must(Journal::open({}));
  Replica backup = open_replica(clock, 500, {.hold = {""}});
};

TEST_F(LostChanges, ADropSetsThemAside) {
  must(device->drop_keyspace("shop"));
  EXPECT_EQ(aside(), R"(hub_lost_data{"cake":1})");
}

TEST_F(LostChanges, AreKnownOfflineAndAfterARestartOfThisReleaseAndOfTheFirstOne) {
  const std::string file = source_path("tests/store/golden_journal/lost-changes-1.journal");
  const std::string now = saved();
  if (std::getenv("SYNCLINE_WRITE_GOLDEN_LOSS") != nullptr) std::ofstream(file, std::ios::binary) << now;
  std::ostringstream golden;
  golden << std::ifstream(file, std::ios::binary).rdbuf();
  for (const std::string& bytes : {now, golden.str()}) {
    restart_from(bytes);
    EXPECT_EQ(device_says(), "unavailable 0 hub_lost_data");
    put(*device, "order");
    must(device->drop_keyspace("shop"));
    EXPECT_THAT(must(device->set_aside()),
                ::testing::ElementsAre(::testing::Field(&SetAside::values, R"({"cake":1,"order":1})")));
  }
}

TEST_F(LostChanges, ARemovalSetsThemAside) {
  connect(with_role("", Access::none, 2));
  EXPECT_TRUE(device->keyspaces().empty());
  EXPECT_EQ(aside(), R"(no_access{"cake":1})");
}

TEST_F(LostChanges, ALostRoleMakesADropSetAllAside) {
  start_hub();
  connect(nothing());
  EXPECT_EQ(must(device->last_copies(0ms)).at(0).cause, LastCopy::Cause::refused);
  must(device->drop_keyspace("shop"));
  EXPECT_EQ(aside(), R"(no_access{"cake":1,"tea":1})");
}

TEST_F(LostChanges, ADemotionKeepsThemInPlace) {
  connect(with_role("viewer", Access::read, 2));
  EXPECT_EQ(must(shop().to_json()), R"({"cake":1,"tea":1})");
  EXPECT_EQ(aside(), "");
}

TEST_F(LostChanges, AreForgottenOnceAHubHasThemAgain) {
  restart_from(saved());
  EXPECT_TRUE(Wire(clock, *hub, backup).sync());
  connect(with_role("editor", Access::write, 1));
  EXPECT_EQ(device_says(), "synced 0");
  restart_from(saved());
  must(device->drop_keyspace("shop"));
  EXPECT_EQ(aside(), "");
}

TEST_F(DeviceAndHub, StartingOverKeepsACopyThatDiffersAtEqualVersions) {
  put(*hub, "tea", 1);
  connect();
  seed = 0;  // The next hub writes another value under the same dot.
  start_hub();
  put(*hub, "tea", 2);
  line.emplace(*device, *hub, may(Access::write));
  for (int step = 0; step < 20 && must(device->only_here("shop")) == "{}"; ++step) run(50ms);
  EXPECT_EQ(must(device->last_copies(0ms)).at(0).cause, LastCopy::Cause::damaged);
  EXPECT_EQ(code_of(device->start_over("shop")), "damaged");
  EXPECT_EQ(must(device->start_over("shop", {.force = true})), R"({"tea":1})");
  EXPECT_EQ(must(device->set_aside()).at(0).values, R"({"tea":1})");
}

// A device whose store is a journal, and which doubts its hub.
class StoredDoubts : public DeviceAndHub {
 protected:
  StoredDoubts() {
    device_options = [this] { return ReplicaOptions{.store = journal, .host_runs = true}; };
    start_device();
  }
  // Restarts the device offline, from its own journal and from the golden one.
  void expect_after_restarts(const std::string& name, LastCopy::Cause cause) {
    const std::string file = source_path("tests/store/golden_journal/") + name;
    must(shop().flush());
    const std::string now = journal->take_entry(true)->bytes;
    if (std::getenv("SYNCLINE_WRITE_GOLDEN_DOUBTS") != nullptr) std::ofstream(file, std::ios::binary) << now;
    std::ostringstream golden;
    golden << std::ifstream(file, std::ios::binary).rdbuf();
    for (const std::string& bytes : {now, golden.str()}) {
      line.reset();
      device.reset();
      journal = must(Journal::open(bytes));
      start_device();
      EXPECT_THAT(must(device->last_copies(0ms)),
                  ::testing::ElementsAre(::testing::Field(&LastCopy::cause, cause)));
      must(device->drop_keyspace("shop"));
      EXPECT_THAT(must(device->set_aside()),
                  ::testing::ElementsAre(::testing::Field(&SetAside::values, R"({"tea":1})")));
    }
  }

  std::shared_ptr<Journal> journal = must(Journal::open({}));
};

TEST_F(StoredDoubts, ADeviceRemembersThatItsHubDiffered) {
  // This hub has an older value under the same dot, and takes no repair from a device.
  Replica twin = open_replica(clock, 10, {.hold = {""}});
  twin.declare_hub();
  put(twin, "tea", 0);
  run(1s);
  put(*hub, "tea", 1);
  connect();
  line.reset();
  std::swap(*hub, twin);
  connect();
  run(30s);
  expect_after_restarts("hub-differs-1.journal", LastCopy::Cause::damaged);
}

TEST_F(StoredDoubts, ADeviceForgetsItsAddressesOnlyIfItIsAttachedToStrangers) {
  must(HealthAdmin(*device).keep_addresses({{"successor:7946", "0123456789abcdef", true}}));
  must(HealthAdmin(*device).note_attach({"first:7946", "second:7946"}));
  must(shop().flush());
  const std::string file = source_path("tests/store/golden_journal/attach-1.journal");
  const std::string now = journal->take_entry(true)->bytes;
  if (std::getenv("SYNCLINE_WRITE_GOLDEN_ATTACH") != nullptr) std::ofstream(file, std::ios::binary) << now;
  std::ostringstream golden;
  golden << std::ifstream(file, std::ios::binary).rdbuf();
  for (const std::string& bytes : {now, golden.str()}) {
    for (const std::string named : {"second:7946", "successor:7946", "stranger:7946"}) {
      device.reset();
      journal = must(Journal::open(bytes));
      start_device();
      must(HealthAdmin(*device).note_attach({named}));
      EXPECT_EQ(HealthAdmin(*device).addresses().empty(), named == "stranger:7946") << named;
    }
  }
}

TEST_F(StoredDoubts, ADeviceRemembersThatItsHubsWereEphemeral) {
  must(HealthAdmin(*hub).declare_ephemeral());
  put(*hub, "tea", 1);
  connect();
  expect_after_restarts("ephemeral-hubs-1.journal", LastCopy::Cause::unheld);
}

// The hub awaits its own first sync, so it lists nothing.
class LeftOutKeyspace : public StoredDoubts {
 protected:
  LeftOutKeyspace() {
    put(*hub, "tea", 1);
    connect();
    line.reset();
    std::swap(*hub, other);
    hub->declare_hub();
    PastedKeyspace(*hub, {}).engine().delivery_desk().set_joining(1);
    connect(may(Access::none));
  }

  Replica other = open_replica(clock, 500, {});
};

TEST_F(LeftOutKeyspace, IsALastCopyAfterARestart) {
  expect_after_restarts("unserved-1.journal", LastCopy::Cause::refused);
}

TEST_F(LeftOutKeyspace, IsALastCopyOfflineUntilAHubListsIt) {
  line.reset();
  run(1s);
  EXPECT_FALSE(device->summary().safe);
  std::swap(*hub, other);
  connect();
  line.reset();
  run(1s);
  EXPECT_TRUE(device->summary().safe);
}

TEST_F(StoredDoubts, ADeviceRemembersThatItsHubLeftOutTheKeyspaceOfARole) {
  AccessRules rules = nothing();
  rules.set_roles(std::make_shared<PeerRoles>(
      "ada", std::vector{Grant{"shop", "editor", Access::write, 1, false, true}}));
  put(*hub, "tea", 1);
  connect(rules);
  line.reset();
  // Only a node pauses roles, so grants.test.mjs of the npm package shows how this fact comes about.
  PastedKeyspace(*device, {}).engine().told().set("unserved:shop", "2");
  must(save_told(PastedKeyspace(*device, {}).engine()));
  expect_after_restarts("unserved-role-1.journal", LastCopy::Cause::refused);
}

TEST_F(DeviceAndHub, OnlyAStrictWaitFailsForChangesInADeniedKeyspace) {
  put(*device, "tea");
  connect();
  EXPECT_TRUE(device->wait_until_synced_with(0ms, {.strict = true}));
  must(device->keyspace("denied").update([](Update& tx) { tx.reg("order").set(1); }));
  run(6s);
  EXPECT_TRUE(device->wait_until_synced_with(0ms, {.strict = false}));
  EXPECT_EQ(code_of(device->wait_until_synced(0ms)), "denied");
}

TEST_F(DeviceAndHub, AHubIsNoLongerInSyncOnceADeviceHasMore) {
  put(*hub, "tea");
  connect();
  ASSERT_TRUE(line->at_hub().in_sync());
  Replica other = open_replica(clock, 500, {.hold = {""}});
  other.declare_hub();
  put(other, "cake");
  second_line.emplace(*device, other, may(Access::write));
  run(10s);
  EXPECT_FALSE(line->at_hub().in_sync());
  put(*device, "order");
  run(10s);
  EXPECT_EQ(hub_says(), "ada/shop: hub_lost_data");
  EXPECT_FALSE(line->at_hub().in_sync());
  EXPECT_FALSE(with_session(line->at_hub(), &Session::peer_copy, "shop")->equal);
  second_line.reset();
}

}  // namespace
}  // namespace syncline
