// Stores whose files are removed or replaced while they are open, and stores that a forked child opens.
#include <gmock/gmock.h>
#include <sqlite3.h>

#include <atomic>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <thread>

#include "store/disk/file/sqlite_store.h"
#include "tests/store/child.h"
#include "tests/store/file_fixture.h"

namespace syncline {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class LostFiles : public FileTest, public testing::WithParamInterface<Durability> {
 protected:
  LostFiles() {
    path = home + "/shop.db";
    first = reopen();
    must(insert(*first, 1));
  }

  Replica reopen() {
    std::filesystem::create_directory(home);
    return open(path, {.durability = GetParam()});
  }
  static Result<Version> insert(Replica& replica, std::int64_t value) {
    return replica.keyspace("shop").update([&](Update& tx) { tx.set("s").insert(value); });
  }
  std::vector<Value> stored_at(const std::string& at) {
    Replica replica = open(at);
    return elements(replica);
  }
  void expect_noticed(const std::string& name) {
    EXPECT_TRUE(first->health().is_removed);
    const Result<void> writable = first->check_writable();
    ASSERT_EQ(code_of(writable), "storage");
    EXPECT_THAT(writable.error().detail, HasSubstr(name + " was removed or replaced"));
  }
  void expect_rescue() {
    must(first->backup(folder / "rescued.db"));
    EXPECT_THAT(stored_at(folder / "rescued.db"), ElementsAre(1));
  }

  std::string home = folder / "data";
  std::optional<Replica> first;
};

INSTANTIATE_TEST_SUITE_P(Each, LostFiles, testing::Values(Durability::durable, Durability::relaxed));

TEST_P(LostFiles, NoWriteSucceedsWithoutTheFolderAndABackupSavesTheData) {
  std::filesystem::remove_all(home);
  EXPECT_EQ(code_of(first->keyspace("shop").attach("photo", "image/png")), "storage");
  EXPECT_EQ(code_of(insert(*first, 2)), "storage");
  expect_noticed("shop.db");
  expect_rescue();
  first.reset();
  EXPECT_FALSE(std::filesystem::exists(home));
}

TEST_P(LostFiles, AReplacedDatabaseIsNoticedWithoutAWrite) {
  copy(path, path + ".new");
  std::filesystem::rename(path + ".new", path);
  expect_noticed("shop.db");
  expect_rescue();
}

TEST_P(LostFiles, TheCommitsOfARemovedLogReachTheDatabase) {
  std::filesystem::remove(path + "-wal");
  EXPECT_EQ(code_of(insert(*first, 2)), "storage");
  expect_noticed("shop.db-wal");
  first.reset();
  EXPECT_THAT(stored_at(path), ElementsAre(1));
}

TEST_P(LostFiles, AReplacedLogIsLeftAlone) {
  copy(path + "-wal", path + ".new");
  std::filesystem::rename(path + ".new", path + "-wal");
  EXPECT_EQ(code_of(insert(*first, 2)), "storage");
  expect_rescue();
  first.reset();
  EXPECT_TRUE(std::filesystem::exists(path + "-wal"));
}

TEST_P(LostFiles, ANewStoreAtThePathKeepsItsLogAndItsActor) {
  std::filesystem::remove(path);
  std::optional<Replica> second = reopen();
  must(insert(*second, 7));
  const auto actor = second->keyspace("shop").actor();
  const std::string log = read(path + "-wal");
  EXPECT_EQ(code_of(insert(*first, 2)), "storage");
  first.reset();
  EXPECT_TRUE(read(path + "-wal") == log);
  must(second->check_writable());
  second.reset();
  EXPECT_EQ(write(path, 8), actor);
  EXPECT_THAT(stored_at(path), ElementsAre(7, 8));
}

TEST_P(LostFiles, AReplacedFolderOfFilesTakesNoFileUntilTheNextOpening) {
  must(first->keyspace("shop").attach("photo", "image/png"));
  std::filesystem::rename(path + "-files", folder / "away");
  std::filesystem::create_directory(path + "-files");
  EXPECT_EQ(code_of(first->keyspace("shop").attach("another", "image/png")), "storage");
  expect_noticed("shop.db-files");
  first.reset();
  must(reopen().keyspace("shop").attach("another", "image/png"));
}

TEST_P(LostFiles, ARenamedFolderAndRemovedSideFilesDoNoHarm) {
  for (const char* const end : {"-id", "-id1", "-id2", "-reserve"})
    EXPECT_TRUE(std::filesystem::remove(path + end));
  std::filesystem::rename(home, folder / "moved");
  must(insert(*first, 2));
  must(first->check_writable());
  first.reset();
  EXPECT_THAT(stored_at(folder / "moved/shop.db"), ElementsAre(1, 2));
}

TEST_P(LostFiles, ALinkAndAnotherWorkingFolderDoNoHarm) {
  first.reset();
  std::filesystem::create_symlink(path, folder / "link.db");
  const auto before = std::filesystem::current_path();
  std::filesystem::current_path(home);
  first = open("../link.db");
  std::filesystem::current_path(before);
  std::filesystem::remove(folder / "link.db");
  must(insert(*first, 2));
  must(first->keyspace("shop").attach("photo", "image/png"));
}

TEST_P(LostFiles, TheFirstWriteAfterARemovalFailsInABurstToo) {
  for (int i = 0; i < 2'000; ++i) must(insert(*first, i));
  std::filesystem::remove(path);
  EXPECT_EQ(code_of(insert(*first, -1)), "storage");
}

TEST(FolderChanges, AreRuledOutOnlyAfterALookBehindTheStepOfTheClock) {
  os::FolderChanges changes;
  const std::function are_possible = [&](std::chrono::nanoseconds changed, std::chrono::milliseconds now) {
    return changes.are_possible(os::FileFacts{.changed = changed},
                                std::chrono::steady_clock::time_point(now));
  };
  for (const auto now : {0ms, 1ms, 9ms, 100ms}) EXPECT_TRUE(are_possible(7ns, now));
  EXPECT_FALSE(are_possible(7ns, 101ms));
  for (const auto now : {102ms, 103ms}) EXPECT_TRUE(are_possible(8ns, now));
  for (const auto now : {200ms, 300ms, 400ms}) EXPECT_TRUE(are_possible(2s, now));
  EXPECT_TRUE(changes.are_possible(std::nullopt, {}));
}

using ForkedStore = FileTest;

TEST_F(ForkedStore, AChildIsRefusedWhileItsParentHasTheStore) {
  const auto store = must(SqliteStore::open({.path = path}));
  Child child([&](int) {
    const auto again = SqliteStore::open({.path = path});
    return !again && again.error().detail.find("is in use") != std::string::npos ? 0 : 1;
  });
  EXPECT_EQ(child.wait(), 0);
  must(store->check_files());
}

TEST_F(ForkedStore, AChildOpensTheStoreOfAParentThatIsEnding) {
  const Child parent([&](int pipe) -> int {
    Replica inherited = open(path, {.host_runs = true});
    Keyspace shop = inherited.keyspace("shop");
    const bool is_parent = ::fork() != 0;
    for (int round = 0; is_parent && round < 20; ++round) write_and_tell(shop, 1, pipe);
    if (is_parent) ::_exit(0);
    if (auto own = Replica::open({.path = path, .host_runs = true})) {
      Keyspace again = own->keyspace("shop");
      write_and_tell(again, 2, pipe);
    }
    ::_exit(0);
  });
  for (Acknowledged told; parent.read(told);) continue;
  Replica replica = open(path);
  EXPECT_THAT(elements(replica), ElementsAre(1, 2));
}

TEST_F(ForkedStore, AChildInheritsNoLockedMutexOfSqlite) {
  const auto store = must(SqliteStore::open({.path = path}));
  sqlite3_mutex* const mutex = sqlite3_mutex_alloc(SQLITE_MUTEX_STATIC_MEM);
  std::atomic<bool> is_over = false;
  std::thread busy([&] {
    while (!is_over) sqlite3_memory_used();
  });
  for (int round = 0; round < 20; ++round)
    EXPECT_EQ(Child([&](int) { return sqlite3_mutex_try(mutex); }).wait(), SQLITE_OK);
  is_over = true;
  busy.join();
}

}  // namespace
}  // namespace syncline
