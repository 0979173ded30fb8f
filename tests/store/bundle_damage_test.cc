// A damaged bundle is quarantined and repaired as a range, and costs nothing outside that range.
#include "store/disk/file/leaves/leaf_page.h"
#include "tests/store/bundle_fixture.h"

namespace syncline {
namespace {

enum class BundleRot { bytes_on_disk, bytes_in_memory, number_in_stub, stub_of_another, key_of_stub };

// Record 70 is damaged. The peer has all records.
class DamagedBundle : public RecordsInFile, public ::testing::WithParamInterface<BundleRot> {
 protected:
  static constexpr int records = 100;

  DamagedBundle() {
    {
      Replica replica = open_records();
      put_records(replica, records);
      peer.keyspace("shop");
      EXPECT_TRUE(Wire(clock, replica, peer).sync());
    }
    switch (GetParam()) {
      case BundleRot::bytes_on_disk:
        overwrite("note of 70.", "garbage ???");
        break;
      case BundleRot::bytes_in_memory:
        alter("UPDATE bundles SET bytes = substr(bytes, 2) WHERE number = 71");
        break;
      case BundleRot::number_in_stub:
        alter("UPDATE leaves SET bundle = 999 WHERE bundle = 71");
        break;
      case BundleRot::stub_of_another:
        alter("UPDATE leaves SET bundle = 5 WHERE bundle = 71");
        break;
      case BundleRot::key_of_stub:
        overwrite(record_key(70), "order/106:");
        break;
    }
  }
  // Leaves the log alone.
  void overwrite(const std::string& text, const std::string& garbage) {
    std::string file = read(path);
    for (auto at = file.find(text); at != std::string::npos; at = file.find(text, at + 1))
      if (CheckedFiles::Suspect::of(std::string_view(file).substr(at / 4'096 * 4'096, 4'096)))
        file.replace(at, garbage.size(), garbage);
    std::ofstream(path, std::ios::binary) << file;
  }
  // A stub with a doubtful key may have had further members of the record before it.
  static bool is_lost(int number) {
    return number == 70 || (number == 69 && GetParam() >= BundleRot::number_in_stub);
  }
  static void expect_the_rest_whole(Replica& replica) {
    for (int i = 0; i < records; ++i)
      EXPECT_EQ(read_record(replica, i), is_lost(i) ? "damaged" : record_json(i));
    EXPECT_EQ(replica.health().quarantined.size(), 1U);
  }
  void expect_repair_by(Replica& other) {
    {
      Replica replica = open_records();
      must(replica.scrub());
      ASSERT_TRUE(Wire(clock, replica, other).sync());
      EXPECT_EQ(must(replica.keyspace("shop").to_json()), must(peer.keyspace("shop").to_json()));
      EXPECT_EQ(replica.keyspace("shop").digests(), other.keyspace("shop").digests());
    }
    EXPECT_EQ(ask("SELECT count(*) FROM bundles"), ask("SELECT count(bundle) FROM leaves"));
    Replica again = open_records();
    const FileHealth health = must(again.scrub());
    EXPECT_EQ(health.quarantined.size() + health.damaged_pages, 0U);
    EXPECT_EQ(must(again.keyspace("shop").to_json()), must(other.keyspace("shop").to_json()));
  }

  Replica peer = open_replica(clock, 1'000);
};
INSTANTIATE_TEST_SUITE_P(Rot, DamagedBundle,
                         ::testing::Values(BundleRot::bytes_on_disk, BundleRot::bytes_in_memory,
                                           BundleRot::number_in_stub, BundleRot::stub_of_another,
                                           BundleRot::key_of_stub));

TEST_P(DamagedBundle, IsNeitherThereNorAbsentAndTheRestGoesOn_R_DUR_6) {
  Replica replica = open_records();
  EXPECT_EQ(read_record(replica, 70), "damaged");
  Keyspace shop = replica.keyspace("shop");
  const auto put = [&](int number) {
    return code_of(shop.update([&](Update& tx) { tx.doc(record_key(number)).put(R"({"a":1})"); }));
  };
  EXPECT_EQ(put(500), "no error");
  expect_the_rest_whole(replica);
  EXPECT_THAT((std::array{put(69), put(70), put(72)}),
              ::testing::ElementsAre(is_lost(69) ? "damaged" : "no error", "damaged", "no error"));
  EXPECT_EQ(code_of(shop.to_json()), "damaged");
}

TEST_P(DamagedBundle, IsFoundByAScrubAndKnownAfterAPurgeARestartAndInABackup_R_DUR_6_R_DUR_8) {
  {
    Replica replica = open_records();
    EXPECT_EQ(must(replica.scrub()).damaged_pages, 0U);
    must(replica.purge());
    must(replica.backup(folder / "copy.db"));
  }
  for (const std::string& file : {path, std::string(folder / "copy.db")}) {
    Replica replica = open(file);
    expect_the_rest_whole(replica);
  }
}

TEST_P(DamagedBundle, IsRepairedWithWhatAPeerChangedMeanwhile_R_DUR_6) {
  must(peer.keyspace("shop").update(
      [](Update& tx) { tx.doc(record_key(70)).put(R"({"a":1,"city":"Turin","z":2})"); }));
  expect_repair_by(peer);
}

TEST_P(DamagedBundle, ComesBackFromTheLogIfNoPeerHasItYet_R_DUR_6) {
  Replica hub = open_replica(clock, 2'000);
  hub.keyspace("shop");
  expect_repair_by(hub);
}

TEST_P(DamagedBundle, LeavesNothingAfterADropAndAPurge) {
  {
    Replica replica = open_records();
    must(replica.scrub());
    must(replica.drop_keyspace("shop"));
    must(replica.purge());
    EXPECT_THAT(replica.health().quarantined, ::testing::IsEmpty());
  }
  EXPECT_EQ(read(path).find("Turin"), std::string::npos);
}

// The engine has read the leaves before the damage came.
TEST_P(DamagedBundle, ThatAWriteMeetsStaysLostUntilTheEngineRepairsIt_R_DUR_6) {
  const auto store = must(SqliteStore::open({.path = path}));
  must(store->load());
  const auto commit = [&](const std::string& leaf) {
    must(store->commit({.keyspaces = {{.name = "shop", .leaves = {{leaf, "new"}}}}}));
  };
  const std::string key = record_key(70);
  const std::string root = leaf_key(key, Type::document, "");
  commit(root);
  const std::string name = store->quarantined().at(0).leaf;
  commit(name);
  EXPECT_EQ(code_of(store->find("shop", root)), "damaged");

  ASSERT_EQ(store->take_quarantined().size(), 1U);
  commit(name);

  EXPECT_EQ(must(store->find("shop", root)), std::nullopt);
  EXPECT_EQ(must(store->find("shop", name)), "new");
}

TEST_F(RecordsInFile, ADamagedBundleOfALargeSetCostsOnlyItsOwnElements_R_DUR_6) {
  {
    Replica replica = open_records();
    must(replica.keyspace("shop").update([](Update& tx) {
      for (int i = 0; i < 500; ++i) tx.set("s").insert(i);
    }));
  }
  const std::int64_t lost = ask("SELECT leaves FROM bundles WHERE number = 3");
  alter("DELETE FROM bundles WHERE number = 3");
  Replica replica = open_records();
  std::int64_t failed = 0;
  for (int i = 0; i < 500; ++i) {
    const auto found = replica.keyspace("shop").set("s").contains(i);
    EXPECT_TRUE(found.value_or(true));
    failed += found ? 0 : 1;
  }
  EXPECT_GT(lost, 0);
  EXPECT_EQ(failed, lost);
}

}  // namespace
}  // namespace syncline
