// No user can change or erase a sealed record. Each forgery here breaks a simpler rule
// (sync/rules/format.md).
#include "store/core/operations/sealing.h"
#include "sync/rules/leaf_place.h"
#include "tests/store/rules/rules_fixture.h"

namespace syncline {
namespace {

using testing::HasSubstr;

constexpr const char* sealed_log = R"({"shop":{"sealed":["log/{user}/*"]}})";
constexpr const char* sale = R"({"by":-1,"stock":"tea"})";

class SealedKeys : public RuledDevice {
 protected:
  static AccessRules under(std::string_view rules) {
    AccessRules access = may(Access::write);
    access.write_terms() = WriteTerms(must(RulesFile::parse(rules)), "ada");
    return access;
  }
  Result<std::string> seal(std::string_view prefix = "log/ada/", std::string_view json = sale) {
    std::string key;
    return shop().update([&](Update& tx) { key = tx.seal(prefix, json); }).map([&](const Version&) {
      return key;
    });
  }
  std::string at_hub_of(const std::string& key) {
    return must(hub->keyspace("shop").doc(key).json()).value_or("absent");
  }
  void meet(std::string_view rules = sealed_log) {
    line.emplace(*device, *hub, under(rules)).redial();
    run(8s);
  }
};

TEST_F(SealedKeys, EndWithTheHashOfTheCanonicalJsonAndKeepEqualEventsApart) {
  meet();
  const std::string key = must(seal("log/ada/", "{ }"));
  EXPECT_THAT(key,
              testing::MatchesRegex(
                  "log/ada/[0-9a-f]{16}-44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a"));
  EXPECT_NE(must(seal("log/ada/", "{}")), key);
  run(2s);
  EXPECT_EQ(at_hub_of(key), "{}");
}

TEST_F(SealedKeys, RefuseEditsAtOnceAndLeaveOtherKeysFree) {
  meet();
  const std::string key = must(seal());
  line.reset();
  EXPECT_THAT(try_put(key, R"({"by":0,"stock":"tea"})"),
              HasSubstr(R"(only sealing creates it (sealed "log/{user}/*"))"));
  EXPECT_THAT(denial_in(shop().update([&](Update& tx) { tx.erase(key); })),
              HasSubstr("can't be changed or erased"));
  EXPECT_NE(try_put("log/ada/1", sale), "");
  EXPECT_THAT(seal("log/bob/").error().detail, HasSubstr("names another user"));
  EXPECT_FALSE(must(shop().may_write(key)) || must(shop().may_remove(key)));
  EXPECT_EQ(try_put("order/1", sale), "");
}

TEST_F(SealedKeys, TakeSixteenKibibytesAndNoByteMore) {
  meet();
  const std::string key = must(seal("log/ada/", long_json('a', 16 * 1024 - 2)));
  EXPECT_EQ(code_of(seal("log/ada/", long_json('a', 16 * 1024 - 1))), "too_large");
  EXPECT_EQ(code_of(seal("log/ada/", "{")), "invalid_argument");
  run(2s);
  EXPECT_EQ(at_hub_of(key).size(), 16U * 1024);
}

TEST_F(SealedKeys, NeedTheRightToWriteAndFitTheSchema) {
  meet(R"({"shop":{"sealed":["log/*"],
    "keys":{"log/{user}/*":{"write":["*"],"schema":{"required":["by"],"properties":{"by":{"type":"integer"}}}}}}})");
  EXPECT_TRUE(seal());
  EXPECT_THAT(seal("log/ada/", R"({"by":"all"})").error().detail, HasSubstr("at /by must be"));
  EXPECT_EQ(code_of(seal("log/ada/", "{}")), "denied");
  EXPECT_THAT(seal("log/bob/").error().detail, HasSubstr("may not be written by ada"));
}

TEST_F(SealedKeys, SurviveALogin) {
  device.reset();
  device = open_replica(clock, 77, {.host_runs = true});
  const std::string key = must(seal());
  must(device->write_as(ada));
  meet();
  EXPECT_EQ(device_says() + at_hub_of(key), std::string("synced 0") + sale);
}

TEST_F(SealedKeys, SurviveAMoveAndARestore) {
  connect();
  line.reset();
  std::string aside;
  must(shop().update([&](Update& tx) {
    aside = tx.seal("log/ada/", sale);
    tx.reg("price").set(1);
  }));
  const std::string moved = must(seal());
  meet(R"({"shop":{"sealed":["log/*"],"keys":{"log/*":{"write":["*"]}}}})");
  EXPECT_EQ(at_hub_of(moved) + at_hub_of(aside), std::string(sale) + "absent");
  must(device->restore(1, {.skip_forbidden = true}));
  run(2s);
  EXPECT_EQ(device_says() + at_hub_of(aside), std::string("synced 0") + sale);
}

TEST(SealedRules, NeedAListOfPatternsWithAStarAndKnownWords) {
  for (const char* const wrong :
       {R"("log/*")", "[1]", R"(["log"])", R"(["log/{user_id}/*"])", R"(["{owner}/*"])"})
    EXPECT_EQ(code_of(RulesFile::parse(std::string(R"({"shop":{"sealed":)") + wrong + "}}")),
              "invalid_argument")
        << wrong;
}

TEST(SealedRules, ReachDevicesInTheGoldenTerms) {
  const std::string golden = golden_of_rules("terms-sealed.json");
  const WriteTerms terms(must(RulesFile::parse(sealed_log)), "ada");
  EXPECT_EQ(terms.to_json({{{"shop", Access::write}}, {}}) + "\n", golden);
  const auto check = rules::WriteCheck::of(must(WriteTerms::from_json(golden)), "shop");
  EXPECT_TRUE(check->may_write("order/1") && !check->may_remove("log/ada/1"));
}

// ---- a modified client ----

enum class SealedWay { push, pass, pass_in_slices };

class ForgedSeals : public SealedKeys, public testing::WithParamInterface<SealedWay> {
 protected:
  ForgedSeals() {
    if (GetParam() != SealedWay::push) engine.log_bytes_max = engine.log_unsent_bytes_max = 1;
    device_options = [this] { return ReplicaOptions{.engine = engine, .host_runs = true}; };
    if (GetParam() == SealedWay::pass_in_slices)
      start_hub({.path = folder / "hub.db",
                 .durability = Durability::relaxed,
                 .engine = {.pass_memory_bytes = 1},
                 .host_runs = true,
                 .hold = {""}});
    at_hub([this](Update& tx) { record.write(tx.leaves()); });
  }

  // Adds a value and removes nothing.
  static void add_beside(Update& tx, const std::string& key, std::string_view json, std::uint64_t stamp) {
    const std::string root = std::string(Place(key).path()).append(rules::root_step);
    tx.leaves().append(tx.leaves().open(root), {stamp, json}, 1);
  }
  // Lets a new device bring the change, beside a wide right to write. Returns whether the hub takes it.
  bool takes(absl::FunctionRef<void(Update&)> forge) {
    start_device();
    connect(may(Access::carry));  // Then the device's log may drop the change.
    must(shop().update(forge));   // With a link, the device leaves the verdict to the hub.
    const DigestPair before = hub->keyspace("shop").digests();
    connect(under(R"({"shop":{"sealed":["log/*"],"keys":{"*":{"write":["*"]}}}})"));
    EXPECT_EQ(line->at_hub().metrics().changes_in > 0, GetParam() == SealedWay::push);
    EXPECT_EQ(at_hub_of(record.key), sale);
    const bool is_taken = hub->keyspace("shop").digests() != before;
    EXPECT_EQ(device_says(), is_taken ? "synced 0" : "refused 1 forbidden");
    return is_taken;
  }

  const rules::SealedRecord record = must(operations::new_sealed_record("log/ada/", sale));
};

TEST_P(ForgedSeals, AddNoSecondValueWhetherItIsEarlierOrLater) {
  EXPECT_FALSE(takes([&](Update& tx) { add_beside(tx, record.key, R"({"by":0})", 1); }));
  EXPECT_FALSE(takes([&](Update& tx) { add_beside(tx, record.key, R"({"by":0})", tx.leaves().hlc()); }));
}

TEST_P(ForgedSeals, GiveAHubThatLacksTheKeyNoOtherValue) {
  const rules::SealedRecord elsewhere = must(operations::new_sealed_record("log/ada/", sale));
  EXPECT_FALSE(takes([&](Update& tx) { add_beside(tx, elsewhere.key, R"({"by":0})", 1); }));
  EXPECT_FALSE(takes([&](Update& tx) { tx.doc(elsewhere.key).put(sale); }));  // Its members are rows.
}

TEST_P(ForgedSeals, PutNothingBesideTheRoot) {
  EXPECT_FALSE(takes([&](Update& tx) {
    tx.leaves().allow_several_types();
    tx.counter(record.key).add(1);
  }));
  EXPECT_FALSE(takes([&](Update& tx) {
    const std::string member = leaf_key(LeafPath{record.key, {{Type::document, ""}, {Type::document, "by"}}});
    tx.leaves().append(tx.leaves().open(member), {1, "0"}, 1);
  }));
}

TEST_P(ForgedSeals, RemoveNothingEvenIfTheyWriteTheRecordAgain) {
  EXPECT_FALSE(takes([&](Update& tx) { tx.erase(record.key); }));
  EXPECT_FALSE(takes([&](Update& tx) { record.write(tx.leaves()); }));
}

TEST_P(ForgedSeals, AreNotANewRecordOrItsRepeatUnderAnotherActor) {
  EXPECT_TRUE(takes([](Update& tx) { tx.seal("log/ada/", sale); }));
  EXPECT_TRUE(takes([&](Update& tx) { add_beside(tx, record.key, sale, tx.leaves().hlc()); }));
  EXPECT_THAT(must(hub->keyspace("shop").doc(record.key).conflicts()), testing::IsEmpty());
}

INSTANTIATE_TEST_SUITE_P(EachWay, ForgedSeals,
                         testing::Values(SealedWay::push, SealedWay::pass, SealedWay::pass_in_slices));

}  // namespace
}  // namespace syncline
