// What an import does about removals and messages that Kafka has discarded.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "bridges/binding.h"
#include "bridges/kafka/imported_keys.h"
#include "tests/bridges/binding_checks.h"
#include "tests/bridges/kafka_fixture.h"
#include "tests/bridges/kafka_mock.h"

namespace syncline::kafka {
namespace {

using std::chrono::seconds;
using ::testing::ElementsAre;

class KafkaRemovals : public KafkaFixture {
 protected:
  KafkaRemovals() {
    servers = mock.servers();
    topic = MockKafka::topic;
  }

  // Sends a message, and runs a new import until it has that.
  void import_through(const std::string& key) {
    mock.send_with(key, "1", {}, 1'000);
    const KafkaImport importer = start_copying();
    EXPECT_TRUE(becomes_true([&] { return has_copy(key); })) << logged();
  }
  // Makes the broker delete all messages that it has now. It keeps only some megabytes.
  void expire_all() {
    const auto consumer =
        must(Consumer::open({{"bootstrap.servers", servers}}, topic, {in_time, [] { return false; }}));
    const std::int64_t end = must(consumer->range(0)).end;
    while (must(consumer->range(0)).first < end) mock.send_with("filler", std::string(900'000, 'x'));
  }
  // Records a key as if an import had applied a message at this offset that the topic now lacks.
  void import_compacted(const std::string& key, std::int64_t offset, const KafkaImportOptions& options) {
    const KafkaMessage message{.offset = offset, .key = key, .value = "1"};
    must(shop.update([&](Update& tx) {
      copy(tx, message);
      ImportedKeys(shop, options).note(tx, message);
    }));
  }

  MockKafka mock{1, 1};
};

TEST_F(KafkaRemovals, AResumedImportErasesOnlyItsOwnKeysThatTheTopicLacks) {
  import_through("kept");
  import_compacted("removed", 0, copying_options());
  KafkaImportOptions with_other_keys = copying_options();
  with_other_keys.key_of = [](const KafkaMessage& message) { return "old/" + std::string(message.key); };
  import_compacted("renamed", 0, with_other_keys);
  must(shop.update([](Update& tx) { tx.reg("copy/mine").set(1); }));
  const KafkaImport importer = start_copying();
  ASSERT_TRUE(logs("erased keys that its topic no longer has"));
  EXPECT_THAT(copies(), ElementsAre("kept", "mine", "renamed"));
}

TEST_F(KafkaRemovals, KeysOutlastMessagesThatExpireAfterTheImportHasReadThem) {
  import_through("old");
  {
    const KafkaImport importer = start_copying();
    expire_all();
    ASSERT_TRUE(becomes_true([&] { return has_copy("filler"); }));  // The next message makes it expire.
    mock.send_with("last", "1");
    ASSERT_TRUE(becomes_true([&] { return has_copy("last"); }));
  }
  import_compacted("removed", 1'000, copying_options());
  const KafkaImport importer = start_copying();
  ASSERT_TRUE(logs("erased keys that its topic no longer has"));
  EXPECT_THAT(copies(), ElementsAre("filler", "last", "old"));
}

TEST_F(KafkaRemovals, KeysOutlastTheExpiryOfUnreadMessages) {
  import_through("old");
  mock.send_with("unread", "1");
  expire_all();
  import_through("new");
  import_compacted("removed", 1'000, copying_options());
  const KafkaImport importer = start_copying();
  ASSERT_TRUE(logs("erased keys that its topic no longer has"));
  EXPECT_THAT(copies(), ElementsAre("filler", "new", "old"));
}

TEST_F(KafkaRemovals, ATopicInAnotherClusterErasesNothing) {
  import_through("old");
  mock = MockKafka(1, 1);
  servers = mock.servers();
  for (const char* const key : {"a", "b"}) mock.send_with(key, "1");
  expire_all();
  import_through("new");
  EXPECT_THAT(copies(), ElementsAre("filler", "new", "old"));
}

TEST_F(KafkaRemovals, AnImportOf08GoesOnAndGetsTheRecordsOfTheGoldenFile) {
  mock.send_with("tea", "1", {}, 1'000);
  {
    const KafkaImport earlier = KafkaImport::start(replica, import_options(), copy).value();
    ASSERT_TRUE(becomes_true([&] { return has_copy("tea"); }));
  }
  import_through("jam");
  const auto consumer =
      must(Consumer::open({{"bootstrap.servers", servers}}, topic, {in_time, [] { return false; }}));
  must(consumer->partitions());
  const std::string cluster = bridges::Binding::tag(consumer->cluster());
  std::string records = must(shop.to_json("kafka/shop:", JsonTypes::always));
  ASSERT_THAT(records, testing::HasSubstr(cluster));
  records.replace(records.find(cluster), cluster.size(), "CLUSTER");
  EXPECT_EQ(records, golden_line("kafka_imported_keys_1.json"));
}

TEST(KafkaReadProgress, AGapCausesAComparisonOnlyAfterALongDelay) {
  ReadProgress progress(seconds(30));
  progress.begin(0, 0, false, seconds(0));
  progress.handle_check(0, 0, seconds(1'000));
  progress.handle_message(0, 0, seconds(1'010));
  EXPECT_TRUE(progress.handle_end(0, 2, seconds(1'010)));  // The marker of a transaction.
  EXPECT_FALSE(progress.is_comparison_due());

  progress.handle_message(0, 2, seconds(2'000));
  EXPECT_FALSE(progress.handle_end(0, 3, seconds(2'000)));
  EXPECT_FALSE(progress.is_comparison_due());

  progress.handle_check(0, 6, seconds(3'000));
  progress.handle_message(0, 5, seconds(3'000));
  EXPECT_FALSE(progress.is_comparison_due());
  progress.handle_end(0, 6, seconds(3'000));
  EXPECT_TRUE(progress.is_comparison_due());

  progress.handle_compared(seconds(200));
  progress.handle_end(0, 7, seconds(3'200));
  EXPECT_FALSE(progress.is_comparison_due());
}

}  // namespace
}  // namespace syncline::kafka
