// A backup without room for a second copy overwrites the unused bytes of its only one.
#include "store/disk/file/wiping.h"

#include <string>

#include "store/disk/file/compacting.h"
#include "tests/store/damage/damage_fixture.h"
#include "tests/support/random.h"

namespace syncline {
namespace {

// The parameter says whether the file can shrink. Those of the first formats can't.
class WipedFile : public DamagedFiles, public ::testing::WithParamInterface<bool> {
 protected:
  Result<void> wipe() {
    const auto database = must(SqliteDatabase::open({.path = path}));
    must(end_logging(*database));
    return wipe_unused_bytes(*database);
  }
};
INSTANTIATE_TEST_SUITE_P(Each, WipedFile, ::testing::Bool());

TEST_P(WipedFile, HasAllRowsAndNoErasedKeyOrValue) {
  open_records();
  if (!GetParam()) alter("PRAGMA auto_vacuum=NONE; VACUUM");
  std::string whole;
  {
    Replica replica = open_records();
    Random dice(1);
    const auto text = [&](const std::string& word) {
      std::string words;
      for (std::size_t count = 1 + dice.below(dice.chance(1, 9) ? 2'000 : 60); count > 0; --count)
        words += word;
      return words;
    };
    const auto key = [](int i) { return std::to_string(i) + (i % 2 == 0 ? "SECRET" : "kept"); };
    for (int round = 0; round < 3; ++round)
      must(replica.keyspace("shop").update([&](Update& tx) {
        for (int i = 0; i < 400; ++i) {
          const std::string value = text(round == 2 ? "public" : "SECRET");
          if (round == 2 && i % 2 == 0) {
            tx.erase(key(i));
          } else if (i % 4 == 1) {
            tx.doc(key(i)).put(R"({"a":1,"b":2,"c":3,"text":")" + value + "\"}");
          } else {
            tx.reg(key(i)).set(value);
          }
        }
      }));
    whole = shown(replica);
  }
  alter("DELETE FROM log");
  ASSERT_NE(read(path).find("SECRET"), std::string::npos);
  must(wipe());
  EXPECT_EQ(read(path).find("SECRET"), std::string::npos);
  EXPECT_EQ(ask("SELECT integrity_check = 'ok' FROM pragma_integrity_check"), 1);
  EXPECT_EQ(ask("PRAGMA freelist_count") == 0, GetParam());
  Replica replica = open_records();
  EXPECT_TRUE(shown(replica) == whole);
  EXPECT_EQ(must(replica.scrub()).damaged_pages, 0U);
}

TEST_P(WipedFile, GivesNoDamagedPageARightChecksum) {
  {
    Replica replica = open_records();
    put_records(replica, 100);
    must(replica.purge());
  }
  overwrite(path, read(path).find("note of 70."), "garbage");
  EXPECT_EQ(code_of(wipe()), "damaged");
}

}  // namespace
}  // namespace syncline
