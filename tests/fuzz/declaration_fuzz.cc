// Fuzzes the declarations of tables. SQLite must take the tables of each declaration that the parser takes.
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <string>
#include <string_view>

#include "query/query.h"
#include "query/schema.h"
#include "store/store.h"
#include "tests/fuzz/target.h"

namespace syncline::fuzz {
namespace {

void check_tables(const Declaration& declaration) {
  auto replica = Replica::open({.host_runs = true});
  ASSERT_TRUE(replica);
  const auto write = [&](std::string_view json) {
    ASSERT_TRUE(replica->keyspace("shop").update([&](Update& tx) { tx.doc("order/1").put(json); }));
  };
  write(R"({"a": "red lamp", "b": [{"c": 1}]})");
  auto tables = Tables::open(*replica, "fuzz", declaration, {.time_max = std::chrono::minutes(1)});
  if (!tables) {
    EXPECT_TRUE(tables.error().detail.starts_with("the query ")) << tables.error().detail;
    return;
  }
  for (const std::string_view json : {R"({"a": "desk", "b": 2})", "null"}) {
    for (const DeclaredTable& table : declaration.tables()) {
      const auto rows = tables->query("SELECT * FROM " + querying::quoted_name(table.name));
      ASSERT_TRUE(rows) << rows.error().detail;
      EXPECT_EQ(rows->columns.size(), 2 + table.columns.size());
    }
    write(json);
  }
}

bool read_declaration(std::string_view json) {
  const auto declaration = Declaration::from_json(json);
  if (declaration) {
    check_tables(*declaration);
  } else {
    EXPECT_TRUE(declaration.error().detail.starts_with("line ")) << declaration.error().detail;
  }
  return declaration.has_value();
}

std::string some_declaration(sim::Rng& rng) {
  constexpr std::array<std::string_view, 3> keyspaces = {R"("shop")", R"("*")", R"(["shop", "s*"])"};
  constexpr std::array<std::string_view, 3> names = {"orders", R"(a \"b\" 'c')", "select"};
  constexpr std::array<std::string_view, 5> columns = {
      R"({"name": "b", "collate": "unicode"})", R"("b")", R"({"name": "b", "path": "/b/0/c"})",
      R"({"name": "b", "path": ["b", 0], "as": "json"})", R"({"name": "b", "path": "", "type": "document"})"};
  constexpr std::array<std::string_view, 5> more = {
      R"("elements": ["b"])", R"("prefix": "order/")", R"("all_keys": true)",
      R"("indexes": [["a", "key"], "b"])", R"("search": ["a", "b"])"};
  std::string json = R"({"keyspaces": )";
  json.append(rng.pick(keyspaces)).append(R"(, "tables": {")").append(rng.pick(names));
  json.append(R"(": {"columns": ["a", )").append(rng.pick(columns)).append("]");
  for (const std::string_view member : more)
    if (rng.one_in(2)) json.append(",\n").append(member);
  return json.append(rng.one_in(2) ? "}}}" : R"(}}, "queries": {"q": "SELECT :keyspace"}})");
}

const AddTargets declaration_added(
    {{.name = "declaration", .run = read_declaration, .seed = some_declaration}});

}  // namespace
}  // namespace syncline::fuzz
