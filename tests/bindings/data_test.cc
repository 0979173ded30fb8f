// Writes, reads and watches one replica through the C interface.
#include "tests/bindings/c_replica.h"
#include "tests/support/folder.h"

namespace syncline::test {
namespace {

TEST(CData, LibraryHasAVersion) {
#ifdef _WIN32  // GoogleTest has other regular expressions there.
  EXPECT_THAT(sl_version(), ::testing::MatchesRegex(R"(\d+\.\d+\.\d+)"));
#else
  EXPECT_THAT(sl_version(), ::testing::MatchesRegex(R"([0-9]+\.[0-9]+\.[0-9]+)"));
#endif
}

TEST(CData, ASeedIsTheSameChangeOnEachReplicaAndCountsOnce) {
  const CReplica ada, bob;
  const std::string version = fetch(sl_seed, ada.keyspace, sell, nullptr);
  EXPECT_EQ(fetch(sl_seed, bob.keyspace, sell, nullptr), version);
  EXPECT_EQ(sl_seed(ada.keyspace, sell, nullptr, nullptr), sl_ok);
  EXPECT_EQ(ada.json(), R"({"sold":1})");
  const sl_writer cancel = [](void*, sl_update*) { return 1; };
  EXPECT_EQ(sl_seed(ada.keyspace, cancel, nullptr, nullptr), sl_aborted);
  EXPECT_EQ(sl_seed(ada.keyspace, nullptr, nullptr, nullptr), sl_invalid_argument);
}

TEST(CData, EachTypeReadsWhatWasPut) {
  const struct {
    const char *type, *element, *value, *read;
  } cases[] = {
      {"lww_register", "", "null", "null"},
      {"lww_register", "", R"({"$base64":"AP8="})", R"({"$base64":"AP8="})"},
      {"mv_register", "", "3", "[3]"},
      {"max_register", "", "3", "3"},
      {"min_register", "", "2.5", "2.5"},
      {"ew_flag", "", "true", "true"},
      {"dw_flag", "", "false", ""},
      {"g_set", "3", "", "3"},
      {"or_set", R"("a\u0000b")", "", R"("a\u0000b")"},
      {"rw_set", "3", "", "3"},
      {"lww_map", R"("age")", "36", "36"},
      {"uniques", "", R"("ada")", "1"},
      {"histogram", "", "7", "1"},
      {"histogram", "", "0.5", "1"},
  };
  for (const auto& each : cases) {
    SCOPED_TRACE(each.type);
    const CReplica shop;
    const sl_text place = R"(["user","inner"])"_t, type = text(each.type), element = text(each.element);
    EXPECT_EQ(fetch(sl_get, shop.keyspace, place, type, element), "");
    EXPECT_EQ(shop.write([&](sl_update* tx) { sl_put(tx, place, type, element, text(each.value)); }), sl_ok);
    EXPECT_EQ(fetch(sl_get, shop.keyspace, place, type, element), each.read);
  }
}

TEST(CData, BoundedCounterSpendsOnlyItsRights) {
  const CReplica shop;
  const auto add = [&](int64_t by) {
    return shop.write([&](sl_update* tx) { sl_add(tx, R"(["seats"])"_t, "bounded_counter"_t, by); });
  };
  EXPECT_EQ(add(5), sl_ok);
  EXPECT_EQ(add(-2), sl_ok);
  EXPECT_EQ(add(-4), sl_no_rights);
  EXPECT_EQ(add(INT64_MIN), sl_overflow);
  EXPECT_EQ(shop.json(), R"({"seats":3})");
}

TEST(CData, RemovalsLeaveTheRest) {
  const CReplica shop;
  shop.merge(R"({"gone":1,"map":{"$types":{"lww_map":{"a":1,"b":2}}},)"
             R"("user":{"$types":{"or_map":{"age":3,"cart":[1,2]}}}})");
  shop.write([](sl_update* tx) {
    sl_erase(tx, "gone"_t);
    sl_remove(tx, R"(["map"])"_t, "lww_map"_t, R"("a")"_t);
    sl_remove(tx, R"(["user"])"_t, "or_map"_t, R"("age")"_t);
    sl_remove(tx, R"(["user","cart"])"_t, "or_set"_t, "1"_t);
  });
  EXPECT_EQ(shop.json(), R"({"map":{"b":2},"user":{"cart":[2]}})");
  EXPECT_EQ(fetch(sl_json, shop.keyspace, "m"_t), R"({"map":{"b":2}})");
}

TEST(CData, WriterSeesItsOwnWritesAndCanCancelThem) {
  const CReplica shop;
  const sl_writer cancel = [](void*, sl_update* tx) {
    sell(nullptr, tx);
    EXPECT_EQ(fetch(sl_peek, tx, R"(["sold"])"_t, "pn_counter"_t, none), "1");
    return -1;
  };
  EXPECT_EQ(sl_write(shop.keyspace, none, cancel, nullptr, nullptr), sl_aborted);
  EXPECT_EQ(shop.json(), "{}");
}

TEST(CData, EachTokenWritesOnce) {
  const CReplica shop;
  for (const sl_text once : {"order 1"_t, "order 1"_t, "order 2"_t})
    EXPECT_EQ(sl_write(shop.keyspace, once, sell, nullptr, nullptr), sl_ok);
  EXPECT_EQ(shop.json(), R"({"sold":2})");
}

TEST(CData, VersionAndDigestFollowChanges) {
  const CReplica shop;
  const std::string first = shop.merge(R"({"a":1})");
  const std::string digest = fetch(sl_digest, shop.keyspace, nullptr);
  EXPECT_EQ(fetch([&](sl_bytes* version) { return sl_digest(shop.keyspace, version, nullptr); }), first);
  shop.merge(R"({"b":2})");
  EXPECT_NE(fetch(sl_digest, shop.keyspace, nullptr), digest);
  EXPECT_EQ(fetch(sl_changes_since, shop.keyspace, text(first)), R"(["b"])");
  std::uint64_t repairs = 1;
  EXPECT_EQ(sl_repairs(shop.keyspace, &repairs), sl_ok);
  EXPECT_EQ(repairs, 0U);
}

TEST(CData, DescriptionNamesPlaceAndWriter) {
  const CReplica shop;
  shop.merge(R"({"user":{"cart":{"$types":{"or_set":["apples"]}}}})");
  Json writes = Json::parse(fetch(sl_describe, shop.keyspace, "user"_t));
  EXPECT_EQ(writes[0].erase("writer"), 1U);
  EXPECT_EQ(writes[0].erase("time_ms"), 1U);
  EXPECT_EQ(writes.dump(), R"([{"element":"apples","place":["user","cart"],"type":"or_set"}])");
}

TEST(CData, WatcherGetsChangesUnderItsPrefixUntilItEnds) {
  const CReplica shop;
  shop.merge(R"({"price":1})");
  Json batches;
  auto* watch = output_of<sl_subscription*>(sl_watch, shop.keyspace, "p"_t, none, collect, &batches);
  const std::string version = shop.merge(R"({"price":2,"other":2})");
  sl_unwatch(watch);
  shop.merge(R"({"price":3})");

  ASSERT_EQ(batches.size(), 1U);
  EXPECT_EQ(batches[0]["version"], version);
  EXPECT_EQ(batches[0]["local"], true);
  Json& events = batches[0]["events"];
  EXPECT_EQ(events[0].erase("writer"), 1U);
  EXPECT_EQ(events[0].erase("time_ms"), 1U);
  EXPECT_EQ(events.dump(), R"([{"after":2,"before":1,"place":["price"],"type":"lww_register"}])");
}

TEST(CData, WatcherHearsOfADrop) {
  const CReplica shop;
  Json heard;
  auto* watch = output_of<sl_subscription*>(sl_watch_drop, shop.keyspace, collect, &heard);
  shop.merge(R"({"price":1})");
  EXPECT_EQ(sl_keyspace_drop(shop.replica, "shop"_t), sl_ok);
  sl_unwatch(watch);
  EXPECT_EQ(heard.dump(), R"([{"dropped":true}])");
  EXPECT_EQ(sl_watch_drop(shop.keyspace, collect, &heard, &watch), sl_closed);
}

TEST(CData, WatcherResumesAfterAVersion) {
  const CReplica shop;
  const std::string seen = shop.merge(R"({"seen":1})");
  shop.merge(R"({"missed":2})");
  Json batches;
  sl_unwatch(output_of<sl_subscription*>(sl_watch, shop.keyspace, none, text(seen), collect, &batches));
  EXPECT_EQ(batches[0]["replayed"], true);
  ASSERT_EQ(batches[0]["events"].size(), 1U);
  EXPECT_EQ(batches[0]["events"][0]["place"][0], "missed");
}

TEST(CData, WaitingForTheDiskCommitsGatheredUpdates) {
  const Folder folder;
  const CReplica shop(Json{{"path", folder / "db"}, {"commit_window_ms", 3'600'000}}.dump());
  Json committed;
  auto* watch = output_of<sl_subscription*>(sl_watch, shop.keyspace, none, none, collect, &committed);
  const std::string version = shop.merge(R"({"a":1})");
  EXPECT_EQ(committed.size(), 0U);
  EXPECT_EQ(sl_wait(shop.keyspace, text(version), "durable"_t, patience_ms), sl_ok);
  sl_unwatch(watch);
  EXPECT_EQ(committed.size(), 1U);
}

TEST(CData, FileAndBackupKeepTheData) {
  const Folder folder;
  const std::string options = Json{{"path", folder / "db"}, {"durability", "relaxed"}}.dump();
  CReplica(options).merge(R"({"a":1})");
  EXPECT_EQ(sl_backup(CReplica(options).replica, text(folder / "copy")), sl_ok);
  EXPECT_EQ(CReplica(Json{{"path", folder / "copy"}}.dump()).json(), R"({"a":1})");
}

TEST(CData, PurgeKeepsTheData) {
  const Folder folder;
  CReplica shop(Json{{"path", folder / "db"}}.dump());
  shop.merge(R"({"a":"old"})");
  shop.merge(R"({"a":"new"})");
  uint64_t kept = 1;
  EXPECT_EQ(sl_purge(shop.replica, &kept), sl_ok);
  EXPECT_EQ(kept, 0U);
  EXPECT_EQ(sl_purge(shop.replica, nullptr), sl_ok);
  EXPECT_EQ(shop.json(), R"({"a":"new"})");
}

TEST(CData, RightsAreGivenAndTakenOver) {
  const CReplica shop, till;
  const sl_text stock = R"(["stock"])"_t;
  const std::string actor = fetch(sl_reserve_actor, till.keyspace);
  EXPECT_EQ(shop.write([&](sl_update* tx) { sl_add(tx, stock, "bounded_counter"_t, 5); }), sl_ok);
  EXPECT_EQ(shop.write([&](sl_update* tx) { sl_rights_give(tx, stock, none, 2); }), sl_invalid_argument);
  EXPECT_EQ(shop.write([&](sl_update* tx) { sl_rights_give(tx, stock, text(actor), 2); }), sl_ok);
  EXPECT_EQ(Json::parse(fetch(sl_rights, shop.keyspace, stock))["holdings"][actor].dump(), "2");
  EXPECT_EQ(sl_rights_request(shop.keyspace, stock, 5, 0), sl_no_peer);

  EXPECT_EQ(shop.write([&](sl_update* tx) { sl_rights_take_over(tx, stock, text(actor)); }), sl_ok);
  EXPECT_EQ(sl_rights_request(shop.keyspace, stock, 5, 0), sl_ok);
}

TEST(CData, DroppedKeyspaceIsClosed) {
  const CReplica shop;
  EXPECT_EQ(shop.status()["keyspaces"].dump(), R"(["shop"])");
  EXPECT_EQ(sl_keyspace_drop(shop.replica, "shop"_t), sl_ok);
  EXPECT_EQ(shop.status()["keyspaces"].dump(), "[]");
  EXPECT_EQ(sl_write(shop.keyspace, none, sell, nullptr, nullptr), sl_closed);
}

}  // namespace
}  // namespace syncline::test
