// Watching from an earlier version.
#include <cstdlib>
#include <filesystem>

#include "store/disk/file/sqlite_database.h"
#include "tests/store/watch_fixture.h"
#include "tests/support/folder.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

class WatchSince : public WatchTest {
 protected:
  Version count(std::string_view key) {
    return must(shop.update([&](Update& tx) { tx.counter(key).add(1); }));
  }
};

TEST_F(WatchSince, TellsFirstWhatChangedAndThenEachChange) {
  const Version since = count("apples");
  count("apples"), count("apples"), count("pears");
  std::vector<EventBatch> batches;
  const auto watch =
      must(shop.watch("apples", since, [&](const EventBatch& batch) { batches.push_back(batch); }));
  ASSERT_EQ(batches.size(), 1U);
  EXPECT_TRUE(batches[0].replayed);
  EXPECT_EQ(text(batches[0]), "apples -->3!");
  EXPECT_EQ(batches[0].events[0].origin, shop.actor());
  EXPECT_EQ(batches[0].version, shop.version());

  count("apples");
  ASSERT_EQ(batches.size(), 2U);
  EXPECT_FALSE(batches[1].replayed);
  EXPECT_EQ(text(batches[1]), "apples 3->4");
}

TEST_F(WatchSince, NamesWhatIsGone) {
  const Version since = must(shop.update([](Update& tx) {
    tx.set("cart").insert("apples");
    tx.map("price").set("apples", 1);
    tx.at<MvRegister<Value>>("motto").set("old");
  }));
  must(shop.update([](Update& tx) {
    tx.set("cart").erase("apples");
    tx.map("price").erase("apples");
    tx.at<MvRegister<Value>>("motto").set("new");
  }));
  std::vector<Event> events;
  const auto watch = must(shop.watch(
      "", since, [&](const EventBatch& batch) { events.assign(batch.events.begin(), batch.events.end()); }));
  ASSERT_EQ(events.size(), 4U);
  EXPECT_EQ(text(events[0]), "cart -->-");
  EXPECT_EQ(events[0].element, Value("apples").to_bytes());
  EXPECT_EQ(text(events[1]), "motto -->-") << "the earlier values are gone";
  EXPECT_EQ(text(events[2]), "motto -->new");
  EXPECT_EQ(text(events[3]), "price.apples -->-");
}

TEST_F(WatchSince, AReplayIsForTheNewWatcherOnly) {
  const auto earlier = shop.watch("", note("earlier "));
  const Version since = count("apples");
  count("apples");
  take();
  const auto later = must(shop.watch("", since, note("later ")));
  EXPECT_THAT(take(), testing::ElementsAre("later apples -->2!"));
  const auto level = must(shop.watch("", shop.version(), note("level ")));
  EXPECT_THAT(take(), testing::IsEmpty()) << "nothing changed since";
}

TEST_F(WatchSince, FailsWithoutTheWholeHistory) {
  Replica other = open_replica(clock, 2);
  const Version elsewhere =
      must(other.keyspace("shop").update([](Update& tx) { tx.counter("apples").add(1); }));
  EXPECT_EQ(code_of(shop.watch("", elsewhere, note())), "invalid_argument") << "this replica lacks it";

  ReplicaOptions options;
  options.engine.log_bytes_max = 1'000;
  options.engine.log_unsent_bytes_max = 1'000;
  Replica forgetful = open_replica(clock, 3, std::move(options));
  Keyspace keyspace = forgetful.keyspace("shop");
  const Version since = must(keyspace.update([](Update& tx) { tx.reg("gone").set(1); }));
  must(keyspace.update([](Update& tx) { tx.erase("gone"); }));
  for (int i = 0; i < 100; ++i) must(keyspace.update([&](Update& tx) { tx.set("cart").insert(i); }));
  EXPECT_EQ(code_of(keyspace.watch("", since, note())), "version_too_old");
}

TEST_F(WatchSince, GivesEvenAnEmptySnapshotIfAskedTo) {
  const Version since = count("apples");
  Replica other = open_replica(clock, 2);
  std::vector<EventBatch> batches;
  const auto keep = [&](const EventBatch& batch) { batches.push_back(batch); };

  const auto level = must(shop.watch_or_snapshot("", since, keep));
  const auto behind = must(other.keyspace("shop").watch_or_snapshot("", since, keep));

  ASSERT_EQ(batches.size(), 1U);
  EXPECT_TRUE(batches[0].is_snapshot && batches[0].replayed && batches[0].events.empty());
  EXPECT_FALSE(batches[0].is_too_large);
}

TEST_F(WatchSince, ResumesOnANewHubAfterItsRestartAndOnTheHubThatItFills) {
  const Folder folder;
  const Version before_erasure = count("gone");
  must(shop.update([](Update& tx) { tx.erase("gone"); }));
  const Version since = must(shop.update([](Update& tx) {
    for (int i = 0; i < 1'100; ++i) tx.map("prices").set(std::to_string(i), i);
  }));
  count("apples"), count("apples");
  std::optional<Replica> second = open_replica(clock, 10, {.path = folder / "second.db"});
  second->keyspace("shop");
  ASSERT_TRUE(Wire(clock, replica, *second).sync());
  second.reset();
  second = open_replica(clock, 20, {.path = folder / "second.db"});
  Replica third = open_replica(clock, 30);
  third.keyspace("shop");
  ASSERT_TRUE(Wire(clock, *second, third).sync());

  for (Replica* const hub : {&*second, &third}) {
    Keyspace keyspace = hub->keyspace("shop");
    const auto watch = must(keyspace.watch("", since, note()));
    await_watchers(keyspace);
    EXPECT_THAT(take(), testing::ElementsAre("apples -->2!"));
    EXPECT_EQ(code_of(keyspace.changes_since(before_erasure)), "version_too_old");
  }
}

// A store that was filled by a pass. Its one writer has set "gone", erased it, written many prices, and set
// "apples" twice. The pass can't name the first of these two changes, so the log lacks it.
class StoredResuming : public WatchSince {
 protected:
  static constexpr std::uint64_t prices = 1'100;
  static constexpr std::uint64_t restore_step_max = std::uint64_t{1} << 32;

  StoredResuming() {
    must(shop.update([](Update& tx) { tx.reg("gone").set(1); }));
    must(shop.update([](Update& tx) { tx.erase("gone"); }));
    must(shop.update([](Update& tx) {
      for (std::uint64_t i = 0; i < prices; ++i) tx.map("prices").set(std::to_string(i), 1);
    }));
    for (const int value : {1, 2}) must(shop.update([&](Update& tx) { tx.reg("apples").set(value); }));
    Replica store = open();
    store.keyspace("shop");
    EXPECT_TRUE(Wire(clock, replica, store).sync());
  }
  Replica open() { return open_replica(clock, run += 10, {.path = path, .durability = Durability::relaxed}); }
  void restore(const std::string& from) {
    path = folder / (std::to_string(++run) + ".db");
    std::filesystem::copy_file(from, path);
  }
  std::int64_t ask(const std::string& query) {
    return must(must(SqliteDatabase::open({.path = path}))->connection().integer(query));
  }
  // Returns the keys that changed after this counter of the writer, or the error's name.
  std::string changes_after(std::uint64_t counter) {
    Replica store = open();
    const Keyspace keyspace = store.keyspace("shop");
    const Version all = keyspace.version();
    const auto keys = keyspace.changes_since(Version::up_to({all.entries().front().first, counter}));
    return keys ? testing::PrintToString(*keys) : code_of(keys);
  }

  Folder folder;
  std::string path = folder / "shop.db";
  std::uint64_t run = 0;
};

TEST_F(StoredResuming, KnowsItsWritesAndItsRestoresInThisReleaseAndInTheFirstOne) {
  while (open().keyspace("shop").repairs() <= restore_step_max) restore(std::string(path));
  const std::string now = path, golden = source_path("tests/store/golden_passes/resuming-6.db");
  if (std::getenv("SYNCLINE_WRITE_GOLDEN_RESUMING") != nullptr) std::filesystem::copy_file(now, golden);
  for (const std::string& file : {now, golden}) {
    restore(file);
    EXPECT_EQ(changes_after(2 + prices), R"({ "apples" })");
    EXPECT_EQ(changes_after(1), "version_too_old");
    EXPECT_GT(open().keyspace("shop").repairs(), restore_step_max);
  }
}

TEST_F(StoredResuming, ForgetsItsWritesAfterARepairByAnEarlierRelease) {
  ASSERT_EQ(changes_after(2 + prices), R"({ "apples" })");
  ask("INSERT INTO meta SELECT 'repairs ' || id, 1 FROM keyspaces WHERE name = 'shop'");
  EXPECT_EQ(changes_after(2 + prices), "version_too_old");
}

// Release 0.6 would leave other rows behind at a drop, and may take their names for damage.
TEST_F(StoredResuming, NeedsNoNewKindOfRowInMeta) {
  restore(std::string(path));
  ASSERT_GT(open().keyspace("shop").repairs(), 0U);
  EXPECT_EQ(ask("SELECT count(*) FROM meta WHERE name NOT GLOB 'repairs 0 *' AND name NOT IN "
                "('closed', 'doubts', 'log', 'repairs 0', 'scrubbed', 'store')"),
            0);
}

TEST_F(WatchSince, AStoreThatWasRolledBackUnnoticedRefusesItsLaterVersions) {
  const Version now = count("apples");
  const Version later = Version::up_to({*shop.actor(), now.size() + 1});
  EXPECT_EQ(code_of(shop.changes_since(later)), "version_too_old");
}

// A store that has set "price" to 10, was saved as a backup and as a copy, and has then set it to 12.
class RestoredResuming : public WatchSince {
 protected:
  RestoredResuming() {
    saved = set_price(open(folder / "shop.db"), 10);
    must(open(folder / "shop.db").backup(folder / "backup.db"));
    std::filesystem::copy_file(folder / "shop.db", folder / "copy.db");
    lost = set_price(open(folder / "shop.db"), 12);
  }
  Replica open(const std::string& path) { return open_replica(clock, run += 10, {.path = path}); }
  static Version set_price(Replica store, int price) {
    return must(store.keyspace("shop").update([&](Update& tx) { tx.reg("price").set(price); }));
  }

  Folder folder;
  std::uint64_t run = 0;
  Version saved;
  Version lost;
};

TEST_F(RestoredResuming, EachCallRefusesAVersionWithLostWritesAlsoAfterRestartsAndBackups) {
  must(open(folder / "copy.db").backup(folder / "second.db"));
  for (const char* const name : {"backup.db", "copy.db", "second.db", "backup.db", "copy.db"}) {
    SCOPED_TRACE(name);
    set_price(open(folder / name), 11);
    Replica store = open(folder / name);
    Keyspace restored = store.keyspace("shop");
    EXPECT_EQ(code_of(restored.changes_since(lost)), "version_too_old");
    EXPECT_EQ(code_of(restored.logged_changes_since(lost)), "version_too_old");
    EXPECT_EQ(code_of(restored.watch("", lost, note())), "invalid_argument");
    Version ahead = count("ahead");
    ahead.merge(saved);
    EXPECT_THAT(must(restored.changes_since(ahead)), testing::ElementsAre("price"));
  }
}

TEST_F(RestoredResuming, TheOriginalIsMerelyAheadOnceItHasSentMore) {
  Replica original = open(folder / "shop.db");
  Replica seeded = open(folder / "backup.db");
  ASSERT_TRUE(Wire(clock, original, seeded).sync());
  const Version ahead = must(original.keyspace("shop").update([](Update& tx) { tx.reg("offer").set(1); }));
  EXPECT_THAT(must(seeded.keyspace("shop").changes_since(lost)), testing::IsEmpty());
  EXPECT_THAT(must(seeded.keyspace("shop").changes_since(ahead)), testing::IsEmpty());
}

TEST_F(RestoredResuming, KnowsTheWriterOfABackupOfTheFirstReleaseThatNotesIt) {
  const std::string golden = source_path("tests/store/golden_passes/restored-writer-6.db");
  if (std::getenv("SYNCLINE_WRITE_GOLDEN_WRITER") != nullptr)
    std::filesystem::copy_file(folder / "backup.db", golden);
  std::filesystem::copy_file(golden, folder / "golden.db");
  Replica store = open(folder / "golden.db");
  const auto [writer, counter] = store.keyspace("shop").version().entries().front();
  EXPECT_EQ(code_of(store.keyspace("shop").changes_since(Version::up_to({writer, counter + 1}))),
            "version_too_old");
}

TEST_F(WatchSince, EachRestoreOfOneBackupShowsThatChangesAreLost) {
  const Folder folder;
  std::optional<Replica> store = open_replica(clock, 10, {.path = folder / "shop.db"});
  const auto set_price = [&](int price) {
    return must(store->keyspace("shop").update([&](Update& tx) { tx.reg("price").set(price); }));
  };
  set_price(10);
  must(store->backup(folder / "monday.db"));
  set_price(12);
  std::uint64_t repairs = store->keyspace("shop").repairs();

  for (const std::uint64_t run : {20U, 30U}) {
    const std::string path = folder / (std::to_string(run) + ".db");
    std::filesystem::copy_file(std::string(folder / "monday.db"), path);
    store = open_replica(clock, run, {.path = path});
    EXPECT_NE(store->keyspace("shop").repairs(), repairs);
    repairs = store->keyspace("shop").repairs();
    store.reset();
    store = open_replica(clock, run + 5, {.path = path});
    EXPECT_EQ(store->keyspace("shop").repairs(), repairs) << "a restart is no restore";
    Version ahead = count("ahead");
    ahead.merge(store->keyspace("shop").version());
    set_price(11);
    EXPECT_THAT(must(store->keyspace("shop").changes_since(ahead)), testing::ElementsAre("price"));
  }
}

}  // namespace
}  // namespace syncline
