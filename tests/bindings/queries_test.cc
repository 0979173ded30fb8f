// Tables and queries through the C interface.
#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>

#include "tests/bindings/c_replica.h"

namespace syncline::test {
namespace {

constexpr sl_text sales = R"({"keyspaces":"shop*",
  "tables":{"orders":{"prefix":"order/","columns":["status","total"],"indexes":[["status"]]}},
  "queries":{"mine":"SELECT key FROM orders WHERE keyspace = :keyspace"}})"_t;

// Takes the calls of a live query.
class LiveCalls {
 public:
  static void take(void* self, sl_text json) {
    auto& calls = *static_cast<LiveCalls*>(self);
    const std::lock_guard lock(calls.mutex_);
    calls.texts_.emplace_back(json.data, json.size);
    calls.arrived_.notify_all();
  }
  std::string next() {
    std::unique_lock lock(mutex_);
    if (!arrived_.wait_for(lock, std::chrono::milliseconds(patience_ms), [&] { return !texts_.empty(); }))
      return "no call";
    std::string first = texts_.front();
    texts_.pop_front();
    return first;
  }

 private:
  std::mutex mutex_;
  std::condition_variable arrived_;
  std::deque<std::string> texts_;
};

class CQueries : public ::testing::Test {
 protected:
  void SetUp() override {
    put("order/1", R"({"status":"open","total":9007199254740993})");
    put("order/2", R"({"status":"paid","total":2.5})");
    const sl_text options = R"({"rows_max":2,"time_max_ms":30000})"_t;
    tables_ = output_of<sl_tables*>(sl_tables_open, shop_.replica, "sales"_t, sales, options);
    ASSERT_EQ(sl_tables_wait(tables_, patience_ms), sl_ok) << sl_last_error();
  }
  void TearDown() override { sl_tables_close(tables_); }

  void put(std::string_view key, std::string_view json) const {
    EXPECT_EQ(shop_.write([&](sl_update* update) { sl_doc_put(update, text(key), none, text(json)); }),
              sl_ok);
  }
  sl_tables*& tables() { return tables_; }
  sl_replica* replica() const { return shop_.replica; }

 private:
  CReplica shop_;
  sl_tables* tables_ = nullptr;
};

TEST_F(CQueries, ReturnExactValuesForParametersByPositionAndByName) {
  EXPECT_EQ(
      fetch(sl_query, tables(), "SELECT key, total FROM orders WHERE status = ?"_t, R"(["open"])"_t, none),
      R"({"columns":["key","total"],"rows":[["order/1",9007199254740993]]})");
  EXPECT_EQ(
      fetch(sl_query, tables(), "SELECT total FROM orders WHERE status = :s"_t, R"({"s":"paid"})"_t, none),
      R"({"columns":["total"],"rows":[[2.5]]})");
  EXPECT_EQ(fetch(sl_query, tables(), none, none, R"({"name":"mine","keyspace":"shop2"})"_t),
            R"({"columns":["key"],"rows":[]})");
  EXPECT_THAT(fetch(sl_query_explain, tables(), "SELECT key FROM orders WHERE status = ?"_t, none, none),
              HasSubstr("INDEX"));
}

TEST_F(CQueries, RefuseWrongInput) {
  sl_bytes json{};
  EXPECT_EQ(sl_query(tables(), "SELECT key,\n FROM orders"_t, none, none, &json), sl_invalid_argument);
  EXPECT_THAT(sl_last_error(), HasSubstr("line 2"));
  EXPECT_EQ(sl_query(tables(), "DELETE FROM orders"_t, none, none, &json), sl_invalid_argument);
  for (const sl_text parameters : {none, "open"_t, "3"_t, "[1,2]"_t, R"([{"a":1}])"_t, "[[[1]]]"_t})
    EXPECT_EQ(sl_query(tables(), "SELECT ?"_t, parameters, none, &json), sl_invalid_argument);
  for (const sl_text options : {R"({"keyspace":""})"_t, R"({"keyspce":"shop"})"_t})
    EXPECT_EQ(sl_query(tables(), "SELECT 1"_t, none, options, &json), sl_invalid_argument);
  EXPECT_EQ(sl_query(nullptr, "SELECT 1"_t, none, none, &json), sl_invalid_argument);
  EXPECT_EQ(json.data, nullptr);
  sl_tables* others = nullptr;
  EXPECT_EQ(sl_tables_open(replica(), "others"_t, "{\n,"_t, none, &others), sl_invalid_argument);
  EXPECT_THAT(sl_last_error(), HasSubstr("line 2"));
  EXPECT_EQ(others, nullptr);
}

TEST_F(CQueries, ALiveQueryOutlivesTheHandleOfItsTablesAndEndsWithAnError) {
  LiveCalls calls;
  auto* const live =
      output_of<sl_subscription*>(sl_query_watch, tables(), "SELECT key, status FROM orders ORDER BY key"_t,
                                  none, none, LiveCalls::take, &calls);
  sl_tables_close(std::exchange(tables(), nullptr));
  EXPECT_EQ(calls.next(), R"({"columns":["key","status"],"rows":[["order/1","open"],["order/2","paid"]]})");
  put("order/2", R"({"status":"sent"})");
  EXPECT_EQ(calls.next(),
            R"({"removed":[],"added":[],"changed":[{"from":1,"to":1,"row":["order/2","sent"]}]})");
  put("order/3", R"({"status":"open"})");
  EXPECT_THAT(calls.next(), HasSubstr(R"("error":"too_large")"));
  sl_unwatch(live);
}

}  // namespace
}  // namespace syncline::test
