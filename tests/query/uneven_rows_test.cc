// Rows with arrays, rows that are large, rows that make a query fail, and rows that are missing.
#include "tests/query/fixture.h"

namespace syncline::query_tests {
namespace {

const char* const tagged_posts = R"({"keyspaces": "shop*", "tables": {
  "posts": {"prefix": "post/", "columns": ["tags", "title"], "elements": ["tags"], "search": "title"},
  "users": {"prefix": "user/", "columns": [{"name": "tags", "as": "json"}], "elements": "tags"}}})";

class Posts : public InMemory {
 protected:
  std::string run(const std::string& sql, const std::vector<Value>& parameters = {}) {
    return spelled(tables.query(sql, parameters));
  }
  Tables tables = open_tables(replica, tagged_posts);
};

TEST_F(Posts, EachElementIsARowAndASingleValueIsOneElement) {
  put(shop, "post/1", R"({"tags": ["a", 2, true, {"b": 1}], "title": "lamp"})");
  put(shop, "post/2", R"({"tags": "[draft]"})");
  put(shop, "post/3", R"({"tags": []})");
  put(shop, "post/4", "{}");
  put(shop, "user/1", R"({"tags": "[1]"})");
  EXPECT_EQ(run("SELECT key, position, value FROM posts_tags ORDER BY 1, 2"),
            R"(post/1 0 a; post/1 1 2; post/1 2 1; post/1 3 {"b":1}; post/2 0 [draft])");
  EXPECT_EQ(run("SELECT value FROM users_tags"), "[1]");
  EXPECT_EQ(run("SELECT key FROM posts_search('lamp')"), "post/1");
}

TEST_F(Posts, ElementsHaveAnIndexAndFollowEachWrite) {
  const Query query{.sql = "SELECT key FROM posts_tags WHERE value = 'a' ORDER BY +key"};
  EXPECT_THAT(must(tables.explain(query)), HasSubstr("INDEX posts_tags_by_value"));
  put(shop, "post/1", R"({"tags": ["a"]})");
  put(shop, "post/2", R"({"tags": ["a"]})");
  put(replica.keyspace("shop2"), "post/2", R"({"tags": ["a"]})");
  const Follower live(tables, query);
  EXPECT_EQ(live.text(), "post/1; post/2; post/2");
  put(shop, "post/1", R"({"tags": ["b"]})");
  must(shop.update([](Update& tx) { tx.erase("post/2"); }));
  run_due(replica);
  EXPECT_EQ(live.text(), "post/2");
}

TEST_F(Posts, AnErrorNamesTheKeyThatCausesIt) {
  for (int i = 0; i < 20; ++i)
    put(shop, "post/" + std::to_string(i),
        i == 13 ? R"({"tags": "a", "title": "x"})" : R"({"tags": [1], "title": "x"})");
  for (const char* const sql :
       {"SELECT value FROM posts, json_each(tags) WHERE title = ?; -- all",
        "WITH p AS (SELECT * FROM Posts) SELECT max(tags ->> 0), ? FROM p GROUP BY title -- all",
        "SELECT json(tags) FROM posts_search(?) s JOIN posts p ON p.rowid = s.rowid",
        "SELECT json(value), :x FROM posts_tags"})
    EXPECT_THAT(run(sql, {"x"}), HasSubstr(R"(malformed JSON, at the key "post/13" of "shop": if)")) << sql;
  put(shop, "user/1", "{}");
  EXPECT_THAT(run("SELECT json(posts.tags) FROM users, posts"), HasSubstr(R"("shop" with the key "user/1")"));
  EXPECT_THAT(run("SELECT count(*), json('{') FROM posts"), HasSubstr("malformed JSON: if"));
}

TEST(PostsOnDisk, LargeRowsAndElementsWorkAfterARestart) {
  const TestClock clock;
  const Folder folder;
  Replica replica = open_replica(clock, 1, hosted(folder / "shop.db"));
  put(replica.keyspace("shop"), "user/1", R"({"tags": [7, ")" + std::string(1'100'000, 'x') + "\"]}");
  for (const std::string round : {"1", "2"}) {
    Tables tables = open_tables(replica, tagged_posts);
    const Rows rows = must(tables.query("SELECT tags ->> 0, tags FROM users ORDER BY tags || key"));
    EXPECT_EQ(rows.rows.at(0).at(0), Value(7));
    put(replica.keyspace("shop"), "post/1", R"({"tags": [)" + round + "]}");
    EXPECT_EQ(spelled(tables.query("SELECT value FROM posts_tags")), round);
    EXPECT_EQ(code_of(tables.query("SELECT zeroblob(5000000)")), "too_large");
    EXPECT_THAT(tables.warnings(), ElementsAre(HasSubstr("\"title\"")));
    EXPECT_EQ(tables.metrics().databases_built, round == "1" ? 1U : 0U);
  }
}

TEST(TableWarnings, NameWhatMatchesNothingAndAreLoggedOnce) {
  const TestClock clock;
  int logged = 0;
  ReplicaOptions options = hosted();
  options.log = [&](LogLevel, std::string_view text, const auto&) {
    logged += text.ends_with("matches nothing") ? 1 : 0;
  };
  Replica replica = open_replica(clock, 1, options);
  const char* const declaration = R"({"keyspaces": "shop", "tables": {
    "a": {"prefix": "d/*", "columns": []}, "b": {"prefix": "d/", "columns": ["address.city", "note"]}}})";
  Tables tables = open_tables(replica, declaration);
  must(tables.wait_built(10min));
  EXPECT_THAT(tables.warnings(),
              ElementsAre(HasSubstr(R"(try "prefix": "d/")"), HasSubstr("\"b\" has no rows")));
  put(replica.keyspace("shop"), "d/1", R"({"address": {"city": "Oslo"}})");
  must(tables.wait_built(10min));
  EXPECT_THAT(tables.warnings(), ElementsAre(HasSubstr("wildcards"), HasSubstr(R"("path": "/address/city")"),
                                             HasSubstr("\"/note\"")));
  EXPECT_EQ(logged, 2);
  must(open_tables(replica, declaration).wait_built(10min));
  EXPECT_EQ(logged, 5);
  put(replica.keyspace("shop"), "d/*", R"({"address.city": "Oslo", "note": 1})");
  must(tables.wait_built(10min));
  EXPECT_THAT(tables.warnings(), ElementsAre());
}

}  // namespace
}  // namespace syncline::query_tests
