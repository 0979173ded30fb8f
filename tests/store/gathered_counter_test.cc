// A GatheredCounter writes one change for many adds, and loses none silently.
#include "store/gathered_counter.h"

#include <future>
#include <thread>

#include "store/file/sqlite_store.h"
#include "tests/store/faulty_disk.h"
#include "tests/store/file_fixture.h"

namespace syncline {
namespace {

using GatheredCounters = FileTest;

TEST_F(GatheredCounters, WriteTheirSumWhenItsWindowEnds) {
  Replica replica = open_replica(clock, 1, {.host_runs = true});
  Keyspace stats = replica.keyspace("stats");
  {
    GatheredCounter hits(stats, "hits", 100ms);
    for (int i = 0; i < 1'000; ++i) must(hits.add(2));
  }
  replica.run();
  EXPECT_EQ(must(stats.counter("hits").total()), 2);

  clock.advance(100ms);
  replica.run();

  EXPECT_EQ(must(stats.counter("hits").total()), 2'000);
  EXPECT_EQ(stats.version().entries().front().second, 2U);
}

TEST_F(GatheredCounters, AreWrittenByTheThreadOfAReplicaInMemory) {
  Replica replica = open_replica(clock, 1);
  Keyspace stats = replica.keyspace("stats");
  GatheredCounter hits(stats, "hits", 1ms);
  for (int i = 0; i < 3; ++i) must(hits.add(1));

  must(stats.wait_until([](Reader& reader) { return reader.counter("hits").total() == 3; }, 60s));
}

TEST_F(GatheredCounters, AreWrittenBeforeEachCallThatCoversAllWrites) {
  std::optional<Replica> replica = open(path);
  Keyspace stats = replica->keyspace("stats");
  GatheredCounter hits(stats, "hits", 1h);
  std::promise<void> waited;
  const std::vector<std::function<void()>> calls{[] {},
                                                 [&] { must(hits.total()); },
                                                 [&] { must(stats.flush()); },
                                                 [&] { must(replica->last_copies(0ms)); },
                                                 [&] { must(replica->backup(folder / "copy.db")); },
                                                 [&] { static_cast<void>(replica->wait_until_synced(0ms)); },
                                                 [&] {
                                                   replica->wait_until_synced_async(
                                                       0ms, [&](const Result<void>&) { waited.set_value(); });
                                                   waited.get_future().wait();
                                                 }};
  std::int64_t added = 0;
  for (const auto& call : calls) {
    must(hits.add(1));
    call();
    EXPECT_EQ(must(stats.counter("hits").total()), ++added);
  }
  must(hits.add(1));

  replica.reset();

  EXPECT_EQ(must(open(path).keyspace("stats").counter("hits").total()), added + 1);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(code_of(hits.add(1)), "closed");
}

TEST_F(GatheredCounters, ComeBeforeALaterErasureOrDrop) {
  Replica replica = open(path);
  Keyspace stats = replica.keyspace("stats");
  GatheredCounter hits(stats, "hits", 1h);
  const auto erase = [](Update& tx) { tx.erase("hits"); };
  for (int i = 0; i < 100; ++i) must(hits.add(1));
  must(stats.update(erase));
  EXPECT_EQ(must(hits.total()), 0);

  must(hits.add(1));
  std::promise<void> erased;
  stats.update_async(erase, [&](const Result<Version>&) { erased.set_value(); });
  erased.get_future().wait();
  EXPECT_EQ(must(hits.total()), 0);

  must(hits.add(4'711));
  must(replica.drop_keyspace("stats"));
  EXPECT_EQ(code_of(hits.add(1)), "closed");
  static_cast<void>(replica.keyspace("stats"));
  EXPECT_EQ(must(hits.total()), 0);
}

TEST_F(GatheredCounters, CountEachAddOfManyThreadsOnce) {
  Replica replica = open(path, {.durability = Durability::relaxed});
  GatheredCounter hits(replica.keyspace("stats"), "hits", 0ms);
  const auto count = [&] {
    for (int i = 1; i <= 5'000; ++i) {
      must(hits.add(1));
      EXPECT_TRUE(i % 500 != 0 || must(hits.total()) >= i);
    }
  };
  std::thread second(count), third(count);
  count();
  second.join(), third.join();

  EXPECT_EQ(must(hits.total()), 15'000);
}

TEST_F(GatheredCounters, ReportALostSumAndGatherNothingWhileWritesFail) {
  FaultyDisk disk;
  Replica replica =
      open_replica(clock, 1,
                   {.store = must(SqliteStore::open({.path = path, .vfs = disk.vfs(), .side_files = false})),
                    .host_runs = true});
  GatheredCounter hits(replica.keyspace("stats"), "hits", 0ms);
  GatheredCounter misses(replica.keyspace("stats"), "misses", 0ms);
  for (const int amount : {1, 10}) {
    must(hits.add(amount));
    must(misses.add(amount));
  }
  disk.fail(disk.calls() + 1, Fault::full, true);
  replica.run();
  EXPECT_EQ(code_of(hits.add(100)), "disk_full");

  disk.heal();
  clock.advance(1min);

  must(hits.add(1'000));
  EXPECT_EQ(code_of(hits.flush()), "disk_full");
  must(hits.flush());
  EXPECT_EQ(code_of(misses.flush()), "disk_full");
  Replica peer = open_replica(clock, 2, {.hold = {""}});
  Wire wire(clock, replica, peer);
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(code_of(replica.wait_until_synced(0ms)), "disk_full");
  must(replica.wait_until_synced(0ms));
  EXPECT_EQ(must(hits.total()), 1'001);
  EXPECT_FALSE(GatheredCounter(replica.keyspace("agreed/jobs"), "hits").add(1));
}

}  // namespace
}  // namespace syncline
