// Runs the C++ examples of docs/operate/. docs_test checks that the pages have exactly these lines.
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <string>
#include <string_view>

#include "net/node.h"
#include "net/profile.h"
#include "store/gathered_counter.h"
#include "store/replica.h"
#include "tests/net/fixture.h"
#include "tests/support/folder.h"

namespace syncline::operating {
namespace {

using namespace std::chrono_literals;

// Lets an example write its files into a temporary folder, and keeps what it prints.
class Operating : public ::testing::Test {
 protected:
  Operating() {
    std::filesystem::current_path(folder_ / ".");
    ::testing::internal::CaptureStdout();
  }
  ~Operating() override { std::filesystem::current_path(former_folder_); }

  void TearDown() override {
    const std::string printed = ::testing::internal::GetCapturedStdout();
    EXPECT_EQ(printed, promised_);
  }
  void expect_printed(std::string_view text) { promised_ = text; }

 private:
  const std::filesystem::path former_folder_ = std::filesystem::current_path();
  Folder folder_;
  std::string promised_;
};

TEST_F(Operating, AHubIsSyncedAndReadyAndMissesItsPeer) {
  expect_printed("{\"status\":\"open\"}\nSafe to delete.\nhub_away\n");
  test::Peer a(NodeOptions{.cluster = "default", .listen = "127.0.0.1:0"});
  ASSERT_TRUE(a.shop.update([](Update& tx) { tx.doc("order/7").put(R"({"status":"open"})"); }));
  const std::string hub = a.address();

  auto replica = syncline::Replica::open().value();
  auto shop = replica.keyspace("shop");
  const syncline::NodeOptions options{.cluster = "default", .listen = "127.0.0.1:0", .join = {hub}};
  auto node = syncline::Node::start(replica, options).value();
  if (const auto synced = node.wait_until_synced(1min); !synced) {
    std::cerr << to_string(synced.error()) << '\n';
  } else {
    const auto order = shop.doc("order/7").json().value();
    std::cout << order.value_or("no order") << '\n';  // Prints: {"status":"open"}
  }
  const auto exchanged = node.wait_until_synced_with(1min, {.strict = false});
  if (!exchanged) std::cerr << to_string(exchanged.error()) << '\n';
  const auto only_here = replica.last_copies(1min).value();
  for (const syncline::LastCopy& each : only_here) std::cerr << each.reason << '\n';
  if (only_here.empty()) std::cout << "Safe to delete.\n";  // Prints: Safe to delete.
  if (const auto ready = replica.check_ready(); !ready) {
    std::cerr << "unavailable: " << ready.error().detail << '\n';
  }
  EXPECT_TRUE(exchanged);
  EXPECT_TRUE(replica.check_ready());

  a.node.reset();
  ASSERT_TRUE(test::eventually([&] { return !is_healthy(replica.findings()); }));
  for (const syncline::Finding& finding : replica.findings()) {
    std::cout << to_string(finding.code) << '\n';  // Prints: hub_away
    std::cerr << finding.what << ". " << finding.remedy << '\n';
  }
}

TEST_F(Operating, ADeviceLoadsATenantAndTheLastInstanceSavesIt) {
  auto replica = syncline::Replica::open({.hold = {"tenant/"}}).value();
  ASSERT_TRUE(replica.keyspace("tenant/42").update([](Update& tx) { tx.counter("visits").add(3); }));
  auto last = Node::start(replica, {.cluster = "edge", .listen = "127.0.0.1:0", .ephemeral = true}).value();
  {
    const std::string hubs = last.address();
    syncline::ProfileOptions options = syncline::instance_options({.cluster = "edge"});
    options.node.attach = {hubs};
    options.node.push_interval = 250ms;
    options.node.idle_interval = 5s;
    auto [device, node] = syncline::start_instance_with(options).value();
    auto tenant = device.keyspace("tenant/42");
    if (const auto loaded = tenant.wait_loaded(1min); !loaded) {
      std::cerr << to_string(loaded.error()) << '\n';
    }
    EXPECT_EQ(tenant.counter("visits").total(), 3);
  }

  Node& node = last;
  if (const auto stopped = node.stop_within(10s); !stopped) {
    std::cerr << to_string(stopped.error()) << '\n';
    if (!replica.backup("last-instance.db")) std::cerr << "The backup has failed, too.\n";
  }
  EXPECT_TRUE(std::filesystem::exists("last-instance.db"));
}

TEST_F(Operating, AnInstanceWaitsUntilItIsReady) {
  std::ofstream("cluster.secret") << std::string(64, 'a') << '\n';
  const std::string listen = "127.0.0.1:0";
  const ServiceProfile profile{.cluster = "edge", .listen = listen, .secret = "cluster.secret"};
  syncline::ProfileOptions options = syncline::instance_options(profile);
  options.node.reuse_ids = false;
  auto instance = syncline::start_instance_with(options);
  ASSERT_TRUE(instance.value().node.bootstrap().value());

  const std::string peers = instance->node.address();
  auto edge = syncline::start_instance({.cluster = "edge",
                                        .peers = {peers},
                                        .listen = listen,
                                        .secret = "cluster.secret",
                                        .has_lasting_hub = true});
  const auto ready = edge ? edge->node.wait_until_ready(5min) : tl::unexpected(edge.error());
  if (!ready) std::cerr << to_string(ready.error()) << '\n';
  EXPECT_TRUE(ready);
}

TEST_F(Operating, AProgramLogsWarnings) {
  syncline::ReplicaOptions options;
  options.log = [](syncline::LogLevel level, std::string_view text, const auto& fields) {
    if (level < syncline::LogLevel::warning) return;
    std::string line(text);
    for (const auto& [name, value] : fields) line.append(" ").append(name).append("=").append(value);
    std::cerr << line + '\n';  // Several threads may log at once.
  };
  auto replica = syncline::Replica::open(options).value();
  ::testing::internal::CaptureStderr();
  options.log(LogLevel::info, "listening", {});
  options.log(LogLevel::warning, "a hub is away", {{"peer", "hub-2"}});
  EXPECT_EQ(::testing::internal::GetCapturedStderr(), "a hub is away peer=hub-2\n");
}

TEST_F(Operating, ARestoredStoreHasWhatItsBackupHad) {
  auto replica = Replica::open({.path = "shop.db"}).value();
  const auto sell = [](Update& tx) { tx.counter("sold").add(1); };
  ASSERT_TRUE(replica.keyspace("shop").update(sell));
  const std::string menu = replica.keyspace("shop").attach("Green tea", "text/plain").value();
  const auto damage = replica.checked_backup("shop-monday.db");
  if (!damage) {
    std::cerr << "no complete backup: " << to_string(damage.error()) << '\n';
  } else if (!damage->empty()) {
    std::cerr << "the backup has damaged data, so keep the older ones\n";
  }
  ASSERT_TRUE(replica.keyspace("shop").update(sell));
  namespace fs = std::filesystem;
  EXPECT_TRUE(fs::exists("shop-monday.db-files/files.db"));

  replica = Replica::open().value();  // Closes the store.
  fs::remove_all("shop.db-files");    // The disk has lost them.
  fs::remove("shop.db");
  fs::remove("shop.db-wal");
  fs::copy("shop-monday.db", "shop.db");
  if (fs::exists("shop-monday.db-files"))
    fs::copy("shop-monday.db-files", "shop.db-files",
             fs::copy_options::recursive | fs::copy_options::skip_existing);
  auto restored = syncline::Replica::open({.path = "shop.db"});
  EXPECT_EQ(restored.value().keyspace("shop").counter("sold").total(), 1);
  EXPECT_EQ(restored.value().keyspace("shop").file(menu).read().value(), "Green tea");
}

TEST_F(Operating, AStoreKeepsItsWritesAndIsRescued) {
  expect_printed("Both are on disk.\nWelcome!\n");
  auto replica = syncline::Replica::open({.path = "shop.db"}).value();
  auto shop = replica.keyspace("shop");
  const auto saved = shop.update([](syncline::Update& tx) {
    tx.doc("order/7").put(R"({"note":"Ring twice"})");
    tx.counter("stock/tea").add(-1);
  });
  if (saved) std::cout << "Both are on disk.\n";  // Prints: Both are on disk.
  const auto written = shop.update([](syncline::Update& tx) { tx.counter("stock/tea").add(-1); });
  if (!written && written.error().code == syncline::Errc::disk_full) {
    std::cerr << "Not saved. Make room, and try again.\n";
  } else if (!written && written.error().code == syncline::Errc::storage) {
    std::cerr << "Check the disk, and open the replica again.\n";
  }
  const syncline::FileHealth health = replica.scrub().value();
  for (const syncline::QuarantinedLeaf& lost : health.quarantined) {
    std::cerr << "damaged: " << lost.key << " in " << lost.keyspace << '\n';
  }
  bool is_first = false;
  const auto counted = shop.update([&](syncline::Update& tx) {
    is_first = tx.counter("visits").total() == 0;
    tx.counter("visits").add(1);
  });
  if (counted && is_first) std::cout << "Welcome!\n";  // Prints: Welcome!
  EXPECT_TRUE(health.quarantined.empty());

  std::filesystem::remove("shop.db");
  ASSERT_TRUE(test::eventually([&] { return !replica.check_writable(); }));
  if (const auto writable = replica.check_writable(); !writable && replica.health().is_removed) {
    std::cerr << to_string(writable.error()) << '\n';
    if (replica.backup("rescued.db")) std::cerr << "Close the replica, and restore rescued.db.\n";
  }
  auto rescued = Replica::open({.path = "rescued.db"}).value();
  EXPECT_EQ(rescued.keyspace("shop").counter("stock/tea").total(), -2);
}

TEST_F(Operating, StoresOpenWithOtherOptions) {
  expect_printed("2000\n");
  auto readings = syncline::Replica::open({
      .path = "readings.db",
      .durability = syncline::Durability::relaxed,
  });
  auto till = syncline::Replica::open({.path = "till.db", .memory_bytes = 32 << 20});
  EXPECT_TRUE(readings && till);

  auto meter = syncline::Replica::open({.path = "meter.db", .commit_window = 100ms}).value();
  auto pulses = meter.keyspace("pulses");
  for (int i = 0; i < 1000; ++i) {
    pulses.update([](syncline::Update& tx) { tx.counter("today").add(1); }).value();
  }
  if (const auto flushed = pulses.flush(); !flushed) std::cerr << to_string(flushed.error()) << '\n';
  EXPECT_TRUE(pulses.durable(pulses.version()));
  EXPECT_EQ(pulses.counter("today").total(), 1000);

  syncline::GatheredCounter today(pulses, "today");
  for (int i = 0; i < 1000; ++i) {
    if (const auto added = today.add(1); !added) std::cerr << to_string(added.error()) << '\n';
  }
  std::cout << today.total().value() << '\n';  // Prints: 2000
  EXPECT_EQ(pulses.counter("today").total(), 2000);
}

}  // namespace
}  // namespace syncline::operating
