// A replica with exports and imports, for tests with any brokers.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bridges/kafka/kafka.h"
#include "bridges/kafka/topic_table.h"
#include "tests/store/harness.h"

namespace syncline::kafka {

inline constexpr std::chrono::seconds in_time{60};  // For what must happen, however slow the machine is.

class KafkaFixture : public ::testing::Test {
 protected:
  KafkaExportOptions export_options(Settings settings = {}) const {
    return {.servers = servers,
            .topic = topic,
            .keyspace = "shop",
            .settings = std::move(settings),
            .retry_max = std::chrono::milliseconds(100)};
  }
  KafkaImportOptions import_options() const {
    return {.servers = servers,
            .topic = topic,
            .keyspace = "shop",
            .settings = {{"fetch.wait.max.ms", "10"}},
            .timeout = std::chrono::milliseconds(500),
            .retry_max = std::chrono::milliseconds(100)};
  }
  // Runs a new export until the topic has everything.
  KafkaExportMetrics export_all(const KafkaExportOptions& options) {
    const KafkaExport exporter = KafkaExport::start(replica, options).value();
    const auto arrived = exporter.wait_for(shop.version(), in_time);
    EXPECT_TRUE(arrived) << to_string(arrived.error());
    return exporter.metrics();
  }
  // Opens the part of an export that writes, which calls `before` at each step.
  std::unique_ptr<TopicTable> open_table(const std::function<void(TopicTable::Step)>& before,
                                         std::chrono::milliseconds timeout = KafkaExportOptions().timeout) {
    KafkaExportOptions options = export_options();
    options.timeout = timeout;
    const auto go_on = [before](TopicTable::Step step) {
      before(step);
      return true;
    };
    return must(TopicTable::open(replica, options, {[] { return false; }, go_on, [](auto) {}}));
  }

  // Gives each key, which is one letter, this value. Erases the keys if there is none.
  Version write(std::string_view keys, const std::optional<Value>& value) {
    return must(shop.update([&](Update& tx) {
      for (const char key : keys)
        value ? static_cast<void>(tx.reg(std::string(1, key)).set(*value))
              : static_cast<void>(tx.erase(std::string(1, key)));
    }));
  }
  static void count(Update& tx, const KafkaMessage& /*message*/) { tx.counter("count").add(1); }
  bool counts(std::int64_t messages) const {
    const auto enough = [messages](Reader& reader) { return reader.counter("count").total() == messages; };
    return shop.wait_until(enough, in_time).has_value();
  }

  // Keeps the key of each message under "copy/", without its value.
  static void copy(Update& tx, const KafkaMessage& message) {
    const std::string key = "copy/" + std::string(message.key);
    message.value ? static_cast<void>(tx.reg(key).set(true)) : static_cast<void>(tx.erase(key));
  }
  KafkaImportOptions copying_options() const {
    KafkaImportOptions options = import_options();
    options.key_of = [](const KafkaMessage& message) { return "copy/" + std::string(message.key); };
    return options;
  }
  KafkaImport start_copying() { return KafkaImport::start(replica, copying_options(), copy).value(); }
  bool has_copy(const std::string& key) const { return must(shop.reg("copy/" + key).value()).has_value(); }
  std::vector<std::string> copies() const {
    std::vector<std::string> keys;
    must(shop.for_each_key("copy/", [&keys](std::string_view key, Type) {
      keys.emplace_back(key.substr(key.find('/') + 1));
      return true;
    }));
    return keys;
  }

  // Asks whenever a line is logged, and now and then.
  bool becomes_true(const std::function<bool()>& condition) {
    const auto end = std::chrono::steady_clock::now() + in_time;
    while (!condition()) {
      if (std::chrono::steady_clock::now() > end) return false;
      std::unique_lock lock(log_mutex);
      log_grew.wait_for(lock, std::chrono::milliseconds(10));
    }
    return true;
  }
  std::string logged() {
    const std::lock_guard lock(log_mutex);
    return log;
  }
  bool logs(const std::string& text) {
    return becomes_true([&] { return logged().find(text) != std::string::npos; });
  }
  LogHook log_hook() {
    return [this](LogLevel, std::string_view text, const auto& fields) {
      const std::lock_guard lock(log_mutex);
      log += text;
      for (const auto& field : fields) log += " " + field.first + "=" + field.second;
      log += "\n";
      log_grew.notify_all();
    };
  }

  std::string servers, topic;
  std::mutex log_mutex;
  std::condition_variable log_grew;
  std::string log;
  TestClock clock;
  Replica replica = open_replica(clock, 1, {.log = log_hook()});
  Keyspace shop = replica.keyspace("shop");
};

}  // namespace syncline::kafka
