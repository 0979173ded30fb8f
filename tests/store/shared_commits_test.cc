// Callers share commits, and readers, watchers and links neither wait for the disk nor see what it lacks.
#include <algorithm>
#include <future>
#include <stdexcept>
#include <string>
#include <vector>

#include "store/core/keyspaces/update_batch.h"
#include "store/open/peer_link.h"
#include "tests/store/held_disk.h"
#include "tests/support/folder.h"

namespace syncline::shared_commits_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class SharedCommits : public HeldDisk {};

TEST_F(SharedCommits, ALoneWriterSyncsOnceForEachUpdate) {
  const std::size_t before = disk.syncs();
  for (int i = 0; i < 5; ++i) must(shop.update([&](Update& tx) { tx.reg("r").set(i); }));
  EXPECT_EQ(disk.syncs() - before, 5U);
}

TEST_F(SharedCommits, UpdatesThatArriveDuringASyncShareTheNextOne) {
  const std::size_t before = disk.syncs();
  Pending first = hold_setting("a", 1);
  std::vector<Pending> later;
  later.reserve(20);
  for (int i = 0; i < 20; ++i) later.push_back(start([](Update& tx) { tx.counter("c").add(1); }));
  EXPECT_FALSE(has_returned(first));

  disk.let_one_sync();
  must(first.get());
  disk.await_held_sync();
  for (const Pending& each : later) EXPECT_FALSE(has_returned(each));
  EXPECT_EQ(must(shop.counter("c").total()), 0);

  disk.release_syncs();
  for (Pending& each : later) EXPECT_TRUE(shop.durable(must(each.get())));
  EXPECT_EQ(disk.syncs() - before, 2U);
  EXPECT_EQ(json_after(Damage::dropped), must(shop.to_json()));
  EXPECT_EQ(must(shop.counter("c").total()), 20);
}

TEST_F(SharedCommits, ReadsReturnDuringASyncAndShowWhatIsOnDisk) {
  must(shop.update([](Update& tx) {
    tx.reg("gone").set(1);
    tx.reg("large").set(std::string(5'000, 'x'));  // The cache has no room for it.
    tx.text("text").splice(0, 0, "tea");
  }));
  const std::string json = must(shop.to_json());
  const Version version = shop.version();
  Pending first = hold([](Update& tx) {
    tx.erase("gone");
    tx.reg("large").set(2);
    tx.reg("old").set(2);
    tx.reg("zebra").set(2);
    tx.text("text").splice(3, 0, "pot");
  });
  Pending second = start_setting("waits", 3);

  EXPECT_EQ(must(shop.to_json()), json);
  EXPECT_EQ(must(shop.reg("gone").value()), Value(1));
  EXPECT_EQ(must(shop.reg("large").value()), Value(std::string(5'000, 'x')));
  EXPECT_EQ(must(shop.reg("zebra").value()), std::nullopt);
  EXPECT_EQ(must(shop.text("text").size()), 3U);
  EXPECT_EQ(shop.version(), version);
  EXPECT_THAT(must(shop.changes_since(version)), IsEmpty());
  EXPECT_EQ(json_after(Damage::dropped), json);

  disk.release_syncs();
  must(first.get()), must(second.get());
  EXPECT_EQ(must(shop.text("text").size()), 6U);
  EXPECT_THAT(must(shop.changes_since(version)),
              ElementsAre("gone", "large", "old", "text", "waits", "zebra"));
}

TEST_F(SharedCommits, ReadsOfATextFollowEachCommitWhileTheNextOneWaits) {
  Random random(1);
  std::string written(3'000, 'a');
  must(shop.update([&](Update& tx) { tx.text("text").insert(0, written); }));
  const auto next_edit = [&](char letter) {
    const std::size_t at = random.below(written.size() - 2);
    const std::string inserted(1 + random.below(200), letter);
    written.replace(at, 2, inserted);
    return [at, inserted](Update& tx) { tx.text("text").splice(at, 2, inserted); };
  };
  std::string on_disk = written;
  Pending running = hold(next_edit('b'));
  for (char letter = 'c'; letter <= 'z'; ++letter) {
    std::string committed = written;
    Pending waiting = start(next_edit(letter));
    if (letter % 4 != 0) {
      EXPECT_EQ(must(shop.text("text").str()), on_disk);
    }
    disk.let_one_sync();
    must(std::exchange(running, std::move(waiting)).get());
    disk.await_held_sync();
    on_disk = std::move(committed);
  }
  disk.release_syncs();
  must(running.get());
  EXPECT_EQ(must(shop.text("text").str()), written);
}

TEST_F(SharedCommits, AFailedSyncFailsAllCallersAndLeavesNothing) {
  int batches = 0;
  const Subscription watch = shop.watch("", [&](const EventBatch&) { ++batches; });
  Pending first = hold_setting("a", 1);
  std::vector<Pending> failing;
  failing.push_back(start_setting("old", 2));
  failing.push_back(start_setting("b", 2));
  disk.let_one_sync();
  must(first.get());
  disk.await_held_sync();
  failing.push_back(start_setting("c", 3));

  disk.let_one_sync(true);
  disk.release_syncs();
  for (Pending& each : failing) EXPECT_EQ(code_of(each.get()), "storage");
  EXPECT_EQ(batches, 1);
  EXPECT_EQ(must(shop.to_json()), R"({"a":1,"old":1})");
  EXPECT_EQ(json_after(Damage::none), R"({"a":1,"old":1})");
  EXPECT_EQ(code_of(shop.update([](Update& tx) { tx.reg("d").set(4); })), "storage");
}

TEST_F(SharedCommits, ABatchSyncsOnceAndEachUpdateHasItsOwnResult) {
  const auto count = [](Update& tx) { tx.counter("c").add(1); };
  UpdateBatch batch;
  batch.add(shop, "order", count);
  batch.add(shop, std::nullopt, [&](Update& tx) {
    count(tx);
    tx.fail({Errc::aborted, "no"});
  });
  batch.add(shop, "order", count);
  batch.add(shop, "", count);
  batch.add(replica->keyspace("syncline.members"), std::nullopt, count);
  batch.add(shop, std::nullopt, count);

  const std::size_t before = disk.syncs();
  const std::vector<Result<Version>> results = batch.run();
  std::vector<bool> succeeded(results.size());
  std::transform(results.begin(), results.end(), succeeded.begin(),
                 [](const auto& each) { return each.has_value(); });
  EXPECT_THAT(succeeded, ElementsAre(true, false, true, false, false, true));
  EXPECT_EQ(disk.syncs() - before, 1U);
  EXPECT_EQ(must(shop.counter("c").total()), 2);
  EXPECT_EQ(json_after(Damage::dropped), must(shop.to_json()));
}

TEST_F(SharedCommits, AFailedSyncFailsAWholeBatch) {
  UpdateBatch batch;
  for (const char* const key : {"a", "b"}) batch.add(shop, key, [key](Update& tx) { tx.reg(key).set(1); });
  disk.hold_syncs();
  auto running = std::async(std::launch::async, [&] { return batch.run(); });
  disk.await_held_sync();
  disk.let_one_sync(true);
  disk.release_syncs();

  const std::vector<Result<Version>> results = running.get();
  ASSERT_EQ(results.size(), 2U);
  for (const Result<Version>& each : results) EXPECT_EQ(code_of(each), "storage");
  EXPECT_EQ(must(shop.to_json()), R"({"old":1})");
}

TEST_F(SharedCommits, ARepeatedTokenAndAnEmptyUpdateWaitForWhatTheyRelyOn) {
  const auto order = [this] { return shop.update("order", [](Update& tx) { tx.counter("c").add(1); }); };
  disk.hold_syncs();
  Pending first = std::async(std::launch::async, order);
  disk.await_held_sync();
  Pending repeated = std::async(std::launch::async, order);
  Pending empty = start([](Update& tx) { EXPECT_EQ(tx.counter("c").total(), 1); });

  disk.let_one_sync(true);
  disk.release_syncs();
  for (Pending* const each : {&first, &repeated, &empty}) EXPECT_EQ(code_of(each->get()), "storage");
}

TEST_F(SharedCommits, AnUpdateThatThrowsLeavesNoCallerWaiting) {
  Pending first = hold_setting("a", 1);
  Pending second = start_setting("b", 2);
  EXPECT_THROW(static_cast<void>(shop.update([](Update&) { throw std::runtime_error("no"); })),
               std::runtime_error);
  disk.release_syncs();
  must(first.get()), must(second.get());
}

TEST_F(SharedCommits, AWatcherGetsEachValueOnlyAfterItsSync) {
  std::vector<Value> seen;
  const Subscription watch =
      shop.watch("old", [&](const EventBatch& batch) { seen.push_back(*batch.events.front().after); });
  Pending first = hold_setting("old", 2);
  Pending second = start_setting("old", 3);
  EXPECT_THAT(seen, IsEmpty());
  disk.let_one_sync();
  must(first.get());
  EXPECT_THAT(seen, ElementsAre(Value(2)));
  disk.release_syncs();
  must(second.get());
  EXPECT_THAT(seen, ElementsAre(Value(2), Value(3)));
}

TEST_F(SharedCommits, AWatchThatBeginsDuringASyncMissesNothing) {
  Pending first = hold_setting("old", 2);
  Pending second = start_setting("old", 3);
  const Subscription elsewhere = replica->keyspace("other").watch("", [](const EventBatch&) {});
  auto read = std::async(std::launch::async, [this] {
    std::optional<Value> value;
    const Subscription watch = must(shop.read_and_watch(
        "", [&](Reader& reader) { value = reader.reg("old").value(); },
        [](const EventBatch&) { ADD_FAILURE() << "the read has seen this change"; }));
    return value;
  });
  disk.release_syncs();
  EXPECT_EQ(read.get(), Value(3));
  must(first.get()), must(second.get());
}

TEST_F(SharedCommits, ANewPeerSyncsDuringASyncAndGetsOnlyWhatIsOnDisk) {
  Pending first = hold([](Update& tx) {
    tx.reg("old").set(2);
    tx.reg("new").set(2);
  });
  Replica peer = open_replica(clock, 1);
  const Keyspace theirs = peer.keyspace("shop");
  Wire wire(clock, *replica, peer);
  wire.sync(1s);
  EXPECT_EQ(must(theirs.to_json()), R"({"old":1})");

  disk.release_syncs();
  must(first.get());
  EXPECT_TRUE(wire.drain() && wire.sync());
  EXPECT_EQ(must(theirs.to_json()), R"({"new":2,"old":2})");
}

class SharedWithPeers : public HeldDisk {
 protected:
  void SetUp() override {
    HeldDisk::SetUp();
    for (Wire* const wire : {&to_ada, &to_bob}) ASSERT_TRUE(wire->sync());
  }
  // Writes on a peer, and hands its push to this replica. Returns whether the commit is left to run().
  static bool push(Keyspace& theirs, Wire& wire, const std::string& key) {
    must(theirs.update([&](Update& tx) { tx.reg(key).set(1); }));
    return must(PeerLink::of(wire.a()).hand_in(take_frames(wire.b())));
  }

  Replica ada = open_replica(clock, 1);
  Replica bob = open_replica(clock, 2);
  Keyspace adas = ada.keyspace("shop");
  Keyspace bobs = bob.keyspace("shop");
  Wire to_ada{clock, *replica, ada};
  Wire to_bob{clock, *replica, bob};
};

TEST_F(SharedWithPeers, ChangesOfSeveralLinksShareOneSync) {
  const std::size_t before = disk.syncs();
  EXPECT_TRUE(push(adas, to_ada, "ada"));
  EXPECT_TRUE(push(bobs, to_bob, "bob"));
  EXPECT_EQ(must(shop.to_json()), R"({"old":1})");
  to_ada.a().run();
  to_bob.a().run();
  EXPECT_EQ(disk.syncs() - before, 1U);
  EXPECT_EQ(json_after(Damage::dropped), R"({"ada":1,"bob":1,"old":1})");
}

TEST_F(SharedWithPeers, AFrameWithoutChangesDoesNotCommitForOtherLinks) {
  const auto tick = [this] {
    PeerLink::of(to_bob.b()).tick_now();
    const std::string bytes = take_frames(to_bob.b());
    EXPECT_FALSE(bytes.empty());
    return must(PeerLink::of(to_bob.a()).hand_in(bytes));
  };
  const std::size_t before = disk.syncs();
  EXPECT_TRUE(push(adas, to_ada, "ada"));
  EXPECT_TRUE(tick());
  EXPECT_TRUE(push(bobs, to_bob, "bob"));
  to_ada.a().run();
  to_bob.a().run();
  EXPECT_EQ(disk.syncs() - before, 1U);
  EXPECT_EQ(json_after(Damage::dropped), R"({"ada":1,"bob":1,"old":1})");
  EXPECT_FALSE(tick());
}

TEST_F(SharedWithPeers, AChangeThatArrivesDuringASyncSharesTheNextOneWithUpdates) {
  const std::size_t before = disk.syncs();
  Pending first = hold_setting("a", 1);
  push(adas, to_ada, "ada");
  to_ada.a().run();
  Pending second = start_setting("b", 1);
  disk.release_syncs();
  must(first.get()), must(second.get());
  EXPECT_EQ(disk.syncs() - before, 2U);
  EXPECT_EQ(json_after(Damage::dropped), R"({"a":1,"ada":1,"b":1,"old":1})");
}

TEST_F(SharedWithPeers, AChangeThatNoCallerWaitsForIsCommittedByALinkOrByTheChores) {
  Pending first = hold_setting("a", 1);
  push(adas, to_ada, "ada");
  to_ada.a().run();
  disk.release_syncs();
  must(first.get());
  EXPECT_TRUE(to_ada.drain());
  EXPECT_EQ(must(shop.reg("ada").value()), Value(1));

  push(bobs, to_bob, "bob");
  EXPECT_EQ(replica->deadline(), replica->now().monotonic + 10ms);
  clock.advance(10ms);
  replica->run();
  EXPECT_EQ(must(shop.reg("bob").value()), Value(1));
}

TEST_F(SharedCommits, ClosingDuringASyncCommitsForAllCallers) {
  Pending first = hold_setting("a", 1);
  Pending second = start_setting("b", 2);
  auto closed = std::async(std::launch::async, [this] { replica.reset(); });
  disk.release_syncs();
  must(first.get()), must(second.get());
  closed.get();
  EXPECT_EQ(json_after(Damage::dropped), R"({"a":1,"b":2,"old":1})");
}

TEST_F(SharedCommits, ReadsReturnWhileARareCallWaitsForTheDisk) {
  must(replica->keyspace("other").update([](Update& tx) { tx.reg("r").set(1); }));
  disk.hold_syncs();
  auto calls = std::async(std::launch::async, [this] {
    must(replica->bind_cluster("corner-shop"));
    must(replica->drop_keyspace("other"));
  });
  for (int call = 0; call < 2; ++call) {
    disk.await_held_sync();
    EXPECT_EQ(must(shop.reg("old").value()), Value(1));
    disk.let_one_sync();
  }
  calls.get();
  disk.release_syncs();
}

// With a window, the update leaves its commit to the next call that needs it.
TEST_F(SharedCommits, TheLockIsFreeWhileANewWatchOrABackupWaitsForTheDisk) {
  const Folder folder;
  FaultyDisk slow;
  Replica gathering = open_on(slow, clock, 4'096, {.commit_window = 1min});
  Keyspace till = gathering.keyspace("till");
  const std::function<void()> calls[] = {
      [&] { const Subscription watch = till.watch("", [](const EventBatch&) {}); },
      [&] { must(gathering.backup(folder / "copy.db")); }};
  for (const auto& call : calls) {
    must(till.update([](Update& tx) { tx.counter("sold").add(1); }));
    slow.hold_syncs();
    auto waiting = std::async(std::launch::async, call);
    slow.await_held_sync();
    auto listed = std::async(std::launch::async, [&] { return gathering.keyspaces(); });  // Takes the lock.
    EXPECT_EQ(listed.wait_for(30s), std::future_status::ready);
    slow.release_syncs();
  }
}

TEST_F(SharedCommits, ReadsReturnInTheMiddleOfALongUpdate) {
  must(shop.update([](Update& tx) { tx.text("text").splice(0, 0, "tea"); }));
  std::future<std::string> read;
  must(shop.update([&](Update& tx) {
    tx.reg("old").set(2);
    tx.text("text").splice(3, 0, "pot");
    read = std::async(std::launch::async, [this] { return must(shop.to_json("", JsonTypes::always)); });
    for (int i = 0; !has_returned(read); ++i) static_cast<void>(tx.reg(std::to_string(i)).value());
    tx.text("text").splice(6, 0, "s");
  }));
  EXPECT_THAT(read.get(),
              ::testing::AllOf(::testing::HasSubstr(R"("tea")"), ::testing::Not(::testing::HasSubstr("2"))));
  EXPECT_EQ(must(shop.text("text").size()), 7U);
}

TEST_F(SharedCommits, ReadsReturnDuringEachSyncOfACheckpoint) {
  replica.reset();
  replica = open_on(disk, clock, 60);
  shop = replica->keyspace("shop");
  const std::string large(60'000, 'x');
  Pending first = hold([&](Update& tx) {
    for (const char* const key : {"a", "b", "c", "d"}) tx.reg(key).set(large);
  });
  Pending second = start_setting("old", 2);
  // The syncs are those of the log, of the database, and of the log's void header.
  for (int sync = 0; sync < 3; ++sync) {
    disk.let_one_sync();
    disk.await_held_sync();
    for (const char* const key : {"a", "b", "c", "d"}) EXPECT_EQ(must(shop.reg(key).value()), Value(large));
    EXPECT_EQ(shop.pending(), 6U) << "the lock is free";
    EXPECT_EQ(json_after(Damage::torn), must(shop.to_json()));
  }
  disk.let_one_sync();
  must(first.get());
  disk.await_held_sync();  // The first commit in the new log.
  EXPECT_EQ(shop.pending(), 6U) << "the lock is free";
  disk.let_one_sync();
  must(second.get());
  disk.release_syncs();
  EXPECT_EQ(json_after(Damage::dropped), must(shop.to_json()));
}

TEST_F(SharedCommits, WithAWindowUpdatesReturnAndShowDuringASync) {
  replica.reset();
  replica = open_on(disk, clock, 4'096, {.commit_window = 1h});
  shop = replica->keyspace("shop");
  must(shop.update([](Update& tx) { tx.reg("a").set(1); }));
  must(shop.flush());  // The first commit in a new log syncs twice.
  must(shop.update([](Update& tx) { tx.reg("a").set(2); }));
  disk.hold_syncs();
  auto flushed = std::async(std::launch::async, [this] { return shop.flush(); });
  disk.await_held_sync();
  const Version later = must(shop.update([](Update& tx) { tx.reg("b").set(1); }));
  EXPECT_EQ(must(shop.to_json()), R"({"a":2,"b":1,"old":1})");
  disk.release_syncs();
  must(flushed.get());
  EXPECT_FALSE(shop.durable(later));
  must(shop.flush());
  EXPECT_TRUE(shop.durable(later));
}

}  // namespace
}  // namespace syncline::shared_commits_test
