// Calls the C interface wrongly. Each mistake must give an error instead of a crash.
#include <thread>
#include <utility>

#include "tests/bindings/c_replica.h"

namespace syncline::test {
namespace {

template <class... Parameters>
sl_code call_with_zeros(sl_code (*function)(Parameters...)) {
  return function(Parameters{}...);
}

template <class... Functions>
std::vector<sl_code> call_each_with_zeros(Functions... functions) {
  return {call_with_zeros(functions)...};
}

TEST(CMisuse, EachFunctionRefusesNull) {
  const auto codes = call_each_with_zeros(
      sl_open, sl_backup, sl_status, sl_member, sl_keyspace_open, sl_keyspace_drop, sl_write, sl_put, sl_add,
      sl_remove, sl_erase, sl_merge_json, sl_peek, sl_get, sl_json, sl_describe, sl_digest, sl_changes_since,
      sl_wait, sl_catch_up, sl_watch, sl_found, sl_voters, sl_set_voters, sl_agree, sl_hold, sl_fence,
      sl_require, sl_node_start, sl_node_peers, sl_connect, sl_receive, sl_send, sl_run, sl_splice, sl_mark,
      sl_insert, sl_move, sl_spans, sl_repairs, sl_purge, sl_doc_get, sl_doc_peek, sl_doc_conflicts,
      sl_doc_spans, sl_doc_put, sl_doc_put_with_base, sl_doc_merge, sl_doc_patch, sl_doc_erase, sl_doc_insert,
      sl_doc_move, sl_doc_make, sl_doc_splice, sl_doc_mark, sl_doc_add, sl_begin, sl_commit, sl_update_error,
      sl_size, sl_peek_size, sl_anchor, sl_anchor_find, sl_history_open, sl_history_splice, sl_history_mark,
      sl_history_end_step, sl_undo, sl_redo, sl_keys, sl_objects, sl_peek_objects, sl_exists, sl_peek_exists,
      sl_pending, sl_watch_log, sl_queue_open, sl_queue_take, sl_queue_descriptor, sl_presence_set,
      sl_presence, sl_watch_presence, sl_node_wait, sl_node_log_in, sl_node_reload, sl_write_as,
      sl_link_status, sl_waiting_edits, sl_rejections, sl_dismiss_rejection, sl_judged, sl_watch_edits,
      sl_doc_save, sl_assign, sl_doc_edit, sl_doc_put_if_absent, sl_doc_declare, sl_erase_in_parts, sl_seal,
      sl_peek_keys, sl_add_gathered, sl_doc_count, sl_doc_peek_count);
  EXPECT_THAT(codes, ::testing::Each(sl_invalid_argument));
}

TEST(CMisuse, FreeingNullDoesNothing) {
  sl_free({});
  sl_close(nullptr);
  sl_keyspace_free(nullptr);
  sl_unwatch(nullptr);
  sl_release(nullptr);
  sl_node_stop(nullptr);
  sl_disconnect(nullptr);
  sl_rollback(nullptr);
  sl_history_free(nullptr);
  sl_queue_free(nullptr);
}

TEST(CMisuse, WrongArgumentsLeaveOutputsUnchanged) {
  const CReplica shop;
  sl_bytes json{};
  sl_subscription* watch = nullptr;
  sl_keyspace* keyspace = nullptr;
  sl_node* node = nullptr;
  EXPECT_EQ(sl_json(nullptr, none, &json), sl_invalid_argument);
  EXPECT_EQ(sl_json(shop.keyspace, none, nullptr), sl_invalid_argument);
  EXPECT_EQ(sl_json(shop.keyspace, {nullptr, 3}, &json), sl_invalid_argument);
  EXPECT_EQ(sl_get(shop.keyspace, R"(["a"])"_t, "or_map"_t, none, &json), sl_wrong_type);
  EXPECT_EQ(sl_write(shop.keyspace, none, nullptr, nullptr, &json), sl_invalid_argument);
  EXPECT_EQ(sl_watch(shop.keyspace, none, none, nullptr, nullptr, &watch), sl_invalid_argument);
  EXPECT_EQ(sl_watch(shop.keyspace, none, "noon"_t, collect, nullptr, &watch), sl_invalid_argument);
  EXPECT_EQ(sl_wait(shop.keyspace, text(shop.merge("{}")), "most"_t, 0), sl_invalid_argument);
  EXPECT_EQ(sl_keyspace_open(shop.replica, none, &keyspace), sl_invalid_argument);
  EXPECT_EQ(sl_node_start(shop.replica, R"({"cluster":"a","listen":"0.0.0.0:0"})"_t, &node),
            sl_invalid_argument);
  EXPECT_EQ(sl_set_voters(shop.replica, "agreed/a"_t, R"(["xyz"])"_t, 0), sl_invalid_argument);
  EXPECT_THAT(sl_last_error(), HasSubstr("xyz"));
  EXPECT_FALSE(json.data || watch || keyspace || node);
}

TEST(CMisuse, MessageNamesTheWrongOption) {
  const std::pair<const char*, const char*> cases[] = {
      {"app.db", "can't use `app.db`: pass JSON"},
      {"[]", "pass a JSON object"},
      {R"({"paht":"app.db"})", "no option `paht`"},
      {R"({"path":3})", "`path` must be a string"},
      {R"({"hold":[3]})", "`hold` must be an array of strings"},
      {R"({"memory_bytes":-1})", "`memory_bytes` must be an integer"},
      {R"({"commit_window_ms":4294967296})", "`commit_window_ms` must be an integer"},
      {R"({"durability":"fast"})", "no durability `fast`"},
  };
  for (const auto& [options, message] : cases) {
    sl_replica* replica = nullptr;
    EXPECT_EQ(sl_open(text(options), &replica), sl_invalid_argument);
    EXPECT_THAT(sl_last_error(), HasSubstr(message));
  }
}

// Returns the code of an update in which `wrong` stands between two correct steps.
template <class Step, class... Arguments>
sl_code update_with(Step wrong, Arguments... arguments) {
  const CReplica shop;
  const sl_code code = shop.write([&](sl_update* tx) {
    EXPECT_EQ(sell(nullptr, tx), sl_ok);
    EXPECT_NE(wrong(tx, arguments...), sl_ok);
    EXPECT_EQ(sell(nullptr, tx), sl_aborted);
  });
  EXPECT_EQ(shop.json(), "{}");
  return code;
}

TEST(CMisuse, WrongStepFailsTheWholeUpdate) {
  const sl_text place = R"(["a"])"_t;
  EXPECT_EQ(update_with(sl_put, place, "bag"_t, "1"_t, none), sl_invalid_argument);
  EXPECT_EQ(update_with(sl_put, place, "or_set"_t, "[1]"_t, none), sl_invalid_argument);
  EXPECT_EQ(update_with(sl_put, place, "or_set"_t, "1"_t, "1"_t), sl_invalid_argument);
  EXPECT_EQ(update_with(sl_put, place, "lww_map"_t, "1"_t, "1"_t), sl_invalid_argument);
  EXPECT_EQ(update_with(sl_put, place, "ew_flag"_t, none, "1"_t), sl_wrong_type);
  EXPECT_EQ(update_with(sl_put, place, "histogram"_t, none, "true"_t), sl_wrong_type);
  EXPECT_EQ(update_with(sl_put, place, "pn_counter"_t, none, "1"_t), sl_wrong_type);
  EXPECT_EQ(update_with(sl_add, place, "or_set"_t, 1), sl_wrong_type);
  EXPECT_EQ(update_with(sl_add, place, "g_counter"_t, -1), sl_invalid_argument);
  EXPECT_EQ(update_with(sl_remove, place, "g_set"_t, "1"_t), sl_wrong_type);
  EXPECT_EQ(update_with(sl_merge_json, "{"_t), sl_invalid_argument);
  EXPECT_EQ(update_with(sl_require, nullptr), sl_invalid_argument);
}

TEST(CMisuse, MalformedPlacesAreRefused) {
  const auto add_at = [](const std::string& place) {
    return update_with(sl_add, text(place), "g_counter"_t, 1);
  };
  for (const char* place : {"", "cart", R"("cart")", "[]", "[1]"})
    EXPECT_EQ(add_at(place), sl_invalid_argument);
  EXPECT_EQ(add_at(std::string(100'000, '[') + std::string(100'000, ']')), sl_invalid_argument);
  EXPECT_EQ(add_at(Json(std::vector<std::string>(34, "deep")).dump()), sl_too_large);
}

TEST(CMisuse, WriterCannotCallItsReplica) {
  const CReplica shop;
  sl_bytes json{};
  sl_code inner = sl_ok;
  shop.write([&](sl_update*) { inner = sl_status(shop.replica, &json); });
  EXPECT_EQ(inner, sl_invalid_argument);
}

TEST(CMisuse, ReplicaClosesWithItsLastNodeOrLink) {
  CReplica shop;
  auto* node = output_of<sl_node*>(sl_node_start, shop.replica, R"({"cluster":"a"})"_t);
  auto* link = output_of<sl_link*>(sl_connect, shop.replica, R"({"cluster":"a"})"_t, nullptr, nullptr);
  sl_close(std::exchange(shop.replica, nullptr));
  sl_disconnect(link);
  EXPECT_EQ(shop.json(), "{}");

  sl_node_stop(node);
  sl_subscription* watch = nullptr;
  EXPECT_EQ(sl_watch(shop.keyspace, none, none, collect, nullptr, &watch), sl_closed);
  EXPECT_EQ(sl_digest(shop.keyspace, nullptr, nullptr), sl_closed);
}

TEST(CMisuse, EachThreadHasItsOwnLastError) {
  sl_backup(nullptr, none);
  std::thread([] { sl_erase(nullptr, none); }).join();
  EXPECT_STREQ(sl_last_error(), "invalid_argument: `replica` is null: pass a valid pointer");
}

// Compiled programs contain these numbers.
TEST(CMisuse, CodesKeepTheirNumbers) {
  const sl_code in_order[] = {
      sl_ok,           sl_invalid_argument, sl_too_large,       sl_overflow,      sl_no_rights, sl_wrong_type,
      sl_unknown_type, sl_malformed,        sl_unsupported,     sl_wrong_cluster, sl_limit,     sl_storage,
      sl_damaged,      sl_timeout,          sl_version_too_old, sl_network,       sl_aborted,   sl_closed,
      sl_disk_full,    sl_no_peer,          sl_denied,          sl_internal};
  int number = 0;
  for (const sl_code code : in_order) EXPECT_EQ(code, number++);
}

}  // namespace
}  // namespace syncline::test
