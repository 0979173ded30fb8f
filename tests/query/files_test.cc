// Tables in a file go on after a restart, and are built again whenever that isn't safe.
#include <utf8proc.h>

#include "tests/query/fixture.h"
#include "tests/store/child.h"
#include "tests/store/copies.h"
#include "tests/support/source_path.h"

namespace syncline::query_tests {
namespace {

class TablesFile : public ::testing::Test {
 protected:
  // Opens the tables, and returns the number and the sum of the orders.
  std::string sum_up(Replica& replica, const std::string& declaration = orders_in("shop")) {
    Tables tables = open_tables(replica, declaration);
    std::string text = spelled(tables.query("SELECT count(*), sum(due) FROM orders"));
    metrics = tables.metrics();
    return text;
  }
  Replica open(std::uint64_t seed = 1) { return open_replica(clock, seed, hosted(path)); }

  TestClock clock;
  Folder folder;
  std::string path = folder / "shop.db";
  std::string tables_path = path + "-tables-sales";
  TablesMetrics metrics;
};

TEST_F(TablesFile, OpeningReadsOnlyWhatChanged) {
  {
    Replica replica = open();
    put_orders(replica.keyspace("shop"), 0, 10);
    EXPECT_EQ(sum_up(replica), "10 45");
    put_orders(replica.keyspace("shop"), 10, 12);
  }
  Replica replica = open(2);
  EXPECT_EQ(sum_up(replica), "12 66");
  EXPECT_EQ(metrics.databases_built + metrics.keyspaces_read, 0U);
  EXPECT_EQ(metrics.keys_read, 2U);
}

TEST_F(TablesFile, ClosingCatchesUpSoThatTheLogNeedNotReachBack) {
  ReplicaOptions options = hosted(path);
  options.engine.log_bytes_max = options.engine.log_unsent_bytes_max = 1;
  Replica replica = open_replica(clock, 1, options);
  Keyspace shop = replica.keyspace("shop");
  {
    Tables tables = open_tables(replica, orders_in("shop"));
    must(tables.wait_built(10min));
    put(shop, "not an order", "{}");
  }
  EXPECT_EQ(sum_up(replica), "0 null");
  EXPECT_EQ(metrics.keyspaces_read, 0U);
  put_orders(shop, 0, 3);
  EXPECT_EQ(sum_up(replica), "3 3");
  EXPECT_EQ(metrics.keyspaces_read, 1U);
}

TEST_F(TablesFile, AnotherDeclarationIsBuiltAgainUnlessOnlyItsQueriesDiffer) {
  Replica replica = open();
  put(replica.keyspace("shop"), "order/1", R"({"due": 1, "other": 2})");
  const std::string start =
      R"({"keyspaces": "shop", "tables": {"orders": {"columns": [{"name": "due", "path": )";
  EXPECT_EQ(sum_up(replica, start + R"("/due"}]}}})"), "1 1");
  EXPECT_EQ(sum_up(replica, start + R"("/other"}]}}})"), "1 2");
  EXPECT_EQ(sum_up(replica, start + R"("/other"}]}}, "queries": {"q": "SELECT 1"}})"), "1 2");
  EXPECT_EQ(metrics.databases_built, 0U);
}

TEST_F(TablesFile, ARepairOrADropWhileTheyAreClosedIsNoticed) {
  Replica replica = open();
  const auto keys = [&] {
    auto tables = Tables::open(replica, "keys", Declaration::of_keys("shop"), patient());
    return spelled(tables->query("SELECT key FROM keys ORDER BY key"));
  };
  must(replica.keyspace("shop").update([](Update& tx) { tx.reg("mine").set(1); }));
  EXPECT_EQ(keys(), "mine");
  meet_copy_that_wrote(clock, replica, 1, "theirs");
  EXPECT_EQ(keys(), "mine; theirs");
  must(replica.drop_keyspace("shop"));
  EXPECT_EQ(keys(), "");
}

TEST_F(TablesFile, TheTablesOfAnotherStoreOrOfALaterStateAreBuiltAgain) {
  const auto write_and_sum = [&](int count) {
    Replica replica = open();
    put_orders(replica.keyspace("shop"), 0, count);
    return sum_up(replica);
  };
  EXPECT_EQ(write_and_sum(2), "2 1");
  const Files early = files_at(path);
  EXPECT_EQ(write_and_sum(5), "5 10");
  const Files later_tables = files_at(tables_path);
  for (const Files& store : {early, Files()}) {
    restore(path, store);
    restore(tables_path, later_tables);
    Replica replica = open(7);
    EXPECT_EQ(sum_up(replica), store.empty() ? "0 null" : "2 1");
    EXPECT_EQ(metrics.databases_built, 1U);
  }
}

TEST_F(TablesFile, DamageInAnyPageIsRepairedByABuild) {
  Replica replica = open();
  put_orders(replica.keyspace("shop"), 0, 100);
  const char* const all =
      "SELECT sum(due), (SELECT count(*) FROM orders_search('lamp')), max(title) FROM orders";
  EXPECT_EQ(sum_up(replica), "100 4950");
  const std::string sound = bytes_of(tables_path);
  std::vector<std::string> damaged = {"", "no database", sound.substr(0, 5'000), sound.substr(0, 8'192)};
  for (std::size_t at = 4'070; at < sound.size(); at += 4'096) damaged.emplace_back(sound)[at] ^= 1;
  damaged.emplace_back(sound)[16] ^= 0x30;                // The size of pages.
  std::string& misspelled = damaged.emplace_back(sound);  // SQLite itself would find nothing wrong with it.
  for (std::size_t at = 0; (at = misspelled.find("lamp", at)) != std::string::npos;) misspelled[at] = 'c';
  std::uint64_t builds = 0;
  for (const std::string& bytes : damaged) {
    restore(tables_path, {{tables_path, bytes}});
    Tables tables = open_tables(replica, orders_in("shop"));
    EXPECT_EQ(spelled(tables.query(all)), "4950 100 lamp");
    builds += tables.metrics().databases_built;
  }
  EXPECT_GT(builds, 6U);
}

// The store uses the numbers of the lost change again, so its version doesn't show that the row is gone.
using QueryTrap4 = TablesFile;

TEST_F(QueryTrap4, ARowThatAKillUndidLeavesTheTables) {
  Child child([&](int) {
    ReplicaOptions options = hosted(path);
    options.commit_window = 1h;
    Replica replica = open_replica(clock, 1, options);
    put_orders(replica.keyspace("shop"), 1, 2);
    must(replica.keyspace("shop").flush());
    put_orders(replica.keyspace("shop"), 20, 21);
    Tables tables = open_tables(replica, orders_in("shop"));
    return spelled(tables.query("SELECT sum(due) FROM orders")) == "21" ? ::raise(SIGKILL) : 1;
  });
  ASSERT_EQ(child.wait(), -1);
  Replica replica = open(2);
  put_orders(replica.keyspace("shop"), 300, 301);
  EXPECT_EQ(sum_up(replica), "2 301");
  EXPECT_EQ(metrics.keyspaces_read, 0U);
}

TEST_F(TablesFile, APurgeLeavesNoErasedValueInOpenOrClosedTables) {
  Replica replica = open();
  Keyspace shop = replica.keyspace("shop");
  put(shop, "order/1", R"({"title": "zebracrossing"})");
  put_orders(shop, 2, 3);
  must(Tables::open(replica, "closed", orders_in("shop")).value().wait_built(10min));
  Tables tables = open_tables(replica, orders_in("shop"));
  const Follower count(tables, {.sql = "SELECT count(*) FROM orders"});
  const auto copies = [&] {
    const Files files = files_at(path + "-tables-");
    return std::count_if(files.begin(), files.end(), [](const auto& file) {
      return file.second.find("zebracrossing") != std::string::npos;
    });
  };
  must(shop.update([](Update& tx) { tx.erase("order/1"); }));
  EXPECT_EQ(copies(), 2);
  must(replica.purge());
  EXPECT_EQ(copies(), 0);
  run_due(replica);
  EXPECT_EQ(count.text(), "1");
}

TEST_F(TablesFile, OnlyOneObjectHasTheFileWhichHasThePermissionsOfTheStore) {
  namespace fs = std::filesystem;
  Replica replica = open();
  fs::permissions(path, fs::perms::owner_read | fs::perms::owner_write);
  const Tables tables = open_tables(replica, orders_in("shop"));
  EXPECT_EQ(fs::status(tables_path).permissions(), fs::status(path).permissions());
  EXPECT_EQ(code_of(Tables::open(replica, "sales", orders_in("other"))), "invalid_argument");
  EXPECT_TRUE(Tables::open(replica, "sales", orders_in("shop"), {.in_memory = true}));
}

TEST_F(TablesFile, OfFormat1AreBuiltAgain) {
  const std::string golden = source_path("tests/query/golden/format-1.db");
  restore(path, {{path, bytes_of(golden)}, {tables_path, bytes_of(golden + "-tables-sales")}});
  Replica replica = open(2);
  EXPECT_EQ(sum_up(replica), "3 3");
  EXPECT_EQ(metrics.databases_built, 1U);
}

// With SYNCLINE_WRITE_GOLDEN set, this test writes the files.
TEST_F(TablesFile, OfFormat2GoOnWithoutABuild) {
  const std::string golden = source_path("tests/query/golden/format-2.db");
  if (std::getenv("SYNCLINE_WRITE_GOLDEN") != nullptr) {
    {
      Replica replica = open();
      put_orders(replica.keyspace("shop"), 0, 3);
      sum_up(replica);
    }
    for (const char* const end : {"", "-tables-sales"})
      std::ofstream(golden + end, std::ios::binary) << bytes_of(path + end);
  }
  restore(path, {{path, bytes_of(golden)}, {tables_path, bytes_of(golden + "-tables-sales")}});
  Replica replica = open(2);
  EXPECT_EQ(sum_up(replica), "3 3");
  // The words of a search depend on the version of Unicode.
  EXPECT_EQ(metrics.databases_built + metrics.keyspaces_read + metrics.keys_read == 0,
            std::string_view(utf8proc_unicode_version()) == "15.0.0");
}

}  // namespace
}  // namespace syncline::query_tests
