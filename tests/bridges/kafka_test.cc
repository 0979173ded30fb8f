#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <syncline/kafka.h>
#include <syncline/store.h>

#include <atomic>
#include <chrono>
#include <stdexcept>
#include <string>

#include "tests/bridges/kafka_mock.h"
#include "tests/bridges/log_lines.h"
#include "tests/store/copies.h"
#include "tests/support/answer.h"

namespace syncline {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using ::testing::Pair;
using ::testing::UnorderedElementsAre;

constexpr auto soon = 60s;  // For what must happen, however slow the machine is.

class Kafka : public ::testing::Test {
 protected:
  Result<KafkaExport> start_export() {
    return KafkaExport::start(replica, {.servers = kafka.servers(),
                                        .topic = kafka::MockKafka::topic,
                                        .keyspace = "shop",
                                        .retry_max = 100ms});
  }
  Result<KafkaImport> start_import(KafkaImport::Apply apply) {
    return KafkaImport::start(replica,
                              {.servers = kafka.servers(),
                               .topic = kafka::MockKafka::topic,
                               .keyspace = "copy",
                               .retry_max = 100ms},
                              std::move(apply));
  }
  static void add_value(Update& tx, const KafkaMessage& message) {
    tx.counter("sum").add(std::stoi(std::string(*message.value)));
  }
  void wait_for_sum(std::int64_t sum) {
    ASSERT_TRUE(
        copy.wait_until([sum](Reader& reader) { return reader.counter("sum").total() == sum; }, soon));
  }

  kafka::MockKafka kafka{4};
  LogLines log;
  Replica replica = *Replica::open({.log = log.hook()});
  Keyspace shop = replica.keyspace("shop");
  Keyspace copy = replica.keyspace("copy");
};

TEST_F(Kafka, TheTopicShowsEachKeyAsItIs) {
  ASSERT_TRUE(shop.update([](Update& tx) {
    tx.counter("apples").add(3);
    tx.counter("pears").add(5);
  }));
  const auto exporter = start_export();
  ASSERT_TRUE(exporter) << to_string(exporter.error());
  const auto written = shop.update([](Update& tx) {
    tx.set("cart").insert("apples");
    tx.erase("pears");
  });
  const auto arrived = exporter->wait_for(*written, soon);
  ASSERT_TRUE(arrived) << to_string(arrived.error());
  EXPECT_THAT(kafka.table().values, UnorderedElementsAre(Pair("apples", "3"), Pair("cart", R"(["apples"])")));
}

TEST_F(Kafka, AnExportAnswersWaitsAndEndsWithItsReplica) {
  const auto exporter = start_export();
  ASSERT_TRUE(exporter) << to_string(exporter.error());
  std::optional<Replica> moved = std::move(replica);
  const auto add = [](Update& tx) { tx.counter("apples").add(3); };
  Replica other = Replica::open().value();
  const Version elsewhere = other.keyspace("shop").update(add).value();
  const test::WaitAnswer arrived, late, ended;
  exporter->wait_for_async(shop.update(add).value(), soon, arrived.completion());
  exporter->wait_for_async(elsewhere, {}, late.completion());
  exporter->wait_for_async(elsewhere, 10 * soon, ended.completion());
  EXPECT_EQ(arrived.get(), "ok");
  EXPECT_THAT(kafka.table().values, UnorderedElementsAre(Pair("apples", "3")));
  EXPECT_EQ(late.get(), "timeout");
  moved.reset();
  EXPECT_EQ(ended.get(), "closed");
  EXPECT_EQ(exporter->error().value().code, Errc::closed);
}

TEST_F(Kafka, AnEditedTextOrListIsSentWhole) {
  const auto exporter = start_export();
  ASSERT_TRUE(exporter) << to_string(exporter.error());
  const auto written = shop.update([](Update& tx) {
    tx.text("note").insert(0, "green tea");
    tx.list("cart").push_back("milk");
    tx.list("cart").push_back("bread");
  });
  ASSERT_TRUE(exporter->wait_for(*written, soon));
  const auto edited = shop.update([](Update& tx) {
    tx.text("note").erase(0, 6);
    tx.list("cart").move(1, 0);
  });
  ASSERT_TRUE(exporter->wait_for(*edited, soon));
  EXPECT_THAT(kafka.table().values,
              UnorderedElementsAre(Pair("note", R"("tea")"), Pair("cart", R"(["bread","milk"])")));
  EXPECT_EQ(exporter->metrics().removals, 0U);
}

TEST_F(Kafka, ADocumentIsSentAsItsJsonWithAllDigits) {
  const auto exporter = start_export();
  ASSERT_TRUE(exporter) << to_string(exporter.error());
  const auto written = shop.update([](Update& tx) {
    tx.doc("order").put(R"({"$ref":[],"serial":123456789012345678901234567890})");
    tx.doc("nothing").put("null");
    tx.doc("gone").put("{}");
  });
  ASSERT_TRUE(exporter->wait_for(*written, soon));
  const auto edited = shop.update([](Update& tx) {
    tx.doc("order").at("/$ref").push_back("1.10");
    tx.doc("gone").erase();
  });
  ASSERT_TRUE(exporter->wait_for(*edited, soon));
  EXPECT_THAT(
      kafka.table().values,
      UnorderedElementsAre(Pair("order", R"({"$ref":[1.10],"serial":123456789012345678901234567890})"),
                           Pair("nothing", "null")));
}

TEST_F(Kafka, AKeyThatWasRemovedDuringALongPauseLeavesTheTopic) {
  ASSERT_TRUE(shop.update([](Update& tx) {
    tx.counter("apples").add(3);
    tx.counter("pears").add(5);
  }));
  ASSERT_TRUE((*start_export()).wait_for(shop.version(), soon));
  // Without its place, the export can't ask the log what was removed, as after a pause that is too long.
  Keyspace places = replica.keyspace("kafka-places");
  ASSERT_TRUE(places.update([](Update& tx) { tx.erase("shop to shop"); }));
  ASSERT_TRUE(shop.update([](Update& tx) { tx.erase("pears"); }));

  const auto exporter = start_export();
  ASSERT_TRUE(exporter->wait_for(shop.version(), soon));
  EXPECT_THAT(kafka.table().values, UnorderedElementsAre(Pair("apples", "3")));
  EXPECT_EQ(exporter->metrics().full_rounds, 1U);
  EXPECT_EQ(exporter->metrics().messages, 1U);  // The topic had the apples already.
}

TEST_F(Kafka, AKeyThatARepairBroughtReachesTheTopic) {
  TestClock clock;
  replica = open_replica(clock, 1);
  shop = replica.keyspace("shop");
  const auto export_all = [&] {
    const auto exporter = start_export();
    ASSERT_TRUE(exporter) << to_string(exporter.error());
    must(exporter->wait_for(shop.version(), soon));
  };
  must(shop.update([](Update& tx) { tx.reg("apples").set(3); }));
  export_all();
  meet_copy_that_wrote(clock, replica, 1, "pears");
  export_all();
  EXPECT_THAT(kafka.table().values, UnorderedElementsAre(Pair("apples", "3"), Pair("pears", "0")));
}

TEST_F(Kafka, AnExportGoesOnAfterTheBrokersWereGone) {
  const auto exporter = start_export();
  ASSERT_TRUE(exporter->wait_for(*shop.update([](Update& tx) { tx.counter("apples").add(3); }), soon));
  kafka.stop();
  const auto written = shop.update([](Update& tx) { tx.counter("apples").add(1); });
  EXPECT_EQ(exporter->wait_for(*written, 100ms).error().code, Errc::timeout);
  kafka.start();
  ASSERT_TRUE(exporter->wait_for(*written, soon));
  EXPECT_THAT(kafka.table().values, UnorderedElementsAre(Pair("apples", "4")));
}

TEST_F(Kafka, AnErrorNamesTheServersAndTheNextAttempt) {
  const auto exporter = KafkaExport::start(
      replica,
      {.servers = "127.0.0.1:1", .topic = "shop", .keyspace = "shop", .timeout = 100ms, .retry_max = 2s});
  ASSERT_TRUE(shop.update([](Update& tx) { tx.counter("apples").add(3); }));
  ASSERT_TRUE(log.wait_for("a bridge failed and tries again"));
  const auto error = exporter->error();
  ASSERT_TRUE(error);
  EXPECT_EQ(error->code, Errc::network);
  EXPECT_THAT(error->detail, HasSubstr("Kafka at 127.0.0.1:1: "));
  EXPECT_THAT(error->detail, HasSubstr("; tries again in 1 s"));
}

TEST_F(Kafka, WrongOptionsAreRefused) {
  EXPECT_EQ(KafkaExport::start(replica, {.topic = "t", .keyspace = "shop"}).error().code,
            Errc::invalid_argument);
  const auto in_itself =
      KafkaExport::start(replica, {.servers = "a:1", .topic = "t", .keyspace = "shop", .places = "shop"});
  EXPECT_EQ(in_itself.error().code, Errc::invalid_argument);
  EXPECT_EQ(KafkaImport::start(replica, {.servers = "a:1"}, add_value).error().code, Errc::invalid_argument);
}

TEST_F(Kafka, EachMessageCountsOnceThoughTheImportIsStartedAgain) {
  for (int i = 1; i <= 10; ++i) kafka.send("key", std::to_string(i));
  kafka.flush();
  {
    const auto importer = start_import(add_value);
    wait_for_sum(55);
  }
  kafka.send("key", "100");
  kafka.flush();
  const auto importer = start_import(add_value);
  wait_for_sum(155);
}

TEST_F(Kafka, AnImportStaysAtAMessageThatCannotBeApplied) {
  kafka.send("key", "1");
  kafka.send("key", "2");
  kafka.flush();
  std::atomic<bool> broken{true};
  const auto importer = start_import([&broken](Update& tx, const KafkaMessage& message) {
    if (*message.value == "2" && broken) throw std::runtime_error("not a number");
    add_value(tx, message);
  });
  ASSERT_TRUE(log.wait_for("a bridge failed and tries again"));
  const auto error = importer->error();
  ASSERT_TRUE(error);
  EXPECT_EQ(error->code, Errc::aborted);
  EXPECT_THAT(error->detail,
              ::testing::MatchesRegex(
                  "applying message shop/./1: the function threw: not a number; tries again in 1 s"));
  EXPECT_EQ(*copy.counter("sum").total(), 1);
  broken = false;
  wait_for_sum(3);
}

TEST_F(Kafka, AnImportRefusesATopicThatWasMadeAnew) {
  for (int partition = 0; partition < 4; ++partition) {
    ASSERT_TRUE(copy.update([partition](Update& tx) {
      tx.at<MaxRegister<std::int64_t>>(KafkaImport::place_key("shop", partition)).set(500);
    }));
  }
  kafka.send("key", "1");
  kafka.flush();
  const auto importer = start_import(add_value);
  ASSERT_TRUE(log.wait_for("a bridge failed and tries again"));
  const auto error = importer->error();
  ASSERT_TRUE(error);
  EXPECT_EQ(error->code, Errc::invalid_argument);
  EXPECT_THAT(
      error->detail,
      HasSubstr("but 500 was next: if the topic was deleted and created again, erase the key kafka/shop/"));

  for (int partition = 0; partition < 4; ++partition)
    ASSERT_TRUE(
        copy.update([partition](Update& tx) { tx.erase(KafkaImport::place_key("shop", partition)); }));
  wait_for_sum(1);
}

}  // namespace
}  // namespace syncline
