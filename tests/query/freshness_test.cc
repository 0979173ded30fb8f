// A query sees all that a read of the replica sees, however the data changed.
#include "query/pace.h"
#include "store/core/watch/stale_keys.h"
#include "store/expiry.h"
#include "tests/query/fixture.h"
#include "tests/store/copies.h"

namespace syncline::query_tests {
namespace {

const char* const dues = "SELECT key, due FROM orders ORDER BY key";
const char* const totals = "SELECT count(*), sum(due) FROM orders";

using Freshness = InMemory;

TEST_F(Freshness, AQuerySeesInsertsUpdatesAndRemovals) {
  put(shop, "order/1", R"({"due": 1, "title": "Crème lamp"})");
  Tables tables = open_tables(replica, orders_in("shop"));
  const char* const search = "SELECT key FROM orders_search WHERE orders_search MATCH ? ORDER BY key";
  EXPECT_EQ(spelled(tables.query(search, {"creme"})), "order/1");
  put(shop, "order/1", R"({"due": 2, "title": "desk"})");
  put(shop, "order/2", R"({"due": 3, "title": "lamp"})");
  EXPECT_EQ(spelled(tables.query(dues)), "order/1 2; order/2 3");
  EXPECT_EQ(spelled(tables.query(search, {"lamp"})), "order/2");
  must(shop.update([](Update& tx) { tx.erase("order/2"); }));
  EXPECT_EQ(spelled(tables.query(dues)), "order/1 2");
  EXPECT_EQ(spelled(tables.query(search, {"lamp"})), "");
}

TEST(ExpiredRows, GoAtTheirDeadlineAndReturnWithTheClockOrWithoutTheRules) {
  const Folder folder;
  std::chrono::seconds wall = 100s;
  ReplicaOptions options = hosted(folder / "shop.db");
  options.clock = [&] { return Time{0ms, 1'800'000'000s + wall}; };
  Replica replica = Replica::open(options).value();
  Keyspace shop = replica.keyspace("shop");
  put(shop, "order/1", R"({"due": 1800000100})");
  put(shop, "order/2", R"({"due": 1800000200})");
  const char* const keys = "SELECT key FROM orders ORDER BY key";
  std::optional<Tables> tables = open_tables(replica, orders_in("shop"));
  EXPECT_EQ(spelled(tables->query(keys)), "order/1; order/2");

  const char* const rules = R"({"shop": {"expire": {"order/*": {"at": "/due"}}}})";
  std::optional<Expiry> expiry = Expiry::start(replica, rules).value();
  EXPECT_EQ(spelled(tables->query(keys)), "order/2");
  tables.reset();
  tables = open_tables(replica, orders_in("shop"));
  EXPECT_EQ(spelled(tables->query(keys)), "order/2");
  wall = 200s;
  EXPECT_EQ(spelled(tables->query(keys)), "");
  wall = 99s;
  EXPECT_EQ(spelled(tables->query(keys)), "order/1; order/2");
  wall = 200s;
  EXPECT_EQ(spelled(tables->query(keys)), "");
  expiry.reset();
  EXPECT_EQ(spelled(tables->query(keys)), "order/1; order/2");
}

TEST_F(Freshness, KeyspacesComeAndGo) {
  Tables tables = open_tables(replica, orders_in("shop/*"));
  const char* const all = "SELECT keyspace, key FROM orders_search('lamp') ORDER BY 1";
  EXPECT_EQ(spelled(tables.query(all)), "");
  for (const char* const name : {"shop/a", "shop/b", "shop"})
    put(replica.keyspace(name), "order/1", R"({"title": "lamp"})");
  EXPECT_EQ(spelled(tables.query(all)), "shop/a order/1; shop/b order/1");
  must(replica.drop_keyspace("shop/a"));
  EXPECT_EQ(spelled(tables.query(all)), "shop/b order/1");
  must(replica.drop_keyspace("shop/b"));
  put(replica.keyspace("shop/b"), "order/2", R"({"title": "lamp"})");
  EXPECT_EQ(spelled(tables.query(all)), "shop/b order/2");
  EXPECT_EQ(tables.metrics().databases_built, 1U);
}

TEST_F(Freshness, TheDropOfMostRowsBuildsTheOthersAnew) {
  put_orders(replica.keyspace("shop/large"), 0, 5'000);
  put_orders(replica.keyspace("shop/small"), 7, 8);
  Tables tables = open_tables(replica, orders_in("shop/*"));
  must(tables.wait_built(10min));
  must(replica.drop_keyspace("shop/large"));
  EXPECT_EQ(spelled(tables.query(totals)), "1 7");
  EXPECT_EQ(tables.metrics().databases_built, 2U);
}

TEST_F(Freshness, TablesCreateNoKeyspace) {
  Tables tables = open_tables(replica, orders_in("later"));
  EXPECT_EQ(spelled(tables.query(dues)), "");
  EXPECT_THAT(replica.keyspaces(), ElementsAre("shop"));
}

// With a commit window, a watcher hasn't heard of the write yet.
TEST(QueryTrap1, AQuerySeesAWriteThatWaitsForItsCommit) {
  const TestClock clock;
  const Folder folder;
  ReplicaOptions options = hosted(folder / "shop.db");
  options.commit_window = 1h;
  Replica replica = open_replica(clock, 1, options);
  Keyspace shop = replica.keyspace("shop");
  Tables tables = open_tables(replica, orders_in("shop"));
  EXPECT_EQ(spelled(tables.query(dues)), "");
  put(shop, "order/1", R"({"due": 1})");
  EXPECT_FALSE(shop.durable(shop.version()));
  EXPECT_EQ(spelled(tables.query(dues)), "order/1 1");
}

using QueryTrap2 = InMemory;

TEST_F(QueryTrap2, WritesOnlyMarkTheirKeys) {
  Tables tables = open_tables(replica, orders_in("shop"));
  must(tables.wait_built(10min));
  for (int due = 1; due <= 50; ++due)
    put(shop, "order/1", R"({"title": "x", "due": )" + std::to_string(due) + "}");
  put(shop, "other", "{}");
  EXPECT_EQ(tables.metrics().keys_read, 0U);
  EXPECT_EQ(spelled(tables.query(dues)), "order/1 50");
  EXPECT_EQ(tables.metrics().keys_read, 1U);
}

TEST_F(QueryTrap2, TooManyStaleKeysAreForgottenAndTheKeyspaceIsReadAgain) {
  Tables tables = open_tables(replica, orders_in("shop"));
  must(tables.wait_built(10min));
  const std::string start = "order/" + std::string(8'192, 'k');
  const std::size_t count = StaleKeys::key_bytes_max / 8'192;
  must(shop.update([&](Update& tx) {
    for (std::size_t i = 0; i < count; ++i) tx.map(start + std::to_string(i)).set("due", 1);
  }));
  EXPECT_EQ(spelled(tables.query(totals)), "1024 1024");
  EXPECT_EQ(tables.metrics().keys_read, 0U);
  EXPECT_EQ(tables.metrics().keyspaces_read, 2U);
}

using QueryTrap3 = InMemory;

TEST_F(QueryTrap3, APassThatTheLogDoesNotNameAndADropReachTheTables) {
  Tables tables = open_tables(replica, orders_in("shop"));
  ReplicaOptions forgetful;
  forgetful.engine.log_bytes_max = forgetful.engine.log_unsent_bytes_max = 1;
  Replica peer = open_replica(clock, 2, forgetful);
  put_orders(peer.keyspace("shop"), 0, 20);
  ASSERT_TRUE(Wire(clock, replica, peer).sync());
  EXPECT_EQ(spelled(tables.query(totals)), "20 190");
  const Version before = shop.version();
  must(peer.keyspace("shop").update([](Update& tx) { tx.erase("order/100019"); }));
  put_orders(peer.keyspace("shop"), 30, 31);
  ASSERT_TRUE(Wire(clock, replica, peer).sync());
  EXPECT_EQ(code_of(shop.changes_since(before)), "version_too_old");
  EXPECT_EQ(spelled(tables.query(totals)), "20 201");
  must(replica.drop_keyspace("shop"));
  EXPECT_EQ(spelled(tables.query(totals)), "0 null");
}

TEST_F(Freshness, ARepairReachesTheTables) {
  must(shop.update([](Update& tx) { tx.reg("mine").set(1); }));
  auto tables = Tables::open(replica, "keys", Declaration::of_keys("shop"), patient());
  EXPECT_EQ(spelled(tables->query("SELECT key FROM keys")), "mine");
  meet_copy_that_wrote(clock, replica, 1, "theirs");
  EXPECT_GT(shop.repairs(), 0U);
  EXPECT_EQ(spelled(tables->query("SELECT key FROM keys ORDER BY key")), "mine; theirs");
}

TEST(FreshnessOnDisk, AnUndoneCommitLeavesTheTables) {
  for (const auto window : {0ms, 1'000ms}) {
    const TestClock clock;
    const auto store = std::make_shared<MapStore>();
    ReplicaOptions options = hosted();
    options.store = store;
    options.commit_window = window;
    Replica replica = open_replica(clock, 1, options);
    Keyspace shop = replica.keyspace("shop");
    put(shop, "order/1", R"({"due": 1})");
    must(shop.flush());
    Tables tables = open_tables(replica, orders_in("shop"));
    must(tables.wait_built(10min));
    store->fail_next(1);
    const auto written = shop.update([](Update& tx) {
      tx.erase("order/1");
      tx.doc("order/2").put(R"({"due": 2})");
    });
    EXPECT_EQ(spelled(tables.query(dues)), written ? "order/2 2" : "order/1 1");
    EXPECT_FALSE(written && shop.flush());
    EXPECT_EQ(spelled(tables.query(dues)), "order/1 1");
  }
}

TEST(FreshnessOnDisk, APassThatWasStagedOnDiskReachesTheTables) {
  for (const auto window : {0ms, 1'000ms}) {
    TestClock clock;
    const Folder folder;
    ReplicaOptions options = hosted(folder / "shop.db");
    options.engine.pass_memory_bytes = 1'024;
    options.commit_window = window;
    Replica replica = open_replica(clock, 1, options), peer = open_replica(clock, 2);
    replica.keyspace("shop");
    Tables tables = open_tables(replica, orders_in("shop"));
    must(tables.wait_built(10min));
    put_orders(peer.keyspace("shop"), 0, 300);
    Wire wire(clock, replica, peer);
    ASSERT_TRUE(wire.sync());
    EXPECT_EQ(spelled(tables.query(totals)), "300 44850");
    EXPECT_EQ(tables.metrics().keyspaces_read, 2U) << "the pass wasn't staged";
  }
}

TEST_F(Freshness, AnAgreedKeyspaceHasOnlyTheRowsOfItsUsers) {
  must(replica.found(registry));
  auto tables = Tables::open(replica, "keys", Declaration::of_keys(registry), patient());
  EXPECT_EQ(spelled(tables->query("SELECT key FROM keys")), "");
  must(replica.keyspace(registry).agree([](Update& tx) { tx.reg("name").set("ada"); }, 1min));
  EXPECT_EQ(spelled(tables->query("SELECT key, value FROM keys")), "name \"ada\"");
}

TEST_F(Freshness, ABuildGoesInSlicesAndTakesInWhatIsWrittenMeanwhile) {
  put_orders(shop, 0, 2'500, "");
  TablesOptions options;
  options.time_max = 0ms;
  Tables hasty = open_tables(replica, orders_in("shop"), options);
  EXPECT_EQ(spelled(hasty.query(totals)), "limit: the tables are still being built: try again");
  EXPECT_EQ(code_of(hasty.wait_built(0ms)), "timeout");

  Tables tables = open_tables(replica, orders_in("shop"));
  replica.run();
  must(shop.update([](Update& tx) {
    for (const char* const key : {"order/100000", "order/102499"}) tx.map(key).set("due", -1);
    for (const char* const key : {"order/100001", "order/102498"}) tx.erase(key);
  }));
  run_due(replica);
  const TablesMetrics built = tables.metrics();
  EXPECT_EQ(built.keys_read, 2U) << "the scan finds the later keys itself";
  EXPECT_EQ(spelled(tables.query("SELECT count(*), sum(due < 0) FROM orders")), "2498 2");
  EXPECT_EQ(tables.metrics().keys_read, built.keys_read);
}

TEST_F(Freshness, TablesCatchUpByThemselvesWhenWritesPause) {
  Tables tables = open_tables(replica, orders_in("shop"));
  run_due(replica);
  EXPECT_EQ(replica.deadline(), std::chrono::milliseconds::max());
  put_orders(shop, 0, 3);
  run_due(replica);
  EXPECT_EQ(tables.metrics().keys_read, 0U);
  clock.advance(replica.deadline() - replica.now().monotonic);
  run_due(replica);
  EXPECT_EQ(tables.metrics().keys_read, 3U);
  EXPECT_EQ(replica.deadline(), std::chrono::milliseconds::max());
}

TEST(Pace, WaitsForAPauseOrForItsPatienceButNeverJoinsABurst) {
  using querying::Pace;
  const auto first_due = [](std::uint64_t keys_in_between) {
    Pace pace;
    querying::Moment now = 0s;
    for (std::uint64_t writes = 1; now < 1min && pace.due(now, writes) > now; writes += keys_in_between)
      now += Pace::quiet;
    return now;
  };
  EXPECT_EQ(first_due(0), Pace::quiet);
  EXPECT_EQ(first_due(Pace::burst_keys), Pace::patience);
  EXPECT_EQ(first_due(Pace::burst_keys + 1), 1min);
}

TEST_F(Freshness, AQueryInsideAnUpdateOrAfterTheReplicaFails) {
  Tables tables = open_tables(replica, orders_in("shop"));
  must(shop.update([&](Update&) { EXPECT_EQ(code_of(tables.query(dues)), "invalid_argument"); }));
  EXPECT_EQ(spelled(tables.query(dues)), "");
  replica = open_replica(clock, 2);
  EXPECT_EQ(spelled(tables.query(dues)), "closed: the replica was closed");
  EXPECT_EQ(code_of(tables.query({.name = "mine", .keyspace = "shop"})), "closed");
}

}  // namespace
}  // namespace syncline::query_tests
