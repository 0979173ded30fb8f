// What a store's lock withstands, and what a killed backup or purge leaves in its folder.
#include <sqlite3.h>
#include <sys/resource.h>

#include <array>
#include <set>

#include "tests/store/child.h"
#include "tests/store/file_fixture.h"

namespace syncline {
namespace {

class Neighbours : public FileTest {
 protected:
  // Opens the file as earlier releases do, with SQLite's own lock.
  auto lock_with_sqlite(int expected) {
    sqlite3* db = nullptr;
    sqlite3_open(path.c_str(), &db);
    EXPECT_EQ(
        sqlite3_exec(db, "PRAGMA locking_mode=EXCLUSIVE; SELECT * FROM meta", nullptr, nullptr, nullptr),
        expected);
    return std::unique_ptr<sqlite3, int (*)(sqlite3*)>(db, sqlite3_close);
  }
  std::set<std::filesystem::path> names() {
    return {std::filesystem::directory_iterator(folder / ""), std::filesystem::directory_iterator()};
  }
};

TEST_F(Neighbours, TheLockOutlastsACopyByTheSameProcess_R_DUR_7) {
  std::array<int, 2> go{};
  ASSERT_EQ(::pipe(go.data()), 0);
  Child second([&](int) {
    char byte = 0;
    return ::read(go[0], &byte, 1) == 1 && code_of(Replica::open({.path = path})) == "storage" ? 0 : 1;
  });
  const Replica replica = open(path);
  copy(path, folder / "copy.db");
  lock_with_sqlite(SQLITE_BUSY);
  ASSERT_EQ(::write(go[1], "!", 1), 1);
  EXPECT_EQ(second.wait(), 0);
  for (const int end : go) ::close(end);
}

TEST_F(Neighbours, TheLockOfAnEarlierReleaseKeepsAReplicaOut_R_DUR_7) {
  write(path, 1);
  const auto earlier = lock_with_sqlite(SQLITE_OK);
  EXPECT_EQ(code_of(Replica::open({.path = path})), "storage");
}

TEST_F(Neighbours, AForkedChildDoesNotKeepTheLockOfItsDeadParent_R_DUR_7) {
  std::array<int, 2> alive{};
  ASSERT_EQ(::pipe(alive.data()), 0);
  Child parent([&](int pipe) -> int {
    ::close(alive[1]);
    const Replica replica = open(path, {.host_runs = true});
    if (::fork() != 0) ::_exit(0);
    ::close(pipe);
    char byte = 0;
    ::_exit(static_cast<int>(::read(alive[0], &byte, 1)));
  });
  Acknowledged nothing;
  EXPECT_FALSE(parent.read(nothing));
  EXPECT_EQ(parent.wait(), 0);
  EXPECT_EQ(code_of(Replica::open({.path = path})), "no error");
  for (const int end : alive) ::close(end);
}

TEST_F(Neighbours, AKilledBackupOrPurgeLeavesNoCopy) {
  const auto fill = [](Replica& replica) {
    must(replica.keyspace("shop").update([](auto& tx) {
      for (int i = 0; i < 8; ++i) tx.reg(std::to_string(i)).set(std::string(50'000, 'x'));
    }));
    must(replica.purge());
  };
  std::set<std::filesystem::path> before;
  {
    Replica replica = open(path);
    fill(replica);
    before = names();
  }
  for (const std::string_view work : {"backup", "purge", "backup of memory"}) {
    Child child([&](int) {
      Replica replica = open(work == "backup of memory" ? "" : path);
      fill(replica);
      const rlimit limit{200'000, 200'000};  // The process ends in the middle of its copy.
      ::signal(SIGXFSZ, [](int) { ::_exit(9); });
      ::setrlimit(RLIMIT_FSIZE, &limit);
      return (work == "purge" ? replica.purge().has_value() : replica.backup(folder / "copy.db").has_value())
                 ? 0
                 : 1;
    });
    EXPECT_EQ(child.wait(), 9) << work;
    EXPECT_EQ(names(), before) << work;
  }
}

}  // namespace
}  // namespace syncline
