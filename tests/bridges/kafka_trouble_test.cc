// Brokers that vanish, refuse or change, and what exports and imports then do and say.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/bridges/kafka_fixture.h"
#include "tests/bridges/kafka_mock.h"

namespace syncline::kafka {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Key;
using ::testing::Not;
using ::testing::Pair;
using ::testing::SizeIs;

constexpr std::int16_t fetch_request = 1;
constexpr std::int16_t producer_id_request = 22;

class KafkaTrouble : public KafkaFixture {
 protected:
  KafkaTrouble() {
    servers = mock.servers();
    topic = MockKafka::topic;
  }

  MockKafka mock{4, 1};
};

TEST_F(KafkaTrouble, AnIdleImportSaysThatTheBrokersAreGoneAndGoesOnLater) {
  MockKafka brokers(2);
  KafkaImportOptions options = import_options();
  options.servers = brokers.servers();
  brokers.send("key", "1");
  const KafkaImport importer = KafkaImport::start(replica, options, count).value();
  ASSERT_TRUE(counts(1));
  const std::uint64_t failures = importer.metrics().failures;
  brokers.stop();
  ASSERT_TRUE(becomes_true([&] { return importer.metrics().failures >= failures + 2; }));
  EXPECT_THAT(importer.error().value_or(Error()).detail, HasSubstr("Kafka at " + options.servers));
  brokers.start();
  EXPECT_TRUE(becomes_true([&] { return !importer.error(); }));
  brokers.send("key", "2");
  EXPECT_TRUE(counts(2));
}

TEST_F(KafkaTrouble, AnIdleExportSaysThatTheBrokersAreGoneAndKeepsItsProducer) {
  MockKafka brokers(2);
  KafkaExportOptions options = export_options();
  options.servers = brokers.servers();
  options.timeout = std::chrono::seconds(1);
  const KafkaExport exporter = KafkaExport::start(replica, options).value();
  ASSERT_TRUE(exporter.wait_for(write("a", 1), in_time));
  const std::uint64_t failures = exporter.metrics().failures;
  brokers.stop();
  // A new producer would end an export that has taken over meanwhile.
  brokers.refuse(producer_id_request, RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED);
  ASSERT_TRUE(becomes_true([&] { return exporter.metrics().failures >= failures + 2; }));
  EXPECT_THAT(exporter.error().value_or(Error()).detail, HasSubstr("Kafka at " + options.servers));
  brokers.start();
  EXPECT_TRUE(becomes_true([&] { return !exporter.error(); }));
  EXPECT_THAT(logged(), Not(HasSubstr("authorization")));
  EXPECT_TRUE(exporter.wait_for(write("a", 2), in_time));
}

TEST_F(KafkaTrouble, IdleBridgesCountTheChecksThatShowThemToBeCurrent) {
  write("a", 1);
  KafkaExportOptions options = export_options();
  options.timeout = std::chrono::seconds(1);
  const KafkaExport exporter = KafkaExport::start(replica, options).value();
  ASSERT_TRUE(exporter.wait_for(shop.version(), in_time));
  KafkaImportOptions from = import_options();
  from.keyspace = "copy";
  const KafkaImport importer = KafkaImport::start(replica, from, count).value();
  EXPECT_TRUE(becomes_true([&] { return exporter.metrics().checks > 0 && importer.metrics().checks > 1; }));
}

TEST_F(KafkaTrouble, AnImportThatFailsAtOneMessageRestsLongerEachTime) {
  mock.send("key", "1");
  KafkaImportOptions options = import_options();
  options.timeout = in_time;
  options.retry_max = in_time;
  // So each attempt first waits in vain for a message.
  for (int i = 0; i < 20; ++i) mock.delay(fetch_request, 250);
  const auto refuse = [](Update& tx, const KafkaMessage&) { tx.fail({Errc::aborted, "unreadable"}); };
  const KafkaImport importer = KafkaImport::start(replica, options, refuse).value();
  ASSERT_TRUE(becomes_true([&] { return importer.metrics().failures >= 3; }));
  // The log repeats a reason only after a success, which also makes the next rest short.
  EXPECT_EQ(logged().find("unreadable"), logged().rfind("unreadable")) << logged();
}

TEST_F(KafkaTrouble, AnAttemptThatFailsAtOnceIsNotRepeatedAtOnce) {
  const Patience patience{std::chrono::milliseconds(300), [] { return false; }};
  const auto client = must(Client::open(RD_KAFKA_PRODUCER, {{"bootstrap.servers", servers}}, patience));
  int attempts = 0;
  EXPECT_FALSE(client->insist("asking", [&attempts](int) {
    ++attempts;
    return error_from(RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE);
  }));
  EXPECT_LE(attempts, 10);
}

TEST_F(KafkaTrouble, KeysStayInTheirPartitionsWhenThePartitionerChanges) {
  write("abcdefgh", 1);
  export_all(export_options());
  write("abcdefgh", 2);
  export_all(export_options({{"partitioner", "murmur2_random"}}));
  const auto keys = mock.table().by_partition;
  EXPECT_THAT(keys, SizeIs(8));
  EXPECT_THAT(keys, Each(Pair(testing::_, ElementsAre(Pair(testing::_, "2")))));
}

TEST_F(KafkaTrouble, ANewKeyGoesWhereLibrdkafkaWouldPutIt) {
  write("abcdefgh", 1);
  export_all(export_options());
  for (const char key : std::string_view("abcdefgh")) mock.send(std::string(1, key), "2");
  mock.flush();
  const auto keys = mock.table().by_partition;
  EXPECT_THAT(keys, SizeIs(8));
  EXPECT_THAT(keys, Each(Pair(testing::_, SizeIs(1))));
}

TEST_F(KafkaTrouble, AKeyThatIsInSeveralPartitionsIsKeptRightInEach) {
  // Earlier releases saved only the version, and let a key move when the topic grew.
  const Version exported = write("ab", 1);
  Keyspace places = replica.keyspace("kafka-places");
  must(places.update([&](Update& tx) {
    for (const auto& entry : exported.entries())
      tx.map("shop to shop").set(entry.first.view(), static_cast<std::int64_t>(entry.second));
  }));
  for (const std::int32_t partition : {0, 2}) {
    mock.send("a", "0", partition);
    mock.send("b", "0", partition);
  }
  mock.flush();
  export_all(export_options());
  EXPECT_THAT(mock.table().by_partition["a"], ElementsAre(Pair(0, "1"), Pair(2, "1")));
  write("b", std::nullopt);
  export_all(export_options());
  EXPECT_THAT(mock.table().by_partition["b"], ElementsAre(Pair(0, "gone"), Pair(2, "gone")));
}

TEST_F(KafkaTrouble, AMessageLargerThanTheQueueIsSent) {
  KafkaExportOptions options = export_options();
  options.queue_bytes_max = 1'024;
  write("a", std::string(5'000, 'x'));
  export_all(options);
  EXPECT_THAT(mock.table().values, ElementsAre(Key("a")));
}

TEST_F(KafkaTrouble, AKeyThatOutgrowsAMessageLosesItsOlderState) {
  KafkaExportOptions options = export_options();
  options.settings["message.max.bytes"] = "2000";
  write("ab", 1);
  export_all(options);
  write("a", std::string(5'000, 'x'));
  EXPECT_EQ(export_all(options).too_large, 1U);
  EXPECT_THAT(mock.table().values, ElementsAre(Key("b")));
}

TEST_F(KafkaTrouble, AnExportThatIsFencedWhileItStartsTriesAgain) {
  mock.refuse(producer_id_request, RD_KAFKA_RESP_ERR_PRODUCER_FENCED);
  write("a", 1);
  EXPECT_EQ(export_all(export_options()).failures, 1U);
}

TEST_F(KafkaTrouble, ASlowRoundIsCommittedInPartsBeforeItTimesOut) {
  int commits = 0;
  const auto table = open_table([&](TopicTable::Step step) {
    if (step == TopicTable::Step::send) clock.advance(std::chrono::seconds(10));
    if (step == TopicTable::Step::commit) ++commits;
  });
  write("abcdef", 1);
  must(table->write_changes());
  EXPECT_EQ(commits, 3);
}

TEST_F(KafkaTrouble, ASettingThatHasNoEffectGetsAWarning) {
  write("a", 1);
  export_all(export_options({{"transaction.timeout.ms", "5000"}, {"transactional.id", "assigned"}}));
  EXPECT_THAT(logged(), HasSubstr("ignores a setting setting=transaction.timeout.ms"));
  EXPECT_THAT(logged(), Not(HasSubstr("transactional.id")));
  export_all(export_options({{"partitioner", "murmur2"}, {"group.id", "mine"}, {"sasl.username", "ada"}}));
  for (const std::string name : {"partitioner", "group.id", "sasl.username"})
    EXPECT_THAT(logged(), HasSubstr("ignores a setting setting=" + name));
  KafkaImportOptions options = import_options();
  options.settings["linger.ms"] = "1";
  const KafkaImport importer = KafkaImport::start(replica, options, count).value();
  EXPECT_TRUE(counts(1));
  EXPECT_THAT(logged(), HasSubstr("ignores a setting setting=linger.ms"));
}

TEST_F(KafkaTrouble, NoErrorAndNoLogLineHasASecret) {
  const std::string pem = "-----BEGIN PRIVATE KEY-----\nhunter2hunter2\n-----END PRIVATE KEY-----";
  const std::vector<std::pair<Settings, std::string>> cases = {
      {{{"sasl.password=hunter2", ""}}, "sasl.password"},
      {{{"sasl.password", "hunter2"},
        {"sasl.mechanisms", "hunter2"},
        {"security.protocol", "sasl_plaintext"}},
       "SASL mechanism"},
      {{{"security.protocol", "ssl"}, {"ssl.key.location", pem}}, "ssl.key.location"},
      {{{"security.protocol", "sasl_plaintext"},
        {"sasl.mechanisms", "OAUTHBEARER"},
        {"enable.sasl.oauthbearer.unsecure.jwt", "true"},
        {"sasl.oauthbearer.config", "principal=ada key=hunter2"}},
       "sasl.oauthbearer.config"}};
  for (const auto& [settings, reason] : cases) {
    KafkaExportOptions to = export_options(settings);
    KafkaImportOptions from = import_options();
    to.timeout = from.timeout;
    from.settings = settings;
    const KafkaExport exporter = KafkaExport::start(replica, to).value();
    const KafkaImport importer = KafkaImport::start(replica, from, count).value();
    ASSERT_TRUE(becomes_true([&] { return exporter.error() && importer.error(); }));
    const std::string said = exporter.error()->detail + importer.error()->detail + logged();
    EXPECT_THAT(said, HasSubstr(reason));
    EXPECT_THAT(said, Not(HasSubstr("hunter2")));
  }
}

}  // namespace
}  // namespace syncline::kafka
