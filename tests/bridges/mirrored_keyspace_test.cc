#include "bridges/mirror/mirrored_keyspace.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "bridges/mirror/mirror.h"
#include "tests/bridges/binding_checks.h"
#include "tests/store/harness.h"

namespace syncline::bridges {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class MirroredKeyspaceTest : public ::testing::Test {
 protected:
  // Returns the keys with their values.
  std::vector<std::string> keys() {
    std::vector<std::string> keys;
    EXPECT_TRUE(keyspace.for_each_key("", [&keys](std::string_view key, Type type) {
      if (type == Type::lww_register) keys.emplace_back(key);
      return true;
    }));
    for (std::string& key : keys) key += "=" + *(*keyspace.reg(key).value())->text();
    return keys;
  }
  MirrorPlace place(std::int64_t revision) const { return {"etcd", revision, replica.now().wall}; }
  // Binds and replaces the copy like a mirror. Returns the error, or "ok".
  std::string mirror(const MirrorPlace& next, const std::vector<MirroredKey>& all,
                     const std::string& confirm = {}, Continuity continuity = Continuity::resumed) {
    auto done = copy.bind(next, continuity, all, nullptr, confirm);
    if (done) done = copy.replace(next, all);
    return done ? "ok" : to_string(done.error());
  }

  TestClock clock;
  Replica replica = open_replica(clock, 1);
  Keyspace keyspace = replica.keyspace("config");
  MirroredKeyspace copy{keyspace};
};

TEST_F(MirroredKeyspaceTest, ARevisionIsOneUpdate) {
  int batches = 0;
  const Subscription watched = keyspace.watch("", [&batches](const EventBatch&) { ++batches; });
  ASSERT_TRUE(copy.apply(place(5), std::vector<MirroredKey>{{"a", "1", 5}, {"b", "2", 5}}));
  EXPECT_EQ(batches, 1);
  EXPECT_THAT(keys(), ElementsAre("a=1", "b=2"));
  EXPECT_EQ((*copy.place()).revision, 5);
  EXPECT_EQ(copy.size(), 2U);
}

TEST_F(MirroredKeyspaceTest, AnOldRevisionChangesNothing) {
  ASSERT_TRUE(copy.apply(place(5), std::vector<MirroredKey>{{"a", std::nullopt, 5}}));
  ASSERT_TRUE(copy.apply(place(4), std::vector<MirroredKey>{{"a", "1", 4}}));
  EXPECT_THAT(keys(), ElementsAre());
}

TEST_F(MirroredKeyspaceTest, ReplacingErasesWhatIsGone) {
  ASSERT_TRUE(copy.apply(place(5), std::vector<MirroredKey>{{"a", "1", 5}, {"b", "2", 5}}));
  ASSERT_TRUE(copy.replace(place(9), std::vector<MirroredKey>{{"c", "3", 8}, {"a", "1", 5}}));
  EXPECT_THAT(keys(), ElementsAre("a=1", "c=3"));
}

TEST_F(MirroredKeyspaceTest, ASystemThatLostDataIsCopiedAllTheSame) {
  ASSERT_TRUE(copy.apply(place(50), std::vector<MirroredKey>{{"a", "new", 50}}));
  ASSERT_TRUE(copy.replace(place(3), std::vector<MirroredKey>{{"a", "old", 2}}));
  EXPECT_THAT(keys(), ElementsAre("a=old"));
  EXPECT_EQ((*copy.place()).revision, 3);
}

TEST_F(MirroredKeyspaceTest, ALargeCopyTakesSeveralUpdates) {
  std::vector<MirroredKey> all;
  for (int i = 1'000; i < 1'300; ++i) all.push_back({std::to_string(i), std::string(60'000, 'x'), 1});
  int batches = 0;
  const Subscription watched = keyspace.watch("", [&batches](const EventBatch&) { ++batches; });
  ASSERT_TRUE(copy.replace(place(1), all));
  EXPECT_EQ(copy.size(), 300U);
  EXPECT_EQ(batches, 3);  // 18 MB, in parts of 8 MiB.
}

TEST_F(MirroredKeyspaceTest, EveryReplicaKnowsTheAge) {
  EXPECT_EQ(*age_of_mirror(replica, "config"), std::nullopt);
  ASSERT_TRUE(copy.apply(place(5), std::vector<MirroredKey>{{"a", "1", 5}}));
  clock.advance(1h);
  EXPECT_EQ(*age_of_mirror(replica, "config"), 1h);
  ASSERT_TRUE(copy.keep(place(6)));
  EXPECT_EQ(*age_of_mirror(replica, "config"), 0h);
}

TEST_F(MirroredKeyspaceTest, ABacklogIsSplitBetweenRevisions) {
  std::vector<MirroredKey> changes;
  for (int i = 0; i < 300; ++i) changes.push_back({std::to_string(i), std::string(60'000, 'x'), 1 + i / 3});
  std::vector<std::size_t> sizes;
  const Subscription watched =
      keyspace.watch("", [&sizes](const EventBatch& batch) { sizes.push_back(batch.events.size()); });
  ASSERT_TRUE(copy.apply(place(100), changes));
  EXPECT_THAT(sizes, ElementsAre(141, 141, ::testing::Ge(18U)));
  EXPECT_EQ((*copy.place()).revision, 100);
}

TEST_F(MirroredKeyspaceTest, MoreRowsThanOneChangeTakesComeAndGo) {
  Replica small = open_replica(clock, 2, {.engine = {.change_rows_max = 10}});
  MirroredKeyspace its_copy(small.keyspace("config"));
  std::vector<MirroredKey> changes{{"first", "1", 1}};
  for (int i = 0; i < 100; ++i) changes.push_back({std::to_string(i), "1", 2});
  must(its_copy.apply(place(2), changes));
  EXPECT_EQ(its_copy.size(), 101U);
  must(its_copy.replace(place(3), {}));
  EXPECT_EQ(its_copy.size(), 0U);
  EXPECT_EQ((*its_copy.place()).revision, 3);
}

TEST_F(MirroredKeyspaceTest, AValueOrKeyThatIsTooLargeHoldsUpOnlyItself) {
  must(copy.apply(place(5), std::vector<MirroredKey>{{"a", "1", 5}}));
  const std::string long_key(20'000, 'k'), largest(EngineOptions().value_bytes_max - 1, 'x');
  const std::vector<MirroredKey> all{{"a", largest + "x", 6}, {"b", "2", 6}, {long_key, "3", 6}};
  for (int i = 0; i < 2; ++i) must(copy.replace(place(6), all));
  EXPECT_THAT(keys(), ElementsAre("b=2")) << "the older value of a is wrong now";
  EXPECT_THAT(copy.take_skipped(), ElementsAre("a", long_key));
  EXPECT_EQ(copy.equals(all), true);

  const std::vector<MirroredKey> changes{{"a", largest, 7}, {long_key, std::nullopt, 7}};
  must(copy.apply(place(7), changes));
  EXPECT_THAT(keys(), ElementsAre("a=" + largest, "b=2"));
  EXPECT_EQ(copy.size(), 2U);
}

TEST_F(MirroredKeyspaceTest, EarlierRegistersStayUntilAnOperatorConfirms) {
  must(keyspace.update([](Update& tx) {
    for (const char* const key : {"a", "b", "c", "equal"}) tx.reg(key).set("mine");
  }));
  const std::vector<MirroredKey> all{{"a", "1", 5}, {"equal", "mine", 5}};
  const std::string refusal = mirror(place(5), all);
  EXPECT_THAT(refusal, HasSubstr("erases 2 keys and overwrites 1"));
  EXPECT_EQ(copy.size(), 4U);
  EXPECT_EQ(mirror(place(6), all, confirmation_in(refusal)), "ok");
  EXPECT_THAT(keys(), ElementsAre("a=1", "equal=mine"));
}

TEST_F(MirroredKeyspaceTest, AnotherSourceMayOnlyAddKeysAndAConfirmationCountsOnce) {
  const std::vector<MirroredKey> one{{"a", "1", 5}}, two{{"a", "1", 5}, {"b", "2", 5}};
  ASSERT_EQ(mirror({"narrow", 5}, one), "ok");
  ASSERT_EQ(mirror({"wide", 5}, two), "ok");
  const std::string word = confirmation_in(mirror({"narrow", 5}, one));
  EXPECT_EQ(mirror({"narrow", 5}, one, word), "ok");
  ASSERT_EQ(mirror({"wide", 5}, two), "ok");
  EXPECT_THAT(mirror({"narrow", 5}, one, word), HasSubstr("is bound to another cluster, prefix or path"));
}

TEST_F(MirroredKeyspaceTest, ASourceThatSeemsToHaveLostMostKeysErasesNone) {
  const std::vector<MirroredKey> one{{"a", "1", 2}};
  ASSERT_EQ(mirror(place(5), {{"a", "1", 2}, {"b", "2", 5}, {"c", "3", 5}}), "ok");
  EXPECT_THAT(mirror(place(9), {}), HasSubstr("erases 3 keys"));
  EXPECT_THAT(mirror(place(2), one), HasSubstr("erases 2 keys"));
  EXPECT_THAT(mirror(place(9), one, {}, Continuity::broken), HasSubstr("erases 2 keys"));
  EXPECT_EQ(mirror(place(9), one), "ok");
  EXPECT_EQ(mirror(place(10), {}, {}, Continuity::followed), "ok");
}

TEST_F(MirroredKeyspaceTest, ACopyOf05GoesOnAndGetsTheBindingOfTheGoldenFile) {
  must(copy.replace({"7 app/", 5}, std::vector<MirroredKey>{{"a", "1", 5}, {"b", "2", 5}}));
  EXPECT_THAT(mirror({"7 misspelt/", 6}, {}), HasSubstr("erases 2 keys"));
  EXPECT_EQ(mirror({"7 app/", 6}, {{"a", "3", 6}}), "ok");
  EXPECT_EQ(must(keyspace.to_json({}, JsonTypes::always)), golden_line("mirror_binding_1.json"));
}

}  // namespace
}  // namespace syncline::bridges
