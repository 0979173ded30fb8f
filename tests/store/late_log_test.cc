// A file's recent log loads in slices after the first update. All that needs the log must still get it.
#include <thread>

#include "tests/store/delivery_fixture.h"
#include "tests/store/held_disk.h"

namespace syncline::late_log {
namespace {

using testing::ElementsAre;

// Three of these fill a slice.
void write_large(Keyspace keyspace, int count) {
  static int written = 0;
  for (int i = 0; i < count; ++i) {
    const std::string value = std::string(50'000, 'x') + std::to_string(++written);
    must(keyspace.update([&](Update& tx) { tx.reg("large").set(value); }));
  }
}

// The log has an erasure between two halves of five slices each. Only the log knows of it.
class SlicedLog : public ::testing::Test {
 protected:
  SlicedLog() {
    reopen();
    first = must(shop().update([](Update& tx) { tx.reg("erased").set(1); }));
    write_large(shop(), 15);
    must(shop().update([](Update& tx) { tx.reg("erased").clear(); }));
    write_large(shop(), 15);
    reopen();
  }

  void reopen() {
    replica.reset();
    replica = open_on(disk, clock, 4'096, {.scrub_period = 0ms, .engine = engine});
  }
  void reopen_and_write() {
    reopen();
    must(shop().update([](Update& tx) { tx.counter("new").add(1); }));
    ASSERT_TRUE(has_chore());
  }
  Keyspace shop() { return replica->keyspace("shop"); }
  bool has_chore() const { return replica->deadline() <= replica->now().monotonic; }
  int run_chores() {
    int runs = 0;
    for (; has_chore() && runs < 100; ++runs) replica->run();
    return runs;
  }
  void expect_all_changes(Result<std::vector<std::string>> keys) {
    EXPECT_THAT(must(std::move(keys)), ElementsAre("erased", "large", "new"));
  }

  FaultyDisk disk;
  TestClock clock;
  EngineOptions engine;
  std::optional<Replica> replica;
  Version first;
};

TEST_F(SlicedLog, StaysOnDiskUntilAnUpdateAndThenLoadsAsAChore) {
  EXPECT_FALSE(has_chore());
  reopen_and_write();
  EXPECT_GE(run_chores(), 9) << "the update has loaded only one slice";
  EXPECT_FALSE(has_chore());
  expect_all_changes(shop().logged_changes_since(first));
}

TEST_F(SlicedLog, IsWholeForEachReadOfChanges) {
  const auto look = [&](Reader& reader) {
    expect_all_changes(reader.changes_since(first));
    return true;
  };
  reopen_and_write();
  expect_all_changes(shop().changes_since(first));
  reopen_and_write();
  must(shop().read([&](Reader& reader) { expect_all_changes(reader.logged_changes_since(first)); }));
  reopen_and_write();
  must(shop().read(look));
  reopen_and_write();
  must(shop().wait_until(look, 0ms));
  reopen_and_write();
  const Subscription watch = must(shop().read_and_watch("", look, [](const EventBatch&) {}));
}

TEST_F(SlicedLog, IsWholeForAWatcherThatResumes) {
  reopen_and_write();
  std::vector<std::string> keys;
  const Subscription watch = must(shop().watch("", first, [&](const EventBatch& batch) {
    for (const Event& event : batch.events) keys.push_back(event.key);
  }));
  run_chores();
  expect_all_changes(keys);
}

TEST_F(SlicedLog, IsWholeForALink) {
  reopen_and_write();
  Replica peer = open_replica(clock, 5);
  const Keyspace theirs = peer.keyspace("shop");
  Wire wire(clock, *replica, peer);
  EXPECT_FALSE(has_chore());
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(theirs.digests(), shop().digests());
}

TEST_F(SlicedLog, IsPurgedWhole) {
  reopen_and_write();
  EXPECT_EQ(must(replica->purge()).changes_kept, 0U);
  reopen();
  EXPECT_EQ(code_of(shop().logged_changes_since(first)), "version_too_old");
}

TEST_F(SlicedLog, IsCutInOrderWithTheEntriesThatCameMeanwhile) {
  engine.log_bytes_max = engine.log_unsent_bytes_max = 1'400'000;
  const Version before = shop().version();
  reopen_and_write();
  run_chores();
  EXPECT_GT(replica->metrics().log_cut, 0U);
  reopen();
  EXPECT_EQ(code_of(shop().logged_changes_since(first)), "version_too_old");
  EXPECT_THAT(must(shop().logged_changes_since(before)), ElementsAre("new"));
  EXPECT_EQ(replica->metrics().log_cut, 0U) << "the file has lost the same entries";
}

TEST_F(SlicedLog, LoadsFasterThanUpdatesAddToIt) {
  reopen_and_write();
  write_large(shop(), 6);
  EXPECT_FALSE(has_chore());
}

TEST_F(SlicedLog, StaysBoundedIfEachRunEndsAfterOneUpdate) {
  engine.log_bytes_max = engine.log_unsent_bytes_max = 1'600'000;
  for (int run = 0; run < 30; ++run) {
    reopen();
    write_large(shop(), 1);
  }
  reopen();
  must(shop().changes_since(shop().version()));
  EXPECT_LT(replica->metrics().log_cut, 15U) << "without earlier cuts, 29 would go";
}

TEST_F(SlicedLog, SurvivesAPowerFailureAtEachSlice) {
  reopen_and_write();
  for (std::int64_t total = 1; has_chore(); ++total) {
    Random random(1);
    FaultyDisk other;
    other.set(disk.after_power_cut(Damage::dropped, random));
    Replica again = open_on(other, clock);
    EXPECT_EQ(must(again.keyspace("shop").counter("new").total()), total);
    expect_all_changes(again.keyspace("shop").logged_changes_since(first));
    replica->run();
    must(shop().update([](Update& tx) { tx.counter("new").add(1); }));
  }
}

TEST_F(SlicedLog, LoadsWhileACommitWaitsForTheDisk) {
  reopen_and_write();
  disk.hold_syncs();
  std::thread writer([&] { must(shop().update([](Update& tx) { tx.counter("new").add(1); })); });
  disk.await_held_sync();
  expect_all_changes(shop().changes_since(first));
  disk.release_syncs();
  writer.join();
  EXPECT_EQ(must(replica->purge()).changes_kept, 0U);
  reopen();
  EXPECT_EQ(must(shop().counter("new").total()), 2);
  EXPECT_EQ(code_of(shop().logged_changes_since(first)), "version_too_old");
}

using SlicedBacklog = DeviceAndHub;

TEST_F(SlicedBacklog, StillRefusesTheFirstUpdateIfItIsFull) {
  engine.log_unsent_bytes_max = 990'000;
  start_device();
  connect(may(Access::write));
  line.reset();
  write_large(shop(), 20);
  start_device();
  EXPECT_EQ(code_of(shop().update([](Update& tx) { tx.reg("more").set(1); })), "limit");
}

}  // namespace
}  // namespace syncline::late_log
