// Many small documents share compressed blocks, through damage, purges, failing disks and conversions.
#include <sys/resource.h>

#include <array>
#include <csignal>

#include "tests/store/bundle_fixture.h"
#include "tests/store/faulty_disk.h"
#include "tests/support/scale.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

constexpr const char* count_of_blocks = "SELECT count(*) FROM bundles WHERE number < 0";
constexpr const char* count_of_plain_blocks =
    "SELECT count(*) FROM bundles WHERE number < 0 AND bytes < x'01'";

class Blocks : public RecordsInFile {
 protected:
  static constexpr int records = 800;

  // Reads with one scan, which is faster than expect_records().
  static void expect_all(Replica& replica, int count = records) {
    int number = 0;
    must(replica.keyspace("shop").read([&](Reader& reader) {
      for (const auto& [key, doc] : reader.docs()) {
        ASSERT_EQ(key + doc.json().value_or(""), record_key(number) + record_json(number));
        ++number;
      }
    }));
    EXPECT_EQ(number, count);
  }
};

TEST_F(Blocks, TheGoldenFileOpensWhole_R_UPG_1) {
  copy(source_path("tests/store/golden_records/format-7.db"), path);
  EXPECT_GT(ask(count_of_plain_blocks), 0);
  EXPECT_GT(ask(count_of_blocks), ask(count_of_plain_blocks));
  Replica replica = open_records();
  expect_records(replica, records);
  EXPECT_EQ(must(replica.keyspace("shop").doc("order/9").json()), R"({"id":"order/9","tags":["a"]})");
  EXPECT_TRUE(must(replica.scrub()).unsound.empty());
}

TEST_F(Blocks, AConversionPacksTheDocumentsThatAreInBundles) {
  {
    const std::shared_ptr<SqliteStore> store =
        must(SqliteStore::open({.path = path, .block_keyspace_leaves_min = SIZE_MAX}));
    Replica replica = open_replica(clock, ++seed, {.store = store});
    put_records(replica, records);
  }
  EXPECT_EQ(ask(count_of_blocks), 0);
  const std::string bytes = "SELECT total(length(bytes)) FROM bundles";
  const std::int64_t bundled_bytes = ask(bytes);

  must(open_records().convert(7));

  EXPECT_LT(ask(bytes), bundled_bytes / 5);
  Replica replica = open_records();
  expect_all(replica);
  EXPECT_EQ(code_of(replica.convert(6)), "invalid_argument");
  EXPECT_EQ(code_of(open_replica(clock, 99).convert(7)), "unsupported");
}

TEST_F(Blocks, AConversionThatStopsTheStoreIsReportedBeforeTheNextWrite) {
  Replica replica = open(path);
  put_records(replica, records);
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &before), 0);
  const rlimit nothing{0, before.rlim_max};
  const auto handler = std::signal(SIGXFSZ, SIG_IGN);
  ::setrlimit(RLIMIT_FSIZE, &nothing);
  const Result<void> converted = replica.convert(7);
  ::setrlimit(RLIMIT_FSIZE, &before);
  static_cast<void>(std::signal(SIGXFSZ, handler));

  EXPECT_EQ(code_of(converted), "storage");
  EXPECT_EQ(code_of(replica.check_writable()), "storage");
}

TEST_F(Blocks, UpkeepCompressesThoseOfScatteredWrites) {
  const std::shared_ptr<SqliteStore> store = must(
      SqliteStore::open({.path = path, .relaxed = true, .upkeep_pages = 16, .block_keyspace_leaves_min = 0}));
  Replica replica = open_replica(clock, 1, {.store = store});
  for (int first = 0; first < 20; ++first)
    must(replica.keyspace("shop").update([&](Update& tx) {
      for (int i = first; i < records; i += 20) tx.doc(record_key(i)).put(record_json(i));
    }));
  const std::int64_t before = must(store->database().connection().integer(count_of_plain_blocks));

  while (store->needs_upkeep() && !HasFailure()) must(store->keep_up());

  EXPECT_GT(before, 16);
  EXPECT_LT(must(store->database().connection().integer(count_of_plain_blocks)), 3);
  expect_all(replica);
}

TEST_F(Blocks, StayPlainWhileTheyAreOnlyEdited) {
  const std::shared_ptr<SqliteStore> store =
      must(SqliteStore::open({.path = path, .relaxed = true, .upkeep_pages = 12}));
  Replica replica = open_replica(clock, 1, {.store = store});
  put_records(replica, records);
  ASSERT_FALSE(store->needs_upkeep());

  must(replica.keyspace("shop").update([](Update& tx) {
    for (int i = 0; i < records; i += 10) tx.doc(record_key(i)).at("/paid").put("true");
  }));

  EXPECT_GT(must(store->database().connection().integer(count_of_plain_blocks)), 12);
  EXPECT_FALSE(store->needs_upkeep());
}

TEST_F(Blocks, TakeLessRoomAfterScatteredErasures_R_DUR_4) {
  copy(source_path("tests/store/golden_records/format-7.db"), path);
  const std::string bytes = "SELECT total(length(bytes)) FROM bundles";
  const std::int64_t before = ask(bytes);

  must(open_records().keyspace("shop").update([](Update& tx) {
    for (int i = 0; i < records; i += 4) tx.erase(record_key(i));
  }));

  EXPECT_LT(ask(bytes), before);
}

TEST_F(Blocks, KeepNoErasedKeyNameOrValueAfterAPurge) {
  {
    Replica replica = open_records();
    Keyspace shop = replica.keyspace("shop");
    must(shop.update([](Update& tx) {
      for (int i = 0; i < records; ++i) tx.doc(record_key(i)).put(record_json(i));
      tx.doc(record_key(70)).put(R"({"secret name":1,"note":"secret value"})");
      for (const char* const key : {"order/1400 secret", "order/secret"}) tx.doc(key).put("{}");
    }));
    must(shop.update([](Update& tx) {
      tx.doc(record_key(70)).put(record_json(70));
      for (const char* const key : {"order/1400 secret", "order/secret"}) tx.erase(key);
    }));
    must(replica.purge());
    expect_all(replica);
  }
  std::string all = read(path);
  const auto database = must(SqliteDatabase::open({.path = path}));
  auto rows = database->connection().prepare("SELECT bytes FROM bundles WHERE number < 0");
  must(rows->each([&] {
    ByteReader in(rows->bytes(0));
    const std::int64_t size = signed_of(in.varint().value_or(0));
    all += database->compressor().expand({in.rest(), size}).value_or("secret");
    return Result<void>();
  }));
  EXPECT_NE(all.find("the note of 700."), std::string::npos);
  EXPECT_EQ(all.find("secret"), std::string::npos);
}

// Opening raises the format. Then the records move from bundles into plain blocks, and into compressed ones.
TEST_F(Blocks, KeepEverythingThroughPowerCutsAndFullDisks_R_DUR_4_R_DUR_5) {
  constexpr int few = 150;
  FaultyDisk disk;
  const auto open_store = [&] {
    return SqliteStore::open({.path = path,
                              .checkpoint_pages = 12,
                              .vfs = disk.vfs(),
                              .side_files = false,
                              .upkeep_pages = 80,
                              .block_keyspace_leaves_min = 0});
  };
  bool is_acknowledged = false;
  const auto live = [&]() -> Result<void> {
    auto opened = open_store();
    if (!opened) return tl::unexpected(opened.error());
    const std::shared_ptr<SqliteStore> store = std::move(*opened);
    auto replica = Replica::open({.store = store, .host_runs = true});
    if (!replica) return tl::unexpected(replica.error());
    is_acknowledged = replica->keyspace("shop")
                          .update([](Update& tx) {
                            for (int i = golden_records; i < few; ++i)
                              tx.doc(record_key(i)).put(record_json(i));
                          })
                          .has_value();
    Result<bool> has_more = store->begin_conversion().map([] { return true; });
    while (has_more == true) has_more = store->convert_slice();
    return has_more.map([](bool) {});
  };
  const FaultyDisk::Image start{{path, read(source_path("tests/store/golden_records/format-6.db"))}};
  disk.set(start);
  must(live());
  const std::size_t calls = disk.calls(), cases = std::max<std::size_t>(scaled(600), 24);
  Random random(1);
  for (std::size_t i = 0; i < cases && !HasFailure(); ++i) {
    SCOPED_TRACE(i);
    disk.set(start);
    disk.fail(1 + calls * i / cases,
              std::array{Fault::crash, Fault::full, Fault::io, Fault::short_write}[i % 4], true);
    is_acknowledged = false;
    static_cast<void>(live());
    disk.set(disk.after_power_cut(static_cast<Damage>(random.below(damages)), random));
    {
      const std::shared_ptr<SqliteStore> store = must(open_store());
      EXPECT_TRUE(store->database().format() == 7 ||
                  store->database().connection().integer(count_of_blocks) == 0);
      Replica replica = open_replica(clock, ++seed, {.store = store});
      const bool has_more = read_record(replica, few - 1) != "absent";
      EXPECT_TRUE(has_more || !is_acknowledged);
      expect_all(replica, has_more ? few : golden_records);
    }
    must(live());
  }
}

// ---- damage ----

enum class BlockRot { bytes, missing_row, number_in_stub, sign_in_stub, bytes_on_disk, whole_page };

// The third block is damaged. The peer has all records.
class DamagedBlock : public Blocks, public ::testing::WithParamInterface<BlockRot> {
 protected:
  DamagedBlock() {
    {
      Replica replica = open_records();
      put_records(replica, records);
      peer.keyspace("shop");
      EXPECT_TRUE(Wire(clock, replica, peer).sync());
    }
    const std::string third = " = " + std::to_string(BlockRows::first_number + 2);
    inside = static_cast<int>(
        ask("SELECT substr(CAST(leaf AS TEXT), 7, 4) - 1005 FROM leaves WHERE bundle" + third));
    const std::array changes{
        "UPDATE bundles SET bytes = substr(bytes, 2) WHERE number", "DELETE FROM bundles WHERE number",
        "UPDATE leaves SET bundle = bundle + 1 WHERE bundle", "UPDATE leaves SET bundle = 1 WHERE bundle"};
    if (GetParam() < BlockRot::bytes_on_disk) {
      alter(changes.at(static_cast<std::size_t>(GetParam())) + third);
    } else {
      overwrite("SELECT bytes FROM bundles WHERE number" + third);
    }
  }
  static bool is_intact() {
    return GetParam() == BlockRot::number_in_stub || GetParam() == BlockRot::sign_in_stub;
  }
  void overwrite(const std::string& query) {
    std::string file = read(path);
    {
      auto connection = Connection::open(path, {});
      auto row = connection->prepare(query);
      ASSERT_TRUE(must(row->step()));
      const std::string_view block = row->bytes(0);
      for (auto at = file.find(block); at != std::string::npos; at = file.find(block, at + 1))
        GetParam() == BlockRot::whole_page ? file.replace(at / 4'096 * 4'096, 4'096, 4'096, 'x')
                                           : file.replace(at + 50, 9, 9, 'x');
    }
    std::ofstream(path, std::ios::binary) << file;
  }

  Replica peer = open_replica(clock, 1'000);
  int inside = 0;  // A record of that block.
};
INSTANTIATE_TEST_SUITE_P(Rot, DamagedBlock,
                         ::testing::Values(BlockRot::bytes, BlockRot::missing_row, BlockRot::number_in_stub,
                                           BlockRot::sign_in_stub, BlockRot::bytes_on_disk,
                                           BlockRot::whole_page));

TEST_P(DamagedBlock, HidesNoRecordAndIsRepairedByAPeer_R_DUR_6) {
  must(open_records().scrub());
  Replica replica = open_records();
  const std::vector<QuarantinedLeaf> reported = must(replica.scrub()).quarantined;
  ASSERT_EQ(reported.empty(), is_intact());
  if (is_intact()) return expect_all(replica);  // The block itself has repaired its stub.
  int lost = 0;
  for (int i = 0; i < records; ++i) {
    const std::string json = read_record(replica, i);
    EXPECT_THAT(json, ::testing::AnyOf(record_json(i), "damaged"));
    lost += json == "damaged" ? 1 : 0;
    if (json != "damaged") continue;
    EXPECT_GE(record_key(i), reported.at(0).key);
  }
  EXPECT_EQ(read_record(replica, inside), "damaged");
  EXPECT_LT(lost, GetParam() == BlockRot::whole_page ? records : records / 4);
  EXPECT_EQ(code_of(replica.convert(7)), "damaged");

  ASSERT_TRUE(Wire(clock, replica, peer).sync());

  expect_all(replica);
  must(replica.convert(7));
  const FileHealth health = must(replica.scrub());
  EXPECT_EQ(health.quarantined.size() + health.unsound.size() + health.damaged_pages, 0U);
}

// A row among the lost records would end their range.
TEST_P(DamagedBlock, LosesNeitherItsRecordsNorAWriteOfAnotherTypeAmongThem_R_DUR_6) {
  Replica replica = open_records();
  Keyspace shop = replica.keyspace("shop");
  const std::string key = record_key(inside) + "/seen";
  const bool is_acknowledged = shop.update([&](Update& tx) { tx.reg(key).set(1); }).has_value();
  must(replica.scrub());
  const bool is_whole = is_intact() && !is_acknowledged;  // Otherwise the block lacks that write.
  EXPECT_EQ(read_record(replica, inside - 1), is_whole ? record_json(inside - 1) : "damaged");

  ASSERT_TRUE(Wire(clock, replica, peer).sync());

  expect_all(replica);
  EXPECT_EQ(must(shop.reg(key).value()).has_value(), is_acknowledged);
}

}  // namespace
}  // namespace syncline
