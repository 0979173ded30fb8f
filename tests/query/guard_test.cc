// What a query may do, its limits, and what it can learn.
#include "tests/query/fixture.h"

namespace syncline::query_tests {
namespace {

const std::string endless = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) ";

class Sql : public InMemory {
 protected:
  Sql() { put(shop, "order/1", R"({"status": "open", "due": 7, "title": "lamp"})"); }
  std::string run(const std::string& sql, const std::vector<Value>& parameters = {}) {
    return spelled(tables.query(sql, parameters));
  }
  std::string run_within(const TablesOptions& options, const std::string& sql) {
    Tables limited = open_tables(replica, orders_in("shop"), options);
    must(limited.wait_built(10min));
    std::string text = spelled(limited.query(sql));
    EXPECT_EQ(code_of(limited.query("SELECT 1")), "no error");
    return text;
  }

  Tables tables = open_tables(replica, orders_in("shop"));
};

TEST_F(Sql, ValuesAreBoundByPositionOrName) {
  EXPECT_EQ(run("SELECT ?, ?, ?, ?, ?, ?", {"'; --", 1, 2.5, true, nullptr, Blob{"\2"}}),
            "'; -- 1 2.5 1 null 0x02");
  EXPECT_EQ(run("SELECT typeof(?), typeof(?)", {"", Blob{}}), "text blob");
  EXPECT_EQ(spelled(tables.query(
                {.sql = "SELECT :a, ?, @b, :a", .parameters = {2}, .named = {{"a", 1}, {"b", 3}}})),
            "1 2 3 1");
  EXPECT_EQ(run("SELECT ?, :x", {1}), "invalid_argument: the parameter :x has no value");
  EXPECT_THAT(run("SELECT ?", {1, 2}), HasSubstr("takes 1 values by their position, but got 2"));
  EXPECT_THAT(spelled(tables.query({.sql = "SELECT 1", .named = {{"a", 1}}})), HasSubstr("no parameter :a"));
}

TEST_F(Sql, ANamedQueryHasAShapeAndAPlan) {
  EXPECT_EQ(spelled(tables.query({.name = "mine", .named = {{"keyspace", "shop"}}})), "order/1 lamp");
  EXPECT_THAT(spelled(tables.query({.name = "yours"})), HasSubstr("has no query \"yours\""));
  const QueryShape shape = must(tables.describe({.name = "mine"}));
  EXPECT_THAT(shape.parameters, ElementsAre("keyspace"));
  EXPECT_THAT(shape.columns, ElementsAre("key", "title"));
  EXPECT_THAT(must(tables.explain({.sql = "SELECT key FROM orders WHERE status = ? ORDER BY due"})),
              HasSubstr("USING INDEX orders_by_status_due"));
  EXPECT_EQ(code_of(tables.explain({.sql = "DELETE FROM orders"})), "invalid_argument");
}

TEST_F(Sql, AnErrorNamesItsPlace) {
  EXPECT_THAT(run("SELECT 'é',\n  'é', dew FROM orders"), HasSubstr("line 2, column 8: no such column: dew"));
  EXPECT_THAT(run("SELECT \"dew\" FROM orders"), HasSubstr("no such column"));
  EXPECT_THAT(run("SELECT * FROM order"), HasSubstr("line 1, column 15: near \"order\": syntax error"));
  EXPECT_THAT(run("SELECT * FROM sales"), HasSubstr("line 1, column 15: no such table: sales"));
  EXPECT_THAT(run("SELECT * FROM"), HasSubstr("line 1, column 14: incomplete input"));
  EXPECT_THAT(run("SELECT 1; SELECT 2"), HasSubstr("line 1, column 11: a query must be one SELECT"));
  EXPECT_THAT(run("SELECT * FROM orders_search(?)", {"\""}), StartsWith("invalid_argument"));
}

TEST_F(Sql, OnlyOneSelectRuns) {
  for (const char* const sql :
       {"", "-- nothing", "DELETE FROM orders", "UPDATE orders SET due = 0 RETURNING key",
        "DROP TABLE orders", "CREATE TEMP TABLE t(a)", "BEGIN", "VACUUM", "ANALYZE", "REINDEX",
        "ATTACH ':memory:' AS other", "PRAGMA cache_size", "PRAGMA data_version", "EXPLAIN SELECT 1",
        "SELECT 1; DELETE FROM orders", "INSERT INTO orders_search(orders_search) VALUES('delete-all')",
        "SELECT load_extension('none')", "SELECT total_changes()", "SELECT * FROM sqlite_schema"})
    EXPECT_THAT(run(sql), StartsWith("invalid_argument")) << sql;
  EXPECT_THAT(run(std::string("SELECT 1\0, 2", 12)), HasSubstr("zero byte"));
  EXPECT_EQ(run("WITH open AS (SELECT * FROM orders) SELECT count(*) FROM open; -- all\n;"), "1");
  EXPECT_EQ(run("SELECT highlight(orders_search, 0, '[', ']'), due FROM orders_search('lamp') "
                "JOIN orders USING (keyspace, key) ORDER BY rank"),
            "[lamp] 7");
}

using QueryTrap9 = Sql;

TEST_F(QueryTrap9, NoBuiltInTableIsThereEvenInAJoinThatTheAuthorizerMisses) {
  for (const std::string table : {"dbstat", "sqlite_stmt", "pragma_database_list", "pragma_table_list"}) {
    EXPECT_THAT(run("SELECT * FROM " + table), StartsWith("invalid_argument")) << table;
    EXPECT_THAT(run("SELECT 1 FROM (SELECT 'main' AS name) NATURAL JOIN " + table),
                StartsWith("invalid_argument"))
        << table;
  }
  EXPECT_THAT(run("SELECT 1 FROM (SELECT 1 AS ncol) JOIN sqlite_stmt USING (ncol)"),
              HasSubstr("no such table"));
}

TEST_F(Sql, EachLimitEndsAQueryWithItsName) {
  const auto with = [](std::size_t TablesOptions::*limit, std::size_t value) {
    TablesOptions options = patient();
    options.cache_bytes = 0;
    options.*limit = value;
    return options;
  };
  EXPECT_EQ(run_within({.time_max = 20ms}, endless + "SELECT max(i) FROM n"),
            "timeout: the query ran for more than 20 ms: narrow it, or declare an index");
  EXPECT_EQ(run_within(with(&TablesOptions::rows_max, 2), endless + "SELECT i FROM n LIMIT 2"), "1; 2");
  EXPECT_EQ(run_within(with(&TablesOptions::rows_max, 2), endless + "SELECT i FROM n"),
            "too_large: the result exceeds the limit of 2 rows");
  EXPECT_EQ(
      run_within(with(&TablesOptions::result_bytes_max, 5'000), endless + "SELECT zeroblob(999) FROM n"),
      "too_large: the result exceeds the limit of 5000 bytes");
  std::string many_terms = "SELECT 0";
  for (int i = 0; i < 255; ++i) many_terms += " + length(zeroblob(" + std::to_string(1'000 + i) + "))";
  EXPECT_EQ(run_within(with(&TablesOptions::value_bytes_max, 2'000), many_terms + " AS n"),
            "too_large: a value exceeds the limit of 1001 bytes");
  EXPECT_EQ(run_within(with(&TablesOptions::sql_bytes_max, 100), "SELECT 1" + std::string(93, ' ')),
            "too_large: the SQL exceeds the limit of 100 bytes");
  for (const char* const sql : {"SELECT i, zeroblob(9000) FROM n ORDER BY -i",
                                "SELECT count(DISTINCT i || hex(zeroblob(400))) FROM n"})
    EXPECT_EQ(run_within(with(&TablesOptions::temporary_bytes_max, 100'000), endless + sql),
              "too_large: the query's sorting exceeds the limit of 100000 bytes in temporary files");
}

// No time limit can stop one call of a function. So the limits keep its arguments small.
using QueryTrap7 = Sql;

TEST_F(QueryTrap7, AFunctionGetsNoArgumentAboveTheLimits) {
  EXPECT_THAT(run("SELECT instr(hex(zeroblob(600000)), '01')"), StartsWith("too_large: a value exceeds"));
  EXPECT_THAT(run("SELECT instr(?, 'b')", {std::string((1 << 20) + 1, 'a')}),
              StartsWith("too_large: a value"));
  EXPECT_THAT(run("SELECT title LIKE ? FROM orders", {std::string(1'025, '%')}), HasSubstr("too complex"));
}

// SQLite would otherwise look at the clock only after dozens of rows.
TEST_F(QueryTrap7, TheTimeLimitIsCheckedAfterEachCallThatMayBeSlow) {
  EXPECT_EQ(run_within({.time_max = 0ms}, "SELECT length(title) FROM orders"), "4");
  EXPECT_THAT(run_within({.time_max = 0ms}, "SELECT instr(title, 'a') FROM orders"), StartsWith("timeout"));
}

// Runs each query for the keyspace "shop/mine", and returns all answers and errors.
std::vector<std::string> answers_beside(const std::string& secret, int secret_orders) {
  const TestClock clock;
  const Folder folder;
  Replica replica = open_replica(clock, 1, hosted(folder / "shop.db"));
  if (secret_orders > 0) put_orders(replica.keyspace("shop/a"), 0, secret_orders, secret);
  put(replica.keyspace("shop/mine"), "order/1", R"({"due": 1, "title": "lamp"})");
  for (const char* const key : {"order/2", "order/3"})
    put(replica.keyspace("shop/mine"), key, R"({"title": "desk"})");
  Tables tables = open_tables(replica, orders_in("shop/*"));
  must(tables.wait_built(10min));
  std::vector<std::string> answers;
  for (const char* const sql :
       {"SELECT rowid, * FROM orders",
        "SELECT count(*) FROM orders a JOIN orders b USING (due) WHERE a.keyspace = :keyspace",
        "SELECT key FROM orders WHERE json(iif(title = 'secret', '{', '1')) AND +keyspace = :keyspace",
        "SELECT key, rank FROM orders_search('lamp') WHERE keyspace = :keyspace",
        "SELECT count(*), sum(length(block)) FROM orders_search_data",
        "SELECT count(*) FROM orders WHERE keyspace = 'shop/a'",
        "SELECT 1 FROM (SELECT 'shop/a' AS keyspace) JOIN syncline_cursors USING (keyspace)"}) {
    const Query query{.sql = sql, .keyspace = "shop/mine"};
    answers.push_back(spelled(tables.query(query)));
    const auto plan = tables.explain(query);
    answers.push_back(plan ? *plan : to_string(plan.error()));
  }
  return answers;
}

// The queries include a join that the authorizer misses, and a condition that fails on a filtered row.
TEST(QueryTrap5And6, AQueryOfOneKeyspaceLearnsNothingOfAnother) {
  const std::vector<std::string> alone = answers_beside("", 0);
  EXPECT_THAT(alone.front(), StartsWith("1 shop/mine order/1"));
  EXPECT_EQ(answers_beside("secret", 3), alone);
  EXPECT_EQ(answers_beside("lamp", 30), alone);
}

using OneKeyspace = InMemory;

TEST_F(OneKeyspace, IsTheValueOfItsParameterAndMustBeCovered) {
  put(replica.keyspace("shop/a"), "order/1", R"({"title": "lamp"})");
  Tables tables = open_tables(replica, orders_in("shop/*"));
  EXPECT_EQ(spelled(tables.query({.name = "mine", .keyspace = "shop/a"})), "order/1 lamp");
  EXPECT_EQ(spelled(tables.query({.name = "mine", .keyspace = "shop/*"})), "");
  EXPECT_THAT(spelled(tables.query({.name = "mine", .keyspace = "shop"})), HasSubstr("don't cover"));
  EXPECT_EQ(code_of(tables.query({.name = "mine", .named = {{"keyspace", "shop/a"}}, .keyspace = "shop/b"})),
            "invalid_argument");
}

TEST_F(OneKeyspace, KeepsItsTablesWhileALiveQueryUsesThem) {
  TablesOptions options = patient();
  options.idle_keyspaces_max = 2;
  Tables tables = open_tables(replica, orders_in("shop/*"), options);
  Follower mine(tables, {.name = "mine", .keyspace = "shop/a"});
  for (const char* const name : {"shop/b", "shop/c", "shop/d", "shop/c"}) {
    put_orders(replica.keyspace(name), 0, 1);
    EXPECT_EQ(spelled(tables.query({.name = "mine", .keyspace = name})), "order/100000 lamp");
  }
  EXPECT_EQ(tables.metrics().databases, 4U);
  EXPECT_EQ(tables.metrics().databases_built, 5U);
  put_orders(replica.keyspace("shop/a"), 1, 2);
  run_due(replica);
  EXPECT_EQ(mine.text(), "order/100001 lamp");
  EXPECT_EQ(tables.metrics().live_runs, 1U) << "writes to other keyspaces don't even make it run";
  mine.end();
  EXPECT_EQ(tables.metrics().databases, 3U);
}

TEST(OneKeyspaceOnDisk, MayBeLargerThanItsMemory) {
  const TestClock clock;
  const Folder folder;
  Replica replica = open_replica(clock, 1, hosted(folder / "shop.db"));
  put_orders(replica.keyspace("shop/a"), 0, 400, std::string(4'000, ' '));
  TablesOptions options = patient();
  options.cache_bytes = 0;
  Tables tables = open_tables(replica, orders_in("shop/*"), options);
  const Follower sum(tables, {.sql = "SELECT sum(length(title)) FROM orders", .keyspace = "shop/a"});
  EXPECT_EQ(sum.text(), "1600000");
  put_orders(replica.keyspace("shop/a"), 399, 400, "x");
  run_due(replica);
  EXPECT_EQ(sum.text(), "1596001");
}

}  // namespace
}  // namespace syncline::query_tests
