// What wrappers for other languages need: open updates, queues, waits that can be cancelled, and undo.
#include <memory>
#include <thread>

#ifndef _WIN32
#include <poll.h>
#endif

#include "tests/bindings/c_replica.h"
#include "tests/support/eventually.h"
#include "tests/support/folder.h"

namespace syncline::test {
namespace {

using Queue = std::unique_ptr<sl_queue, decltype(&sl_queue_free)>;
Queue open_queue(std::size_t bytes_max = 1 << 20) {
  return {output_of<sl_queue*>(sl_queue_open, bytes_max), sl_queue_free};
}
Json next_in(const Queue& queue) { return Json::parse(fetch(sl_queue_take, queue.get(), patience_ms)); }

sl_update* begin_sale(const CReplica& shop, sl_text once = none) {
  auto* const update = output_of<sl_update*>(sl_begin, shop.keyspace, once);
  EXPECT_EQ(sell(nullptr, update), sl_ok);
  return update;
}

TEST(COpenUpdate, OnlyACommitWritesAndATokenCountsOnce) {
  const Folder folder;
  const std::string in_file = Json{{"path", folder / "shop.db"}}.dump();
  for (const std::string& options : {std::string(), in_file}) {
    const CReplica shop(options);
    sl_rollback(begin_sale(shop));
    EXPECT_EQ(shop.json(), "{}");
    const std::string version = fetch(sl_commit, begin_sale(shop, "a"_t));
    EXPECT_EQ(sl_wait(shop.keyspace, text(version), "durable"_t, 0), sl_ok);
    EXPECT_EQ(sl_commit(begin_sale(shop, "a"_t), nullptr), sl_ok);
    EXPECT_EQ(shop.json(), R"({"sold":1})");
  }
  const CReplica again(in_file);
  EXPECT_EQ(sl_write(again.keyspace, "a"_t, sell, nullptr, nullptr), sl_ok);
  EXPECT_EQ(again.json(), R"({"sold":1})");
}

TEST(COpenUpdate, FailedStepFailsTheCommit) {
  const CReplica shop;
  sl_update* update = begin_sale(shop);
  EXPECT_EQ(sl_update_error(update), sl_ok);
  EXPECT_EQ(sl_splice(update, R"(["note"])"_t, 5, 0, "x"_t), sl_aborted);
  EXPECT_EQ(sl_update_error(update), sl_invalid_argument);
  EXPECT_EQ(sl_commit(update, nullptr), sl_invalid_argument);
  EXPECT_EQ(shop.json(), "{}");
  EXPECT_EQ(sl_begin(shop.keyspace, text(std::string(257, 'a')), &update), sl_invalid_argument);
  EXPECT_EQ(shop.write([](sl_update* own) { EXPECT_EQ(sl_commit(own, nullptr), sl_invalid_argument); }),
            sl_ok);
}

TEST(COpenUpdate, ItsThreadIsRefusedUntilAnyThreadEndsIt) {
  const CReplica shop;
  sl_update* update = begin_sale(shop);
  EXPECT_EQ(sl_begin(shop.keyspace, none, &update), sl_invalid_argument);
  EXPECT_THAT(sl_last_error(), HasSubstr("open update"));
  std::thread waits([&] { EXPECT_EQ(sl_commit(begin_sale(shop), nullptr), sl_ok); });
  std::thread([&] { EXPECT_EQ(sl_commit(update, nullptr), sl_ok); }).join();
  waits.join();
  EXPECT_EQ(shop.json(), R"({"sold":2})");
}

TEST(CQueue, ReportsEachGapOnceAndThenItsEnd) {
  const Queue queue = open_queue(2);
  sl_bytes json{};
  EXPECT_EQ(sl_queue_take(queue.get(), 0, &json), sl_timeout);
  for (const sl_text each : {"1"_t, "2"_t, "3"_t, "4"_t}) sl_queue_push(queue.get(), each);
  sl_queue_wake(queue.get());
  EXPECT_EQ(next_in(queue), 1);
  sl_queue_push(queue.get(), "5"_t);
  sl_queue_end(queue.get());
  EXPECT_EQ(next_in(queue), 2);
  EXPECT_EQ(sl_queue_take(queue.get(), 0, &json), sl_limit);
  EXPECT_EQ(next_in(queue), 5);
  EXPECT_EQ(sl_queue_take(queue.get(), patience_ms, &json), sl_closed);
}

#ifndef _WIN32
TEST(CQueue, DescriptorIsReadableWhileAMessageWaits) {
  const Queue queue = open_queue();
  const CReplica shop;
  auto* watch = output_of<sl_subscription*>(sl_watch, shop.keyspace, none, none, sl_queue_push, queue.get());
  pollfd wanted{output_of<int>(sl_queue_descriptor, queue.get()), POLLIN, 0};
  EXPECT_EQ(poll(&wanted, 1, 0), 0);
  sl_commit(begin_sale(shop), nullptr);
  EXPECT_EQ(poll(&wanted, 1, 0), 1);
  EXPECT_EQ(next_in(queue)["events"][0]["after"], 1);
  EXPECT_EQ(poll(&wanted, 1, 0), 0);
  sl_unwatch(watch);
}
#endif

TEST(CInterrupt, EndsEachKindOfWait) {
  constexpr sl_text name = "agreed/locks"_t;
  const CReplica shop, away, voter("", name), asker("", name);
  const Queue queue = open_queue();
  const std::string version = away.merge(R"({"a":1})");
  ASSERT_EQ(sl_member(shop.replica, text(away.id()), none, 1), sl_ok);
  ASSERT_EQ(sl_found(voter.replica, name), sl_ok);
  auto* lease = output_of<sl_lease*>(sl_hold, voter.keyspace, "lock"_t, "1"_t, 600'000U, patience_ms);
  auto* node = output_of<sl_node*>(sl_node_start, shop.replica, R"({"cluster":"a"})"_t);
  sl_bytes json{};

  sl_interrupt_with([](void*) { return 1; }, nullptr);
  for (const sl_text goal : {"here"_t, "majority"_t, "stable"_t})
    EXPECT_EQ(sl_wait(shop.keyspace, text(version), goal, UINT32_MAX), sl_timeout);
  EXPECT_EQ(sl_catch_up(shop.keyspace, UINT32_MAX), sl_timeout);
  EXPECT_EQ(sl_node_wait(node, UINT32_MAX), sl_timeout);
  EXPECT_EQ(sl_queue_take(queue.get(), UINT32_MAX, &json), sl_timeout);
  EXPECT_EQ(sl_hold(voter.keyspace, "lock"_t, "2"_t, 600'000, UINT32_MAX, &lease), sl_timeout);
  EXPECT_NE(sl_hold(asker.keyspace, "lock"_t, "2"_t, 600'000, UINT32_MAX, &lease), sl_ok);
  sl_interrupt_with([](void*) { return 0; }, nullptr);
  sl_release(lease);
  sl_interrupt_with(nullptr, nullptr);
  sl_release(output_of<sl_lease*>(sl_hold, voter.keyspace, "lock"_t, "3"_t, 600'000U, 0U));
  sl_node_stop(node);
}

TEST(CTexts, AnchorsFollowEditsAndUndoTakesBackOnlyItsOwn) {
  const CReplica shop;
  const sl_text place = R"(["note"])"_t, type = "document"_t, pointer = "/body"_t;
  shop.write([](sl_update* update) { sl_doc_put(update, "note"_t, none, R"({"body":""})"_t); });
  auto* history = output_of<sl_history*>(sl_history_open, place, type, pointer, 10U);
  shop.write([&](sl_update* update) {
    sl_history_splice(update, history, 0, 0, "té"_t);
    sl_history_mark(update, history, 0, 2, "bold"_t, "true"_t, "none"_t);
    sl_history_end_step(history);
    EXPECT_EQ(output_of<std::size_t>(sl_peek_size, update, place, type, pointer), 2U);
  });
  const std::string anchor = fetch(sl_anchor, shop.keyspace, place, type, pointer, 1U, "left"_t);
  shop.write([&](sl_update* update) { sl_doc_splice(update, "note"_t, pointer, 0, 0, "> "_t); });
  EXPECT_EQ(output_of<std::size_t>(sl_anchor_find, shop.keyspace, place, type, pointer, text(anchor)), 3U);
  shop.write([&](sl_update* update) { sl_undo(update, history, nullptr); });
  EXPECT_EQ(shop.json(), R"({"note":{"body":"> "}})");
  shop.write([&](sl_update* update) { EXPECT_EQ(output_of<std::size_t>(sl_redo, update, history), 4U); });
  EXPECT_EQ(output_of<std::size_t>(sl_size, shop.keyspace, place, type, pointer), 4U);

  sl_update* const dropped = begin_sale(shop);
  sl_history_splice(dropped, history, 0, 0, "x"_t);
  sl_rollback(dropped);
  shop.write(
      [&](sl_update* update) { EXPECT_EQ(output_of<std::size_t>(sl_undo, update, history), SIZE_MAX); });
  sl_history_free(history);
}

TEST(CListing, SetsAndMapsHaveSizesAndPlacesExistByType) {
  const CReplica shop;
  shop.merge(R"({"tags":{"$types":{"or_set":[1,2,3]}},"order":{"$types":{"document":{"lines":[7]}}}})");
  const sl_text tags = R"(["tags"])"_t, users = R"(["users"])"_t, order = R"(["order"])"_t;
  shop.write([&](sl_update* update) {
    EXPECT_EQ(output_of<int>(sl_peek_exists, update, users, none, none), 0);
    sl_add(update, R"(["users","ada"])"_t, "pn_counter"_t, 5);
    sl_add(update, R"(["users","bob","visits"])"_t, "pn_counter"_t, 1);
    EXPECT_EQ(output_of<int>(sl_peek_exists, update, users, none, none), 1);
  });
  EXPECT_EQ(output_of<std::size_t>(sl_size, shop.keyspace, tags, "or_set"_t, none), 3U);
  EXPECT_EQ(output_of<std::size_t>(sl_size, shop.keyspace, users, "or_map"_t, none), 2U);
  EXPECT_EQ(output_of<int>(sl_exists, shop.keyspace, tags, "or_set"_t, none), 1);
  EXPECT_EQ(output_of<int>(sl_exists, shop.keyspace, tags, "lww_map"_t, none), 0);
  EXPECT_EQ(output_of<int>(sl_exists, shop.keyspace, order, "document"_t, "/lines/0"_t), 1);
  EXPECT_EQ(output_of<int>(sl_exists, shop.keyspace, order, "document"_t, "/lines/1"_t), 0);
}

TEST(CListing, KeysComeInPagesAndObjectsByType) {
  const CReplica shop;
  shop.merge(R"({"a/1":{"$types":{"lww_register":1,"pn_counter":0}},"a/2":2,"a/3":3,"b":4})");
  shop.write([](sl_update* update) {
    sl_add(update, R"(["a/1"])"_t, "pn_counter"_t, 5);
    EXPECT_EQ(fetch(sl_peek_objects, update, R"(["a/1"])"_t), R"({"lww_register":1,"pn_counter":5})");
  });
  EXPECT_EQ(fetch(sl_keys, shop.keyspace, "a/"_t, none, 2U), R"(["a/1","a/2"])");
  EXPECT_EQ(fetch(sl_keys, shop.keyspace, "a/"_t, "a/2\0"_t, 2U), R"(["a/3"])");
  EXPECT_EQ(fetch(sl_objects, shop.keyspace, R"(["c"])"_t), "{}");
  EXPECT_EQ(output_of<uint64_t>(sl_pending, shop.keyspace), 2U);
}

TEST(CGathering, AnAddReturnsTheTotalAndAnUpdateSeesIt) {
  const CReplica shop;
  shop.merge(R"({"name":"tea"})");
  EXPECT_EQ(output_of<int64_t>(sl_add_gathered, shop.keyspace, "hits"_t, 2), 2);
  EXPECT_EQ(output_of<int64_t>(sl_add_gathered, shop.keyspace, "hits"_t, -5), -3);
  int64_t total = 7;
  EXPECT_EQ(sl_add_gathered(shop.keyspace, "name"_t, 1, &total), sl_wrong_type);
  EXPECT_EQ(total, 7);
  shop.write([](sl_update* update) {
    EXPECT_EQ(fetch(sl_peek_objects, update, R"(["hits"])"_t), R"({"pn_counter":-3})");
  });
}

// White space around an argument keeps it from the short way.
TEST(CListing, PlainArgumentsReadLikeAnyJson) {
  const CReplica shop;
  const auto put = [&](const std::string& value) {
    const sl_text place = R"(["r"])"_t, type = "lww_register"_t;
    const sl_code code =
        shop.write([&](sl_update* update) { sl_put(update, place, type, none, text(value)); });
    return code == sl_ok ? shop.json() : "refused";
  };
  for (const std::string value : {"0", "-0", "007", "-", "+1", "-12", "1e2", "9223372036854775807",
                                  "9223372036854775808", "-9223372036854775808", "\"", "\"\"", R"("a"b")",
                                  R"("a\"")", "\"\t\"", "\"\x7f\"", "\"\xff\"", "\"a b\""})
    EXPECT_EQ(put(value), put(" " + value)) << value;
}

TEST(CDevices, LinkOfADeviceCarriesChangesAndPresence) {
  const CReplica phone, hub;
  const Queue queue = open_queue();
  ASSERT_EQ(sl_write_as(phone.replica, "default"_t, "user:ada"_t), sl_ok);
  EXPECT_EQ(sl_write_as(phone.replica, "other"_t, "user:ada"_t), sl_wrong_cluster);
  phone.merge(R"({"a":1})");
  ASSERT_EQ(sl_presence_set(phone.keyspace, "7"_t), sl_ok);
  auto* watch = output_of<sl_subscription*>(sl_watch_presence, hub.keyspace, sl_queue_push, queue.get());
  auto* up = output_of<sl_link*>(sl_connect, phone.replica, R"({"attached":true})"_t, nullptr, nullptr);
  auto* down = output_of<sl_link*>(sl_connect, hub.replica, none, nullptr, nullptr);
  EXPECT_TRUE(eventually([&] {
    for (const auto& [from, to] : {std::pair(up, down), std::pair(down, up)}) {
      sl_run(from, nullptr);
      for (std::string frame; !(frame = fetch(sl_send, from)).empty();) sl_receive(to, text(frame));
    }
    return Json::parse(fetch(sl_link_status, up))["in_sync"] == true &&
           fetch(sl_presence, hub.keyspace) != "[]";
  }));
  EXPECT_EQ(hub.json(), R"({"a":1})");
  EXPECT_EQ(next_in(queue)["presence"], true);
  EXPECT_EQ(Json::parse(fetch(sl_presence, hub.keyspace))[0]["value"], "7");
  sl_unwatch(watch);
  sl_disconnect(up);
  sl_disconnect(down);
}

TEST(CDevices, NodeTakesAUserAndWritesToTheLog) {
  const CReplica phone;
  const Queue queue = open_queue();
  auto* watch = output_of<sl_subscription*>(sl_watch_log, phone.replica, sl_queue_push, queue.get());
  auto* node =
      output_of<sl_node*>(sl_node_start, phone.replica, R"({"cluster":"a","insecure_plaintext":true})"_t);
  EXPECT_EQ(sl_node_log_in(node, "token"_t), sl_invalid_argument);
  EXPECT_EQ(sl_node_reload(node), sl_invalid_argument);
  sl_node_stop(node);
  sl_queue_end(queue.get());
  EXPECT_THAT(next_in(queue)["level"].get<std::string>(), ::testing::AnyOf("debug", "info", "warning"));
  sl_unwatch(watch);
  for (const char* option : {"user", "proxy", "jwt_keys", "jwt_issuer", "jwt_audience", "jwt_access_claim"}) {
    EXPECT_EQ(sl_node_start(phone.replica, text(Json{{option, 1}}.dump()), &node), sl_invalid_argument);
    EXPECT_THAT(sl_last_error(), HasSubstr("must be a string"));
  }
}

TEST(CDevices, NodeTakesLoginProviders) {
  const CReplica hub;
  sl_node* node = nullptr;
  const auto options = R"({"jwt_providers":[{"keys":"k","issuer":"a","audiences":["web"]},
                                            {"keys":"k","issuer":"b","audiences":["web"]}]})"_t;
  EXPECT_EQ(sl_node_start(hub.replica, options, &node), sl_invalid_argument);
  EXPECT_THAT(sl_last_error(), HasSubstr("would share their ids"));
}

}  // namespace
}  // namespace syncline::test
