// Damage in the write-ahead log is mended or reported.
#include <filesystem>

#include "store/disk/file/continuation.h"
#include "store/system/files.h"
#include "tests/store/child.h"
#include "tests/store/damage/damage_fixture.h"
#include "tests/store/faulty_disk.h"
#include "tests/support/random.h"

namespace syncline {
namespace {

// The files are those of a process that was killed after 20 commits.
class DamagedLog : public DamagedFiles {
 protected:
  DamagedLog() {
    open_records();
    {
      Replica replica = open_records();
      for (int i = 0; i < 20; ++i) put(replica, std::to_string(i), "value-" + std::to_string(i) + "-");
      whole = shown(replica);
      actor = replica.keyspace("shop").actor();
      database = read(path);
      frames = read(log);
    }
    put_files_back();
  }
  void put_files_back() {
    std::ofstream(path, std::ios::binary) << database;
    std::ofstream(log, std::ios::binary) << frames;
  }
  void reboot() { std::filesystem::remove(path + "-id"); }
  static std::size_t frame(std::size_t index) {
    return static_cast<std::size_t>(LogFrames::offset_of(index));
  }
  void expect_whole() {
    Replica replica = open_records();
    EXPECT_EQ(shown(replica), whole);
    EXPECT_FALSE(replica.health().has_lost_commits);
  }

  const std::string log = path + "-wal";
  std::string whole, database, frames;
  std::optional<ActorId> actor;
};

// The note in `-id` outlasts the restart of the machine.
class RebootedStore : public DamagedFiles {
 protected:
  ContinuationNote note() { return ContinuationNote::from_text(read(path + "-id")).value(); }
  // The clock of the files moves in steps of some milliseconds.
  void write_until_the_note_is_newer(Replica& replica) {
    for (int i = 0; std::chrono::nanoseconds(note().stamp.changed) <= os::facts_of(path)->changed + 1ms; ++i)
      put(replica, "key", std::to_string(i));
  }
  void reboot_with(ContinuationNote found) const {
    ++found.start;
    overwrite(path + "-id", 0, found.to_line());
  }
};

TEST_F(RebootedStore, ReportsADeletedLog_R_DUR_6) {
  Child([this](int) -> int {
    Replica replica = open_records();
    write_until_the_note_is_newer(replica);
    put(replica, "last", "value");
    ::_exit(0);
  }).wait();
  reboot_with(note());
  ASSERT_TRUE(std::filesystem::remove(path + "-wal"));
  EXPECT_TRUE(open_records().health().has_lost_commits);
}

TEST_F(RebootedStore, ReportsNothingIfItWasClosedAndItsNoteIsOld_R_DUR_6) {
  ContinuationNote old;
  {
    Replica replica = open_records();
    write_until_the_note_is_newer(replica);
    old = note();
    put(replica, "last", "value");
  }
  reboot_with(old);
  EXPECT_FALSE(open_records().health().has_lost_commits);
}

// SQLite reads large rows like this since 3.45.
TEST_F(DamagedFiles, APartOfAPageIsCheckedWithTheWholePage_R_DUR_6) {
  {
    Replica replica = open_records();
    put(replica, "large", std::string(9'000, 'x'));
  }
  const std::string whole = read(path);
  const std::size_t page = whole.find(std::string(4'000, 'x')) / file_page_bytes * file_page_bytes;
  flip(path, page + 100, 1);
  CheckedFiles files({});
  const auto connection = Connection::open(path, files.vfs());
  ASSERT_TRUE(connection);
  sqlite3_file* file = nullptr;
  sqlite3_file_control(connection->get(), "main", SQLITE_FCNTL_FILE_POINTER, static_cast<void*>(&file));
  for (const int size : {1'000, 512, 1'024, 2'048}) {
    std::string part(static_cast<std::size_t>(size), '\0');
    ASSERT_EQ(file->pMethods->xRead(file, part.data(), size, static_cast<sqlite3_int64>(page)), SQLITE_OK);
    EXPECT_TRUE(part == whole.substr(page, part.size())) << size;
  }
  EXPECT_EQ(files.damaged_pages(), 0U);
}

TEST_F(DamagedLog, OneWrongByteInAHeaderOrAnOldPageCostsNothing_R_DUR_6) {
  Random random(1);
  for (const std::size_t from : {std::size_t{0}, frame(21), frames.find("value-5-")}) {
    for (std::size_t at = from; at < from + 32; at += 3) {
      SCOPED_TRACE(at);
      put_files_back();
      flip(log, at, 1 + static_cast<unsigned>(random.below(255)));
      expect_whole();
    }
  }
}

TEST_F(DamagedLog, GarbageInAPageThatWasWrittenAgainCostsNothing_R_DUR_6) {
  overwrite(log, frame(21) + 100, std::string(512, '?'));
  expect_whole();
}

TEST_F(DamagedLog, GarbageInTheOnlyCopyOfAPageCostsItsRecord_R_DUR_6) {
  {
    Replica replica = open_records();
    put(replica, "large", std::string(9'000, 'x'));
    put(replica, "later", "kept");
    frames = read(log);
  }
  put_files_back();
  overwrite(log, frames.find(std::string(4'000, 'x')) + 50, "garbage");
  Replica replica = open_records();
  EXPECT_EQ(must(replica.scrub()).quarantined.at(0).key, "large");
  EXPECT_EQ(must(replica.keyspace("shop").reg("later").value()), Value("kept"));
}

TEST_F(DamagedLog, ALossIsReportedUntilItIsGivenUp_R_DUR_6) {
  for (const std::size_t at : {std::size_t{0}, frame(21)}) {
    put_files_back();
    reboot();
    overwrite(log, at, std::string(512, '\0'));
    EXPECT_TRUE(open_records().health().has_lost_commits);
    {
      Replica replica = open_records();
      EXPECT_TRUE(replica.health().has_lost_commits);
      must(replica.give_up_lost_commits());
    }
    EXPECT_FALSE(open_records().health().has_lost_commits);
  }
}

TEST_F(DamagedLog, AfterAKillEvenTheLossOfTheLastCommitIsReported_R_DUR_6) {
  overwrite(log, frames.size() - 100, "garbage");
  Replica replica = open_records();
  EXPECT_TRUE(replica.health().has_lost_commits);
  put(replica, "new", "value");
  EXPECT_NE(replica.keyspace("shop").actor(), actor);
}

TEST_F(DamagedLog, ADeletedOneIsReportedHoweverNewTheDatabaseIs_R_DUR_6) {
  std::filesystem::remove(log);
  EXPECT_TRUE(open_records().health().has_lost_commits);
}

TEST_F(DamagedLog, IsNotAppliedToABackupThatReplacedItsDatabase_R_DUR_6) {
  must(open_records().backup(path + ".backup"));
  database = read(path + ".backup");
  put_files_back();
  const auto refused = Replica::open({.path = path});
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().detail, ::testing::HasSubstr("move that log away"));
  EXPECT_TRUE(read(path) == database && read(log) == frames);
  std::filesystem::remove(log);
  expect_whole();
}

TEST_F(DamagedLog, IsNotMergedIntoABackupThatWasCopiedOverTheOpenStore_R_DUR_6) {
  {
    Replica replica = open_records();
    must(replica.backup(path + ".backup"));
    put(replica, "later", "lost");
    database = read(path + ".backup");
    std::ofstream(path, std::ios::binary) << database;
    EXPECT_EQ(code_of(replica.scrub()), "storage");
    EXPECT_FALSE(replica.keyspace("shop").update([](Update& tx) { tx.reg("refused").set(1); }));
  }
  EXPECT_TRUE(read(path) == database);
  std::filesystem::remove(log);
  expect_whole();
}

TEST_F(DamagedLog, ALogThatWasMergedSetsNoPageBack_R_DUR_6) {
  {
    const auto store = must(SqliteDatabase::open({.path = path}));
    must(store->merge_log(SQLITE_CHECKPOINT_PASSIVE));
  }
  overwrite(log, frame(21), std::string(512, '\0'));
  expect_whole();
}

TEST_F(DamagedLog, AMergeGivesNoDamagedPageARightChecksum_R_DUR_6) {
  for (const bool is_deferred : {false, true}) {
    put_files_back();
    {
      const auto store = must(SqliteDatabase::open({.path = path}));
      for (auto at = frames.find("value-5-"); at != std::string::npos; at = frames.find("value-5-", at + 1))
        overwrite(log, at, "V");
      must(is_deferred ? store->begin_merge() : store->merge_log(SQLITE_CHECKPOINT_TRUNCATE));
      must(store->finish_deferred());
    }
    expect_whole();
  }
}

TEST_F(DamagedLog, AScrubSavesItBeforeACrash_R_DUR_6) {
  {
    Replica replica = open_records();
    overwrite(log, frame(21), std::string(512, '\0'));
    must(replica.scrub());
    database = read(path);
    frames = read(log);
  }
  put_files_back();
  expect_whole();
}

TEST_F(DamagedFiles, AVoterThatLostCommitsHasNoVoteAfterAReboot_R_DUR_6) {
  for (const bool is_damaged : {false, true}) {
    path = folder / (is_damaged ? "damaged.db" : "whole.db");
    {
      const auto store = must(SqliteStore::open({.path = path, .start = 1}));
      must(store->load());
      KeyspaceRecord vote{.name = "votes/x"};
      vote.actors = {ActorId{}};
      vote.self = 0;
      for (std::uint64_t i = 1; i < 9; ++i) must(store->commit({.hlc = i, .keyspaces = {vote}}));
      store->database().keep_log();
    }
    if (is_damaged) overwrite(path + "-wal", LogFrames::offset_of(8), std::string(512, '?'));
    const Head head = must(must(SqliteStore::open({.path = path, .start = 2}))->load());
    EXPECT_EQ(head.keyspaces.at(0).self.has_value(), !is_damaged);
    EXPECT_EQ(head.doubts.empty(), !is_damaged);
  }
}

std::unique_ptr<SqliteStore> store_on(const FaultyDisk& disk, bool is_relaxed = false) {
  auto store = must(
      SqliteStore::open({.path = "shop.db", .relaxed = is_relaxed, .vfs = disk.vfs(), .side_files = false}));
  must(store->load());
  return store;
}

TEST(RecoveredLog, IsOnDiskBeforeItIsShown_R_DUR_1) {
  FaultyDisk disk;
  Random random(1);
  {
    const auto killed = store_on(disk, true);
    must(killed->commit({.keyspaces = {{.name = "shop", .leaves = {{"leaf", "paid"}}}}}));
    killed->database().keep_log();
  }
  must(SqliteDatabase::open({.path = "shop.db", .vfs = disk.vfs()}))->keep_log();
  disk.set(disk.after_power_cut(Damage::dropped, random));
  EXPECT_EQ(must(store_on(disk)->find("shop", "leaf")), "paid");
}

}  // namespace
}  // namespace syncline
