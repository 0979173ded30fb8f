// Which keys are rows, and what their columns show.
#include <cmath>

#include "crdt/document/json_scalars.h"
#include "tests/query/fixture.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"
#include "tests/support/source_path.h"

namespace syncline::query_tests {
namespace {

class Columns : public InMemory {
 protected:
  // Returns the rows of a table with these members, without the column `keyspace`.
  std::string rows_of(const std::string& members) {
    Tables tables = open_tables(replica, R"({"keyspaces": "shop", "tables": {"t": {)" + members + "}}}");
    auto rows = tables.query("SELECT * FROM t ORDER BY key");
    if (rows)
      for (std::vector<Value>& row : rows->rows) row.erase(row.begin());
    return spelled(rows);
  }
};

TEST_F(Columns, ShowThePlacesOfADocument) {
  put(shop, "a", R"({"s": "x\ny", "i": -3, "r": 2.5, "b": true, "n": null, "o": {"p": [7, {"q": 8}]}})");
  put(shop, "b", R"({"o": "flat", "i": 1e999})");
  EXPECT_EQ(rows_of(R"("columns": ["s", "i", "r", "b", "n", "o", {"name": "q", "path": "/o/p/1/q"},
                                   {"name": "again", "path": "/s"}, {"name": "j", "path": "/s", "as": "json"}])"),
            "a x\ny -3 2.5 1 null {\"p\":[7,{\"q\":8}]} 8 x\ny \"x\\ny\"; b null 1e999 null null null flat "
            "null null null");
}

TEST_F(Columns, ShowTextsAndCountersInADocument) {
  must(shop.update([](Update& tx) {
    tx.doc("a").put("{}");
    tx.doc("a").at("/note").text().insert(0, "hello");
    tx.doc("a").at("/likes").counter().add(3);
  }));
  EXPECT_EQ(rows_of(R"("columns": ["note", "likes"])"), "a hello 3");
}

TEST_F(Columns, ShowFieldsAndChildrenOfMaps) {
  must(shop.update([](Update& tx) {
    tx.map("flat").set("a", Blob{"\1"});
    tx.map("flat").set("b", std::nan(""));
    tx.map("flat").set("c", false);
    auto nested = tx.at<OrMap>("nested");
    nested.at<LwwRegister<Value>>("a").set("x");
    nested.at<PnCounter>("b").add(4);
    nested.at<OrSet<Value>>("c").insert(1);
    nested.at<List>("d").push_back("first");
    nested.at<OrMap>("e").at<Text>("f").insert(0, "deep");
    tx.at<GMap>("other").at<GCounter>("z").add(1);
    tx.counter("no row").add(1);
  }));
  EXPECT_EQ(
      rows_of(
          R"("columns": ["a", "b", "c", "d", {"name": "d0", "path": "/d/0"}, {"name": "f", "path": "/e/f"}])"),
      "flat 0x01 null 0 null null null; nested x 4 [1] [\"first\"] first deep; other null null null null "
      "null null");
}

TEST_F(Columns, ADeclaredTypeDecidesBetweenSeveral) {
  must(shop.update([](Update& tx) {
    tx.leaves().allow_several_types();
    tx.at<OrMap>("k").at<LwwRegister<Value>>("n").set("register");
    tx.at<OrMap>("k").at<PnCounter>("n").add(5);
    tx.map("m").set("n", "field");
    tx.map("m").set("only", "here");
    tx.doc("m").put(R"({"n": "member"})");
  }));
  EXPECT_EQ(rows_of(R"("columns": ["n", "only"])"), "k 5 null; m member here");
  EXPECT_EQ(rows_of(R"("prefix": "k", "columns": [{"name": "n", "type": "lww_register"}])"), "k register");
  EXPECT_EQ(rows_of(R"("type": "lww_map", "columns": ["n"])"), "m field");
}

TEST_F(Columns, AKeyWithManyLeavesOrZeroBytesIsARowLikeOthers) {
  const std::string odd("a\0\1b", 4);
  must(shop.update([&](Update& tx) {
    for (int field = 0; field < 600; ++field) tx.map("a").set("f" + std::to_string(field), field);
    tx.map(odd).set("f99", "odd");
    tx.map("b").set("f99", "next");
  }));
  EXPECT_EQ(rows_of(R"("columns": ["f99"])"), "a 99; " + odd + " odd; b next");
}

TEST_F(Columns, AKeyIsARowOfEachTableWhosePrefixItHas) {
  for (const char* const key : {"a", "a/1", "a/x/1", "b", "c/1"}) put(shop, key, "{}");
  Tables tables =
      open_tables(replica, R"({"keyspaces": "shop", "tables": {"a": {"prefix": "a/", "columns": []},
    "x": {"prefix": "a/x/", "columns": []}, "c": {"prefix": "c/", "columns": []}}})");
  const char* const all = "SELECT 'a', key FROM a UNION SELECT 'x', key FROM x UNION SELECT 'c', key FROM c";
  EXPECT_EQ(spelled(tables.query(all)), "a a/1; a a/x/1; c c/1; x a/x/1");
  must(shop.update([](Update& tx) { tx.erase("a/x/1"); }));
  EXPECT_EQ(spelled(tables.query(all)), "a a/1; c c/1");
}

TEST_F(Columns, TheTableOfKeysNeedsNoDeclaration) {
  must(shop.update([](Update& tx) {
    tx.leaves().allow_several_types();
    tx.doc("doc").put(R"({"status": "open"})");
    tx.counter("count").add(2);
    tx.reg("name").set("ada");
    tx.reg("two").set(1);
    tx.set("two").insert(2);
  }));
  auto tables = Tables::open(replica, "keys", Declaration::of_keys("shop"), patient());
  ASSERT_TRUE(tables);
  EXPECT_EQ(spelled(tables->query("SELECT key, type, value FROM keys ORDER BY key")),
            R"(count pn_counter 2; doc document {"status":"open"}; name lww_register "ada"; )"
            R"(two or_set {"$types":{"lww_register":1,"or_set":[2]}})");
  EXPECT_EQ(spelled(tables->query("SELECT key FROM keys WHERE value ->> 'status' = ?", {"open"})), "doc");
  EXPECT_EQ(
      spelled(tables->query("SELECT each.key FROM keys, json_each(keys.value) each WHERE keys.key = 'doc'")),
      "status");
}

TEST_F(Columns, AValueAboveTheLimitIsStoredAndOnlyFailsQueriesThatReadIt) {
  put(shop, "order/1", R"({"due": 1, "title": ")" + std::string(3'000, 'x') + "\"}");
  TablesOptions options = patient();
  options.value_bytes_max = 2'000;
  Tables tables = open_tables(replica, orders_in("shop"), options);
  EXPECT_EQ(spelled(tables.query("SELECT due FROM orders")), "1");
  EXPECT_EQ(spelled(tables.query("SELECT title FROM orders")),
            R"(too_large: a value exceeds the limit of 2000 bytes, at the key "order/1" of "shop")");
}

TEST_F(Columns, TheTableOfKeysHasEachFileOfThePublicJsonTests) {
  const std::filesystem::path folder = source_path("../shared/data/json-test-suite");
  if (!exists(folder)) GTEST_SKIP() << "needs ../shared/data/json-test-suite";
  Rows expected;
  for (const auto& [path, json] : files_at(folder / "y_")) {
    put(shop, path, json);
    expected.rows.push_back({must(shop.doc(path).json()).value_or("none"), 1});
  }
  ASSERT_FALSE(expected.rows.empty());
  auto tables = Tables::open(replica, "keys", Declaration::of_keys("shop"), patient());
  EXPECT_EQ(spelled(tables->query("SELECT value, json_valid(value) FROM keys ORDER BY key")),
            spelled(expected));
}

std::string some_json(Random& random, int levels) {
  const std::size_t kind = random.below(levels == 0 ? 3 : 7);
  if (kind < 3) return kind == 0 ? std::to_string(random.below(9)) : kind == 1 ? "\"text\"" : "null";
  if (kind == 3) return "[" + some_json(random, levels - 1) + "]";
  std::string json;
  for (const char* const name : {"\"\":", "\"0\":", "\"a\":", "\"ab\":"})
    if (random.chance(1, 2))
      json.append(json.empty() ? "" : ",").append(name).append(some_json(random, levels - 1));
  return "{" + json + "}";
}

// Concurrent writes leave members whose parents are gone or have become values.
TEST_F(Columns, EqualWhatTheDocumentReadsAfterConcurrentWrites) {
  const std::vector<std::string> pointers = {"", "/", "/a", "/ab", "/0", "/a/a", "/a/0", "/a/0/ab", "/0/a/"};
  std::string columns;
  for (const std::string& pointer : pointers)
    columns.append(columns.empty() ? "" : ",")
        .append(R"({"name": "c)")
        .append(pointer)
        .append(R"(", "path": ")")
        .append(pointer)
        .append("\"}");
  Tables tables =
      open_tables(replica, R"({"keyspaces": "shop", "tables": {"t": {"columns": [)" + columns + "]}}}");
  Replica peer = open_replica(clock, 2);
  Random random(1);
  for (unsigned round = 0; round < depth(40, 400, 4'000); ++round) {
    put(shop, "k", some_json(random, 3));
    put(peer.keyspace("shop"), "k", some_json(random, 3));
    ASSERT_TRUE(Wire(clock, replica, peer).sync());
    Rows expected{{}, {{"shop", "k"}}};
    for (const std::string& pointer : pointers) {
      const std::string json = must(shop.doc("k").at(pointer).json()).value_or("null");
      expected.rows[0].push_back(document::value_of(json).value_or(json));
    }
    ASSERT_EQ(spelled(tables.query("SELECT * FROM t")), spelled(expected)) << "round " << round;
  }
}

}  // namespace
}  // namespace syncline::query_tests
