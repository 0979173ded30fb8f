// Attached files, through the C interface.
#include "tests/bindings/c_replica.h"

namespace syncline::test {
namespace {

TEST(CFiles, AFileIsAttachedOfflineAndKept) {
  const CReplica shop;
  auto* const queue = output_of<sl_queue*>(sl_queue_open, 65'536U);
  auto* const watch = output_of<sl_subscription*>(sl_watch_files, shop.replica, sl_queue_push, queue);
  const std::string reference = fetch(sl_attach, shop.keyspace, "te\0a"_t, "text/plain"_t);
  const sl_text file = text(reference);
  EXPECT_EQ(Json::parse(fetch(sl_queue_take, queue, patience_ms))["reference"], reference);
  sl_unwatch(watch);
  sl_queue_free(queue);
  EXPECT_EQ(sl_file_fetch(shop.keyspace, file, 0), sl_ok);
  EXPECT_EQ(fetch(sl_file_read, shop.keyspace, file, 2U, SIZE_MAX), std::string("\0a", 2));
  EXPECT_EQ(fetch(sl_set_aside_file, shop.replica, "shop"_t, file, 0U, 2U), "te");
  EXPECT_EQ(sl_file_pin(shop.keyspace, file, 1), sl_ok);
  EXPECT_EQ(Json::parse(fetch(sl_file_status, shop.keyspace, file))["state"], "unsent");
  EXPECT_EQ(sl_uploaded(shop.keyspace, 0), sl_timeout);
  EXPECT_EQ(sl_file_evict(shop.keyspace, file), sl_no_peer);
  EXPECT_EQ(sl_file_request(shop.keyspace, "photo.png"_t), sl_invalid_argument);

  const CReplica other;
  EXPECT_EQ(sl_copy_file(other.keyspace, file, nullptr), sl_invalid_argument);
  EXPECT_EQ(sl_copy_file(other.keyspace, file, shop.keyspace), sl_ok);
  EXPECT_EQ(Json::parse(fetch(sl_files, other.replica, "shop"_t))[0]["reference"], reference);
}

TEST(CFiles, ADraftHasALimitAndMayOutliveItsReplica) {
  sl_draft* draft = nullptr;
  {
    const CReplica shop(R"({"files_size_bytes":3})");
    draft = output_of<sl_draft*>(sl_draft_open, shop.keyspace, none);
    for (const sl_text piece : {"t"_t, none, "ea"_t}) EXPECT_EQ(sl_draft_write(draft, piece), sl_ok);
    EXPECT_EQ(fetch(sl_draft_finish, draft), fetch(sl_attach, shop.keyspace, "tea"_t, none));
    EXPECT_NE(sl_draft_write(draft, "!"_t), sl_ok);
    sl_draft_free(draft);
    draft = output_of<sl_draft*>(sl_draft_open, shop.keyspace, none);
    EXPECT_EQ(sl_draft_write(draft, "milk"_t), sl_too_large);
    sl_draft_free(draft);
    draft = output_of<sl_draft*>(sl_draft_open, shop.keyspace, none);
  }
  sl_bytes reference{};
  EXPECT_EQ(sl_draft_finish(draft, &reference), sl_closed);
  sl_draft_free(draft);
  sl_draft_free(nullptr);
}

}  // namespace
}  // namespace syncline::test
