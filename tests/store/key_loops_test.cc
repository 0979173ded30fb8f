// Loops over keys and documents, in each place where leaves can be.
#include <algorithm>
#include <random>
#include <set>

#include "store/disk/journal/journal.h"
#include "tests/store/file_fixture.h"

namespace syncline {
namespace {

using ::testing::ElementsAre;
using KeyList = std::vector<std::string>;

template <class Owner>
KeyList keys_in(Owner& owner, const KeyRange& range) {
  auto keys = owner.keys(range);
  return {keys.begin(), keys.end()};
}

KeyList read_keys(const Keyspace& keyspace, const KeyRange& range) {
  KeyList keys;
  must(keyspace.read([&](Reader& reader) { keys = keys_in(reader, range); }));
  return keys;
}

KeyList expected_keys(const std::set<std::string>& all, const KeyRange& range) {
  KeyList keys(all.begin(), all.end());
  if (range.reverse) std::reverse(keys.begin(), keys.end());
  const auto precedes = [&](const std::string& a, const std::string& b) {
    return range.reverse ? a > b : a < b;
  };
  std::erase_if(keys, [&](const std::string& key) {
    return !key.starts_with(range.prefix) || (range.from && precedes(key, *range.from)) ||
           (range.after && !precedes(*range.after, key));
  });
  keys.resize(std::min(keys.size(), range.limit));
  return keys;
}

std::string job_key(int number) { return "job/" + std::to_string(100'000 + number); }

void add_jobs(Update& tx, int count) {
  for (int number = 0; number < count; ++number) tx.reg(job_key(number)).set(number);
}

enum class Medium { memory, file, journal, own_store };

class KeyLoops : public FileTest, public ::testing::WithParamInterface<Medium> {
 protected:
  Replica open_medium() {
    ReplicaOptions options{.commit_window = 1h, .judged = {"judged"}};
    if (GetParam() == Medium::journal) options.store = must(Journal::open({}));
    if (GetParam() == Medium::own_store) options.store = std::make_shared<MapStore>();
    return open(GetParam() == Medium::file ? path : "", options);
  }

  Replica replica = open_medium();
  Keyspace shop = replica.keyspace("shop");
};
INSTANTIATE_TEST_SUITE_P(Media, KeyLoops,
                         ::testing::Values(Medium::memory, Medium::file, Medium::journal, Medium::own_store));

TEST_P(KeyLoops, OverTheFieldsOfAMapMayWrite) {
  const auto fill = [&](int first, int end) {
    must(shop.update([&](Update& tx) {
      for (int number = first; number < end; ++number) tx.map("jobs").set(job_key(number), number);
    }));
  };
  fill(0, 400);
  must(shop.flush());
  fill(400, 600);
  std::vector<std::int64_t> seen;
  must(shop.update([&](Update& tx) {
    auto jobs = tx.map("jobs");
    jobs.for_each("", [&](std::string_view field, const Value& value) {
      const int number = static_cast<int>(seen.emplace_back(*value.integer()));
      jobs.erase(job_key(number + 1));
      jobs.erase(field);
      jobs.set("done/" + std::string(field), value);
      if (number == 598) jobs.set(job_key(600), 600);
      return true;
    });
  }));
  ASSERT_EQ(seen.size(), 301U);
  for (std::size_t i = 0; i < seen.size(); ++i) ASSERT_EQ(seen[i], static_cast<std::int64_t>(2 * i));
  EXPECT_EQ(must(shop.map("jobs").size()), 301U);
  EXPECT_EQ(must(shop.map("jobs").find("done/" + job_key(200))), Value(200));
}

TEST_P(KeyLoops, AgreeWithASetUnderRandomWrites) {
  std::mt19937 random(7);
  const auto draw_key = [&](unsigned size_max) {
    std::string key(random() % (size_max + 1), ' ');
    for (char& byte : key) byte = "\0\1ab\xff"[random() % 5];
    return key;
  };
  std::set<std::string> all;
  const auto compare = [&](auto& owner) {
    for (int i = 0; i < 6; ++i) {
      KeyRange range{.prefix = draw_key(2), .reverse = i % 2 == 0, .limit = random() % 60};
      if (random() % 3 == 0) range.from = draw_key(3);
      if (random() % 3 == 0) range.after = range.prefix + draw_key(2);
      EXPECT_EQ(keys_in(owner, range), expected_keys(all, range));
    }
  };
  for (int round = 0; round < 24; ++round) {
    must(shop.update([&](Update& tx) {
      tx.leaves().allow_several_types();
      for (int i = 0; i < 20; ++i) {
        const std::string key = *all.insert(draw_key(4)).first;
        if (i % 3 == 0) tx.counter(key).add(1);
        if (i % 3 == 1) tx.doc(key).put(R"({"a":1,"b":[{"c":2}],"d":{"e":3}})");
        for (int element = 0; i % 3 == 2 && element < 2 * i; ++element) tx.set(key).insert(element);
      }
      for (const std::string& key : tx.keys({.from = draw_key(2), .reverse = round % 2 == 0, .limit = 8}))
        EXPECT_TRUE(tx.erase(key) && all.erase(key) == 1);
      compare(tx);
    }));
    if (round % 3 == 0) must(shop.flush());
    must(shop.read(compare));
  }
  EXPECT_GT(all.size(), 30U);
}

TEST_P(KeyLoops, CountOnlyDocumentsAndSkipThoseThatTheBodyErases) {
  must(shop.update([](Update& tx) {
    for (const char* key : {"a", "b", "d", "e"}) tx.doc(key).put("{}");
    tx.counter("c").add(1);
    for (auto& [key, doc] : tx.docs({.limit = 2})) {
      doc.at("/seen").set(key);
      tx.erase("b");
    }
  }));
  EXPECT_EQ(must(shop.to_json()), R"({"a":{"seen":"a"},"c":1,"d":{"seen":"d"},"e":{}})");
}

TEST_P(KeyLoops, FindTheGreatestKeys) {
  const std::string high(100, '\xff');
  must(shop.update([&](Update& tx) {
    for (const std::string& key : KeyList{"", high, high + "a"}) tx.reg(key).set(1);
  }));
  must(shop.flush());
  EXPECT_THAT(read_keys(shop, {.reverse = true}), ElementsAre(high + "a", high, ""));
}

TEST_P(KeyLoops, HideTheReservedKeysOfAJudgedKeyspace) {
  Keyspace judged = replica.keyspace("judged");
  for (const char* key : {"#1", "$f", "z"}) must(judged.update([&](Update& tx) { tx.doc(key).put("{}"); }));
  must(shop.flush());
  EXPECT_THAT(read_keys(judged, {}), ElementsAre("#1", "$f", "z"));
  must(judged.update(
      [](Update& tx) { EXPECT_THAT(keys_in(tx, {.reverse = true}), ElementsAre("z", "$f", "#1")); }));
  EXPECT_EQ(read_keys(judged, {.prefix = "$edit/", .reverse = true}).size(), 3U);
}

// A wrong step back costs only time, so no other case would notice it.
TEST_P(KeyLoops, StepBackAboutAsFarAsAsked) {
  const int jobs = GetParam() == Medium::memory ? 17'000 : 1'000;  // Three levels of a LeafTable.
  const auto check = [&](auto& leaves) {
    for (int end = 400; end < jobs; end += 97) {
      for (const int count : {1, 200}) {
        const std::string leaf = leaves.step_back(job_key(end), static_cast<std::size_t>(count));
        ASSERT_GE(leaf, job_key(end - 2 * count));
        ASSERT_LT(leaf, job_key(end - count + 1));
      }
    }
  };
  must(shop.update([&](Update& tx) {
    add_jobs(tx, jobs);
    check(tx.leaves());
  }));
  must(shop.read(check));
  must(shop.flush());
  must(shop.read(check));
}

// An app's store, which can only scan forward.
class MeteredStore : public MapStore {
 public:
  Result<void> scan(std::string_view keyspace, std::string_view from,
                    absl::FunctionRef<bool(std::string_view, std::string_view)> visit) override {
    if (is_broken) return failure(Errc::storage, "the disk is gone");
    return MapStore::scan(keyspace, from, [&](std::string_view leaf, std::string_view value) {
      ++leaves_read;
      return visit(leaf, value);
    });
  }

  int leaves_read = 0;
  bool is_broken = false;
};

// The parameter is KeyRange::reverse.
class KeyLoopCost : public ::testing::TestWithParam<bool> {
 protected:
  static constexpr int jobs = 4'000;

  void SetUp() override {
    must(shop.update([](Update& tx) { add_jobs(tx, jobs); }));
    must(shop.flush());
    store->leaves_read = 0;
  }

  TestClock clock;
  std::shared_ptr<MeteredStore> store = std::make_shared<MeteredStore>();
  Replica replica = open_replica(clock, 1, {.store = store, .commit_window = 1h});
  Keyspace shop = replica.keyspace("shop");
};
INSTANTIATE_TEST_SUITE_P(Directions, KeyLoopCost, ::testing::Bool());

TEST_P(KeyLoopCost, APageReadsFewLeaves) {
  EXPECT_EQ(read_keys(shop, {.after = job_key(jobs / 2), .reverse = GetParam(), .limit = 5}).size(), 5U);
  EXPECT_LT(store->leaves_read, GetParam() ? 600 : 20);
}

TEST_P(KeyLoopCost, TakingAJobJumpsOverThoseThatTheUpdateHasTaken) {
  must(shop.update([&](Update& tx) {
    for (const std::size_t count : {3'000U, 1U, 1U}) {
      store->leaves_read = 0;
      for (const std::string& key : tx.keys({.reverse = GetParam(), .limit = count})) tx.erase(key);
    }
    EXPECT_LT(store->leaves_read, GetParam() ? 1'000 : 50);
  }));
  EXPECT_THAT(read_keys(shop, {.reverse = GetParam(), .limit = 1}),
              ElementsAre(job_key(GetParam() ? 997 : 3'002)));
}

TEST_P(KeyLoopCost, PassingUncommittedErasuresTakesLinearTime) {
  must(shop.update([](Update& tx) {
    for (int number = 1; number < jobs - 1; ++number) tx.reg(job_key(number)).clear();
  }));
  store->leaves_read = 0;
  EXPECT_EQ(read_keys(shop, {.reverse = GetParam()}).size(), 2U);
  EXPECT_LT(store->leaves_read, GetParam() ? 60 * jobs : 2 * jobs);
}

TEST_P(KeyLoopCost, AFailingDiskEndsTheLoopAndFailsTheCall) {
  const auto loop = [&](auto& owner) {
    int seen = 0;
    for ([[maybe_unused]] const std::string& key : owner.keys({.reverse = GetParam()}))
      store->is_broken = ++seen > 0;
    store->is_broken = false;
    EXPECT_LT(seen, 10);
  };
  EXPECT_EQ(code_of(shop.read(loop)), "storage");
  EXPECT_EQ(code_of(shop.update(loop)), "storage");
}

}  // namespace
}  // namespace syncline
