// Writes, reads and watches documents through the C interface.
#include <cstdint>
#include <string>

#include "tests/bindings/c_replica.h"
#include "tests/support/eventually.h"

namespace syncline::test {
namespace {

constexpr sl_text order = "order/7"_t;

// Makes an update of one step on the order.
template <class Function, class... Arguments>
sl_code edit_order(const CReplica& shop, Function function, Arguments... arguments) {
  return shop.write([&](sl_update* tx) { function(tx, order, arguments...); });
}

std::string order_in(const CReplica& shop, sl_text pointer = none) {
  return fetch(sl_doc_get, shop.keyspace, order, pointer);
}

// Connects two replicas until they read the same order.
void exchange_orders(const CReplica& one, const CReplica& other) {
  auto* const there = output_of<sl_link*>(sl_connect, one.replica, none, nullptr, nullptr);
  auto* const back = output_of<sl_link*>(sl_connect, other.replica, none, nullptr, nullptr);
  const auto pass_on = [](sl_link* from, sl_link* to) {
    EXPECT_EQ(sl_run(from, nullptr), sl_ok);
    for (std::string frame; !(frame = fetch(sl_send, from)).empty();)
      EXPECT_EQ(sl_receive(to, text(frame)), sl_ok);
  };
  EXPECT_TRUE(eventually([&] {
    pass_on(there, back);
    pass_on(back, there);
    return fetch(sl_digest, one.keyspace, nullptr) == fetch(sl_digest, other.keyspace, nullptr);
  }));
  sl_disconnect(there);
  sl_disconnect(back);
}

std::string text_of_output(sl_bytes bytes) {
  std::string copy(bytes.data, bytes.data + bytes.size);
  sl_free(bytes);
  return copy;
}

TEST(CDocuments, AnIdentityFollowsItsElement) {
  const CReplica shop;
  ASSERT_EQ(edit_order(shop, sl_doc_put, none, R"({"lines":[{"tags":["hot"]}]})"_t), sl_ok);
  sl_bytes json{};
  const std::string identities = fetch(sl_doc_get_pinned, shop.keyspace, order, "/lines/0"_t, &json);
  EXPECT_EQ(text_of_output(json), R"({"tags":["hot"]})");
  EXPECT_EQ(Json::parse(identities)["arrays"]["/tags"].size(), 1U);
  const std::string line = Json::parse(identities)["pointer"];

  const Steps shift_and_erase = [&](sl_update* tx) {
    sl_doc_insert(tx, order, "/lines"_t, 0, "7"_t);
    EXPECT_EQ(fetch(sl_doc_peek_pinned, tx, order, "/lines/1"_t, &json), identities);
    sl_free(json);
    EXPECT_EQ(output_of<size_t>(sl_doc_locate, tx, order, text(line), &json), 1U);
    EXPECT_EQ(text_of_output(json), '"' + line + '"');
    sl_doc_erase(tx, order, text(line));
    EXPECT_EQ(output_of<size_t>(sl_doc_locate, tx, order, text(line), &json), SIZE_MAX);
    EXPECT_EQ(text_of_output(json), "");
  };
  EXPECT_EQ(shop.write(shift_and_erase), sl_ok);
  EXPECT_EQ(order_in(shop), R"({"lines":[7]})");
}

TEST(CDocuments, OnlyTheMembersThatAnObjectShowsAreCounted) {
  const CReplica ada, bob;
  const auto count = [&](sl_text pointer, size_t count_max = SIZE_MAX) {
    return output_of<size_t>(sl_doc_count, ada.keyspace, order, pointer, count_max);
  };
  EXPECT_EQ(count(none), 0U);
  const sl_text json =
      R"({"":null,"a\u0000":{},"gone":{"x":{"y":1}},"lines":[{"n":1e999,"m":{}},[1]],"s":"{"})"_t;
  ASSERT_EQ(edit_order(ada, sl_doc_put, none, json), sl_ok);
  EXPECT_EQ(std::vector({count(none), count(none, 2), count(none, 0)}), (std::vector<size_t>{5, 2, 0}));
  EXPECT_EQ(std::vector({count("/lines/0"_t), count("/lines/0"_t, 1)}), (std::vector<size_t>{2, 1}));
  for (const sl_text other :
       {"/lines"_t, "/lines/1"_t, "/lines/0/m"_t, "/s"_t, "/"_t, "/none"_t, "/none/x"_t})
    EXPECT_EQ(count(other), 0U) << other.data;

  exchange_orders(ada, bob);
  ASSERT_EQ(edit_order(bob, sl_doc_put, "/gone/x/z"_t, "2"_t), sl_ok);
  ada.write([](sl_update* tx) {
    sl_doc_erase(tx, order, "/gone/x"_t);
    EXPECT_EQ(output_of<size_t>(sl_doc_peek_count, tx, order, "/gone"_t, SIZE_MAX), 0U);
    EXPECT_EQ(output_of<size_t>(sl_doc_peek_count, tx, order, none, SIZE_MAX), 5U);
  });
  exchange_orders(ada, bob);
  EXPECT_EQ(fetch(sl_doc_get, ada.keyspace, order, "/gone"_t), "{}");
  EXPECT_EQ(count("/gone"_t), 0U) << "Bob's write is hidden";
  size_t unused = 0;
  EXPECT_EQ(sl_doc_count(ada.keyspace, order, "lines"_t, 1, &unused), sl_invalid_argument);
}

TEST(CDocuments, ElementsThatDifferInTheNamedMemberAreDifferent) {
  const CReplica ada, bob;
  ASSERT_EQ(edit_order(ada, sl_doc_put, none, R"([{"ean":1,"n":1}])"_t), sl_ok);
  exchange_orders(ada, bob);
  const Steps replace = [](sl_update* tx) {
    sl_doc_identified_by(tx, "ean"_t);
    sl_doc_put(tx, order, none, R"([{"ean":2,"n":1}])"_t);
  };
  EXPECT_EQ(ada.write(replace), sl_ok);
  EXPECT_EQ(edit_order(bob, sl_doc_merge_existing, "/0"_t, R"({"paid":true})"_t), sl_ok);
  exchange_orders(ada, bob);
  EXPECT_EQ(order_in(ada), R"([{"ean":2,"n":1}])");
}

TEST(CDocuments, SetWritesItsDigitsAndKeepsTheUnseenAdditionsOfACounter) {
  const CReplica shop;
  ASSERT_EQ(edit_order(shop, sl_doc_put, none, R"({"n":1,"price":1.5})"_t), sl_ok);
  EXPECT_EQ(edit_order(shop, sl_doc_add, "/n"_t, 10), sl_ok);
  EXPECT_EQ(edit_order(shop, sl_doc_set, "/n"_t, "3"_t, "1"_t), sl_ok);
  EXPECT_EQ(edit_order(shop, sl_doc_set, "/price"_t, "1.50"_t, none), sl_ok);
  EXPECT_EQ(order_in(shop), R"({"n":13,"price":1.50})");
}

TEST(CDocuments, TwoSavedSumsCountOnceAndTwoEditsTwice) {
  const CReplica ada, bob;
  const Steps create = [](sl_update* tx) {
    sl_doc_declare(tx, R"([["/saved","counter"],["/edited","counter"]])"_t);
    sl_doc_put(tx, order, none, R"({"edited":1,"saved":1})"_t);
  };
  ASSERT_EQ(ada.write(create), sl_ok);
  exchange_orders(ada, bob);
  const Steps count = [](sl_update* tx) {
    EXPECT_EQ(output_of<int>(sl_doc_save, tx, order, "/saved"_t, "2"_t, "1"_t, nullptr, nullptr), 1);
    EXPECT_EQ(output_of<int>(sl_doc_edit, tx, order, "/edited"_t, "2"_t, "1"_t, nullptr, nullptr), 1);
  };
  EXPECT_EQ(ada.write(count), sl_ok);
  EXPECT_EQ(bob.write(count), sl_ok);
  exchange_orders(ada, bob);
  EXPECT_EQ(order_in(ada), R"({"edited":3,"saved":2})");
}

TEST(CDocuments, ADeclarationHoldsForOneWrite) {
  const CReplica shop;
  const Steps put_two = [](sl_update* tx) {
    sl_doc_declare(tx, R"([["/n","counter"]])"_t);
    EXPECT_EQ(output_of<int>(sl_doc_put_if_absent, tx, order, none, R"({"n":1})"_t), 1);
    sl_doc_put(tx, order, "/inner"_t, R"({"n":1})"_t);
    EXPECT_EQ(output_of<int>(sl_doc_put_if_absent, tx, order, none, "7"_t), 0);
  };
  EXPECT_EQ(shop.write(put_two), sl_ok);
  sl_bytes json{};
  const std::string identities = fetch(sl_doc_get_pinned, shop.keyspace, order, none, &json);
  EXPECT_EQ(text_of_output(json), R"({"inner":{"n":1},"n":1})");
  EXPECT_EQ(Json::parse(identities)["counters"], Json::array({"/n"}));
}

TEST(CDocuments, AMalformedDeclarationFailsItsWrite) {
  const CReplica shop;
  for (const sl_text parts : {"["_t, "{}"_t, R"(["/n"])"_t, R"([["n","text"]])"_t, R"([["/n","set"]])"_t}) {
    const Steps put = [&](sl_update* tx) {
      sl_doc_declare(tx, parts);
      sl_doc_put(tx, order, none, R"({"n":""})"_t);
    };
    EXPECT_EQ(shop.write(put), sl_invalid_argument);
  }
  EXPECT_EQ(order_in(shop), "");
}

TEST(CDocuments, CarefulWritesNeitherCreateARecordNorHideACounter) {
  const CReplica shop;
  EXPECT_EQ(edit_order(shop, sl_doc_merge_existing, none, R"({"paid":true})"_t), sl_invalid_argument);
  const Steps put_both = [](sl_update* tx) {
    sell(nullptr, tx);
    EXPECT_EQ(output_of<int>(sl_doc_try_put, tx, "sold"_t, "7"_t), 0);
    EXPECT_EQ(output_of<int>(sl_doc_try_put, tx, "new"_t, "7"_t), 1);
  };
  EXPECT_EQ(shop.write(put_both), sl_ok);
  EXPECT_EQ(Json::parse(shop.json()), Json::parse(R"({"new":7,"sold":1})"));
}

TEST(CDocuments, ASaveReportsAnErasureAndAsksItsRereader) {
  const CReplica shop;
  const Steps save_twice = [](sl_update* tx) {
    EXPECT_EQ(output_of<int>(sl_doc_save, tx, order, none, R"({"n":2})"_t, R"({"n":1})"_t, nullptr, nullptr),
              0);
    EXPECT_EQ(output_of<int>(sl_doc_save, tx, order, none, R"({"n":2})"_t, none, nullptr, nullptr), 1);
  };
  EXPECT_EQ(shop.write(save_twice), sl_ok);
  const Steps save_struct = [](sl_update* tx) {
    const sl_rereader refuse = [](void*, sl_text, sl_text* shown) { return *shown = "no order"_t, 1; };
    int is_saved = 0;
    sl_doc_save(tx, order, none, R"({"n":3})"_t, R"({"n":2})"_t, refuse, nullptr, &is_saved);
  };
  EXPECT_EQ(shop.write(save_struct), sl_wrong_type);
  EXPECT_EQ(order_in(shop), R"({"n":2})");
}

TEST(CDocuments, EachCallKeepsAllDigits) {
  const CReplica shop;
  const std::string json =
      R"({"":[[],{}],"$ref":0.10000000000000000001,"serial":123456789012345678901234567890})";
  std::string batch;
  const auto keep = [](void* last, sl_text event) {
    static_cast<std::string*>(last)->assign(event.data, event.size);
  };
  auto* const watch = output_of<sl_subscription*>(sl_watch, shop.keyspace, none, none, keep, &batch);
  EXPECT_EQ(edit_order(shop, sl_doc_put, none, text(json)), sl_ok);
  sl_unwatch(watch);
  EXPECT_EQ(order_in(shop), json);
  EXPECT_EQ(order_in(shop, "/serial"_t), "123456789012345678901234567890");
  EXPECT_EQ(fetch(sl_get, shop.keyspace, R"(["order/7"])"_t, "document"_t, none), json);
  EXPECT_THAT(shop.json(), HasSubstr(json));
  EXPECT_THAT(batch, HasSubstr(json));
}

TEST(CDocuments, StepsOfOneUpdateSeeEachOther) {
  const CReplica shop;
  const sl_code code = shop.write([](sl_update* tx) {
    sl_put(tx, R"(["order/7"])"_t, "document"_t, none, R"({"lines":["tea"],"old":1,"tip":2})"_t);
    sl_doc_insert(tx, order, "/lines"_t, SIZE_MAX, R"({"item":"jam"})"_t);
    sl_doc_insert(tx, order, "/lines"_t, 0, "0"_t);
    sl_doc_move(tx, order, "/lines"_t, 2, 0);
    sl_doc_merge(tx, order, none, R"({"old":null,"paid":true})"_t);
    sl_doc_patch(tx, order, "/lines"_t, R"([{"op":"remove","path":"/1"}])"_t);
    sl_doc_erase(tx, order, "/tip"_t);
    EXPECT_EQ(fetch(sl_doc_peek, tx, order, "/lines/0/item"_t), R"("jam")");
  });
  EXPECT_EQ(code, sl_ok) << sl_last_error();
  EXPECT_EQ(order_in(shop), R"({"lines":[{"item":"jam"},"tea"],"paid":true})");
  EXPECT_EQ(order_in(shop, "/tip"_t), "");
  EXPECT_EQ(edit_order(shop, sl_doc_erase, none), sl_ok);
  EXPECT_EQ(shop.json(), "{}");
}

TEST(CDocuments, PutWithABaseKeepsWhatChangedSince) {
  const CReplica shop;
  EXPECT_EQ(edit_order(shop, sl_doc_put, none, R"({"a":1,"b":5})"_t), sl_ok);
  EXPECT_EQ(edit_order(shop, sl_doc_put_with_base, none, R"({"a":2,"b":1})"_t, R"({"a":1,"b":1})"_t), sl_ok);
  EXPECT_EQ(order_in(shop), R"({"a":2,"b":5})");
}

TEST(CDocuments, ConcurrentEditsOfTextsAndCountersAllCount) {
  const CReplica ada;
  const CReplica bob;
  EXPECT_EQ(edit_order(ada, sl_doc_put, none, R"({"likes":1,"note":"tea"})"_t), sl_ok);
  EXPECT_EQ(edit_order(ada, sl_doc_make, "/likes"_t, "counter"_t), sl_ok);
  EXPECT_EQ(edit_order(ada, sl_doc_make, "/note"_t, "text"_t), sl_ok);
  exchange_orders(ada, bob);
  EXPECT_EQ(edit_order(ada, sl_doc_add, "/likes"_t, 2), sl_ok);
  EXPECT_EQ(edit_order(bob, sl_doc_add, "/likes"_t, 3), sl_ok);
  EXPECT_EQ(edit_order(ada, sl_doc_splice, "/note"_t, 0U, 0U, "hot "_t), sl_ok);
  EXPECT_EQ(edit_order(bob, sl_doc_splice, "/note"_t, SIZE_MAX, 0U, "!"_t), sl_ok);
  EXPECT_EQ(edit_order(bob, sl_doc_mark, "/note"_t, 0U, 3U, "bold"_t, "true"_t, "none"_t), sl_ok);
  exchange_orders(ada, bob);
  EXPECT_EQ(order_in(ada), R"({"likes":6,"note":"hot tea!"})");
  EXPECT_EQ(fetch(sl_doc_spans, ada.keyspace, order, "/note"_t),
            R"([{"attribute":"bold","begin":4,"end":7,"value":true}])");
}

TEST(CDocuments, ConflictsHaveTheValueThatLost) {
  const CReplica ada;
  const CReplica bob;
  EXPECT_EQ(edit_order(ada, sl_doc_put, none, R"({"tip":1})"_t), sl_ok);
  EXPECT_EQ(fetch(sl_doc_conflicts, ada.keyspace, order), "[]");
  EXPECT_EQ(edit_order(bob, sl_doc_put, none, R"({"tip":2})"_t), sl_ok);
  exchange_orders(ada, bob);
  const Json conflicts = Json::parse(fetch(sl_doc_conflicts, ada.keyspace, order));
  ASSERT_EQ(conflicts.size(), 1U);
  EXPECT_EQ(conflicts[0]["pointer"], "/tip");
  EXPECT_EQ(conflicts[0]["value"], order_in(ada, "/tip"_t) == "1" ? 2 : 1);
  EXPECT_TRUE(conflicts[0].contains("writer") && conflicts[0].contains("time_ms"));
}

TEST(CDocuments, EventHasAPatch) {
  const CReplica shop;
  EXPECT_EQ(edit_order(shop, sl_doc_put, none, R"({"paid":false,"tip":1})"_t), sl_ok);
  const Json before = Json::parse(order_in(shop));
  Json batches;
  auto* const watch = output_of<sl_subscription*>(sl_watch, shop.keyspace, none, none, collect, &batches);
  EXPECT_EQ(edit_order(shop, sl_doc_merge, none, R"({"paid":true})"_t), sl_ok);
  sl_unwatch(watch);
  const Json event = batches.at(0).at("events").at(0);
  EXPECT_EQ(event["place"], Json::array({"order/7"}));
  EXPECT_EQ(event["type"], "document");
  EXPECT_EQ(event["patch"].at(0)["path"], "/paid");
  EXPECT_EQ(before.patch(event["patch"]), Json::parse(order_in(shop)));
}

TEST(CDocuments, WrongStepChangesNothing) {
  const CReplica shop;
  EXPECT_EQ(edit_order(shop, sl_doc_put, none, R"({"a":"x"})"_t), sl_ok);
  EXPECT_EQ(edit_order(shop, sl_doc_put, none, "{"_t), sl_invalid_argument);
  EXPECT_EQ(edit_order(shop, sl_doc_put, none, sl_text{nullptr, 1}), sl_invalid_argument);
  EXPECT_EQ(edit_order(shop, sl_doc_put, "a"_t, "1"_t), sl_invalid_argument);
  EXPECT_EQ(edit_order(shop, sl_doc_put, "/b/c"_t, "1"_t), sl_invalid_argument);
  EXPECT_EQ(edit_order(shop, sl_doc_make, "/a"_t, "set"_t), sl_invalid_argument);
  EXPECT_EQ(edit_order(shop, sl_doc_add, "/a"_t, 1), sl_wrong_type);
  EXPECT_EQ(edit_order(shop, sl_doc_patch, none, R"([{"op":"test","path":"/a","value":1}])"_t), sl_aborted);
  EXPECT_EQ(edit_order(shop, sl_doc_put, none, text(std::string(513, '[') + std::string(513, ']'))),
            sl_too_large);
  sl_bytes json{};
  EXPECT_EQ(sl_doc_get(shop.keyspace, order, "a"_t, &json), sl_invalid_argument);
  EXPECT_EQ(order_in(shop), R"({"a":"x"})");
}

}  // namespace
}  // namespace syncline::test
