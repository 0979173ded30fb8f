// Calls that drop, found, watch or back up leave the lock to links and writers while the disk syncs.
#include <atomic>
#include <functional>
#include <future>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "store/core/keyspaces/keyspace_admin.h"
#include "store/health/health_admin.h"
#include "tests/store/held_disk.h"
#include "tests/support/eventually.h"
#include "tests/support/folder.h"

namespace syncline::rare_calls_test {
namespace {

using test::eventually;
using ::testing::Contains;
using ::testing::Not;

void count(Update& tx) { tx.counter("c").add(1); }

class RareCalls : public HeldDisk {
 protected:
  void SetUp() override {
    HeldDisk::SetUp();
    must(other.update([](Update& tx) { tx.reg("r").set(1); }));
  }
  // The first seal of a store is written under the lock.
  void seal() { must(replica->found("agreed/first")); }

  // Makes the call, and expects that a link gets the lock during each sync. An update arrives during each of
  // the first syncs, so the call never finds a moment at which everything is on disk.
  void expect_free_lock(const std::function<void()>& call) {
    const auto link = replica->connect({.cluster = cluster}, nullptr);
    std::vector<std::future<void>> looks;
    std::vector<Pending> updates;
    std::promise<void> is_syncing;
    bool is_free = true;
    disk.before_each_sync([&] {
      looks.push_back(std::async(std::launch::async, [&] { static_cast<void>(link->error()); }));
      is_free = is_free && looks.back().wait_for(20s) == std::future_status::ready;
      if (is_free && looks.size() <= 4) updates.push_back(start(count));
      if (looks.size() == 1) is_syncing.set_value();
    });
    Pending first = std::async(std::launch::async, [this] { return shop.update(count); });
    is_syncing.get_future().wait();
    call();
    must(first.get());
    must(shop.flush());
    disk.before_each_sync(nullptr);
    for (Pending& update : updates) must(update.get());
    EXPECT_TRUE(is_free);
  }

  const std::string cluster = SessionSetup().cluster;
  Keyspace other = replica->keyspace("other");
};

TEST_F(RareCalls, FactsAboutTheCluster) {
  const std::vector<NodeAddress> addresses{{"hub:7000", "0123456789abcdef", true}};
  expect_free_lock([&] { must(replica->bind_cluster(cluster)); });
  expect_free_lock([&] { must(HealthAdmin(*replica).keep_addresses(addresses, {})); });

  FaultyDisk after;
  Random random(1);
  after.set(disk.after_power_cut(Damage::dropped, random));
  Replica reopened = open_on(after, clock);
  EXPECT_EQ(HealthAdmin(reopened).addresses(), addresses);
  EXPECT_EQ(code_of(reopened.bind_cluster("another")), "wrong_cluster");
}

TEST_F(RareCalls, AMemberThatJoinsAndDropsAKeyspace) {
  seal();
  expect_free_lock([&] { must(replica->add_member(replica->member_id(), "hub")); });
  expect_free_lock([&] { must(replica->drop_keyspace("other")); });
  EXPECT_THAT(replica->keyspaces(), Not(Contains("other")));
  EXPECT_EQ(must(replica->members()).at(0).incarnations.size(), 1U);
}

TEST_F(RareCalls, ANewName) {
  expect_free_lock([&] { must(replica->write_as({.bytes = {1, 2, 3}})); });
}

TEST_F(RareCalls, FoundingAndANewVoter) {
  seal();
  expect_free_lock([&] { must(replica->found("agreed/stock")); });
  expect_free_lock([&] { must(replica->voter_id("agreed/seats")); });
}

TEST_F(RareCalls, TheFirstWriteOfAKeyspace) {
  expect_free_lock([&] { must(*KeyspaceAdmin(*replica).create("new", {.write = count})); });
  EXPECT_EQ(must(replica->keyspace("new").counter("c").total()), 1);
}

TEST_F(RareCalls, AWatchSeesEachChangeOnce) {
  std::atomic<std::int64_t> total = 0;
  Subscription watch;
  expect_free_lock([&] {
    watch = must(shop.read_and_watch(
        "c", [&](Reader& reader) { total = reader.counter("c").total(); },
        [&](const EventBatch& batch) { EXPECT_EQ(batch.events.front().after, Value(++total)); }));
  });
  // With several writers, the callback thread may tell the last batch after its update has returned.
  EXPECT_TRUE(eventually([&] { return total == must(shop.counter("c").total()); }));
}

TEST_F(RareCalls, AWatchFromAVersionEndsWithTheNewestOne) {
  std::mutex mutex;
  Version last = shop.version();
  Subscription watch;
  expect_free_lock([&] {
    watch = must(shop.watch("", Version(last), [&](const EventBatch& batch) {
      const std::lock_guard lock(mutex);
      EXPECT_TRUE(batch.version.includes(last) && shop.durable(batch.version));
      last = batch.version;
    }));
  });
  const Version newest = shop.version();
  EXPECT_TRUE(eventually([&] {
    const std::lock_guard lock(mutex);
    return last == newest;
  }));
}

TEST_F(RareCalls, AWatchThatFailsToBeginLeavesNoEvents) {
  const Version unknown = other.version();
  expect_free_lock([&] { EXPECT_FALSE(shop.watch("", unknown, [](const EventBatch&) {})); });
  int batches = 0;
  const Subscription watch = shop.watch("", [&](const EventBatch&) { ++batches; });
  must(shop.update(count));
  EXPECT_EQ(batches, 1);
}

TEST_F(RareCalls, AKeyspaceThatIsOpenedWhileItsDropSyncsIsEmpty) {
  disk.hold_syncs();
  auto dropped = std::async(std::launch::async, [this] { return replica->drop_keyspace("other"); });
  disk.await_held_sync();
  Keyspace again = replica->keyspace("other");
  EXPECT_EQ(must(again.to_json()), "{}");
  std::promise<void> has_run;
  Pending written = std::async(std::launch::async, [&] {
    return again.update([&](Update& tx) {
      EXPECT_EQ(tx.reg("r").value(), std::nullopt);
      tx.reg("s").set(2);
      has_run.set_value();
    });
  });
  has_run.get_future().wait();
  disk.release_syncs();
  must(dropped.get()), must(written.get());

  again = shop;
  replica.reset();
  EXPECT_EQ(must(open_on(disk, clock).keyspace("other").to_json()), R"({"s":2})");
}

TEST_F(RareCalls, AFailedDropKeepsTheDataOnDisk) {
  disk.hold_syncs();
  auto dropped = std::async(std::launch::async, [this] { return replica->drop_keyspace("other"); });
  disk.await_held_sync();
  const Keyspace again = replica->keyspace("other");
  disk.let_one_sync(true);
  disk.release_syncs();
  EXPECT_EQ(code_of(dropped.get()), "storage");
  EXPECT_EQ(must(again.to_json()), "{}");

  replica.reset();
  EXPECT_EQ(must(open_on(disk, clock).keyspace("other").to_json()), R"({"r":1})");
}

TEST(RareCallsInAFile, NeitherTheyNorWritersStarve) {
  const Folder folder;
  const TestClock clock;
  Replica replica = open_replica(clock, 1, {.path = folder / "shop.db"});
  must(replica.add_member(replica.member_id(), "hub"));
  Keyspace shop = replica.keyspace("shop");
  std::atomic<bool> goes_on = true;
  std::atomic<std::int64_t> written = 0;
  std::vector<std::future<void>> writers(3);
  for (auto& writer : writers) {
    writer = std::async(std::launch::async, [&] {
      for (; goes_on; ++written) must(shop.update(count));
    });
  }
  const auto create_and_drop = [&](const std::string& name) {
    for (std::int64_t round = 0, enough = written + 30; round < 10 || written < enough; ++round) {
      must(*KeyspaceAdmin(replica).create(name, {.write = count}));
      EXPECT_EQ(must(replica.keyspace(name).counter("c").total()), 1);
      must(replica.drop_keyspace(name));
    }
  };
  auto second = std::async(std::launch::async, create_and_drop, "second");
  create_and_drop("first");
  const std::int64_t before = written;
  must(replica.backup(folder / "copy.db"));
  second.get();
  goes_on = false;
  for (auto& writer : writers) writer.get();

  EXPECT_EQ(must(shop.counter("c").total()), written);
  EXPECT_EQ(must(replica.members()).at(0).incarnations.size(), 1U);
  Replica copy = open_replica(clock, 2, {.path = folder / "copy.db"});
  EXPECT_GE(must(copy.keyspace("shop").counter("c").total()), before);
}

}  // namespace
}  // namespace syncline::rare_calls_test
