// The version that comes with each batch.
#include <atomic>
#include <thread>

#include "tests/store/harness.h"

namespace syncline {
namespace {

class WatchVersions : public TwoReplicas {
 protected:
  // Stores a copy of each batch. Watchers may keep them.
  auto keep() {
    return [this](const EventBatch& batch) { batches.push_back(batch); };
  }
  std::vector<EventBatch> batches;
};

TEST_F(WatchVersions, EachBatchSaysHowFarItCame) {
  must(adas.update([](auto& tx) { tx.set("before").insert(1); }));
  const auto watch = adas.watch("stock/", keep());
  const Version first = must(adas.update([](auto& tx) { tx.counter("stock/apples").add(1); }));
  must(bobs.update([](auto& tx) { tx.counter("elsewhere").add(1); }));
  ASSERT_TRUE(Wire(clock, ada, bob).sync());
  must(adas.update([](auto& tx) { tx.counter("stock/pears").add(1); }));
  ASSERT_EQ(batches.size(), 2U);
  EXPECT_EQ(batches[0].version, first);
  EXPECT_EQ(batches[1].version, adas.version())
      << "the version also covers changes that didn't concern the watcher";
  EXPECT_EQ(batches[0].events.front().key, "stock/apples") << "a copied batch owns its events";
}

// Ten changes come in one frame. The version of each batch covers its own change and those before it.
TEST_F(WatchVersions, ChangesOfOneFrameHaveVersionsOfTheirOwn) {
  Wire wire(clock, ada, bob);
  must(bobs.update([](auto& tx) { tx.set("s").insert(0); }));
  ASSERT_TRUE(wire.sync());
  const auto watch = adas.watch("", keep());
  const std::uint64_t first = bobs.version().counter(*bobs.actor());
  for (int i = 1; i <= 10; ++i) must(bobs.update([i](auto& tx) { tx.set("s").insert(i); }));
  ASSERT_TRUE(wire.sync());
  ASSERT_EQ(batches.size(), 10U);
  for (std::size_t i = 0; i < batches.size(); ++i)
    EXPECT_EQ(batches[i].version.counter(*bobs.actor()), first + i + 1);
  EXPECT_EQ(batches.back().version, adas.version());
}

TEST_F(WatchVersions, APassIsCoveredWhole) {
  must(bobs.update([](auto& tx) { tx.set("s").insert(1); }));
  must(bobs.update([](auto& tx) { tx.set("s").insert(2); }));
  const auto watch = adas.watch("", keep());
  ASSERT_TRUE(Wire(clock, ada, bob).sync());
  ASSERT_FALSE(batches.empty());
  EXPECT_EQ(batches.back().version, adas.version());
}

TEST_F(WatchVersions, ARecreatedKeyspaceStartsWithAnEmptyVersion) {
  const auto watch = adas.watch("", keep());
  must(adas.update([](auto& tx) { tx.set("s").insert(1); }));
  must(ada.drop_keyspace("shop"));
  Keyspace again = ada.keyspace("shop");
  must(again.update([](auto& tx) { tx.set("s").insert(2); }));
  ASSERT_EQ(batches.size(), 3U);
  EXPECT_TRUE(batches[1].version.empty()) << "The removal of the data.";
  EXPECT_EQ(batches.back().version, again.version());
}

// A mirror reads once and then follows the events. Meanwhile, another thread writes all the time.
TEST_F(WatchVersions, ReadAndWatchLeaveNoGapAndTellNothingTwice) {
  std::atomic<bool> done = false;
  std::thread writer([&] {
    for (int i = 0; !done || i < 100; ++i) must(adas.update([](auto& tx) { tx.counter("n").add(1); }));
  });
  for (int round = 0; round < 20; ++round) {
    std::int64_t mirrored = 0;
    Version version;
    std::atomic<int> heard = 0;
    auto watch = must(adas.read_and_watch(
        "",
        [&](Reader& reader) {
          mirrored = reader.counter("n").total();
          version = reader.version();
        },
        [&](const EventBatch& batch) {
          EXPECT_EQ(batch.events.front().before.value_or(0), Value(mirrored));
          mirrored = *batch.events.front().after->integer();
          EXPECT_TRUE(batch.version.includes(version) && batch.version != version);
          version = batch.version;
          ++heard;
        }));
    must(adas.wait_until([&](Reader&) { return heard > 2; }, 60s));
  }
  done = true;
  writer.join();
}

TEST_F(WatchVersions, ReadAndWatchCommitWhatWasGatheredFirst) {
  Replica replica = open_replica(clock, 9, {.store = std::make_shared<MapStore>(), .commit_window = 1h});
  Keyspace shop = replica.keyspace("shop");
  const auto earlier = shop.watch("", [](const EventBatch&) {});  // So the first change has an event.
  must(shop.update([](auto& tx) { tx.counter("n").add(1); }));
  std::int64_t read = 0;
  const auto watch = must(shop.read_and_watch(
      "", [&](Reader& reader) { read = reader.counter("n").total(); }, keep()));
  must(shop.update([](auto& tx) { tx.counter("n").add(1); }));
  must(shop.flush());
  EXPECT_EQ(read, 1);
  ASSERT_EQ(batches.size(), 1U) << "read_and_watch() already returned the first change";
  EXPECT_EQ(batches[0].events[0].before, Value(1));
}

}  // namespace
}  // namespace syncline
