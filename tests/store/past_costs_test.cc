// What overwritten values, erased keys and former writers cost a replica that lives on.
#include <gmock/gmock.h>

#include <deque>
#include <random>

#include "tests/store/harness.h"
#include "tests/support/folder.h"

namespace syncline::past_costs {
namespace {

Version overwrite(Keyspace keyspace, int times) {
  Version last;
  for (int i = 0; i < times; ++i)
    last = must(
        keyspace.update([&](Update& tx) { tx.reg("r").set(std::string(50'000, 'x') + std::to_string(i)); }));
  return last;
}

TEST(LogsInMemory, StayWithinAQuarterOfTheMemoryTogether) {
  TestClock clock;
  Replica writer = open_replica(clock, 1, {.memory_bytes = 8 << 20});
  Replica reader = open_replica(clock, 5, {.memory_bytes = 8 << 20, .hold = {""}});
  Wire wire(clock, writer, reader);
  for (const char* const name : {"a", "b", "c", "d"}) {
    writer.keyspace(name);
    ASSERT_TRUE(wire.sync());
    for (int i = 0; i < 20; ++i) {
      overwrite(writer.keyspace(name), 1);
      ASSERT_TRUE(wire.sync());
    }
  }
  // Of 80 changes, 2 MiB and a sixteenth hold 44.
  EXPECT_GE(writer.metrics().log_cut, 36U);
  EXPECT_GE(reader.metrics().log_cut, 36U);
}

using TrimmedLogs = TwoReplicas;

TEST_F(TrimmedLogs, KeepOnlyWhatNoPeerHas) {
  const Version first = overwrite(adas, 1);
  overwrite(adas, 5);
  must(ada.trim_memory());
  EXPECT_TRUE(adas.logged_changes_since(first));
  ASSERT_TRUE(Wire(clock, ada, bob).sync());
  must(ada.trim_memory());
  EXPECT_FALSE(adas.logged_changes_since(first));
  EXPECT_THAT(must(adas.changes_since(first)), testing::ElementsAre("r"));
}

TEST(FirstPass, NamesNoErasedKeyToAHubOrADeviceEvenIfThatHasWritten) {
  for (const unsigned kind : {0U, 1U, 2U, 3U}) {
    TestClock clock;
    Replica old = open_replica(clock, 1);
    Replica fresh = open_replica(clock, 5);
    for (int i = 0; i < 60; ++i)
      must(old.keyspace("shop").update([&](Update& tx) {
        tx.map("m").set(std::to_string(i), i);
        tx.map("m").erase(std::to_string(i - 10));
      }));
    overwrite(fresh.keyspace("shop"), kind >= 2 ? 1 : 0);
    TwoLinks links{fresh.connect({.attached = kind % 2 == 1}, nullptr), old.connect({}, nullptr)};
    for (int step = 0; step < 50; ++step, clock.advance(100ms), links.run()) must(links.exchange());
    EXPECT_EQ(must(fresh.keyspace("shop").map("m").size()), 10U);
    EXPECT_LE(links.b().metrics().leaves_out, 11U) << kind;
    EXPECT_EQ(fresh.metrics().changes_remote, 0U) << kind;
  }
}

// Returns a replica that has written one register so many times.
Replica with_history(TestClock& clock, std::uint64_t id, int writes) {
  Replica replica = open_replica(clock, id);
  for (int i = 0; i < writes; ++i)
    must(replica.keyspace("shop").update([&](Update& tx) { tx.reg(std::to_string(id)).set(i); }));
  return replica;
}

TEST(FirstPass, LeavesOutALongHistoryUnlessThePeerHasOneOfItsOwn) {
  struct Case {
    int writes, writes_of_peer;
    bool has_history;
  };
  for (const Case& each :
       {Case{1'024, 1, true}, {1'025, 1, false}, {1'600, 100, false}, {1'600, 101, true}}) {
    TestClock clock;
    Replica old = with_history(clock, 1, each.writes);
    Replica peer = with_history(clock, 5, each.writes_of_peer);
    const Version before = peer.keyspace("shop").version();

    ASSERT_TRUE(Wire(clock, old, peer).sync());

    EXPECT_EQ(must(peer.keyspace("shop").reg("1").value()), Value(each.writes - 1));
    EXPECT_EQ(peer.keyspace("shop").logged_changes_since(before).has_value(), each.has_history)
        << each.writes;
    EXPECT_THAT(must(peer.keyspace("shop").changes_since(before)), testing::ElementsAre("1"));
  }
}

TEST(FirstPass, LetsANewHubReadAndWatchFromTheEmptyVersion) {
  for (const bool erases : {false, true}) {
    TestClock clock;
    Replica old = with_history(clock, 1, erases ? 3 : 2'000);
    if (erases) {
      must(old.keyspace("shop").update([](Update& tx) { tx.reg("erased").set(1); }));
      must(old.keyspace("shop").update([](Update& tx) { tx.erase("erased"); }));
    }
    Replica fresh = open_replica(clock, 5);
    Keyspace shop = fresh.keyspace("shop");
    ASSERT_TRUE(Wire(clock, old, fresh).sync());

    EXPECT_THAT(must(shop.changes_since({})), testing::ElementsAre("1")) << erases;
    std::vector<std::string> keys;
    const Subscription watch = must(shop.watch("", {}, [&](const EventBatch& batch) {
      for (const Event& event : batch.events) keys.push_back(event.key);
    }));
    EXPECT_THAT(keys, testing::ElementsAre("1")) << erases;
  }
}

// The oracle adds up all parts, and so never uses a kept sum.
template <class Source>
std::int64_t sum_of_all_parts(Source& source) {
  counter::Sum sum;
  for (const counter::Part& part : counter::scan_parts(source, Type::pn_counter, Place("c")))
    sum.replace({}, counter::Sum::of(part));
  return static_cast<std::int64_t>(sum.total);
}

TEST(KeptSums, FollowWritesResetsPassesAndAbortedUpdates) {
  const Folder folder;
  for (const std::string& path : {std::string(), std::string(folder / "shop.db")}) {
    TestClock clock;
    std::mt19937 random(1);
    Replica hub = open_replica(clock, 1'000, {.path = path});
    Keyspace shop = hub.keyspace("shop");
    std::deque<Replica> writers;
    for (std::uint64_t i = 0; i < counter::kept_parts_min + 2; ++i)
      writers.push_back(open_replica(clock, 4 * i + 1));
    const auto edit = [&](Update& tx) {
      if (random() % 12 == 0) tx.counter("c").reset();
      tx.counter("c").add(static_cast<std::int64_t>(random() % 100) - 30);
      EXPECT_EQ(tx.counter("c").total(), sum_of_all_parts(tx.leaves()));
    };
    for (std::size_t step = 0; step < 80; ++step) {
      Replica& writer = writers[step % writers.size()];
      must(writer.keyspace("shop").update(edit));
      const bool aborts = random() % 3 == 0;
      EXPECT_NE(aborts, shop.update([&](Update& tx) {
                              edit(tx);
                              if (aborts) tx.leaves().fail({Errc::limit, "on purpose"});
                            })
                            .has_value());
      ASSERT_TRUE(Wire(clock, hub, writer).sync());
      must(shop.read(
          [](Reader& reader) { EXPECT_EQ(reader.counter("c").total(), sum_of_all_parts(reader)); }));
    }
    must(shop.read(
        [](Reader& reader) { EXPECT_TRUE(reader.kept_sum(leaf_prefix(Place("c"), Type::pn_counter))); }));
  }
}

}  // namespace
}  // namespace syncline::past_costs
