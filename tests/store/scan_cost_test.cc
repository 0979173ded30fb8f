// What a scan costs. Each read of a set or a map is one.
#include <sqlite3.h>

#include <ctime>

#include "store/disk/file/sqlite_store.h"
#include "tests/store/file_fixture.h"

namespace syncline {
namespace {

// Counts the queries that SQLite compiles, and the statements that it runs.
class ScanCost : public FileTest {
 protected:
  ScanCost() { sqlite3_auto_extension(reinterpret_cast<void (*)()>(handle_open)); }
  ~ScanCost() override { sqlite3_cancel_auto_extension(reinterpret_cast<void (*)()>(handle_open)); }

  static inline std::atomic<int> compiled = 0;
  static inline std::atomic<int> run = 0;

 private:
  static int handle_open(sqlite3* db, char**, const sqlite3_api_routines*) {
    const auto count = [](void*, int action, const char*, const char*, const char*, const char*) {
      if (action == SQLITE_SELECT) ++compiled;
      return SQLITE_OK;
    };
    const auto count_run = [](unsigned, void*, void*, void*) { return ++run, 0; };
    sqlite3_trace_v2(db, SQLITE_TRACE_STMT, count_run, nullptr);
    return sqlite3_set_authorizer(db, count, nullptr);
  }
};

TEST_F(ScanCost, NestedScansOfAFileCompileTheirQueriesOnce) {
  for (const int element : {1, 2, 3}) write(path, element);
  const auto store = must(SqliteStore::open({.path = path}));
  must(store->load());
  compiled = 0;
  int pairs = 0;
  for (int i = 0; i < 10; ++i) {
    const std::string from(1, static_cast<char>(10 - i));  // No earlier scan has cached this range.
    must(store->scan("shop", from, [&](std::string_view, std::string_view) {
      return store->scan("shop", from, [&](std::string_view, std::string_view) { return ++pairs > 0; })
          .has_value();
    }));
  }
  EXPECT_EQ(pairs, 10 * 3 * 3);
  EXPECT_EQ(compiled, 2);
}

TEST_F(ScanCost, ANewRecordTakesFewStatements) {
  Replica replica = open(path);
  Keyspace shop = replica.keyspace("shop");
  const auto put = [&](const std::string& key) {
    must(shop.update([&](Update& tx) {
      tx.write_json(R"({")" + key + R"(":{"a":1,"b":2,"c":3,"d":4,"e":5,"f":6,"g":7,"h":8}})",
                    JsonWrite::replace);
    }));
  };
  put("first"), put("last");
  for (const char* const key : {"between", "zebra"}) {
    run = 0;
    put(key);
    // Four are for the bundle. The others are the search, two transactions, the head, the log and the
    // version.
    EXPECT_LE(run, 4 + 10) << key;
    EXPECT_EQ(must(shop.to_json(key)).size(), std::string(key).size() + 54);
  }
}

TEST_F(ScanCost, AnAbsentElementIsCachedUntilItIsInserted) {
  Replica replica = open(path);
  Keyspace shop = replica.keyspace("shop");
  const auto insert_from = [&](int first) {
    must(shop.update([&](Update& tx) {
      for (int token = first; token < 4'000; token += 2) tx.set("revoked").insert(token);
    }));
  };
  const auto count_odd = [&] {
    int found = 0;
    for (int token = 1; token < 4'000; token += 200)
      found += must(shop.set("revoked").contains(token)) ? 1 : 0;
    return found;
  };
  insert_from(0);
  EXPECT_EQ(count_odd() + count_odd(), 0);
  run = 0;
  EXPECT_EQ(count_odd(), 0);
  EXPECT_EQ(run, 0);

  insert_from(1);
  EXPECT_EQ(count_odd(), 20);
}

// An import reads each key before it writes it.
TEST_F(ScanCost, DoesNotGrowWithTheWritesOfItsUpdate) {
  const auto processor_time = [&](int updates, int keys) {
    Replica replica = open_replica(clock, 1);
    const std::clock_t began = std::clock();
    for (int i = 0; i < updates; ++i) {
      must(replica.keyspace("shop").update([&](Update& tx) {
        for (int key = i * keys; key < (i + 1) * keys; ++key) {
          auto cart = tx.set(std::to_string(key));
          while (cart.size() == 0) cart.insert("apples");  // Scans a new key, and then a written one.
        }
      }));
    }
    return std::clock() - began;
  };
  EXPECT_LT(processor_time(1, 20'000), 5 * processor_time(200, 100));
}

}  // namespace
}  // namespace syncline
