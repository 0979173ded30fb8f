// Neighbouring leaves share a row, and no reader can tell.
#include <functional>
#include <map>
#include <utility>

#include "crdt/leaf_key.h"
#include "store/disk/file/leaves/bundle.h"
#include "tests/store/bundle_fixture.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

using LeafMapping = std::map<std::string, std::string>;

std::string some_stored_value(Random& random) {
  std::string payload(random.below(random.chance(1, 30) ? 1'500 : 30) + 1, 'p');
  if (random.chance(1, 6)) return payload;  // A store takes any bytes.
  std::string value;
  const std::uint64_t head = random.below(3);
  put_varint(value, head);
  put_varint(value, random.chance(1, 9) ? random.next() : random.below(3));
  if (head == 1) put_varint(value, random.chance(1, 9) ? random.next() : 7);
  put_varint(value, payload.size());
  return value + payload;
}

class Bundles : public RecordsInFile {
 protected:
  Bundles() { must(store->load()); }

  static Record record_of(const LeafMapping& edits) {
    return {.keyspaces = {{.name = "shop", .leaves = {edits.begin(), edits.end()}}}};
  }
  static std::string element(std::size_t number) {
    return leaf_key("s", Type::or_set, std::to_string(number));
  }
  std::int64_t count(const std::string& query) { return must(store->database().connection().integer(query)); }
  void expect_leaves(const LeafMapping& expected, const LeafMapping& asked) {
    for (const auto& [leaf, edit] : asked)
      ASSERT_EQ(must(store->find("shop", leaf)).value_or(""),
                expected.contains(leaf) ? expected.at(leaf) : "");
    for (const std::string& from : {asked.rbegin()->first, std::string()}) {
      std::vector<LeafMapping::value_type> found;
      must(store->scan("shop", from, [&](std::string_view leaf, std::string_view value) {
        found.emplace_back(leaf, value);
        return true;
      }));
      ASSERT_TRUE(std::equal(found.begin(), found.end(), expected.lower_bound(from), expected.end()));
    }
  }

  std::unique_ptr<SqliteStore> store = must(SqliteStore::open(
      {.path = folder / "parts.db", .leaf_cache_bytes = 4'096, .relaxed = true, .side_files = false}));
};

TEST_F(Bundles, ActLikeAMapThatShowsACommitOnlyAtItsEnd) {
  Random random(1);
  LeafMapping expected;
  for (std::size_t round = 0; round < 150 + scaled(1'000) && !HasFailure(); ++round) {
    LeafMapping edits;
    const std::size_t erased_of_four = random.below(5);
    const std::size_t first = random.below(200);
    for (std::size_t i = 1 + random.below(random.chance(1, 4) ? 300 : 4); i > 0; --i) {
      const std::string key("k\0k", 1 + random.below(3));
      const Type type = random.chance(1, 9) ? Type::lww_register : Type::document;
      edits[leaf_key(key, type, std::to_string(first + random.below(70)))] =
          random.chance(erased_of_four, 4) ? "" : some_stored_value(random);
    }
    const Record record = record_of(edits);

    must(store->find("shop", edits.begin()->first));  // As an update does.
    must(store->write(record));
    expect_leaves(expected, edits);
    must(store->finish(record, store->sync()));

    for (const auto& [leaf, value] : edits)
      value.empty() ? void(expected.erase(leaf)) : void(expected[leaf] = value);
    expect_leaves(expected, edits);
    EXPECT_EQ(count("SELECT count(*) FROM bundles"), count("SELECT count(bundle) FROM leaves"));
  }
  EXPECT_GT(count("SELECT count(*) FROM bundles"), 5);
}

// Creates, edits, enlarges and erases documents, and writes other types among them.
LeafMapping some_record_edits(Random& random, const LeafMapping& stored) {
  LeafMapping edits;
  const std::size_t first = random.below(600);
  const bool is_bulk = random.chance(1, 6);
  const std::size_t usual_kind = random.below(8);
  for (std::size_t i = 1 + random.below(is_bulk ? 120 : 5); i > 0; --i) {
    const std::string key =
        std::to_string(is_bulk ? first + i : random.below(720)) + (i % 50 == 0 ? '\0' : 'k');
    const std::string root = leaf_key(key, Type::document, ""), path = Place(key).path();
    const auto member = [&](std::size_t number) {
      return child_path(Place::at(root), Type::document, std::to_string(number));
    };
    const std::size_t kind = is_bulk && random.chance(19, 20) ? usual_kind : random.below(11);
    if (kind < 5) {
      edits[root] = "\1\5\7\1\1";
      edits[member(1)] = "\1\6\7" + std::string(1, static_cast<char>(key.size() + 2)) + '"' + key + '"';
      edits[member(2 + random.below(3))] = some_stored_value(random);
    } else if (kind < 7) {
      for (auto at = stored.lower_bound(path); at != stored.end() && at->first.starts_with(path); ++at)
        edits[at->first] = "";
    } else if (kind < 9) {
      edits[random.chance(1, 5) ? root : member(random.below(7))] =
          random.chance(1, 2) ? "" : some_stored_value(random);
    } else if (kind == 9) {
      edits[leaf_key(key, random.chance(1, 2) ? Type::lww_register : Type::or_set, "")] =
          some_stored_value(random);
    } else {
      for (std::size_t number = random.below(90); number > 0; --number) edits[member(number)] = "small";
    }
  }
  edits[leaf_key("0", Type::or_set, "")] = "";  // No record is empty.
  return edits;
}

TEST_F(Bundles, AndBlocksActLikeAMapDuringUpkeepAndConversions) {
  store = must(SqliteStore::open({.path = path,
                                  .leaf_cache_bytes = 4'096,
                                  .relaxed = true,
                                  .side_files = false,
                                  .upkeep_pages = 16,
                                  .block_cache_bytes = 40'000,
                                  .block_keyspace_leaves_min = 400}));
  must(store->load());
  Random random(1);
  LeafMapping expected;
  bool is_converting = false;
  std::int64_t compressed = 0;
  for (std::size_t round = 1; round < 150 + scaled(2'000) && !HasFailure(); ++round) {
    const LeafMapping edits = some_record_edits(random, expected);
    Record record = record_of(edits);
    record.keyspaces[0].leaf_count = round % 70 < 20 ? 0 : 400;  // A small keyspace begins no block.

    must(store->find("shop", edits.begin()->first));
    must(store->write(record));
    expect_leaves(expected, edits);
    must(store->finish(record, store->sync()));
    must(store->keep_up());
    if (!is_converting && round % 70 == 30) is_converting = store->begin_conversion().has_value();
    if (is_converting) is_converting = must(store->convert_slice());

    for (const auto& [leaf, value] : edits)
      value.empty() ? void(expected.erase(leaf)) : void(expected[leaf] = value);
    expect_leaves(expected, edits);
    EXPECT_EQ(count("SELECT count(*) FROM bundles"), count("SELECT count(bundle) FROM leaves"));
    EXPECT_EQ(count("SELECT total(leaves) + (SELECT count(*) - count(bundle) FROM leaves) FROM bundles"),
              std::ssize(expected));
    compressed += count("SELECT count(*) FROM bundles WHERE number < 0 AND bytes >= x'01'");
  }
  EXPECT_GT(compressed, 100);
}

// Reads a store that has room to remember what was read, and counts its statements.
class RepeatedReads : public Bundles {
 protected:
  RepeatedReads() {
    store = must(SqliteStore::open({.path = folder / "cached.db", .relaxed = true, .side_files = false}));
    must(store->load());
    for (std::size_t i = 1'000; i < 2'000; ++i) all[element(i)] = "value " + std::to_string(i);
    must(store->commit(record_of(all)));
    const auto note = [](unsigned, void* counter, void*, void*) { return ++*static_cast<int*>(counter), 0; };
    sqlite3_trace_v2(store->database().connection().get(), SQLITE_TRACE_STMT, note, &statements);
  }
  ~RepeatedReads() override { sqlite3_trace_v2(store->database().connection().get(), 0, nullptr, nullptr); }

  // Scans so many leaves, and compares them with `all`. Calls `meanwhile` at each.
  void expect_scan(const std::string& from, std::size_t leaves, const std::function<void()>& meanwhile = {}) {
    auto expected = all.lower_bound(from);
    must(store->scan("shop", from, [&](std::string_view leaf, std::string_view value) {
      if (meanwhile) meanwhile();
      const bool is_right = expected != all.end() && leaf == expected->first && value == expected->second;
      EXPECT_TRUE(is_right) << leaf;
      return is_right && (++expected, --leaves > 0);
    }));
    EXPECT_TRUE(leaves == 0 || expected == all.end());
  }
  void expect_leaf(const std::string& leaf) {
    EXPECT_EQ(must(store->find("shop", leaf)).value_or(""), all.contains(leaf) ? all.at(leaf) : "");
  }

  LeafMapping all;
  int statements = 0;
};

TEST_F(RepeatedReads, OfAScannedRangeNeedNoStatement) {
  expect_scan(element(1'100), 500);
  EXPECT_GT(std::exchange(statements, 0), 0);

  for (std::size_t i = 1'100; i < 1'590; i += 7) {
    expect_leaf(element(i));
    expect_leaf(element(10 * i));
    expect_scan(element(i), 10);
  }

  EXPECT_EQ(statements, 0);
}

TEST_F(RepeatedReads, OfEachBatchOfALongLoopNeedNoStatement) {
  LeafMapping more;
  for (std::size_t i = 2'000; i < 8'000; ++i) more[element(i)] = std::string(100, 'v') + std::to_string(i);
  must(store->commit(record_of(more)));
  all.merge(more);

  for (std::size_t batch = 1'000; batch < 7'000; batch += 1'000) {
    expect_scan(element(batch), 1'001);
    statements = 0;
    for (std::size_t i = batch; i < batch + 1'000; i += 9) expect_scan(element(i), 2);
    EXPECT_EQ(statements, 0) << batch;
  }
  expect_scan(element(1'000), 7'000);
}

TEST_F(RepeatedReads, InsideALongScanKeepOnlyTheLastRanges) {
  std::size_t inner = 2'000;

  expect_scan(element(1'000), 9, [&] { expect_scan(element(inner -= 100), 1); });

  statements = 0;
  expect_scan(element(1'200), 1);
  EXPECT_EQ(statements, 0);
  expect_scan(element(1'500), 1);
  EXPECT_GT(statements, 0);
}

TEST_F(RepeatedReads, OfABundleBringAllItsLeavesIntoTheCache) {
  const std::int64_t bundles = count("SELECT count(*) FROM bundles");
  statements = 0;

  for (std::size_t i = 0; i < 1'000; ++i) expect_leaf(element(1'000 + i * 377 % 1'000));

  EXPECT_LE(statements, 5 * bundles) << "each bundle is read twice, by two statements";
}

TEST_F(RepeatedReads, SeeEachCommitAtItsEndAlsoInsideOtherScans) {
  Random random(2);
  const auto some_leaf = [&] { return element(990 + random.below(1'020)); };
  const std::function<void()> read_inside = [&] {
    if (random.chance(1, 60)) expect_scan(some_leaf(), 1 + random.below(40), read_inside);
  };
  const auto read_some = [&] {
    for (int i = 0; i < 40; ++i) expect_leaf(some_leaf());
    for (int i = 0; i < 6; ++i) expect_scan(some_leaf(), 1 + random.below(150), read_inside);
  };
  for (int round = 0; round < 40 && !HasFailure(); ++round) {
    LeafMapping edits;
    for (int i = 0; i < 60; ++i)
      edits[some_leaf()] = random.chance(1, 30) ? std::string(5'000, 'v') : std::string(random.below(4), 'v');
    const Record record = record_of(edits);
    store->trim_memory();

    must(store->write(record));
    read_some();
    must(store->finish(record, store->sync()));

    for (const auto& [leaf, value] : edits) value.empty() ? void(all.erase(leaf)) : void(all[leaf] = value);
    read_some();
  }
}

TEST_F(Bundles, OneEditOfALargeSetWritesAFewPages) {
  LeafMapping all;
  for (std::size_t i = 0; i < 10'000; ++i) all[element(i)] = "a value";
  must(store->commit(record_of(all)));
  const int before = store->database().log_pages();

  must(store->commit(record_of({{element(5'000), "another"}})));

  EXPECT_THAT(store->database().log_pages() - before, ::testing::AnyOf(1, 2));
  EXPECT_LT(count("SELECT count(*) FROM leaves"), 10'000 / 32);
}

TEST_F(Bundles, LeavesThatComeOneAtATimeAreGathered) {
  for (std::size_t i = 1'000; i < 2'000; ++i) must(store->commit(record_of({{element(i), "a value"}})));
  EXPECT_LT(count("SELECT count(*) FROM leaves"), 200);
}

TEST_F(Bundles, ARecordHasOneAndATinyKeyNone) {
  {
    Replica replica = open_records();
    put_records(replica, 100);
    must(replica.keyspace("shop").update([](Update& tx) { tx.set("tiny").insert(1), tx.reg("r").set(1); }));
  }
  EXPECT_EQ(ask("SELECT count(*) FROM leaves"), 102);
  EXPECT_EQ(ask("SELECT count(*) FROM bundles"), 100);
  EXPECT_LT(ask("SELECT max(length(bytes)) FROM bundles"), std::ssize(record_json(99)) + 15);
  EXPECT_GT(ask("SELECT max(size) / max(length(entry)) FROM log"), 3);
  Replica replica = open_records();
  EXPECT_EQ(must(replica.keyspace("shop").changes_since({})).size(), 102U)
      << "the compressed log is read back";
}

TEST_F(Bundles, APurgeRemovesTheNamesOfErasedMembers) {
  Replica replica = open_records();
  Keyspace shop = replica.keyspace("shop");
  must(shop.update([](Update& tx) { tx.doc("d").put(R"({"a":1,"b":2,"hidden":3,"x":4,"ztopsecret":5})"); }));
  must(replica.purge());
  ASSERT_THAT(read(path),
              ::testing::AllOf(::testing::HasSubstr("hidden"), ::testing::HasSubstr("topsecret")));

  must(shop.update([](Update& tx) { tx.doc("d").put(R"({"a":1,"b":2,"x":4})"); }));
  must(replica.purge());

  for (const char* const name : {"hidden", "topsecret"})
    EXPECT_EQ((read(path) + read(path + "-wal")).find(name), std::string::npos);
}

TEST(BundleBytes, AreThoseOfFormat6) {
  using namespace std::string_view_literals;
  const std::array<LeafBytes, 3> leaves{
      {{"k\0\1\3ab\0\1"sv, "\1\5\11\2hi"}, {"k\0\1\3ac\0\1"sv, "\1\6\11\0"sv}, {"k\0\1\3b\0\1"sv, "?"}}};
  constexpr auto bytes = "\0\5ab\12hi\1\12\22\1\3c\1\0\3b\4?"sv;
  std::string buffer;
  EXPECT_EQ(Bundle::encode(leaves, buffer), bytes);
  Bundle bundle;
  ASSERT_TRUE(bundle.decode("k\0\1\3"sv, bytes));
  EXPECT_EQ(bundle.leaves()[1].value, leaves[1].value);
  EXPECT_FALSE(bundle.decode("k\0\1\3"sv, bytes.substr(0, bytes.size() - 1)));
}

}  // namespace
}  // namespace syncline
