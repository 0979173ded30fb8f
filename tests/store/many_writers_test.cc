// Many threads write to a replica in a file, while others read, watch and sync, and while the disk fails.
#include <algorithm>
#include <atomic>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "store/health/health_admin.h"
#include "tests/store/held_disk.h"
#include "tests/support/folder.h"
#include "tests/support/scale.h"

namespace syncline::many_writers_test {
namespace {

using Values = std::set<Value>;
constexpr int writers = 8;

Values values_in(const Keyspace& shop) {
  Values values;
  // An update changes both or none.
  const Result<void> read = shop.read([&](Reader& reader) {
    for (Value& value : reader.set("s").elements()) values.insert(std::move(value));
    const std::int64_t total = reader.counter("c").total();
    EXPECT_TRUE(reader.error() || total == static_cast<std::int64_t>(values.size()));
  });
  return read ? values : Values();
}

// Lets each writer make `rounds` updates. Returns the values that were acknowledged, or that a reader saw.
Values write_and_read(Keyspace shop, int rounds) {
  std::mutex mutex;
  Values known;
  std::vector<std::thread> threads;
  threads.reserve(writers);
  for (int writer = 0; writer < writers; ++writer) {
    threads.emplace_back([&, writer] {
      for (int round = 0; round < rounds; ++round) {
        const Value value(writer * 1'000 + round);
        const Result<Version> written = shop.update([&](Update& tx) {
          tx.set("s").insert(value);
          tx.counter("c").add(1);
        });
        Values seen = round % writers == writer ? values_in(shop) : Values();
        if (written) seen.insert(value);
        const std::lock_guard lock(mutex);
        known.merge(seen);
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  return known;
}

// Lets the disk fail at one of the first calls after the first update, and returns what the writers know.
Values write_until(FaultyDisk& disk, std::size_t call, Fault fault) {
  const TestClock clock;
  disk.set({});
  Replica replica = open_on(disk, clock, 12);
  disk.fail(disk.calls() + call, fault, fault == Fault::full);
  return write_and_read(replica.keyspace("shop"), 8);
}

Values values_after(const FaultyDisk& disk, Damage damage, Random& random) {
  FaultyDisk other;
  other.set(disk.after_power_cut(damage, random));
  return values_in(open_on(other, TestClock()).keyspace("shop"));
}

std::size_t call_stride() { return test_scale() == Scale::small ? 7 : 1; }

TEST(ManyWriters, APowerFailureTakesNothingThatWasAcknowledgedOrRead) {
  FaultyDisk disk;
  std::size_t known_at_last = 0;
  for (std::size_t call = 1; call <= 90; call += call_stride()) {
    const Values known = write_until(disk, call, Fault::crash);
    Random random(call);
    const Values kept = values_after(disk, static_cast<Damage>(call % damages), random);
    EXPECT_TRUE(std::includes(kept.begin(), kept.end(), known.begin(), known.end())) << "call " << call;
    known_at_last = known.size();
  }
  EXPECT_GT(known_at_last, 0U);
}

TEST(ManyWriters, AFailingDiskKeepsExactlyTheUpdatesThatSucceeded) {
  FaultyDisk disk;
  std::size_t with_errors = 0;
  for (std::size_t call = 1; call <= 90; call += call_stride()) {
    for (const Fault fault : {Fault::io, Fault::full}) {
      const Values known = write_until(disk, call, fault);
      Random random(call);
      EXPECT_EQ(values_after(disk, Damage::none, random), known) << "call " << call;
      if (known.size() < std::size_t{writers} * 8) ++with_errors;
    }
  }
  EXPECT_GT(with_errors, 0U);
}

TEST(ManyWriters, WatchersPeersAndChoresKeepUp) {
  const Folder folder;
  Result<Replica> replica = Replica::open({.path = folder / "shop.db"});
  Result<Replica> peer = Replica::open({.path = folder / "peer.db"});
  ASSERT_TRUE(replica && peer);
  Keyspace shop = replica->keyspace("shop");
  Keyspace theirs = peer->keyspace("shop");
  std::int64_t told = 0;
  const Subscription watch = shop.watch("c", [&](const EventBatch& batch) {
    EXPECT_EQ(batch.events.front().after, Value(++told));
    EXPECT_TRUE(shop.durable(batch.version));
  });
  TestClock unused;
  Wire wire(unused, *replica, *peer);
  std::atomic<bool> is_over = false;
  std::thread transport([&] {
    for (int round = 0; !is_over; ++round) {
      must(theirs.update([&](Update& tx) { tx.reg("peer").set(round); }));
      EXPECT_TRUE(wire.drain());
      must(HealthAdmin(*replica).keep_addresses({{"a:" + std::to_string(round), "store", true}}));
      must(replica->scrub());
    }
  });

  const Values known = write_and_read(shop, 25);
  is_over = true;
  transport.join();
  await_watchers(shop);
  EXPECT_EQ(told, writers * 25);
  EXPECT_EQ(values_in(shop), known);
  while (wire.drain() && shop.digests() != theirs.digests()) wire.a().run(), wire.b().run();
  EXPECT_EQ(values_in(theirs), known);
}

TEST(ManyWriters, AgreedChangesAndUpdatesShareOneReplica) {
  const Folder folder;
  Result<Replica> replica = Replica::open({.path = folder / "shop.db"});
  ASSERT_TRUE(replica);
  must(replica->found(registry));
  Keyspace agreed = replica->keyspace(registry);
  std::vector<std::thread> askers;
  askers.reserve(4);
  for (int asker = 0; asker < 4; ++asker) {
    askers.emplace_back([&, asker] {
      for (int round = 0; round < 10; ++round) {
        must(agreed.agree([&](Update& tx) { tx.set("s").insert(asker * 100 + round); }, 1min));
        EXPECT_TRUE(must(agreed.set("s").contains(asker * 100 + round)));
      }
    });
  }
  EXPECT_EQ(write_and_read(replica->keyspace("shop"), 10).size(), std::size_t{writers} * 10);
  for (std::thread& asker : askers) asker.join();
  EXPECT_EQ(must(agreed.set("s").size()), 40U);
}

}  // namespace
}  // namespace syncline::many_writers_test
