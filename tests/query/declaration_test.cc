#include "tests/query/fixture.h"

namespace syncline::query_tests {
namespace {

std::string refusal_of(std::string_view json) {
  const auto declaration = Declaration::from_json(json);
  return declaration ? "accepted" : declaration.error().detail;
}

std::string refusal_of_table(const std::string& table) {
  return refusal_of("{\"keyspaces\": \"shop\", \"tables\": {\n\"t\": " + table + "}}");
}

TEST(Declaration, TakesJsonAsEditorsSaveIt) {
  const auto declaration = Declaration::from_json(
      "\xef\xbb\xbf{\r\n\t\"$schema\": \"tables.json\",\r\n\t\"keyspaces\": [\"b\", \"a/*\", \"b\"],\r\n"
      "\t\"tables\": {\"caf\\u00e9\": {\"columns\": [\"Due\", {\"name\": \"x\", \"path\": [\"a/b\", 0]},\r\n"
      "\t\t{\"name\": \"y\", \"path\": \"/a~1b/0\"}], \"indexes\": [\"due\", [\"KEY\", \"x\"]]}}\r\n}\r\n");
  ASSERT_TRUE(declaration) << declaration.error().detail;
  EXPECT_THAT(declaration->keyspaces(), ElementsAre("b"));
  EXPECT_THAT(declaration->keyspace_prefixes(), ElementsAre("a/"));
  const DeclaredTable& table = declaration->tables().at(0);
  EXPECT_EQ(table.name, "caf\xc3\xa9");
  EXPECT_THAT(table.columns.at(0).path, ElementsAre("Due"));
  EXPECT_THAT(table.columns.at(1).path, ElementsAre("a/b", "0"));
  EXPECT_THAT(table.columns.at(2).path, ElementsAre("a/b", "0"));
  EXPECT_THAT(table.indexes, ElementsAre(ElementsAre("Due"), ElementsAre("key", "x")));
}

TEST(Declaration, AnErrorNamesItsPlace) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {R"({"columns": ["a",]})", "line 2, column 23: invalid JSON"},
      {R"({"colums": []})", R"(line 2, column 7: a table has no member "colums": use one of "prefix", )"},
      {R"({})", R"(line 2, column 6: this object needs a member "columns")"},
      {R"([])", "line 2, column 6: a table must be an object"},
      {R"({"columns": "a"})", R"(line 2, column 18: "columns" must be an array)"},
      {R"({"columns": [], "columns": []})", R"(line 2, column 22: "columns" is there twice)"},
      {R"({"columns": ["é", "a", "A"]})", R"(line 2, column 29: two columns have the name "A")"},
      {R"({"columns": ["Key"]})", R"(line 2, column 19: every table has a column "key" already)"},
      {R"({"columns": [""]})", "line 2, column 19: a name must have 1 to 128 bytes"},
      {R"({"columns": ["a\u0000"]})", "line 2, column 19: a name must have 1 to 128 bytes"},
      {R"({"columns": [7]})", "line 2, column 19: the name of a column must be a string"},
      {R"({"columns": ["/a/b"]})", "line 2, column 19: a pointer needs a name"},
      {R"({"columns": [{"name": "a", "path": "a.b"}]})",
       R"(line 2, column 41: "path" must be a JSON Pointer)"},
      {R"({"columns": [{"name": "a", "path": [-1]}]})",
       "line 2, column 42: a step of a path must be a string"},
      {R"({"columns": [{"name": "a", "type": "INTEGER"}]})",
       R"(line 2, column 41: "INTEGER" isn't a data type)"},
      {R"({"columns": [{"name": "a", "unique": true}]})",
       R"(line 2, column 33: a column has no member "unique")"},
      {R"({"columns": ["a"], "indexes": [["b"]]})",
       R"(line 2, column 38: "b" isn't among the "columns" of "t")"},
      {R"({"columns": ["a"], "indexes": [[]]})", "line 2, column 37: an index needs at least one column"},
      {R"({"columns": ["a"], "search": ["a", "a"]})", R"(line 2, column 41: the column "a" is listed twice)"},
      {R"({"columns": ["a"], "elements": "b"})", R"(line 2, column 37: "b" isn't among)"},
      {R"({"columns": [{"name": "a", "collate": "de"}]})", R"(line 2, column 44: "collate" must be)"},
      {R"({"columns": ["rank"], "search": "rank"})",
       R"(line 2, column 38: a search has its own column "rank")"},
      {R"({"columns": ["a"], "search": "a"}, "T_search": {"columns": []})",
       "line 2, column 41: two tables need"},
      {R"({"columns": []}, "sqlite_x": {"columns": []})",
       R"(line 2, column 23: the name "sqlite_x" is reserved)"}};
  for (const auto& [table, message] : cases)
    EXPECT_THAT(refusal_of_table(table), StartsWith(message)) << table;
  EXPECT_THAT(refusal_of(""), StartsWith("line 1, column 1: the JSON ends too early"));
  EXPECT_THAT(refusal_of(R"({"keyspaces": "a*b"})"),
              StartsWith("line 1, column 15: a * may only stand at the end"));
  EXPECT_THAT(refusal_of(std::string_view("\xff\xfe{\0}\0", 6)), HasSubstr("save it as UTF-8"));
}

TEST(Declaration, HasLimits) {
  std::string columns = "\"c\"";
  for (std::size_t i = 1; i < Declaration::columns_max; ++i) columns += ", \"c" + std::to_string(i) + "\"";
  EXPECT_EQ(refusal_of_table("{\"columns\": [" + columns + "]}"), "accepted");
  EXPECT_THAT(refusal_of_table("{\"columns\": [" + columns + ", \"d\"]}"), HasSubstr("at most 256 columns"));
  EXPECT_THAT(refusal_of(std::string(Declaration::bytes_max + 1, ' ')), HasSubstr("at most 1 MiB"));
  EXPECT_THAT(refusal_of(std::string(1'000, '[')), HasSubstr("levels"));
}

TEST(Declaration, APrefixDoesNotCoverTheKeyspacesOfSynclineItself) {
  const auto all = Declaration::from_json(orders_in("*"));
  ASSERT_TRUE(all);
  EXPECT_TRUE(all->covers("agreed/names"));
  EXPECT_FALSE(all->covers("votes/names"));
  EXPECT_FALSE(all->covers("syncline.members"));
  EXPECT_TRUE(all->only("a*").covers("a*"));
  EXPECT_FALSE(all->only("a*").covers("ab"));
}

using Names = InMemory;

TEST_F(Names, OfADeclarationAreQuoted) {
  Tables tables = open_tables(replica, R"({"keyspaces": "shop", "tables": {"a\"; DROP 'it' --": {
    "columns": ["select", "x\"), y = 'z"], "indexes": ["select", "select"], "search": ["x\"), y = 'z"]}}})");
  put(shop, "k", R"({"select": 1, "x\"), y = 'z": "blue lamp"})");
  EXPECT_EQ(spelled(tables.query(R"(SELECT * FROM "a""; DROP 'it' --")")), "shop k 1 blue lamp");
  put(shop, "k", R"({"select": 2, "x\"), y = 'z": "red lamp"})");
  EXPECT_EQ(spelled(tables.query(R"sql(SELECT * FROM "a""; DROP 'it' --_search"('red'))sql")),
            "red lamp shop k");
}

TEST_F(Names, OfTablesCanNotLeaveTheFolder) {
  for (const char* const name : {"", "../x", "a-wal", "a b"})
    EXPECT_EQ(code_of(Tables::open(replica, name, orders_in("shop"))), "invalid_argument") << name;
}

TEST_F(Names, InANamedQueryAreCheckedAtTheStart) {
  const auto tables =
      Tables::open(replica, "sales", R"({"keyspaces": "shop", "tables": {"t": {"columns": []}},
                                                         "queries": {"late": "SELECT key,\n  due FROM t"}})");
  ASSERT_FALSE(tables);
  EXPECT_EQ(tables.error().detail, "the query \"late\": line 2, column 3: no such column: due");
}

}  // namespace
}  // namespace syncline::query_tests
