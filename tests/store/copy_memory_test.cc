// A backup and a purge copy the whole file without a second page cache. Only SQLite's memory is counted.
#include <sqlite3.h>

#include "tests/store/file_fixture.h"

namespace syncline {
namespace {

class CopyMemory : public FileTest {
 protected:
  static constexpr std::int64_t memory_bytes = 32 << 20;

  void SetUp() override {
    if (sqlite3_memory_used() == 0) GTEST_SKIP() << "this SQLite doesn't count its memory";
    for (int change = 0; change < 64; ++change) {
      must(replica.keyspace("shop").update([&](Update& tx) {
        for (int i = 0; i < 32; ++i) tx.reg(std::to_string(change * 32 + i)).set(std::string(8'000, 'x'));
      }));
    }
    sqlite3_memory_highwater(/*resetFlag=*/1);
    used_before_ = sqlite3_memory_used();
  }

  [[nodiscard]] std::int64_t growth_at_peak() const { return sqlite3_memory_highwater(0) - used_before_; }

  Replica replica = open(path, {.memory_bytes = memory_bytes});

 private:
  std::int64_t used_before_ = 0;
};

TEST_F(CopyMemory, IsSmallForABackup) {
  must(replica.backup(folder / "saved.db"));
  EXPECT_LT(growth_at_peak(), memory_bytes / 6);
}

TEST_F(CopyMemory, IsSmallForAPurge) {
  must(replica.purge());
  EXPECT_LT(growth_at_peak(), memory_bytes / 6);
}

}  // namespace
}  // namespace syncline
