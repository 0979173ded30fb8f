// Tables with their own thread, and many callers.
#include <atomic>
#include <future>
#include <thread>

#include "tests/query/fixture.h"
#include "tests/support/eventually.h"
#include "tests/support/scale.h"

namespace syncline::query_tests {
namespace {

class QueryThreads : public ::testing::Test {
 protected:
  Folder folder;
  std::optional<Replica> replica = Replica::open({.path = folder / "shop.db"}).value();
  std::optional<Tables> tables = open_tables(*replica, orders_in("shop/*"));
};

// Each change keeps the sum at zero. The writers share commits, so others' keys often aren't on disk yet.
TEST_F(QueryThreads, EachWriterSeesItsOwnChangeAndAllChangesWhole) {
  const int rounds = static_cast<int>(depth(15, 100, 2'000));
  std::atomic<std::int64_t> highest = 0;
  const auto check = [&](const RowChanges& changes) {
    EXPECT_FALSE(changes.error);
    EXPECT_EQ(changes.result->rows[0][0], Value(0.0));
    highest = *changes.result->rows[0][1].integer();
  };
  const Subscription sum =
      must(tables->watch("SELECT total(due), ifnull(sum(max(due, 0)), 0) FROM orders", {}, check));
  const auto work = [&](int number) {
    const std::string name = "shop/" + std::to_string(number % 2), key = "order/" + std::to_string(number);
    for (int round = 1; round <= rounds; ++round) {
      must(replica->keyspace(name).update([&](Update& tx) {
        tx.map(key).set("due", round);
        tx.map(key + "/back").set("due", -round);
      }));
      Query query{.sql = "SELECT due, (SELECT sum(due) FROM orders) FROM orders WHERE key = ?",
                  .parameters = {key}};
      if (round % 2 == 0) query.keyspace = name;
      ASSERT_EQ(spelled(tables->query(query)), std::to_string(round) + " 0");
      if (round % 5 == 0) must(tables->watch(query, [](const RowChanges&) {})).reset();
      if (number == 0 && round == rounds / 2) must(replica->purge());
    }
  };
  std::vector<std::thread> threads(6);
  for (std::size_t i = 0; i < threads.size(); ++i) threads[i] = std::thread(work, static_cast<int>(i));
  for (std::thread& thread : threads) thread.join();
  EXPECT_TRUE(test::eventually([&] { return highest == 6 * rounds; }));
}

// The live query never ends by itself once there is a row.
TEST_F(QueryThreads, ASlowQueryStopsNeitherWritesNorOtherDatabasesNorTheEnd) {
  Subscription slow = must(tables->watch(
      "WITH RECURSIVE n(i) AS (SELECT due FROM orders UNION ALL SELECT i FROM n) SELECT count(*) FROM n", {},
      [](const RowChanges& changes) { EXPECT_TRUE(changes.is_first); }));
  put_orders(replica->keyspace("shop/a"), 0, 1);
  ASSERT_TRUE(test::eventually([&] { return tables->metrics().live_runs == 1; }));
  put_orders(replica->keyspace("shop/a"), 1, 2);
  EXPECT_EQ(spelled(tables->query({.sql = "SELECT count(*) FROM orders", .keyspace = "shop/a"})), "2");
  EXPECT_TRUE(tables->explain({.name = "mine"}));
  slow.reset();
  tables.reset();
}

TEST_F(QueryThreads, ALiveQueryHearsOfTheEndOfTheReplica) {
  std::promise<Errc> ended;
  const Subscription live = must(tables->watch("SELECT 1", {}, [&](const RowChanges& changes) {
    if (changes.error) ended.set_value(changes.error->code);
  }));
  replica.reset();
  EXPECT_EQ(ended.get_future().get(), Errc::closed);
}

TEST_F(QueryThreads, AFunctionMayDestroyTheTables) {
  std::promise<void> may_go, has_gone;
  const Subscription live = must(tables->watch("SELECT key FROM orders", {}, [&](const RowChanges& changes) {
    if (changes.is_first) return;
    may_go.get_future().wait();
    tables.reset();
    has_gone.set_value();
  }));
  put_orders(replica->keyspace("shop/a"), 0, 1);
  may_go.set_value();
  has_gone.get_future().wait();
  EXPECT_EQ(spelled(open_tables(*replica, orders_in("shop/*")).query("SELECT count(*) FROM orders")), "1");
}

}  // namespace
}  // namespace syncline::query_tests
