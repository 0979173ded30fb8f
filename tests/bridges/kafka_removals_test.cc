// What an import does about removals and messages that Kafka has discarded.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "bridges/binding.h"
#include "bridges/kafka/imported_keys.h"
#include "bridges/kafka/unread_losses.h"
#include "tests/bridges/binding_checks.h"
#include "tests/bridges/kafka_fixture.h"
#include "tests/bridges/kafka_mock.h"

namespace syncline::kafka {
namespace {

using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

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
  // Runs a new import without `key_of` until it has a new message. Returns its loss, or an empty text.
  std::string loss_with(const std::string& confirm = {}) {
    const std::string key = "probe " + std::to_string(++probes);
    mock.send_with(key, "1");
    KafkaImportOptions options = import_options();
    options.confirm = confirm;
    const KafkaImport importer = KafkaImport::start(replica, options, copy).value();
    EXPECT_TRUE(becomes_true([&] { return has_copy(key); })) << logged();
    return importer.loss().value_or("");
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
  int probes = 0;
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

TEST_F(KafkaRemovals, ALossOfUnreadMessagesShowsUntilItIsConfirmed) {
  EXPECT_EQ(loss_with(), "");
  mock.send_with("unread", "1");
  expire_all();
  const std::string loss = loss_with();
  EXPECT_THAT(loss, HasSubstr("Kafka has deleted up to"));
  EXPECT_EQ(loss_with("0000000000000000"), loss);
  EXPECT_EQ(loss_with(confirmation_in(loss)), "");
  EXPECT_EQ(loss_with(), "");

  mock.send_with("unread", "1");
  expire_all();
  EXPECT_THAT(loss_with(confirmation_in(loss)), HasSubstr("Kafka has deleted up to"));
}

TEST_F(KafkaRemovals, ALossHasTheRecordOfTheGoldenFile) {
  must(shop.update([this](Update& tx) { UnreadLosses(shop, import_options()).note(tx, 0, {1, 2}); }));
  EXPECT_EQ(must(shop.to_json({}, JsonTypes::always)), golden_line("kafka_losses_1.json"));
}

TEST_F(KafkaRemovals, APartitionThatWasEmptyCanLoseMessages) {
  {
    const KafkaImport importer = KafkaImport::start(replica, import_options(), copy).value();
    ASSERT_TRUE(becomes_true([&] { return importer.metrics().checks > 0; }));
  }
  mock.send_with("unread", "1");
  expire_all();
  EXPECT_THAT(loss_with(), HasSubstr("Kafka has deleted up to"));
}

TEST_F(KafkaRemovals, MessagesThatExpiredBeforeAnImportBeganAreNoLoss) {
  mock.send_with("early", "1");
  expire_all();
  EXPECT_EQ(loss_with(), "");
  mock.send_with("unread", "1");
  expire_all();
  must(shop.update([this](Update& tx) { tx.erase(KafkaImport::place_key(topic, 0)); }));
  EXPECT_EQ(loss_with(), "");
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
  must(shop.update([](Update& tx) { tx.erase("kafka/shop:ends"); }));  // 0.8 didn't write that.
  import_through("jam");
  const auto consumer =
      must(Consumer::open({{"bootstrap.servers", servers}}, topic, {in_time, [] { return false; }}));
  must(consumer->partitions());
  const std::string cluster = bridges::Binding::tag(consumer->cluster());
  std::string records = must(shop.to_json("kafka/shop:", JsonTypes::always));
  ASSERT_THAT(records, HasSubstr(cluster));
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
