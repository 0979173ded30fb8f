// A store that is used for years. What it no longer needs takes up no space in its file.
#include <filesystem>

#include "store/disk/file/sqlite_store.h"
#include "tests/store/harness.h"
#include "tests/support/folder.h"
#include "tests/support/noise.h"

namespace syncline {
namespace {

class LongLifeTest : public ::testing::Test {
 protected:
  std::unique_ptr<SqliteStore> open(SqliteStoreOptions options) {
    options.path = path;
    options.relaxed = true;
    auto store = SqliteStore::open(std::move(options));
    EXPECT_TRUE(store) << to_string(store.error());
    must((*store)->load());
    return std::move(*store);
  }
  // Commits so many tokens of 200 bytes each.
  void commit_tokens(SqliteStore& store, std::size_t count) {
    Record record;
    for (std::size_t i = 0; i < count; ++i) {
      std::string token = std::to_string(++tokens);
      token.resize(200, '.');
      record.tokens.push_back({"shop", std::move(token)});
    }
    must(store.commit(record));
  }

  const Folder folder;
  const std::string path = folder / "shop.db";
  std::size_t tokens = 0;
  Random random{1};
};

TEST_F(LongLifeTest, OldTokensMakeRoomForNewOnes) {
  const auto store = open({.checkpoint_pages = 16});
  commit_tokens(*store, Record::tokens_max);
  const auto before = std::filesystem::file_size(path);
  for (int i = 0; i < 3; ++i) commit_tokens(*store, Record::tokens_max);
  EXPECT_LT(std::filesystem::file_size(path), 3 * before);
}

TEST_F(LongLifeTest, TheWriteAheadLogIsFoldedInWhileTheStoreIsOpen) {
  const auto store = open({.checkpoint_pages = 16});
  for (int i = 0; i < 100; ++i) commit_tokens(*store, 500);
  EXPECT_GT(std::filesystem::file_size(path), 10'000'000U);
  EXPECT_LT(std::filesystem::file_size(path + "-wal"), 1'000'000U);
}

TEST_F(LongLifeTest, ASmallStoreHasAShortWriteAheadLog) {
  TestClock clock;
  Replica replica = open_replica(clock, 1, {.path = path, .durability = Durability::relaxed});
  Keyspace shop = replica.keyspace("shop");
  for (int i = 0; i < 2'000; ++i) {
    must(shop.update([i](Update& tx) { tx.reg("r").set(i); }));
    must(shop.flush());
  }
  EXPECT_THAT(std::filesystem::file_size(path + "-wal"),
              ::testing::AllOf(::testing::Gt(4'000'000U), ::testing::Lt(5'000'000U)));
}

TEST_F(LongLifeTest, TheWholeFileIsCheckedAgainAndAgain) {
  const auto store = open({});
  commit_tokens(*store, 1'000);
  for (std::uint64_t times = 1; times <= 3; ++times) {
    while (must(store->scrub(16))) continue;
    EXPECT_EQ(store->health().scrubs, times);
    EXPECT_GE(store->health().pages_checked, times * store->health().pages);
  }
}

TEST_F(LongLifeTest, DroppedKeyspacesTakeNoRoom) {
  TestClock clock;
  Replica replica = open_replica(clock, 1, {.path = path});
  for (int i = 0; i < 100; ++i) {
    const std::string name = "document-" + std::to_string(i);
    must(replica.keyspace(name).update([&](Update& tx) { tx.reg("r").set(noisy_text(random, 60'000)); }));
    must(replica.drop_keyspace(name));
  }
  must(replica.scrub());  // Moves the log into the database file.
  EXPECT_LT(std::filesystem::file_size(path), 1'000'000U);
}

TEST_F(LongLifeTest, ChangesThatTheLogForgotTakeNoRoom) {
  TestClock clock;
  {
    Replica replica = open_replica(clock, 1,
                                   {.path = path,
                                    .commit_window = 1h,
                                    .engine = {.log_bytes_max = 50'000, .log_unsent_bytes_max = 50'000}});
    Keyspace shop = replica.keyspace("shop");
    for (int i = 0; i < 5'000; ++i) {
      must(shop.update([&](Update& tx) { tx.reg("r").set(noisy_text(random, 1'000)); }));
      if (i % 50 == 0) must(shop.flush());
    }
  }
  EXPECT_LT(std::filesystem::file_size(path), 1'000'000U);
}

}  // namespace
}  // namespace syncline
