#include <gmock/gmock.h>

#include <fstream>

#include "service/bridges/credentials.h"
#include "service/bridges/postgres_health.h"
#include "service/bridges/roll.h"
#include "service/bridges/topic_keys.h"
#include "service/config/config_table.h"
#include "tests/support/folder.h"
#include "tests/support/source_path.h"

namespace syncline::service {
namespace {

using namespace std::string_literals;
using testing::ElementsAre;
using testing::HasSubstr;

ActorId voter_numbered(char number) { return ActorId::from(std::string(16, number)).value_or(ActorId()); }

TEST(BridgeSettings, AKindThatWasNotBuiltNamesItsLibrary) {
  const auto root = ConfigTable::parse("\n[[bridge]]\nkind = 'kafka-import'\n", "hub.toml");
  try {
    read_bridges(root, false, {BridgeSystem::etcd});
    FAIL();
  } catch (const Refusal& refusal) {
    EXPECT_STREQ(refusal.what(),
                 "hub.toml, line 3: kind \"kafka-import\" can't run, because this program was built without "
                 "the bridge to kafka: install librdkafka-dev, and build it with -DSYNCLINE_KAFKA=ON");
  }
}

Result<std::string> credential_saved_as(const std::string& bytes, Lines lines = Lines::one) {
  const Folder folder;
  std::ofstream(folder / "password", std::ios::binary) << bytes;
  return read_credential(folder / "password", lines);
}

TEST(Credential, MeansTheSameHoweverItWasSaved) {
  for (const std::string& bytes :
       {"x y"s, "x y\n"s, "x y\r\n"s, "x y\r"s, "\nx y\n\n"s, "\xef\xbb\xbfx y\r\n"s,
        "\xff\xfex\0 \0y\0\r\0\n\0"s, "\xfe\xff\0x\0 \0y"s})
    EXPECT_EQ(credential_saved_as(bytes).value_or("refused"), "x y") << testing::PrintToString(bytes);
  EXPECT_EQ(credential_saved_as("x\r\ny\r\n", Lines::many).value_or("refused"), "x\ny");
}

TEST(Credential, IsRefusedWithoutItsContent) {
  for (const std::string& bytes : {""s, " \r\n"s, "hunter2\nhunter2"s, "hunter2\x1b"s,
                                   "hunter2" + std::string(credential_bytes_max, 'x')}) {
    const auto read = credential_saved_as(bytes);
    ASSERT_FALSE(read);
    EXPECT_THAT(read.error().detail, testing::Not(HasSubstr("hunter2")));
  }
}

TEST(Roll, HasTheFormatOfItsGoldenFile) {
  auto replica = Replica::open();
  const Keyspace keyspace = replica->keyspace(roll_keyspace);
  const RollEntry entry{roll_tag("agreed/syncline.bridges"),
                        true,
                        voter_numbered('v'),
                        {{roll_tag("mirror/config"), Duty::failing}}};
  ASSERT_TRUE(write_roll_entry(keyspace, "00000000000000aa", entry));
  std::string golden;
  std::getline(std::ifstream(source_path("tests/service/golden/roll_1.json")), golden);
  EXPECT_EQ(keyspace.to_json({}, JsonTypes::always).value_or(""), golden);
  EXPECT_EQ(read_roll(keyspace).value_or(Roll()), (Roll{{"00000000000000aa", entry}}));
}

TEST(Roll, OfTwoClaimsTheGreaterIsWithdrawnAndTheLesserWaitsForThat) {
  Roll roll{{"a", {"e", true}}, {"b", {"e", true}}, {"c", {"e"}}, {"0", {"another", true}}};
  EXPECT_TRUE(should_claim(roll, "a", "e"));
  EXPECT_FALSE(should_claim(roll, "b", "e"));
  EXPECT_FALSE(should_claim(roll, "c", "e"));
  EXPECT_EQ(other_founder(roll, "a", "e"), "b");
  roll["b"].claims = false;
  EXPECT_EQ(other_founder(roll, "a", "e"), std::nullopt);
}

TEST(Roll, NoHubClaimsAfterAClaimOrAFounding) {
  EXPECT_FALSE(should_claim({{"b", {"e", true}}}, "a", "e"));
  EXPECT_FALSE(should_claim({{"a", {"e", true}}, {"b", {"e", false, voter_numbered('b')}}}, "a", "e"));
}

TEST(Roll, VotersGrowToThreeAndAbsentOnesAreReplaced) {
  const ActorId a = voter_numbered('a'), b = voter_numbered('b'), c = voter_numbered('c'),
                d = voter_numbered('d');
  const Voter self{a, Voter::State::self}, linked{b, Voter::State::linked};
  const std::vector<ActorId> none;
  EXPECT_FALSE(better_voters({self}, {b}));  // Two voters tolerate no failure.
  EXPECT_THAT(better_voters({self}, {b, c, d}).value_or(none), ElementsAre(a, b, c));
  EXPECT_FALSE(better_voters({self, linked, {c, Voter::State::linked}}, {b, c, d}));
  EXPECT_FALSE(better_voters({self, linked, {c, Voter::State::unlinked}}, {b}));
  EXPECT_THAT(better_voters({self, linked, {c, Voter::State::silent}}, {b, d}).value_or(none),
              ElementsAre(a, b, d));
}

TEST(PostgresHealth, NamesOpenWorkInEachPhaseOfTheBridge) {
  EXPECT_EQ(health_of_postgres("shop", {}).activity, "");
  PostgresStatus status{.edits_waiting = 2, .rejections = 1};
  EXPECT_EQ(health_of_postgres("shop", status).activity, "2 edits wait, 1 rejection is open");
  status.age = std::chrono::milliseconds(500);
  EXPECT_EQ(health_of_postgres("shop", status).activity,
            "it was current 0.5 s ago, 2 edits wait, 1 rejection is open");
  status.copying = {.rows = 5, .rows_expected = 9};
  EXPECT_EQ(health_of_postgres("shop", status).activity,
            "it has compared 5 of about 9 rows, 2 edits wait, 1 rejection is open");
}

TEST(TopicKeys, AMessageBeyondTheLimitsIsSkippedOrStopsTheImport) {
  const std::string large(100'000, 'x');
  for (const bool skips : {false, true}) {
    auto replica = Replica::open();
    TopicKeys keys({.stores_text = true, .skips_bad_messages = skips}, *TopicKeys::open_trial());
    const auto written = replica->keyspace("shop").update(
        [&](Update& tx) { keys.apply(tx, {.topic = "shop", .offset = 7, .key = "k", .value = large}); });
    EXPECT_EQ(written.has_value(), skips);
    EXPECT_EQ(keys.written_key({.key = "k", .value = large}), skips ? "" : "k");
    EXPECT_EQ(keys.skipped(), skips ? 1U : 0U);
    EXPECT_EQ(keys.obstacle().has_value(), !skips);
  }
}

TEST(TopicKeys, ARemovalSparesTheOffsetOfAPartition) {
  auto replica = Replica::open();
  Keyspace shop = replica->keyspace("shop");
  TopicKeys keys({}, *TopicKeys::open_trial());
  ASSERT_TRUE(shop.update([](Update& tx) { tx.at<MaxRegister<std::int64_t>>("kafka/shop/1").set(9); }));
  ASSERT_TRUE(shop.update([&](Update& tx) { keys.apply(tx, {.topic = "shop", .key = "kafka/shop/1"}); }));
  EXPECT_EQ(shop.at<MaxRegister<std::int64_t>>("kafka/shop/1").value().value_or(std::nullopt), 9);
}

}  // namespace
}  // namespace syncline::service
