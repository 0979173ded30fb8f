// Watchers cost only what they listen to.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "tests/store/watch_fixture.h"

namespace syncline {
namespace {

class ReadCountingStore : public MapStore {
 public:
  Result<std::optional<std::string_view>> find(std::string_view keyspace, std::string_view leaf) override {
    ++reads_;
    return MapStore::find(keyspace, leaf);
  }
  Result<void> scan(std::string_view keyspace, std::string_view from,
                    absl::FunctionRef<bool(std::string_view, std::string_view)> visit) override {
    return MapStore::scan(keyspace, from, [&](std::string_view leaf, std::string_view value) {
      ++reads_;
      return visit(leaf, value);
    });
  }
  std::size_t reads() const { return reads_; }

 private:
  std::size_t reads_ = 0;
};

// Returns how many leaves a new replica reads while it gets a map with so many children, and tells a watcher.
std::size_t reads_of_first_sync(int children, const char* prefix, const WatchOptions& options = {}) {
  TestClock clock;
  const auto store = std::make_shared<ReadCountingStore>();
  Replica ada = open_replica(clock, 1);
  Replica bob = open_replica(clock, 2, {.store = store});
  must(ada.keyspace("shop").update([&](Update& tx) {
    for (int i = 0; i < children; ++i) tx.at<OrMap>("stock").at<PnCounter>(std::to_string(i)).add(1);
  }));
  Keyspace shop = bob.keyspace("shop");
  const Subscription watch = prefix != nullptr ? shop.watch(
                                                     prefix, [](const EventBatch&) {}, options)
                                               : Subscription();
  EXPECT_TRUE(Wire(clock, ada, bob).sync());
  return store->reads();
}

TEST(WatchCost, AFirstSyncReadsNothingForEventsThatNobodyNeeds) {
  const std::size_t alone = reads_of_first_sync(200, nullptr);
  EXPECT_GT(reads_of_first_sync(200, "stock"), alone + 200);
  EXPECT_EQ(reads_of_first_sync(200, "other"), alone);
  EXPECT_EQ(reads_of_first_sync(200, "stock", {.leaves_max = 100}), alone);
  EXPECT_EQ(reads_of_first_sync(200, "stock", {.needs_details = [](std::string_view) { return false; }}),
            alone);
}

TEST(WatchCost, TheEventsOfALargeMapGrowWithItsSize) {
  EXPECT_LT(reads_of_first_sync(1'000, "stock"), 6 * reads_of_first_sync(200, "stock"));
}

TEST_F(WatchTest, AChangeBeyondTheLimitOfAllWatchersHasNoEvents) {
  std::vector<EventBatch> batches;
  const Subscription limited =
      shop.watch("", [&](const EventBatch& batch) { batches.push_back(batch); }, {.leaves_max = 1});
  const auto write = [&](int value) {
    return must(shop.update([value](Update& tx) { tx.reg("a").set(value), tx.reg("b").set(value); }));
  };
  const Version version = write(1);
  must(shop.update([](Update& tx) { tx.reg("a").set(2); }));
  const Subscription full = shop.watch("", note());
  write(3);
  ASSERT_EQ(batches.size(), 3U);
  EXPECT_TRUE(batches[0].is_too_large && batches[0].events.empty() && batches[0].version == version);
  EXPECT_EQ(text(batches[1]), "a 1->2");
  EXPECT_EQ(take(), std::vector<std::string>{"a 2->3, b 1->3"});
}

TEST_F(WatchTest, AWatcherOfOtherKeysDoesNotLiftTheLimit) {
  std::vector<EventBatch> batches;
  const Subscription limited =
      shop.watch("site/", [&](const EventBatch& batch) { batches.push_back(batch); }, {.leaves_max = 1});
  const Subscription full = shop.watch("title", note());
  must(shop.update(
      [](Update& tx) { tx.reg("site/1").set(1), tx.reg("site/2").set(1), tx.reg("title").set(1); }));
  must(shop.update([](Update& tx) { tx.reg("site/1").set(2); }));
  ASSERT_EQ(batches.size(), 2U);
  EXPECT_TRUE(batches[0].is_too_large && batches[0].events.empty());
  EXPECT_FALSE(batches[1].is_too_large);
  EXPECT_EQ(text(batches[1]), "site/1 1->2");
  EXPECT_THAT(take(), ::testing::ElementsAre(::testing::StartsWith("title ")));
}

TEST_F(WatchTest, EditsAreRightAfterChangesThatNobodyFollowed) {
  bool needs = true;
  std::vector<Event> events;
  const Subscription other = shop.watch("other", note());
  const auto watch_note = [&] {
    return shop.watch(
        "note", [&](const EventBatch& batch) { events.assign(batch.events.begin(), batch.events.end()); },
        {.leaves_max = 2, .needs_details = [&needs](std::string_view) { return needs; }});
  };
  const auto append = [&](const std::string& more) {
    must(shop.update([&](Update& tx) { tx.text("note").insert(tx.text("note").size(), more); }));
  };
  const auto expect_append_at = [&](std::size_t at) {
    append("x");
    EXPECT_EQ(events.at(0).text, (std::vector<TextEdit>{{at, 0, "x"}}));
  };
  Subscription watch = watch_note();
  expect_append_at(0);
  needs = false;
  append("ab");
  EXPECT_TRUE(events.at(0).lacks_details && events.at(0).key == "note" && events.at(0).text.empty());
  needs = true;
  expect_append_at(3);
  watch.reset();
  append("cd");
  watch = watch_note();
  expect_append_at(6);
}

// Returns how many leaves an edit of a watched document reads, whose text has so many characters.
std::size_t reads_of_watched_edit(std::size_t characters, std::size_t erased, std::string_view inserted) {
  const TestClock clock;
  const auto store = std::make_shared<ReadCountingStore>();
  Replica replica = open_replica(clock, 1, {.store = store});
  Keyspace shop = replica.keyspace("shop");
  std::string body(characters, 'a');
  must(shop.update([&](Update& tx) {
    tx.doc("note").put(R"({"body":"","title":"Minutes"})");
    tx.doc("note").at("/body").text().insert(0, body);
  }));
  int batches = 0;
  const Subscription watch = shop.watch("note", [&](const EventBatch&) { ++batches; });
  const std::size_t before = store->reads();
  must(shop.update([&](Update& tx) { tx.doc("note").at("/body").text().splice(9, erased, inserted); }));
  EXPECT_EQ(must(shop.doc("note").json()),
            R"({"body":")" + body.replace(9, erased, inserted) + R"(","title":"Minutes"})");
  EXPECT_EQ(batches, 1);
  return store->reads() - before;
}

TEST(WatchCost, AKeystrokeInADocumentReadsNoOtherPagesOfItsText) {
  EXPECT_EQ(reads_of_watched_edit(25'600, 0, "x"), reads_of_watched_edit(2'560, 0, "x"));
  EXPECT_EQ(reads_of_watched_edit(25'600, 1, ""), reads_of_watched_edit(2'560, 1, ""));
  EXPECT_EQ(reads_of_watched_edit(25'600, 1, "x"), reads_of_watched_edit(2'560, 1, "x"));
}

// Returns how many leaves it reads to write a member's present value again, beside so many other members.
std::size_t reads_of_watched_rewrite(int members) {
  const TestClock clock;
  const auto store = std::make_shared<ReadCountingStore>();
  Replica replica = open_replica(clock, 1, {.store = store});
  Keyspace shop = replica.keyspace("shop");
  const Version first = must(shop.update([&](Update& tx) {
    tx.doc("board").put(R"({"likes":7,"marks":{}})");
    for (int i = 0; i < members; ++i) tx.doc("board").at("/marks/m" + std::to_string(i)).set(i);
  }));
  int batches = 0;
  const Subscription watch = shop.watch("board", [&](const EventBatch&) { ++batches; });
  const std::size_t before = store->reads();
  EXPECT_NE(must(shop.update([](Update& tx) { tx.doc("board").at("/likes").set(7); })), first);
  EXPECT_EQ(batches, 0);
  return store->reads() - before;
}

TEST(WatchCost, RewritingAValueReadsNoOtherMembersOfItsDocument) {
  EXPECT_EQ(reads_of_watched_rewrite(1'000), reads_of_watched_rewrite(10));
}

}  // namespace
}  // namespace syncline
