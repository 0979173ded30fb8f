// An update meets the limits of a change while it grows.
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "tests/store/harness.h"

namespace syncline {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class GrowingChange : public ::testing::Test {
 protected:
  static constexpr int limit = 20'000;

  TestClock clock;
  Replica replica = open_replica(clock, 1, {.engine = {.change_bytes_max = limit}});
  Keyspace shop = replica.keyspace("shop");
};

// Each step adds at least 100 bytes to the change.
std::map<std::string, std::function<void(Update&, const std::string&)>> growing_steps() {
  using Word = const std::string&;
  return {
      {"set", [](Update& tx, Word word) { tx.set("k").insert(word); }},
      {"g_set", [](Update& tx, Word word) { tx.at<GSet<Value>>("k").insert(word); }},
      {"rw_set", [](Update& tx, Word word) { tx.at<RwSet<Value>>("k").insert(word); }},
      {"map", [](Update& tx, Word word) { tx.map("k").set(word, 1); }},
      {"or_map", [](Update& tx, Word word) { tx.at<OrMap>("k").at<EwFlag>(word).enable(); }},
      {"counter", [](Update& tx, Word word) { tx.counter(word).add(1); }},
      {"bounded", [](Update& tx, Word word) { tx.at<BoundedCounter>(word).add(1); }},
      {"register", [](Update& tx, Word word) { tx.reg(word).set(1); }},
      {"mv_register", [](Update& tx, Word word) { tx.at<MvRegister<Value>>(word).set(1); }},
      {"text", [](Update& tx, Word word) { tx.text("k").insert(0, word); }},
      {"list", [](Update& tx, Word word) { tx.list("k").insert(0, Value(word)); }},
  };
}

TEST_F(GrowingChange, FailsSoonAfterItsLimitWithEachType) {
  for (const auto& each : growing_steps()) {
    int failed_at = 0;
    const auto written = shop.update([&](Update& tx) {
      for (int step = 1; step <= 4 * limit / 100; ++step) {
        each.second(tx, std::string(100, 'x') + std::to_string(step));
        if (failed_at == 0 && tx.failed()) failed_at = step;
      }
    });
    ASSERT_FALSE(written) << each.first;
    EXPECT_THAT(written.error().detail, HasSubstr("a change of more than 20000 bytes")) << each.first;
    EXPECT_GT(failed_at, 0) << each.first;
    EXPECT_LT(failed_at, 2 * limit / 100) << each.first;
    EXPECT_EQ(must(shop.to_json()), "{}");
  }
}

TEST_F(GrowingChange, TakesNoWritesAfterItsFailureAndEndsItsLoops) {
  must(shop.update([](Update& tx) { tx.set("old").insert(1); }));
  const auto written = shop.update([](Update& tx) {
    for (int i = 0; i < limit; ++i) tx.text("note").insert(0, "some words");
    tx.set("new").insert(1);
    EXPECT_FALSE(tx.set("new").contains(1));
    while (!tx.set("old").empty()) tx.set("old").erase(1);
    tx.text("note").erase(5, 100'000);
  });
  EXPECT_EQ(written.error().code, Errc::too_large);
  must(shop.update([](Update& tx) { tx.text("note").insert(0, "short"); }));
  EXPECT_EQ(must(shop.to_json()), R"({"note":"short","old":[1]})");
}

TEST_F(GrowingChange, FailsAtOnceWithAValueThatNoChangeHolds) {
  const auto written = shop.update([](Update& tx) {
    tx.reg("photo").set(std::string(100'000, 'x'));
    EXPECT_TRUE(tx.failed());
  });
  EXPECT_EQ(written.error().detail, R"(set lww_register "photo": a value of 100001 bytes; at most 65536)");
}

// Without an early end, each of these would copy 200 GB of keys.
TEST_F(GrowingChange, EndsJsonWithManyPartsUnderAHugeKey) {
  std::string elements = "[0", members = R"({"0":{})", fields = R"({"0":0)";
  for (int i = 1; i < 50'000; ++i) {
    elements += "," + std::to_string(i);
    members += ",\"" + std::to_string(i) + "\":{}";
    fields += ",\"" + std::to_string(i) + "\":0";
  }
  const std::string begin = "{\"" + std::string(4'000'000, 'k') + R"(":{"$types":{)";
  for (const std::string& typed :
       {R"("or_set":)" + elements + "]", R"("or_map":)" + members + "}", R"("lww_map":)" + fields + "}"}) {
    const auto written = shop.update([&](Update& tx) { tx.write_json(begin + typed + "}}}"); });
    EXPECT_EQ(code_of(written), "too_large") << typed.substr(0, 10);
  }
}

TEST_F(GrowingChange, DoesNotCountWritesThatLaterOnesReplace) {
  must(shop.update([](Update& tx) {
    for (std::size_t i = 1; i <= 5'000; ++i) {
      tx.reg("log").set(std::string(i, 'x'));
      tx.set("queue").insert(std::to_string(i));
      tx.set("queue").erase(std::to_string(i - 1));
    }
  }));
  EXPECT_THAT(must(shop.set("queue").elements()), ElementsAre(Value("5000")));
  EXPECT_EQ(must(shop.reg("log").value()), Value(std::string(5'000, 'x')));
}

// Their 12 MB of keys are collected in two parts.
TEST(LargeRemoval, RemovesEachPart) {
  TestClock clock;
  Replica replica = open_replica(clock, 1);
  Keyspace shop = replica.keyspace("shop");
  const auto remove_all = [&](const auto& insert, const auto& remove) {
    must(shop.update([&](Update& tx) {
      for (int i = 0; i < 1'200; ++i) insert(tx, std::string(10'000, 'x') + std::to_string(i));
    }));
    must(shop.update([&](Update& tx) { EXPECT_TRUE(remove(tx)); }));
    EXPECT_EQ(must(shop.to_json()).size(), 2U);
  };
  using Word = const std::string&;
  remove_all([](Update& tx, Word word) { tx.set("a").insert(word); },
             [](Update& tx) { return tx.set("a").clear(); });
  remove_all([](Update& tx, Word word) { tx.at<RwSet<Value>>("b").insert(word); },
             [](Update& tx) { return tx.at<RwSet<Value>>("b").clear(); });
  remove_all([](Update& tx, Word word) { tx.at<OrMap>("c").at<PnCounter>(word).add(1); },
             [](Update& tx) { return tx.erase("c"); });
}

}  // namespace
}  // namespace syncline
