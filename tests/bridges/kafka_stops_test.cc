// Stops exports and imports wherever a process can end, and compares what arrived.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "bridges/kafka/topic_reader.h"
#include "bridges/kafka/topic_table.h"
#include "store/key_json.h"
#include "tests/bridges/kafka_mock.h"
#include "tests/support/random.h"

namespace syncline::kafka {
namespace {

using ::testing::IsEmpty;

using Step = TopicTable::Step;

std::map<std::string, std::string> table_of(const Keyspace& keyspace) {
  std::map<std::string, std::string> table;
  EXPECT_TRUE(keyspace.read([&](Reader& reader) {
    for (int i = 0; i < 100; ++i) {
      const std::string key = "item/" + std::to_string(i);
      if (auto json = key_to_json(reader, key)) table[key] = *json;
    }
  }));
  return table;
}

// Returns the keys whose values aren't equal in both tables.
std::vector<std::string> differences(const std::map<std::string, std::string>& a,
                                     const std::map<std::string, std::string>& b) {
  std::vector<std::pair<std::string, std::string>> different;
  std::set_symmetric_difference(a.begin(), a.end(), b.begin(), b.end(), std::back_inserter(different));
  std::vector<std::string> keys;
  for (const auto& [key, value] : different) keys.push_back(key);
  return keys;
}

void change_something(Keyspace& shop, Random& random) {
  const std::string key = "item/" + std::to_string(random.below(100));
  const auto kind = random.below(10);
  const auto number = static_cast<std::int64_t>(random.below(1'000));
  ASSERT_TRUE(shop.update([&](Update& tx) {
    tx.leaves().allow_several_types();
    if (kind == 0) {
      tx.erase(key);
    } else if (kind < 5) {
      tx.counter(key).add(1);
    } else {
      tx.set(key).insert(number);
    }
  }));
}

// An export that ends before the given step, like a process that is killed. Each kind of step gets its turn.
class ExportThatStops {
 public:
  // Calls `meanwhile` in each round after the export has read what it sends.
  ExportThatStops(Replica& replica, const MockKafka& kafka, std::function<void()> meanwhile)
      : replica_(replica), meanwhile_(std::move(meanwhile)) {
    options_.servers = kafka.servers();
    options_.topic = MockKafka::topic;
    options_.keyspace = "shop";
  }

  // Writes all changes, unless the export stops before this step comes for the `time`th time.
  void write_until(Step step, std::size_t time) {
    stop_before_ = step;
    steps_left_ = time;
    write();
  }
  void write() {
    if (!table_) {
      const auto go_on = [this](Step step) {
        if (step == Step::commit) meanwhile_();
        return step != stop_before_ || steps_left_ == 0 || --steps_left_ > 0;
      };
      const auto count = [this](std::uint64_t KafkaExportMetrics::*metric) { ++(metrics_.*metric); };
      auto opened = TopicTable::open(replica_, options_, {[] { return false; }, go_on, count});
      ASSERT_TRUE(opened) << to_string(opened.error());
      table_ = std::move(*opened);
    }
    const auto written = table_->write_changes();
    if (written) return;
    ASSERT_EQ(written.error().code, Errc::closed) << to_string(written.error());
    ++stops_[stop_before_];
    table_.reset();
  }

  const std::map<Step, int>& stops() const { return stops_; }
  const KafkaExportMetrics& metrics() const { return metrics_; }

 private:
  Replica& replica_;
  std::function<void()> meanwhile_;
  KafkaExportOptions options_;
  std::unique_ptr<TopicTable> table_;
  Step stop_before_ = Step::save;
  std::size_t steps_left_ = 0;  // 0 for no stop.
  std::map<Step, int> stops_;
  KafkaExportMetrics metrics_;
};

TEST(KafkaStops, TablesAreEqualAfter27StopsOfTheExport) {
  MockKafka kafka(4);
  auto replica = Replica::open();
  ASSERT_TRUE(replica);
  Keyspace shop = replica->keyspace("shop");
  Random random(1);
  bool is_busy = true;
  ExportThatStops exporter(*replica, kafka, [&] {
    if (is_busy) change_something(shop, random);
  });
  for (int round = 0; round < 54; ++round) {
    for (int i = 0; i < 20; ++i) change_something(shop, random);
    const Step steps[] = {Step::send, Step::commit, Step::save};
    const Step step = steps[static_cast<std::size_t>(round / 2) % 3];
    if (round % 2 == 0) {
      exporter.write_until(step, step == Step::send ? 1 + random.below(10) : 1);
    } else {
      exporter.write();
    }
  }
  is_busy = false;
  exporter.write();

  EXPECT_EQ(exporter.stops(), (std::map<Step, int>{{Step::send, 9}, {Step::commit, 9}, {Step::save, 9}}));
  const MockKafka::Table table = kafka.table();
  EXPECT_THAT(differences(table.values, table_of(shop)), IsEmpty());
  EXPECT_GT(table.values.size(), 50U);
  EXPECT_GT(table.repeated, 0U);                  // Those sent before a stop came again.
  EXPECT_EQ(exporter.metrics().full_rounds, 2U);  // The first one was stopped.
}

// Counts the messages of a topic in the keyspace `counts`.
class CountingImport {
 public:
  explicit CountingImport(const MockKafka& kafka) {
    options_.servers = kafka.servers();
    options_.topic = MockKafka::topic;
    options_.keyspace = "counts";
    start_again();
  }

  void start_again() {
    const auto apply = [](Update& tx, const KafkaMessage& message) {
      tx.counter("messages").add(1);
      tx.counter("sum").add(std::stoi(std::string(*message.value)));
    };
    const auto count = [this](std::uint64_t KafkaImportMetrics::*metric, std::uint64_t by) {
      metrics_.*metric += by;
    };
    reader_.reset();
    auto opened =
        TopicReader::open(replica_, options_, apply, {[] { return false; }, count, [](const auto&) {}});
    ASSERT_TRUE(opened) << to_string(opened.error());
    reader_ = std::move(*opened);
  }
  void apply(std::size_t messages) {
    while (messages > 0) {
      const auto applied = reader_->apply_next();
      ASSERT_TRUE(applied) << to_string(applied.error());
      if (*applied) --messages;
    }
  }

  Keyspace counts() { return replica_.keyspace("counts"); }
  const KafkaImportMetrics& metrics() const { return metrics_; }

 private:
  Replica replica_ = *Replica::open();
  KafkaImportOptions options_;
  KafkaImportMetrics metrics_;
  std::unique_ptr<TopicReader> reader_;
};

TEST(KafkaStops, CountersAreExactAfter27StopsOfTheImport) {
  MockKafka kafka(4);
  for (int i = 1; i <= 1'000; ++i) kafka.send("key " + std::to_string(i), std::to_string(i));
  kafka.flush();
  CountingImport importer(kafka);
  Random random(1);
  for (int stops = 0; stops < 27; ++stops) {
    importer.apply(1 + random.below(30));
    importer.start_again();
  }
  importer.apply(1'000 - importer.metrics().applied);

  EXPECT_EQ(*importer.counts().counter("messages").total(), 1'000);
  EXPECT_EQ(*importer.counts().counter("sum").total(), 500'500);  // So each one counted, and none twice.
}

TEST(KafkaStops, AMessageThatAnotherReplicaAppliedMeanwhileDoesNotCountAgain) {
  MockKafka kafka(1);
  for (int i = 0; i < 10; ++i) kafka.send("key", "1");
  kafka.flush();
  CountingImport importer(kafka);
  ASSERT_TRUE(importer.counts().update(
      [](Update& tx) { tx.at<MaxRegister<std::int64_t>>(KafkaImport::place_key("shop", 0)).set(6); }));
  importer.apply(10);
  EXPECT_EQ(*importer.counts().counter("messages").total(), 4);
}

}  // namespace
}  // namespace syncline::kafka
