// What a store does with a SQLite that it doesn't know.
#include "store/disk/file/deferred_io.h"

#include "tests/store/file_fixture.h"

namespace {
int pretended_sqlite = SQLITE_VERSION_NUMBER;
}

// Takes the place of the function in a shared SQLite.
extern "C" [[gnu::weak]] int sqlite3_libversion_number() { return pretended_sqlite; }

namespace syncline {
namespace {

class DeferredSyncs : public testing::Test {
 protected:
  struct File : sqlite3_file {
    int syncs = 0;
  };
  DeferredSyncs() {
    methods.xSync = [](sqlite3_file* file, int) { return ++static_cast<File*>(file)->syncs, SQLITE_OK; };
  }
  // Returns whether the sync of a commit reaches the file before SQLite goes on.
  bool syncs_at_once(DeferredIo& io) {
    io.handle_opened(&log, SQLITE_OPEN_WAL);
    io.begin(DeferredIo::Mode::commit);
    EXPECT_EQ(io.sync(&log, SQLITE_SYNC_NORMAL), SQLITE_OK);
    io.end(true);
    const int at_once = log.syncs;
    EXPECT_EQ(io.run(), SQLITE_OK);
    EXPECT_EQ(std::exchange(log.syncs, 0), 1);
    return at_once == 1;
  }

  sqlite3_io_methods methods{};
  File log{{&methods}};
};

TEST_F(DeferredSyncs, OnlyKnownVersionsHaveThem) {
  DeferredIo older(nullptr, 3'039'004), known(nullptr, 3'040'001), newer(nullptr, DeferredIo::sqlite_max + 1);
  EXPECT_TRUE(syncs_at_once(older));
  EXPECT_FALSE(syncs_at_once(known));
  EXPECT_TRUE(syncs_at_once(newer));
}

TEST_F(DeferredSyncs, ACheckpointThatWritesFromAnotherBufferEndsThem) {
  DeferredIo io(nullptr, 3'040'001);
  ASSERT_FALSE(syncs_at_once(io));
  std::string read(4'096, '\0'), written = read;
  io.begin(DeferredIo::Mode::merge);
  EXPECT_EQ(io.read(&log, read.data(), 4'096, 32 + 24), SQLITE_OK);
  EXPECT_NE(io.copy_later(written.data(), 0), SQLITE_OK);
  io.end(false);
  EXPECT_TRUE(syncs_at_once(io));
}

TEST_F(FileTest, AnOldSqliteIsNamed) {
  pretended_sqlite = 3'036'000;
  const bool can_pretend = sqlite3_libversion_number() == pretended_sqlite;
  const auto refused = Replica::open({.path = path});
  pretended_sqlite = SQLITE_VERSION_NUMBER;
  if (!can_pretend) GTEST_SKIP() << "SQLite is linked statically";
  ASSERT_FALSE(refused);
  EXPECT_THAT(to_string(refused.error()),
              testing::HasSubstr("needs SQLite 3.37 or later, but this program has loaded 3.36"));
  EXPECT_TRUE(Replica::open({.path = path}));
}

TEST_F(FileTest, WithPlainSyncsAllSurvivesCheckpoints) {
  const std::string value(60'000, 'x');
  {
    pretended_sqlite = 4'000'000;
    Replica replica = open(path);
    pretended_sqlite = SQLITE_VERSION_NUMBER;
    for (int i = 0; i < 400; ++i)
      must(replica.keyspace("shop").update([&](Update& tx) { tx.map("m").set(std::to_string(i), value); }));
    EXPECT_GT(std::filesystem::file_size(path), 1'000'000U) << "a checkpoint has run";
  }
  Replica replica = open(path);
  for (int i = 0; i < 400; ++i)
    EXPECT_TRUE(must(replica.keyspace("shop").map("m").find(std::to_string(i))) == Value(value)) << i;
}

}  // namespace
}  // namespace syncline
