// A file of an older format gets its bundles in slices, and each file gives free pages back.
#include <future>
#include <thread>

#include "tests/store/bundle_fixture.h"
#include "tests/store/child.h"
#include "tests/store/faulty_disk.h"
#include "tests/support/scale.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

const std::string golden_folder = source_path("tests/store/golden_records/");

class Migration : public RecordsInFile {
 protected:
  Migration() { copy(golden_folder + "format-5.db", path); }

  Result<std::unique_ptr<SqliteStore>> open_store(const std::string& vfs) const {
    return SqliteStore::open(
        {.path = path, .checkpoint_pages = 12, .vfs = vfs, .side_files = false, .upkeep_pages = 2});
  }
  // Returns the number of slices.
  Result<int> migrate() {
    const auto store = open_store(disk.vfs());
    if (!store) return tl::unexpected(store.error());
    Result<void> done = (*store)->load().map([](const Head&) {});
    int slices = 0;
    for (; done && (*store)->needs_upkeep(); ++slices) done = (*store)->keep_up();
    return done.map([slices] { return slices; });
  }
  // Returns the number of bundles.
  std::int64_t expect_whole(const std::string& vfs) {
    const std::shared_ptr<SqliteStore> store = must(open_store(vfs));
    if (store == nullptr) return -1;
    const std::int64_t bundles = must(store->database().connection().integer("SELECT count(*) FROM bundles"));
    Replica replica = open_replica(clock, ++seed, {.store = store});
    expect_records(replica, golden_records);
    return bundles;
  }

  FaultyDisk disk;
};

TEST_F(Migration, EachGoldenFileOpensWholeAndEndsInBundles_R_UPG_1) {
  for (const char* const name :
       {"format-5.db", "format-5-killed.db", "format-6-migrating.db", "format-6.db"}) {
    SCOPED_TRACE(name);
    const std::string golden = golden_folder + name;
    copy(golden, path);
    if (std::filesystem::exists(golden + "-wal")) copy(golden + "-wal", path + "-wal");
    {
      Replica replica = open_records();
      expect_records(replica, golden_records);
      run_chores(replica);
      expect_records(replica, golden_records);
      EXPECT_EQ(std::ssize(must(replica.keyspace("shop").changes_since({}))), golden_records);
    }
    EXPECT_EQ(ask("SELECT count(*) FROM bundles"), golden_records);
    EXPECT_EQ(ask("SELECT count(*) FROM meta WHERE name GLOB 'bundling *'"), 0);
    EXPECT_EQ(ask("PRAGMA user_version"), 7);
  }
}

TEST_F(Migration, OpeningRaisesFormat6AlsoIfTheProcessIsKilledThen_R_UPG_1) {
  copy(golden_folder + "format-6.db", path);
  Child child([&](int pipe) {
    const auto store = open_store({});
    const Acknowledged opened;
    if (store && (*store)->load() && ::write(pipe, &opened, sizeof opened) > 0) ::pause();
    return 1;
  });
  Acknowledged opened;
  ASSERT_TRUE(child.read(opened));
  child.end(SIGKILL);

  EXPECT_EQ(must(open_store({}))->database().format(), 7);
  EXPECT_EQ(expect_whole({}), golden_records);
}

TEST_F(Migration, Format6OpensOnAFullDiskAndIsRaisedBeforeItsFirstCommit_R_DUR_4) {
  disk.set({{path, read(golden_folder + "format-6.db")}});
  disk.fail(disk.calls() + 1, Fault::full, true);
  const std::shared_ptr<SqliteStore> store = must(open_store(disk.vfs()));
  Replica replica = open_replica(clock, ++seed, {.store = store});
  const auto write = [&] { return replica.keyspace("new").update([](Update& tx) { tx.reg("k").set(1); }); };
  expect_records(replica, golden_records);
  EXPECT_EQ(code_of(write()), "disk_full");
  EXPECT_EQ(store->database().format(), 6);

  disk.heal();
  clock.advance(1min);
  replica.run();

  must(write());
  EXPECT_EQ(store->database().connection().integer("PRAGMA user_version"), 7);
  expect_records(replica, golden_records);
}

TEST_F(Migration, GoesOnBetweenWritesThatBeginBlocks) {
  const std::shared_ptr<SqliteStore> store = must(
      SqliteStore::open({.path = path, .relaxed = true, .upkeep_pages = 2, .block_keyspace_leaves_min = 0}));
  Replica replica = open_replica(clock, ++seed, {.store = store, .host_runs = true});
  for (int first = 0; first < 7; ++first) {
    must(replica.keyspace("shop").update([&](Update& tx) {
      for (int i = first; i < 2 * golden_records; i += 7) {
        tx.erase(record_key(i));
        tx.doc(record_key(i)).put(record_json(i));
      }
    }));
    must(store->keep_up());
    expect_records(replica, golden_records);
  }
  while (store->needs_upkeep() && !HasFailure()) must(store->keep_up());

  EXPECT_NE(must(store->database().last_block()), 0);
  EXPECT_EQ(store->upkeep().percent_bundled(), 100);
  expect_records(replica, 2 * golden_records);
}

TEST_F(Migration, KeepsEverythingThroughAnyFailureAndGoesOn_R_DUR_5) {
  const FaultyDisk::Image start{{path, read(path)}};
  disk.set(start);
  ASSERT_GT(must(migrate()), 4);
  const std::size_t calls = disk.calls();
  const std::size_t cases = std::max<std::size_t>(scaled(1'000), 32);
  Random random(1);
  int halfway = 0;
  for (std::size_t i = 0; i < cases && !HasFailure(); ++i) {
    const std::size_t call = 1 + calls * i / cases;
    SCOPED_TRACE(::testing::Message() << "case " << i << ", call " << call);
    disk.set(start);
    disk.fail(call, std::array{Fault::crash, Fault::full, Fault::io, Fault::short_write}[i % 4], true);
    static_cast<void>(migrate());
    disk.set(disk.after_power_cut(static_cast<Damage>(random.below(damages)), random));

    halfway += expect_whole(disk.vfs()) % golden_records != 0 ? 1 : 0;
    must(migrate());
    EXPECT_EQ(expect_whole(disk.vfs()), golden_records);
  }
  EXPECT_GT(halfway, 5);
}

TEST_F(Migration, WaitsWhileTheDiskIsFull_R_DUR_4) {
  disk.set({{path, read(path)}});
  const auto store = must(open_store(disk.vfs()));
  must(store->load());
  must(store->keep_up());
  const int percent = store->upkeep().percent_bundled().value_or(0);
  EXPECT_NEAR(percent, 18, 5);
  disk.fail(disk.calls() + 1, Fault::full, true);
  EXPECT_EQ(code_of(store->keep_up()), "disk_full");
  EXPECT_EQ(store->upkeep().percent_bundled(), percent);

  disk.heal();
  for (int slices = 0; slices < 100; ++slices) must(store->keep_up());
  EXPECT_EQ(store->upkeep().percent_bundled(), 100);
}

TEST_F(Migration, EndsAlthoughEachRunIsKilled) {
  for (int kills = 0; kills < 10 && !HasFailure(); ++kills) {
    Child child([&](int pipe) {
      const auto store = open_store({});
      if (!store || !(*store)->load()) return 1;
      const Acknowledged slice;
      while ((*store)->keep_up() && ::write(pipe, &slice, sizeof slice) > 0) {
      }
      return 1;
    });
    Acknowledged slice;
    ASSERT_TRUE(child.read(slice));
    child.end(SIGKILL);
    EXPECT_GT(expect_whole({}), kills);
  }
  EXPECT_EQ(ask("SELECT count(*) FROM bundles"), golden_records);
}

TEST_F(Migration, LeavesADamagedLeafToItsRepair_R_DUR_6) {
  alter("UPDATE leaves SET checksum = 1 WHERE instr(value, CAST('note of 7.' AS BLOB))");
  Replica replica = open_records(), hub = open_replica(clock, 1'000);
  run_chores(replica);
  EXPECT_EQ(read_record(replica, 7), "damaged");
  EXPECT_EQ(read_record(replica, 8), record_json(8));

  hub.keyspace("shop");
  ASSERT_TRUE(Wire(clock, replica, hub).sync());
  for (Replica* const each : {&replica, &hub}) expect_records(*each, golden_records);
}

TEST_F(Migration, RunsBesideReadersAndWritersAndTellsTheLog) {
  std::promise<void> ended;
  ReplicaOptions options;
  options.log = [&](LogLevel, std::string_view text, const auto& fields) {
    if (text.starts_with("migrating") && fields[0].second == "100") ended.set_value();
  };
  Replica replica = open(path, std::move(options));
  std::thread reader([&] { expect_records(replica, golden_records); });
  put_records(replica, 2 * golden_records);
  reader.join();
  EXPECT_EQ(ended.get_future().wait_for(60s), std::future_status::ready);
  expect_records(replica, 2 * golden_records);
}

// ---- shrinking ----

void put_ballast(Replica& replica) {
  must(replica.keyspace("ballast").update([](Update& tx) {
    for (int i = 0; i < 50; ++i) tx.reg(std::to_string(i)).set(std::string(60'000, 'b'));
  }));
}

// The first round rewrites the older file, and the others shrink it in slices.
TEST_F(Migration, TheFileShrinksAfterDropsAndErasuresWithoutAPurge) {
  for (const bool drops : {true, true, false}) {
    {
      Replica replica = open_records();
      put_ballast(replica);
    }
    ASSERT_GT(std::filesystem::file_size(path), 3'000'000U);
    Replica replica = open_records();
    if (drops) must(replica.drop_keyspace("ballast"));
    if (!drops)
      must(replica.keyspace("ballast").update([](Update& tx) {
        for (int i = 0; i < 50; ++i) tx.reg(std::to_string(i)).clear();
      }));
    run_chores(replica);

    EXPECT_LT(std::filesystem::file_size(path) + std::filesystem::file_size(path + "-wal"), 300'000U);
    expect_records(replica, golden_records);
    EXPECT_EQ(must(replica.scrub()).damaged_pages, 0U);
  }
  EXPECT_EQ(ask("PRAGMA auto_vacuum"), 2);
}

TEST_F(Migration, APowerCutWhileTheFileShrinksLosesNothing_R_DUR_5) {
  path = folder / "new.db";
  {
    Replica replica = open_records();
    put_ballast(replica);
    put_records(replica, golden_records);  // Their pages must move.
    must(replica.drop_keyspace("ballast"));
  }
  const FaultyDisk::Image start{{path, read(path)}};
  disk.set(start);
  ASSERT_GT(must(migrate()), 10);
  const std::size_t calls = disk.calls();
  Random random(1);
  for (std::size_t call = 20; call < calls && !HasFailure(); call += 1 + call / (3 + scaled(50))) {
    disk.set(start);
    disk.fail(call, Fault::crash, true);
    static_cast<void>(migrate());
    disk.set(disk.after_power_cut(static_cast<Damage>(random.below(damages)), random));
    EXPECT_GE(expect_whole(disk.vfs()), golden_records) << call;
  }
}

}  // namespace
}  // namespace syncline
