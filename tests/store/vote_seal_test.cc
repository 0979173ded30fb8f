// Which store votes after a restart of its machine: real files, and all short stories of a model.
#include "store/disk/file/vote_seal.h"

#include <set>

#include "store/disk/file/sqlite_store.h"
#include "tests/store/file_fixture.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

class Restart : public FileTest {
 protected:
  static constexpr const char* orders = "agreed/orders";

  Restart() {
    Replica replica = boot(path);
    must(replica.found(orders));
    EXPECT_TRUE(decides(replica));
  }
  // Opens the file after another start of the machine.
  Replica boot(const std::string& at, bool relaxed = false) {
    ++seed;
    return open_replica(clock, 1'000 * seed,
                        {.store = must(SqliteStore::open({.path = at, .relaxed = relaxed, .start = seed}))});
  }
  template <class Voter>
  static bool decides(Voter&& replica) {
    return replica.keyspace(orders).agree([](Update& tx) { tx.counter("n").add(1); }, 10s).has_value();
  }
  // Leaves the files as a power failure does: the log isn't merged, and the note never reached the disk.
  void cut_power() {
    auto store = must(SqliteStore::open({.path = path, .start = ++seed}));
    ASSERT_TRUE(store->load());
    store->database().keep_log();
    std::filesystem::remove(path + "-id");
  }
};

TEST(VoteSeal, HoldsOnlyAfterTheMachineHasRestarted_R_ORD_1) {
  const VoteSeal seal{1, 0, VoteSeal::margin, true};
  const SealedFiles files{0, VoteSeal::margin, false};
  EXPECT_FALSE(seal.holds(files, seal.start));
  EXPECT_TRUE(seal.holds(files, seal.start + 1));
}

TEST_F(Restart, AVoterKeepsItsVote_R_ORD_2) {
  EXPECT_TRUE(decides(boot(path)));
  cut_power();
  EXPECT_TRUE(decides(boot(path)));
}

TEST_F(Restart, OtherKeyspacesGetFreshActors_R_ID_2) {
  const ActorId first = write(path, 1);
  EXPECT_NE(boot(path).keyspace("shop").actor(), first);
}

TEST_F(Restart, ACopyNeverVotes_R_ORD_1) {
  copy_all(path, folder / "copy.db");
  EXPECT_FALSE(decides(boot(folder / "copy.db")));
  EXPECT_FALSE(decides(boot(folder / "copy.db"))) << "its own seal must not bring the old id back";
}

TEST_F(Restart, AFileThatChangedAfterItsSealDoesNotVote_R_ORD_1) {
  {  // Makes the file look like a copy from an hour ago that was just put back.
    const auto database = must(SqliteDatabase::open({.path = path}));
    const SealedFiles files = SealedFiles::of(path).value();
    const std::string seal = VoteSeal{1, files.place, files.changed - 1h, true}.to_bytes();
    must((*database)[Sql::put_meta].bind(SqlText{"votes"}, std::string_view(seal)).run());
  }
  std::filesystem::last_write_time(path, std::filesystem::last_write_time(path) - 1h);
  EXPECT_FALSE(decides(boot(path)));
}

TEST_F(Restart, AStoreWithoutItsLogDoesNotVote_R_ORD_1) {
  cut_power();
  ASSERT_TRUE(std::filesystem::remove(path + "-wal"));
  EXPECT_FALSE(decides(boot(path)));
}

TEST_F(Restart, ARelaxedStoreDoesNotVote_R_ORD_1) {
  EXPECT_TRUE(decides(boot(path, true)));
  EXPECT_FALSE(decides(boot(path)));
}

TEST_F(Restart, WithoutOneTheExactProofDecides_R_ORD_1) {
  ASSERT_TRUE(decides(open(path)));
  copy(path, folder / "old.db");
  ASSERT_TRUE(decides(open(path)));
  copy(folder / "old.db", path);
  EXPECT_FALSE(decides(open(path)));
}

TEST_F(Restart, TheOperatorCanVouchForAMovedStore_R_ORD_2) {
  const std::string moved = folder / "moved.db";
  copy(path, moved);
  {
    Replica replica = open(moved);
    ASSERT_FALSE(decides(replica));
    must(replica.backup(folder / "backup.db"));
    must(replica.vouch(orders));
    EXPECT_TRUE(decides(replica));
  }
  EXPECT_TRUE(decides(boot(moved)));
  EXPECT_EQ(code_of(open(folder / "backup.db").vouch(orders)), "denied");
}

// ---- all short stories ----

// A voter's two files, and one copy of them. Uses the real seal. Each start follows a restart of the machine.
struct SealStory {
  enum class Defect { none, no_merge_at_start, restores_at_once };
  struct File {
    bool exists = true, has_id = true, is_closed = true;
    int votes = 0, until = 0, changed = 0;  // Times count in margins.
    auto operator<=>(const File&) const = default;
  };
  static constexpr std::array steps = {"start", "vote", "merge",        "close",       "power failure",
                                       "wait",  "copy", "restore both", "restore log", "delete log"};

  File database{}, log{.exists = false}, old_database{}, old_log{.exists = false};
  int now = 0, votes = 0, until = 0;
  bool runs = false, is_touched = false, is_wrong = false;
  auto operator<=>(const SealStory&) const = default;

  static VoteSeal seal_of(const File& file) { return {1, 0, file.until * VoteSeal::margin, file.is_closed}; }
  void commit(bool renews) {
    if (renews || seal_of(log).is_due(now * VoteSeal::margin)) until = log.until = now + 2;
    log.changed = now;
  }
  void start(Defect defect) {
    const SealedFiles files{0, std::max(database.changed, log.exists ? log.changed : 0) * VoteSeal::margin,
                            log.exists};
    if (!log.exists) log = database;
    log.has_id = log.has_id && seal_of(log).holds(files, 2);
    is_wrong = log.has_id ? log.votes != votes : !is_touched;
    runs = true, log.is_closed = false;
    commit(true);
    if (defect != Defect::no_merge_at_start) database = log;
  }
  void take(std::string_view step, Defect defect) {
    if (step == "wait") now += 3;
    if (step == "copy") old_database = database, old_log = log;
    if (runs) {
      if (step == "vote" && log.has_id) log.votes = ++votes, commit(false);
      if (step == "merge") commit(false), database = log;
      if (step == "close") log.is_closed = true, commit(true), database = log, log = {.exists = false};
      runs = step != "close" && step != "power failure";
    } else if (step == "start") {
      start(defect);
    } else if (step == "delete log") {
      log = {.exists = false}, is_touched = true;
    } else if (step.starts_with("restore") && (now > until || defect == Defect::restores_at_once)) {
      log = old_log, log.changed = now, is_touched = true;
      if (step == "restore both") database = old_database, database.changed = now;
    }
  }

  // Returns the shortest story in which a store votes though it forgot a vote, or loses its vote for no
  // reason.
  static std::string search(Defect defect) {
    std::set<SealStory> seen;
    std::vector<std::pair<SealStory, std::string>> front(1);
    for (unsigned length = 0; length < depth(7, 11, 14); ++length)
      for (const auto& [story, trace] : std::exchange(front, {}))
        for (const char* step : steps) {
          SealStory next = story;
          next.take(step, defect);
          if (next.is_wrong) return trace + step;
          if (seen.insert(next).second) front.emplace_back(next, trace + step + ", ");
        }
    return {};
  }
};

TEST(SealSearch, AStoreVotesOnlyWithAllItsVotes_R_ORD_1) {
  EXPECT_EQ(SealStory::search(SealStory::Defect::none), "");
  EXPECT_EQ(SealStory::search(SealStory::Defect::no_merge_at_start),
            "start, vote, power failure, delete log, start");
  // This is the gap that docs/apps/agreed.md names.
  EXPECT_EQ(SealStory::search(SealStory::Defect::restores_at_once),
            "start, vote, close, restore both, start");
}

}  // namespace
}  // namespace syncline
