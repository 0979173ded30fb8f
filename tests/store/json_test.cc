#include <cmath>
#include <limits>

#include "tests/store/harness.h"
#include "tests/support/random.h"

namespace syncline {
namespace {

class JsonTest : public ::testing::Test {
 protected:
  std::string json_of(const Value& value) {
    must(keyspace.update([&](auto& tx) { tx.reg("r").set(value); }));
    return must(keyspace.to_json());
  }

  TestClock clock;
  Replica replica = open_replica(clock, 1);
  Keyspace keyspace = replica.keyspace("k");
};

TEST_F(JsonTest, EachTypeHasItsShape) {
  must(keyspace.update([](auto& tx) {
    tx.counter("counter").add(-3);
    tx.template at<GCounter>("visits").add(3);
    tx.set("set").insert("b");
    tx.set("set").insert(2);
    tx.set("set").insert("a");
    tx.set("set").insert(nullptr);
    tx.map("map").set("y", true);
    tx.map("map").set("x", 1.5);
    tx.reg("register").set("text");
  }));
  EXPECT_EQ(must(keyspace.to_json()), R"({"counter":-3,"map":{"x":1.5,"y":true},"register":"text",)"
                                      R"("set":[null,2,"a","b"],"visits":3})");
  EXPECT_EQ(must(keyspace.to_json("s")), R"({"set":[null,2,"a","b"]})");
  EXPECT_EQ(must(keyspace.to_json("none")), "{}");
}

TEST_F(JsonTest, AReplacementWritesOnlyWhatDiffers) {
  const Version before =
      must(keyspace.update([](Update& tx) { tx.write_json(R"({"a":{"$types":{"or_set":[1,2]}},"b":0})"); }));
  const Version after =
      must(keyspace.update([](Update& tx) { tx.write_json(R"({"a":[2,3]})", JsonWrite::replace); }));
  EXPECT_EQ(must(keyspace.to_json()), R"({"a":[2,3],"b":0})");
  EXPECT_EQ(after.size() - before.size(), 2U);
}

TEST_F(JsonTest, AReplacementStoresUntypedJsonUnderANewKeyAsGiven) {
  const char* const json = R"({"a":["tea","jam","tea"],"b":{"notes":[],"x":{}},"c":[]})";
  must(keyspace.update([&](Update& tx) { tx.write_json(json, JsonWrite::replace); }));
  EXPECT_EQ(must(keyspace.to_json()), json);
}

TEST_F(JsonTest, AMergeKeepsTheMembersAndArraysOfADocument) {
  must(keyspace.update([](Update& tx) { tx.doc("cart").put(R"({"items":["apples"]})"); }));
  must(keyspace.update([](Update& tx) { tx.write_json(R"({"cart":{"paid":true}})"); }));
  EXPECT_EQ(code_of(keyspace.update([](Update& tx) { tx.write_json(R"({"cart":{"items":["bread"]}})"); })),
            "invalid_argument");
  EXPECT_EQ(must(keyspace.to_json()), R"({"cart":{"items":["apples"],"paid":true}})");
}

TEST_F(JsonTest, ASeedMakesSetsAndMapsOfUntypedJson) {
  const auto seed = [](const char* json, JsonWrite mode) {
    return [=](Update& tx) { tx.write_json(json, mode); };
  };
  const Version typed = must(keyspace.seed(
      seed(R"({"a":{"$types":{"or_map":{"b":{"$types":{"or_set":[1,2]}}}}}})", JsonWrite::add)));
  for (const JsonWrite mode : {JsonWrite::add, JsonWrite::replace})
    EXPECT_EQ(must(keyspace.seed(seed(R"({"a":{"b":[2,1]}})", mode))), typed);
}

TEST_F(JsonTest, AKeyAloneIgnoresLongerKeys) {
  must(keyspace.update([](auto& tx) {
    tx.leaves().allow_several_types();
    tx.counter("item/1").add(7);
    tx.counter("item/10").add(8);
    tx.set("item/10").insert("a");
  }));
  const auto json_of_key = [this](std::string_view key) {
    std::optional<std::string> json;
    must(keyspace.read([&](Reader& reader) { json = key_to_json(reader, key); }));
    return json;
  };
  EXPECT_EQ(json_of_key("item/1"), "7");
  EXPECT_EQ(json_of_key("item/10"), R"({"$types":{"or_set":["a"],"pn_counter":8}})");
  EXPECT_EQ(json_of_key("item/"), std::nullopt);
}

TEST_F(JsonTest, NumbersKeepTheirKind) {
  EXPECT_EQ(json_of(std::numeric_limits<std::int64_t>::min()), R"({"r":-9223372036854775808})");
  EXPECT_EQ(json_of(std::numeric_limits<std::int64_t>::max()), R"({"r":9223372036854775807})");
  EXPECT_EQ(json_of(3), R"({"r":3})");
  EXPECT_EQ(json_of(3.0), R"({"r":3.0})");
  EXPECT_EQ(json_of(-0.0), R"({"r":-0.0})");
  EXPECT_EQ(json_of(std::nan("")), R"({"r":{"$real":"NaN"}})");
  EXPECT_EQ(json_of(HUGE_VAL), R"({"r":{"$real":"Infinity"}})");
  EXPECT_EQ(json_of(-HUGE_VAL), R"({"r":{"$real":"-Infinity"}})");
}

TEST_F(JsonTest, TextAndBytes) {
  EXPECT_EQ(json_of("\"\\\n"), R"({"r":"\"\\\n"})");
  EXPECT_EQ(json_of("größe €"), R"({"r":"größe €"})");
  EXPECT_EQ(json_of("\xF0\x9F\x8D\x8F"), "{\"r\":\"\xF0\x9F\x8D\x8F\"}");
  EXPECT_EQ(json_of(Blob{"abc"}), R"({"r":{"$base64":"YWJj"}})");
  EXPECT_EQ(json_of(Blob{std::string("\x00\xff", 2)}), R"({"r":{"$base64":"AP8="}})");
  // Not valid UTF-8: cut off, a stray byte, too long, a surrogate, above the last code point.
  EXPECT_EQ(json_of("\xe2\x82"), R"({"r":{"$text":"4oI="}})");
  EXPECT_EQ(json_of("\x80"), R"({"r":{"$text":"gA=="}})");
  EXPECT_EQ(json_of("\xc0\xaf"), R"({"r":{"$text":"wK8="}})");
  EXPECT_EQ(json_of("\xed\xa0\x80"), R"({"r":{"$text":"7aCA"}})");
  EXPECT_EQ(json_of("\xf4\x90\x80\x80"), R"({"r":{"$text":"9JCAgA=="}})");
}

TEST_F(JsonTest, ReservedAndBinaryNamesAreMarked) {
  must(keyspace.update([](auto& tx) {
    tx.reg("$key").set(1);
    tx.reg("\xff").set(2);
    tx.map("m").set("$base64", 3);
    tx.map("m").set("\xfe", 4);
  }));
  EXPECT_EQ(must(keyspace.to_json()), R"({"$$key":1,"$base64:/w==":2,"m":{"$$base64":3,"$base64:/g==":4}})");
}

TEST_F(JsonTest, SeveralTypesUnderOneKeyStandSideBySide) {
  must(keyspace.update([](auto& tx) {
    tx.leaves().allow_several_types();
    tx.counter("k").add(1);
    tx.set("k").insert(2);
    tx.map("k").set("f", 3);
    tx.reg("k").set(4);
    tx.template at<GCounter>("k").add(5);
  }));
  EXPECT_EQ(must(keyspace.to_json()), R"({"k":{"$types":{"g_counter":5,"lww_map":{"f":3},"lww_register":4,)"
                                      R"("or_set":[2],"pn_counter":1}}})");
  must(keyspace.update([](auto& tx) {
    tx.set("k").erase(2);
    tx.map("k").erase("f");
    tx.reg("k").clear();
    tx.template at<GCounter>("k").reset();
  }));
  EXPECT_EQ(must(keyspace.to_json()), R"({"k":1})");
  must(keyspace.update([](auto& tx) { tx.counter("k").reset(); }));
  EXPECT_EQ(must(keyspace.to_json()), "{}");
}

// ---- to JSON and back ----

class JsonRoundTrip : public TwoReplicas {
 protected:
  // Returns the JSON of Ada's keyspace, and the JSON of an empty keyspace after this text was written to it.
  std::pair<std::string, std::string> there_and_back() {
    const std::string saved = must(adas.to_json("", JsonTypes::always));
    Keyspace copy = ada.keyspace("copy " + std::to_string(++copies_));
    must(copy.update([&](auto& tx) { tx.write_json(saved); }));
    return {saved, must(copy.to_json("", JsonTypes::always))};
  }

 private:
  int copies_ = 0;
};

TEST_F(JsonRoundTrip, KeepsConcurrentValuesAndCountersAtZero) {
  const auto write = [](const char* text, int by) {
    return [=](Update& tx) {
      tx.at<MvRegister<Value>>("note").set(text);
      tx.counter("n").add(by);
      tx.at<BoundedCounter>("stock").add(1);
      tx.at<BoundedCounter>("stock").spend(1);
    };
  };
  must(adas.update(write("Ada's", 1)));
  must(bobs.update(write("Bob's", -1)));
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  const auto [saved, copied] = there_and_back();
  EXPECT_EQ(copied, saved);
  EXPECT_EQ(saved, R"({"n":{"$types":{"pn_counter":0}},"note":{"$types":{"mv_register":["Ada's","Bob's"]}},)"
                   R"("stock":{"$types":{"bounded_counter":0}}})");
}

// Both replicas write at random, sometimes while they are connected, and also to nested places.
TEST_F(JsonRoundTrip, KeepsAnyStateOfTheCatalogue) {
  Random random(1);
  const auto write = [&random](auto& at) {
    const std::string name(1 + random.below(3), 'k');
    const auto number = static_cast<std::int64_t>(random.below(5)) - 2;
    switch (random.below(12)) {
      case 0:
        return at.template at<PnCounter>(name).add(number);
      case 1:
        return at.template at<GCounter>(name).add(number * number);
      case 2:
        return at.template at<OrSet<Value>>(name).insert(number);
      case 3:
        return at.template at<RwSet<Value>>(name).insert(std::to_string(number));
      case 4:
        return static_cast<void>(at.template at<OrSet<Value>>(name).erase(number));
      case 5:
        return static_cast<void>(at.template at<MvRegister<Value>>(name).set(number));
      case 6:
        return static_cast<void>(at.template at<MaxRegister<Value>>(name).set(number));
      case 7:
        return at.template at<LwwMap<Value>>(name).set("$" + std::to_string(number), 0.5);
      case 8:
        return at.template at<LwwRegister<Value>>(name).set(Value());
      case 9:
        return at.template at<DwFlag>(name).enable();
      case 10:
        return at.template at<GSet<Value>>(name).insert(Blob{name});
      default:
        return at.template at<BoundedCounter>(name + "b").add(number * number);
    }
  };
  for (int round = 0; round < 60; ++round) {
    for (Keyspace* keyspace : {&adas, &bobs})
      must(keyspace->update([&](Update& tx) {
        tx.leaves().allow_several_types();
        write(tx);
        auto map = tx.at<GMap>("map");
        write(map);
      }));
    if (round % 4 == 0) {
      ASSERT_TRUE(Wire(clock, ada, bob).sync());
    }
    const auto [saved, copied] = there_and_back();
    ASSERT_EQ(copied, saved);
  }
}

}  // namespace
}  // namespace syncline
