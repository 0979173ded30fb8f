// Exports and imports with Apache's broker. Apache's own consumer reads the results.
#include "tests/bridges/kafka_broker.h"

#include <gmock/gmock.h>

#include <map>

#include "tests/bridges/kafka_fixture.h"
#include "tests/support/random.h"

namespace syncline::kafka {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Key;
using ::testing::Not;
using ::testing::Pair;
using ::testing::StartsWith;

// All tests share one broker, and each has a topic with one partition.
class KafkaBroker : public KafkaFixture {
 protected:
  void SetUp() override {
    static const bool is_installed = RealKafka::is_installed();
    if (!is_installed) GTEST_SKIP() << "it needs a JDK 17, openssl, and cmake/install-java-server kafka";
    static int topics = 0;
    topic = "topic" + std::to_string(++topics);
    ask({"start"});  // A test that failed may have left it dead.
    servers = ask({"addresses"}).front();
    ask({"create", topic, "1"});
  }

  static const RealKafka& broker() {
    static const RealKafka shared;
    return shared;
  }
  static std::vector<std::string> ask(const std::vector<std::string>& words) { return broker().ask(words); }
  void send(const std::string& key, const std::string& value, int partition = 0) const {
    ask({"send", topic, std::to_string(partition), key, value});
  }
  // Returns what a reader of the whole topic ends with.
  std::map<std::string, std::string> values(const std::string& command = "read") const {
    std::map<std::string, std::string> last;
    for (const std::string& line : ask({command, topic})) {
      const std::size_t key = line.find('\t') + 1, value = line.find('\t', key) + 1;
      last[line.substr(key, value - key - 1)] = line.substr(value);
    }
    std::erase_if(last, [](const auto& entry) { return entry.second == "gone"; });
    return last;
  }
  void await_uncommitted(const std::string& key) {
    EXPECT_TRUE(becomes_true([&] { return values("read-uncommitted").contains(key); }));
  }
  std::string transactional_id() const { return "shop to " + topic; }
  // Moves to the port with TLS, and returns the settings for it.
  Settings log_in() {
    servers = ask({"addresses"}).back();
    return {{"security.protocol", "sasl_ssl"},
            {"ssl.ca.location", broker().certificate()},
            {"sasl.mechanism", "PLAIN"},
            {"sasl.username", "syncline"},
            {"sasl.password", "hunter2"}};
  }
  void allow_export() const {
    ask({"allow", "read", "topic", topic});
    ask({"allow", "write", "topic", topic});
    ask({"allow", "write", "transactional_id", transactional_id()});
  }
};

// These tests wait for timers or restarts, so only `make test-java-servers` runs them.
class SlowKafkaBroker : public KafkaBroker {};

TEST_F(KafkaBroker, ReadersSeeARoundOnlyOnceItIsCommitted) {
  ask({"grow", topic, "4"});
  write("abc", "tea");
  const auto table = open_table([this](TopicTable::Step step) {
    if (step != TopicTable::Step::commit) return;
    await_uncommitted("c");
    EXPECT_THAT(values(), IsEmpty());
  });
  must(table->write_changes());
  EXPECT_THAT(values(), ElementsAre(Key("a"), Key("b"), Key("c")));
  write("ab", std::nullopt);
  export_all(export_options());
  EXPECT_THAT(values(), ElementsAre(Pair("c", R"("tea")")));
}

TEST_F(KafkaBroker, AnImportAppliesOnlyCommittedMessagesAndEachOnce) {
  const auto count_keys = [](Update& tx, const KafkaMessage& message) {
    tx.counter(std::string(message.key)).add(1);
  };
  for (const int round : {1, 2}) {
    ask({"begin"});
    send("aborted", "1");
    const KafkaImport importer = KafkaImport::start(replica, import_options(), count_keys).value();
    ask({"abort"});
    ask({"begin"});
    send("count", "1");
    ask({"commit"});
    ASSERT_TRUE(counts(round));
  }
  EXPECT_EQ(must(shop.counter("aborted").total()), 0);
  EXPECT_EQ(must(shop.counter("count").total()), 2);
}

TEST_F(KafkaBroker, AnExportEndsWhenAnotherOneTakesOver) {
  // The queue takes one message, so the refusal comes while the others wait.
  const KafkaExport exporter =
      KafkaExport::start(replica, export_options({{"queue.buffering.max.messages", "1"}})).value();
  must(exporter.wait_for(write("a", 1), in_time));
  open_table([](TopicTable::Step) {});
  const auto ended = exporter.wait_for(write("abcd", 2), in_time);
  ASSERT_FALSE(ended);
  EXPECT_EQ(ended.error().code, Errc::closed) << to_string(ended.error());
  EXPECT_EQ(exporter.error().value().code, Errc::closed);
  EXPECT_THAT(values(), ElementsAre(Pair("a", "1")));
}

TEST_F(KafkaBroker, ATakeoverUndoesTheTransactionOfAFrozenExport) {
  write("ab", 1);
  for (const int frozen_step : {2, 3}) {  // Before the second message, and before the commit.
    int steps = 0;
    const auto frozen = open_table([&](TopicTable::Step) {
      if (++steps != frozen_step) return;
      await_uncommitted(frozen_step == 2 ? "a" : "b");
      open_table([](TopicTable::Step) {});
    });
    const auto written = frozen->write_changes();
    ASSERT_FALSE(written) << frozen_step;
    EXPECT_EQ(written.error().code, Errc::closed) << frozen_step << to_string(written.error());
    EXPECT_THAT(values(), IsEmpty());
  }
}

TEST_F(SlowKafkaBroker, BothDirectionsNoticeARecreatedTopic) {
  write("ab", 1);
  export_all(export_options());
  KafkaImportOptions options = import_options();
  options.keyspace = "copy";
  {
    const KafkaImport importer = KafkaImport::start(replica, options, count).value();
    ASSERT_TRUE(becomes_true([&] { return importer.metrics().applied == 2; }));
  }
  EXPECT_EQ(export_all(export_options()).full_rounds, 0U);
  ask({"delete", topic});
  ask({"create", topic, "1"});
  write("c", 1);
  export_all(export_options());
  EXPECT_THAT(values(), ElementsAre(Key("a"), Key("b"), Key("c")));
  const KafkaImport importer = KafkaImport::start(replica, options, count).value();
  EXPECT_TRUE(logs("was recreated")) << logged();
  EXPECT_EQ(importer.metrics().applied, 0U);
}

TEST_F(KafkaBroker, AnImportErasesAKeyWhoseRemovalWasCompactedAway) {
  ask({"set", topic, "cleanup.policy", "compact"});
  ask({"set", topic, "segment.ms", "100"});
  KafkaExportOptions to = export_options();
  to.keyspace = "source";
  Keyspace source = replica.keyspace("source");
  const KafkaExport exporter = KafkaExport::start(replica, to).value();
  const auto change = [&](const auto& how) { must(exporter.wait_for(must(source.update(how)), in_time)); };
  change([](Update& tx) { tx.write_json(R"({"kept": 1, "removed": 1})"); });
  {
    const KafkaImport importer = start_copying();
    ASSERT_TRUE(becomes_true([&] { return has_copy("kept") && has_copy("removed"); }));
  }
  must(shop.update([](Update& tx) { tx.reg("copy/mine").set(1); }));
  change([](Update& tx) { tx.erase("removed"); });
  ASSERT_TRUE(becomes_true([&] {
    change([](Update& tx) { tx.counter("n").add(1); });  // The broker never compacts the last segment.
    return testing::Value(ask({"read", topic}), Each(Not(HasSubstr("removed"))));
  }));
  const KafkaImport importer = start_copying();
  ASSERT_TRUE(logs("erased keys that its topic no longer has"));
  EXPECT_THAT(copies(), ElementsAre("kept", "mine", "n"));
}

TEST_F(KafkaBroker, TheExpiredMarkerOfATransactionIsNoLoss) {
  ask({"begin"});
  send("key", "1");
  ask({"commit"});
  {
    const KafkaImport importer = KafkaImport::start(replica, import_options(), count).value();
    ASSERT_TRUE(counts(1));
    const auto checks = importer.metrics().checks;
    ASSERT_TRUE(becomes_true([&] { return importer.metrics().checks > checks; }));
  }
  ask({"expire", topic});
  send("key", "2");
  const KafkaImport importer = KafkaImport::start(replica, import_options(), count).value();
  ASSERT_TRUE(counts(2));
  EXPECT_EQ(importer.loss(), std::nullopt);
}

TEST_F(KafkaBroker, AnExportUsesTheTransactionalIdOfItsSettings) {
  write("a", 1);
  export_all(export_options({{"transactional.id", "assigned"}}));
  EXPECT_THAT(ask({"state", "assigned"}).at(0), HasSubstr("Commit"));
}

TEST_F(KafkaBroker, AnImportTakesUpAddedPartitions) {
  send("key", "1", 0);
  const KafkaImport importer = KafkaImport::start(replica, import_options(), count).value();
  ASSERT_TRUE(counts(1));
  ask({"grow", topic, "4"});
  send("key", "2", 3);
  EXPECT_TRUE(counts(2));
  send("key", "3", 0);
  EXPECT_TRUE(counts(3));
}

TEST_F(KafkaBroker, KeysStayInTheirPartitionsWhenTheTopicGrows) {
  write("abcd", 1);
  export_all(export_options());
  ask({"grow", topic, "4"});
  write("abc", std::nullopt);
  write("d", 2);
  EXPECT_EQ(export_all(export_options()).full_rounds, 0U);
  EXPECT_THAT(ask({"read", topic}), Each(StartsWith("0\t")));
  EXPECT_THAT(values(), ElementsAre(Pair("d", "2")));
}

TEST_F(KafkaBroker, KeysBeyondTheTopicsLimitAreLeftOutAndCountedOnce) {
  ask({"set", topic, "max.message.bytes", "10000"});
  write("abcdefgh", std::string(4'000, 'x'));  // Each fits, but not all in one batch.
  std::size_t size = 30'000;
  for (const char key : std::string_view("ABCDEFGHIJKLMNOP"))
    write({&key, 1}, std::string(size -= 1'000, 'x'));
  const KafkaExportMetrics metrics = export_all(export_options());
  EXPECT_THAT(values(),
              ElementsAre(Key("a"), Key("b"), Key("c"), Key("d"), Key("e"), Key("f"), Key("g"), Key("h")));
  EXPECT_EQ(metrics.too_large, 16U);
  EXPECT_EQ(metrics.failures, 0U);
  EXPECT_THAT(logged(), HasSubstr("a Kafka export left out keys that are too large"));
}

TEST_F(KafkaBroker, AKeyArrivesWithItsNextChangeAfterTheLimitWasRaised) {
  ask({"set", topic, "max.message.bytes", "10000"});
  const KafkaExport exporter = KafkaExport::start(replica, export_options()).value();
  ASSERT_TRUE(exporter.wait_for(write("a", std::string(20'000, 'x')), in_time));
  EXPECT_EQ(exporter.metrics().too_large, 1U);
  ask({"set", topic, "max.message.bytes", "100000"});
  ASSERT_TRUE(exporter.wait_for(write("a", std::string(20'000, 'y')), in_time));
  EXPECT_THAT(values(), ElementsAre(Key("a")));
}

TEST_F(KafkaBroker, ALargeKeyThatFitsAfterCompressionIsNotLeftOut) {
  ask({"set", topic, "max.message.bytes", "5000"});
  Random random(1);
  std::string noise(20'000, ' ');
  for (char& letter : noise) letter = static_cast<char>('a' + random.below(26));
  write("a", noise);
  write("b", std::string(50'000, 'x'));
  EXPECT_EQ(export_all(export_options({{"compression.type", "gzip"}})).too_large, 1U);
  EXPECT_THAT(values(), ElementsAre(Key("b")));
}

TEST_F(SlowKafkaBroker, ATransactionThatTimedOutIsNoTakeover) {
  constexpr std::chrono::seconds timeout{5};
  write("ab", 1);
  for (const int frozen_step : {2, 3}) {
    int steps = 0;
    const auto freeze = [&](TopicTable::Step) {
      if (++steps != frozen_step) return;
      await_uncommitted(frozen_step == 2 ? "a" : "b");
      EXPECT_TRUE(becomes_true([this] {
        return ask({"state", transactional_id()}).at(0) == "CompleteAbort";
      }));
      clock.advance(timeout);
    };
    const auto written = open_table(freeze, timeout)->write_changes();
    ASSERT_FALSE(written) << frozen_step;
    EXPECT_EQ(written.error().code, Errc::timeout) << frozen_step << to_string(written.error());
  }
  export_all(export_options());
  EXPECT_THAT(ask({"read", topic}), ElementsAre("0\ta\t1", "0\tb\t1"));
}

TEST_F(SlowKafkaBroker, BothDirectionsReadACompactedTopic) {
  ask({"set", topic, "cleanup.policy", "compact"});
  ask({"set", topic, "segment.ms", "100"});
  {
    const KafkaExport exporter = KafkaExport::start(replica, export_options()).value();
    must(exporter.wait_for(write("abc", 1), in_time));
    must(exporter.wait_for(write("a", std::nullopt), in_time));
    must(exporter.wait_for(write("bc", 2), in_time));
    int round = 0;
    ASSERT_TRUE(becomes_true([&] {
      must(exporter.wait_for(write("z", ++round), in_time));  // The broker never compacts the last segment.
      return ask({"read", topic}).at(0) == "0\tb\t2";
    }));
  }
  must(replica.keyspace("kafka-places").update([this](Update& tx) { tx.erase(transactional_id()); }));
  write("bz", std::nullopt);
  EXPECT_EQ(export_all(export_options()).messages, 2U);
  EXPECT_THAT(values(), ElementsAre(Pair("c", "2")));
  const auto add = [](Update& tx, const KafkaMessage& message) {
    if (message.key == "c") tx.counter("count").add(std::stoi(std::string(message.value.value())));
  };
  const KafkaImport importer = KafkaImport::start(replica, import_options(), add).value();
  EXPECT_TRUE(counts(2));
}

TEST_F(SlowKafkaBroker, NothingIsLostOrDoubledIfTheBrokerIsKilledInATransaction) {
  write("ab", 1);
  KafkaImportOptions options = import_options();
  options.keyspace = "copy";  // Otherwise the export would send the import's own records.
  const KafkaImport importer = KafkaImport::start(replica, options, count).value();
  const auto crash = [&](TopicTable::Step step) {
    if (step != TopicTable::Step::commit) return;
    await_uncommitted("b");
    ask({"kill"});
    EXPECT_TRUE(becomes_true([&] { return importer.error().has_value(); }));
    ask({"start"});
  };
  must(open_table(crash, 5 * in_time)->write_changes());
  EXPECT_THAT(ask({"read", topic}), ElementsAre("0\ta\t1", "0\tb\t1"));
  EXPECT_TRUE(becomes_true([&] { return replica.keyspace("copy").counter("count").total() == 2; }));
}

TEST_F(SlowKafkaBroker, TheRightsInTheManualSufficeWithTls) {
  allow_export();
  write("a", 1);
  EXPECT_EQ(export_all(export_options(log_in())).failures, 0U) << logged();
  EXPECT_THAT(values(), ElementsAre(Pair("a", "1")));
  KafkaImportOptions options = import_options();
  options.settings = log_in();
  const KafkaImport importer = KafkaImport::start(replica, options, count).value();
  EXPECT_TRUE(counts(1));
  EXPECT_THAT(logged(), Not(HasSubstr("authorization")));
}

TEST_F(SlowKafkaBroker, ScramWorksUnlessLibrdkafkaIsTooOldForTheBroker) {
  allow_export();
  KafkaExportOptions options = export_options(log_in());
  options.settings["sasl.mechanism"] = "SCRAM-SHA-512";
  options.timeout = std::chrono::seconds(5);
  const KafkaExport exporter = KafkaExport::start(replica, options).value();
  if (rd_kafka_version() < 0x02060100 && !ask({"version"}).at(0).starts_with("3.")) {
    EXPECT_TRUE(logs("needs librdkafka 2.6.1")) << logged();
    return;
  }
  must(exporter.wait_for(write("a", 1), in_time));
  EXPECT_THAT(values(), ElementsAre(Pair("a", "1")));
}

TEST_F(SlowKafkaBroker, EachMistakeOfALoginIsNamed) {
  const std::map<std::string, Settings> mistakes = {
      {"Invalid username or password", {{"sasl.password", "hunter2-wrong"}}},
      {"certificate verify failed", {{"ssl.ca.location", "probe"}}},
      {"uthorization failed", {}}};
  for (const auto& [reason, mistake] : mistakes) {
    Settings settings = mistake;
    settings.merge(log_in());
    KafkaExportOptions options = export_options(settings);
    options.timeout = std::chrono::seconds(2);
    const KafkaExport exporter = KafkaExport::start(replica, options).value();
    EXPECT_TRUE(logs(reason)) << logged();
  }
  EXPECT_THAT(logged(), Not(HasSubstr("hunter2")));
}

TEST_F(SlowKafkaBroker, AnIdleExportSaysThatItsTopicIsGoneAndFillsTheNewOne) {
  KafkaExportOptions options = export_options({{"allow.auto.create.topics", "false"}});
  options.timeout = std::chrono::seconds(2);
  const KafkaExport exporter = KafkaExport::start(replica, options).value();
  must(exporter.wait_for(write("a", 1), in_time));
  ask({"delete", topic});
  EXPECT_TRUE(logs("topic " + topic + " doesn't exist"));
  ask({"create", topic, "1"});
  must(exporter.wait_for(write("b", 2), in_time));
  EXPECT_THAT(values(), ElementsAre(Pair("a", "1"), Pair("b", "2")));
}

}  // namespace
}  // namespace syncline::kafka
