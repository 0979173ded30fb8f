// Earlier copies of a store's files, whose checksums are all right, are copied over the present ones.
#include <filesystem>
#include <optional>
#include <string>

#include "tests/store/damage/damage_fixture.h"

namespace syncline {
namespace {

class OverwrittenStore : public DamagedFiles, public ::testing::WithParamInterface<Durability> {
 protected:
  OverwrittenStore() {
    reopen();
    as_new = read(path);
    put_records(*replica, 200);
    put(*replica, "price", "the first");
    first_log = read(log);
    reopen();
    earlier = read(path);
    put(*replica, "price", "the later");
  }

  void reopen() {
    replica.reset();
    replica = open_records({.durability = GetParam()});
  }
  void write_until_the_log_is_merged() {
    const std::string before = read(path);
    while (read(path) == before) {
      for (int i = 0; i < 50; ++i) put(*replica, "count", std::to_string(++count));
      replica->run();
    }
    put(*replica, "count", std::to_string(++count));
  }
  static void copy_over(const std::string& file, const std::string& bytes) {
    std::ofstream(file, std::ios::binary) << bytes;
  }
  void expect_stop(const std::string& file) {
    Result<Version> written;
    for (int i = 0; written && i < 5'000; ++i)  // The commits of a burst share a check.
      written = replica->keyspace("shop").update([&](Update& tx) { tx.reg("refused").set(i); });
    ASSERT_EQ(code_of(written), "storage");
    EXPECT_THAT(written.error().detail, ::testing::HasSubstr(file + " was overwritten"));
    EXPECT_TRUE(replica->health().is_removed);
  }

  std::optional<Replica> replica;
  std::string as_new, first_log, earlier;
  std::string log = path + "-wal";
  int count = 0;
};

INSTANTIATE_TEST_SUITE_P(Each, OverwrittenStore, ::testing::Values(Durability::durable, Durability::relaxed));

TEST_P(OverwrittenStore, StopsForADatabaseOfAnEarlierRun_R_DUR_6) {
  reopen();
  copy_over(path, earlier);
  expect_stop(path);
}

TEST_P(OverwrittenStore, StopsForADatabaseFromBeforeItsLastMerge_R_DUR_6) {
  write_until_the_log_is_merged();
  copy_over(path, earlier);
  expect_stop(path);
  replica.reset();
  EXPECT_TRUE(read(path) == earlier);
}

TEST_P(OverwrittenStore, StopsForAnEmptiedDatabase_R_DUR_6) {
  copy_over(path, "");
  expect_stop(path);
}

TEST_P(OverwrittenStore, StopsForAShorterLogAndReportsTheLostCommits_R_DUR_6) {
  const std::string frames = read(log);
  put(*replica, "lost", "value");
  must(replica->check_writable());
  copy_over(log, frames);
  expect_stop(log);
  reopen();
  EXPECT_TRUE(replica->health().has_lost_commits);
  expect_records(*replica, 200);
}

TEST_P(OverwrittenStore, StopsForAnEarlierLogOfTheSameSize_R_DUR_6) {
  write_until_the_log_is_merged();
  const std::string frames = read(log);
  put(*replica, "lost", "value");
  must(replica->check_writable());
  ASSERT_EQ(read(log).size(), frames.size());
  copy_over(log, frames);
  expect_stop(log);
}

TEST_P(OverwrittenStore, GoesOnIfTheCopiesAreCurrent) {
  write_until_the_log_is_merged();
  for (const std::string& file : {path, log}) copy_over(file, read(file));
  put(*replica, "price", "the last");
  EXPECT_TRUE(must(replica->scrub()).unsound.empty());
}

TEST_P(OverwrittenStore, IsRescuedByABackupWhileItsPagesAreInMemory_R_DUR_8) {
  write_until_the_log_is_merged();
  const std::string whole = shown(*replica);
  copy_over(path, earlier);
  must(replica->backup(folder / "rescued.db"));
  Replica rescued = open(folder / "rescued.db");
  EXPECT_TRUE(shown(rescued) == whole);
}

TEST_P(OverwrittenStore, MakesNoBackupThatMixesTwoStates_R_DUR_8) {
  reopen();
  copy_over(path, earlier);
  EXPECT_EQ(code_of(replica->checked_backup(folder / "mixed.db")), "damaged");
  EXPECT_FALSE(std::filesystem::exists(folder / "mixed.db"));
}

TEST_P(OverwrittenStore, DoesNotOpenBesideALaterLog_R_DUR_6) {
  write_until_the_log_is_merged();
  const std::string frames = read(log);
  replica.reset();
  copy_over(log, frames);
  for (const std::string& database : {as_new, earlier}) {
    copy_over(path, database);
    const auto refused = Replica::open({.path = path});
    ASSERT_FALSE(refused);
    EXPECT_THAT(refused.error().detail, ::testing::HasSubstr("move that log away"));
    EXPECT_TRUE(read(path) == database && read(log) == frames);
  }
  std::filesystem::remove(log);
  reopen();
  EXPECT_TRUE(replica->health().has_lost_commits);
  expect_records(*replica, 200);
}

TEST_P(OverwrittenStore, DoesNotOpenBesideAnEarlierLog_R_DUR_6) {
  const std::string before_merge = read(log);
  write_until_the_log_is_merged();
  const std::string before_closing = read(log);
  put(*replica, "price", "the last");
  const std::string whole = shown(*replica);
  replica.reset();
  const std::string database = read(path);
  for (const std::string& frames : {first_log, before_merge, before_closing}) {
    copy_over(log, frames);
    const auto refused = Replica::open({.path = path});
    ASSERT_FALSE(refused);
    EXPECT_THAT(refused.error().detail, ::testing::HasSubstr("move that log away"));
    EXPECT_TRUE(read(path) == database);
  }
  std::filesystem::remove(log);
  reopen();
  EXPECT_FALSE(replica->health().has_lost_commits);
  EXPECT_TRUE(shown(*replica) == whole);
}

TEST_P(OverwrittenStore, AScrubFindsOneOutdatedPageBehindTheCache_R_AE_1) {
  must(replica->purge());  // Afterwards only one page has the value.
  const std::string before = read(path);
  const std::size_t page = before.find("the later") / file_page_bytes * file_page_bytes;
  put(*replica, "price", "the third");
  reopen();
  ASSERT_THAT(shown(*replica), ::testing::HasSubstr("the third"));
  overwrite(path, page, before.substr(page, file_page_bytes));
  EXPECT_THAT(must(replica->scrub()).unsound, ::testing::ElementsAre("shop"));
}

}  // namespace
}  // namespace syncline
