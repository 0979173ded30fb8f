// Fuzzes the texts that tables search and sort.
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "query/query.h"
#include "store/store.h"
#include "tests/fuzz/target.h"

namespace syncline::fuzz {
namespace {

// Returns whether a search for the text finds it. JSON with member names doesn't find itself.
bool search_for_itself(std::string_view text) {
  Replica replica = Replica::open({.host_runs = true}).value();
  if (!replica.keyspace("app").update([&](Update& tx) { tx.map("note").set("body", text); })) return false;
  const char* const declaration =
      R"({"keyspaces": "app", "tables": {"t": {"columns": ["body"], "search": "body"}}})";
  Tables tables = Tables::open(replica, "fuzz", declaration, {.time_max = std::chrono::minutes(1)}).value();
  const auto has_rows = [&](const char* sql, const std::vector<Value>& parameters) {
    const Result<Rows> result = tables.query(sql, parameters);
    EXPECT_TRUE(result) << result.error().detail;
    return result && !result->rows.empty();
  };
  const std::size_t third = text.size() / 3;
  EXPECT_FALSE(
      has_rows("WITH n(x) AS (VALUES(?), (?), (?)) SELECT 1 FROM n a, n b, n c WHERE a.x != b.x AND "
               "a.x <= b.x COLLATE unicode AND b.x <= c.x COLLATE unicode AND c.x <= a.x COLLATE unicode",
               {text.substr(0, third), text.substr(third, third), text.substr(2 * third)}));
  return has_rows("SELECT fold(body), snippet(t_search, 0, '<', '>', '', 3) FROM t_search(all_words(?))",
                  {text});
}

std::string some_searched_text(sim::Rng& rng) {
  constexpr std::array<std::string_view, 12> parts = {
      "Łódź", "北京", "น้ำ", "서울", "दाल", "\ufdfa", "½", "\u0301\u0323", "🥳", " ", R"(\")", R"(",")"};
  std::string text = "a";
  while (!rng.one_in(8)) text += rng.pick(parts);
  return rng.one_in(2) ? text : "[\"" + text + "\",1]";
}

const AddTargets added_search({{.name = "search", .run = search_for_itself, .seed = some_searched_text}});

}  // namespace
}  // namespace syncline::fuzz
