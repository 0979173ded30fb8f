// Gathered counters write one change for many adds, and lose none silently.
#include "store/gathered_counter.h"

#include <future>
#include <map>
#include <set>
#include <thread>

#include "store/core/async/gathered_adds.h"
#include "store/disk/file/sqlite_store.h"
#include "store/expiry.h"
#include "tests/store/faulty_disk.h"
#include "tests/store/file_fixture.h"
#include "tests/support/random.h"

namespace syncline {
namespace {

using GatheredAddsTest = FileTest;

TEST_F(GatheredAddsTest, WritesASumWhenItsWindowEnds) {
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

TEST_F(GatheredAddsTest, EndsByTheThreadOfAReplicaInMemory) {
  Replica replica = open_replica(clock, 1);
  Keyspace stats = replica.keyspace("stats");
  GatheredCounter hits(stats, "hits", 1ms);
  for (int i = 0; i < 3; ++i) must(hits.add(1));

  must(stats.wait_until([](Reader& reader) { return reader.counter("hits").total() == 3; }, 60s));
}

TEST_F(GatheredAddsTest, EndsBeforeEachCallThatCoversAllWrites) {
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

TEST_F(GatheredAddsTest, EndsBeforeALaterErasureOrDrop) {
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

TEST_F(GatheredAddsTest, CountsEachAddOfManyThreadsOnce) {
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

TEST_F(GatheredAddsTest, ReportsALostSumAndGathersNothingWhileWritesFail) {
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

// ---- by key ----

TEST_F(GatheredAddsTest, ByKeyReturnsTotalsAndMakesOneChangeOfAWindow) {
  Replica replica = open_replica(clock, 1, {.host_runs = true});
  Keyspace rates = replica.keyspace("rates");
  const GatheredCounters counters(rates);
  for (int round = 1; round <= 10; ++round)
    for (int user = 0; user < 50; ++user) ASSERT_EQ(must(counters.add(std::to_string(user), 1)), round);
  EXPECT_EQ(must(GatheredCounter(rates, "7").seen()), 10);
  EXPECT_EQ(replica.metrics().changes_local, 0U);

  replica.run();
  clock.advance(100ms);
  replica.run();

  EXPECT_EQ(replica.metrics().changes_local, 1U);
  EXPECT_EQ(must(rates.counter("49").total()), 10);
  EXPECT_EQ(must(counters.add("49", -11)), -1);
  EXPECT_EQ(must(counters.add("49", 5'000'000)), 4'999'999);
}

TEST_F(GatheredAddsTest, ByKeyRefusesWhatAnUpdateWouldRefuse) {
  Replica replica = open_replica(clock, 1, {.host_runs = true});
  Keyspace rates = replica.keyspace("rates");
  const auto expiry = Expiry::start(replica, R"({"rates": {"expire": {"{time}/*": {"after": "1s"}}}})");
  must(rates.update([](Update& tx) { tx.reg("name").set("tea"); }));
  const GatheredCounters counters(rates, 1h);
  const std::string soon_over = std::to_string(replica.now().wall / 1s) + "/ada";

  EXPECT_EQ(code_of(counters.add("name", 1)), "wrong_type");
  EXPECT_EQ(code_of(counters.add(std::string(20'000, 'k'), 1)), "too_large");
  EXPECT_EQ(code_of(GatheredCounters(replica.keyspace(registry)).add("hits", 1)), "invalid_argument");
  must(counters.add(soon_over, 1));
  clock.advance(2s);
  must(rates.flush());  // A sum that expires with its key isn't lost.
  EXPECT_EQ(code_of(counters.add(soon_over, 1)), "invalid_argument");

  must(counters.add("hits", 1));
  must(replica.drop_keyspace("rates"));
  EXPECT_EQ(code_of(counters.add("hits", 1)), "closed");
  static_cast<void>(replica.keyspace("rates"));
  EXPECT_EQ(must(counters.add("hits", 1)), 1);
}

TEST_F(GatheredAddsTest, ByKeyLosesOnlyTheSumOfAKeyThatAPeerGaveAnotherType) {
  Replica ada = open_replica(clock, 1, {.host_runs = true}), bob = open_replica(clock, 2);
  Keyspace rates = ada.keyspace("rates");
  const GatheredCounters counters(rates, 1h);
  for (const char* const key : {"a", "b", "c"}) must(counters.add(key, 1));
  must(bob.keyspace("rates").update([](Update& tx) { tx.reg("b").set("tea"); }));
  ASSERT_TRUE(Wire(clock, ada, bob).sync());

  EXPECT_EQ(code_of(rates.flush()), "wrong_type");

  EXPECT_EQ(must(rates.to_json()), R"({"a":1,"b":"tea","c":1})");
  EXPECT_EQ(code_of(counters.add("b", 1)), "wrong_type");
}

TEST_F(GatheredAddsTest, ByKeySplitsAWindowThatIsTooLargeAndKeepsItsTotals) {
  ReplicaOptions options{.host_runs = true};
  options.engine.change_rows_max = 5'000;
  Replica replica = open_replica(clock, 1, std::move(options));
  Keyspace rates = replica.keyspace("rates");
  const GatheredCounters counters(rates, 1h);
  for (std::size_t key = 0; key < GatheredAdds::idle_sums_max; ++key)
    must(counters.add(std::to_string(key), 1));
  must(rates.flush());
  EXPECT_EQ(replica.metrics().changes_local, 4U);

  EXPECT_EQ(must(counters.add("0", 1)), 2);
  must(counters.add("makes the table forget the idle sums", 1));

  EXPECT_EQ(must(counters.add("0", 1)), 3);
  EXPECT_EQ(must(counters.add("1", 1)), 2);
}

TEST_F(GatheredAddsTest, ByKeyGivesEachAddOfManyThreadsItsOwnTotal) {
  Replica replica = open(path, {.durability = Durability::relaxed});
  const GatheredCounters counters(replica.keyspace("rates"), 0ms);
  std::vector<std::int64_t> first, second;
  const auto count = [&](std::vector<std::int64_t>& totals) {
    for (int i = 0; i < 3'000; ++i) totals.push_back(must(counters.add("hits", 1)));
  };
  std::thread other(count, std::ref(second));
  count(first);
  other.join();

  std::set<std::int64_t> all(first.begin(), first.end());
  all.insert(second.begin(), second.end());
  EXPECT_EQ(all.size(), 6'000U);
  EXPECT_EQ(*all.rbegin(), 6'000);
}

TEST_F(GatheredAddsTest, ByKeyKnowsTheTotalAfterPeersAbortsFailedCommitsAndPurges) {
  for (std::uint64_t history = 1; history <= 10 && !HasFailure(); ++history) {
    SCOPED_TRACE(history);
    Random random(history);
    const auto store = std::make_shared<MapStore>();
    Replica ada = open_replica(clock, 1, {.store = store, .host_runs = true}), bob = open_replica(clock, 2);
    Keyspace rates = ada.keyspace("rates");
    const GatheredCounters counters(rates, 1h);
    std::map<std::string, std::int64_t> added;  // Since the last write.
    for (int step = 0; step < 200; ++step) {
      const std::string key(1, static_cast<char>(random.below(3)));
      const auto edit = [&](Update& tx) {
        random.chance(1, 4) ? void(tx.erase(key)) : tx.counter(key).add(7);
      };
      const auto kind = random.below(12);
      if (kind == 0) {
        must(bob.keyspace("rates").update(edit));
        ASSERT_TRUE(Wire(clock, ada, bob).sync());
      } else if (kind <= 2) {
        store->fail_next(static_cast<int>(random.below(2)));
        static_cast<void>(rates.update([&](Update& tx) { edit(tx), kind == 1 ? tx.abort() : void(); }));
        store->fail_next(0);
        added.clear();
        if (random.chance(1, 4)) must(ada.purge());
      } else {
        const auto changes = ada.metrics().changes_local;
        const std::int64_t total = must(counters.add(key, 1));
        ++added[key];
        if (ada.metrics().changes_local != changes) added.clear();  // After a loss, an add is an update.
        ASSERT_EQ(total, must(rates.counter(key).total()) + added[key]) << step;
      }
    }
  }
}

}  // namespace
}  // namespace syncline
