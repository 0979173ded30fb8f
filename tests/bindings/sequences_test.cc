// Edits, reads and watches texts and lists through the C interface.
#include "tests/bindings/c_replica.h"

namespace syncline::test {
namespace {

class CSequences : public ::testing::Test {
 protected:
  // Makes an update of one step.
  template <class Function, class... Arguments>
  sl_code write(Function function, Arguments... arguments) {
    return shop.write([&](sl_update* tx) { function(tx, arguments...); });
  }
  std::string get(sl_text place, sl_text type, sl_text element = none) {
    return fetch(sl_get, shop.keyspace, place, type, element);
  }
  Json id_of_task(sl_text position) { return {{"id", Json::parse(get(tasks, "list"_t, position))["id"]}}; }

  const CReplica shop;
  const sl_text note = R"(["note"])"_t;
  const sl_text tasks = R"(["tasks"])"_t;
};

TEST_F(CSequences, TextCountsCodePointsAndKeepsItsFormats) {
  EXPECT_EQ(write(sl_splice, note, 0U, 0U, "🙂 milk"_t), sl_ok);
  EXPECT_EQ(write(sl_splice, note, 2U, 4U, "tea"_t), sl_ok);
  EXPECT_EQ(write(sl_mark, note, 2U, 5U, "bold"_t, "true"_t, "none"_t), sl_ok);
  EXPECT_EQ(write(sl_put, note, "text"_t, none, R"("a 🙂 tea!")"_t), sl_ok);
  EXPECT_EQ(get(note, "text"_t), R"("a 🙂 tea!")");
  EXPECT_EQ(fetch(sl_spans, shop.keyspace, note), R"([{"attribute":"bold","begin":4,"end":7,"value":true}])");
  EXPECT_EQ(Json::parse(fetch(sl_describe, shop.keyspace, "note"_t)).size(), 1U);
}

TEST_F(CSequences, IdFollowsItsElement) {
  EXPECT_EQ(get(tasks, "list"_t), "");
  for (const sl_text value : {"1"_t, "2"_t}) EXPECT_EQ(write(sl_put, tasks, "list"_t, none, value), sl_ok);
  const std::string second = id_of_task("1"_t).dump();
  EXPECT_EQ(write(sl_insert, tasks, 1U, none, "3"_t), sl_ok);
  EXPECT_EQ(write(sl_move, tasks, text(second), 0U), sl_ok);
  EXPECT_EQ(write(sl_put, tasks, "list"_t, text(second), "4"_t), sl_ok);
  EXPECT_EQ(shop.json(), R"({"tasks":[4,1,3]})");
  EXPECT_EQ(write(sl_remove, tasks, "list"_t, text(second)), sl_ok);
  EXPECT_EQ(write(sl_remove, tasks, "list"_t, text(second)), sl_invalid_argument);
  EXPECT_EQ(Json::parse(get(tasks, "list"_t))[1]["value"], 3);
}

TEST_F(CSequences, PlaceLeadsThroughAGMap) {
  shop.merge(R"({"user":{"$types":{"g_map":{"age":36}}}})");
  EXPECT_EQ(get(R"(["user","age"])"_t, "lww_register"_t), "36");
  EXPECT_EQ(write(sl_splice, R"(["user","bio"])"_t, 0U, 0U, "Hi"_t), sl_ok);
  EXPECT_EQ(shop.json(), R"({"user":{"age":36,"bio":"Hi"}})");
  EXPECT_EQ(write(sl_insert, tasks, 0U, "g_map"_t, none), sl_ok);
  EXPECT_EQ(write(sl_add, R"(["tasks",0,"hours"])"_t, "pn_counter"_t, 2), sl_ok);
  EXPECT_EQ(get(R"(["tasks",0,"hours"])"_t, "pn_counter"_t), "2");
}

TEST_F(CSequences, PlaceLeadsThroughAList) {
  EXPECT_EQ(write(sl_insert, tasks, 0U, "or_map"_t, none), sl_ok);
  EXPECT_EQ(write(sl_splice, R"(["tasks",0,"title"])"_t, 0U, 0U, "Pay"_t), sl_ok);
  EXPECT_EQ(get(text(Json{"tasks", id_of_task("0"_t), "title"}.dump()), "text"_t), R"("Pay")");
  EXPECT_EQ(get(R"(["tasks",1,"title"])"_t, "text"_t), "");
  EXPECT_EQ(write(sl_splice, R"(["tasks",1,"title"])"_t, 0U, 0U, "x"_t), sl_invalid_argument);
  EXPECT_EQ(write(sl_splice, R"(["tasks",0])"_t, 0U, 0U, "x"_t), sl_wrong_type);
  EXPECT_EQ(shop.json(), R"({"tasks":[{"title":"Pay"}]})");
}

TEST_F(CSequences, WrongArgumentsWriteNothing) {
  EXPECT_EQ(write(sl_splice, note, 0U, SIZE_MAX, "x"_t), sl_invalid_argument);
  EXPECT_EQ(write(sl_splice, note, 0U, 0U, "\xff"_t), sl_invalid_argument);
  EXPECT_EQ(write(sl_put, note, "text"_t, none, "3"_t), sl_wrong_type);
  EXPECT_EQ(write(sl_mark, note, 0U, 0U, "bold"_t, "true"_t, "wide"_t), sl_invalid_argument);
  EXPECT_EQ(write(sl_insert, tasks, 0U, "text"_t, "3"_t), sl_invalid_argument);
  EXPECT_EQ(write(sl_move, tasks, "-1"_t, 0U), sl_invalid_argument);
  EXPECT_EQ(shop.json(), "{}");
}

TEST_F(CSequences, WatcherGetsTheWholeTextInAReplayAndThenEdits) {
  const std::string seen = shop.merge(R"({"note":{"$types":{"text":"tea"}}})");
  write(sl_splice, note, 0U, 0U, "Buy "_t);
  Json batches;
  auto* watch = output_of<sl_subscription*>(sl_watch, shop.keyspace, none, text(seen), collect, &batches);
  write(sl_splice, note, 0U, 4U, none);
  write(sl_mark, note, 0U, 3U, "bold"_t, "true"_t, "after"_t);
  write(sl_insert, tasks, 0U, none, "7"_t);
  sl_unwatch(watch);

  ASSERT_EQ(batches.size(), 4U);
  EXPECT_EQ(batches[0]["events"][0]["edits"].dump(), R"([{"at":0,"erase":"all","insert":"Buy tea"}])");
  EXPECT_EQ(batches[1]["events"][0]["edits"].dump(), R"([{"at":0,"erase":4,"insert":""}])");
  EXPECT_EQ(batches[2]["events"][0]["new_spans"], true);
  EXPECT_EQ(batches[3]["events"][0]["edits"][0]["insert"].dump(), get(tasks, "list"_t));
}

}  // namespace
}  // namespace syncline::test
