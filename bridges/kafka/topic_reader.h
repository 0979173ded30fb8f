// Applies the messages of a topic to a keyspace, each one once.
//
// Internal to bridges/kafka/.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "bridges/binding.h"
#include "bridges/kafka/consumer.h"
#include "bridges/kafka/imported_keys.h"
#include "bridges/kafka/kafka_import.h"
#include "bridges/kafka/read_progress.h"
#include "bridges/kafka/unread_losses.h"
#include "store/keyspace.h"

namespace syncline::kafka {

class TopicReader {
 public:
  struct Hooks {
    std::function<bool()> stopping;  // Ends all waits once it returns true.
    std::function<void(std::uint64_t KafkaImportMetrics::*, std::uint64_t)> count;  // Raises a metric.
    std::function<void(const std::optional<std::string>&)> show_loss;  // See KafkaImport::loss().
  };

  // Finds the place of each partition, and starts there. `replica` must outlive the reader.
  static Result<std::unique_ptr<TopicReader>> open(Replica& replica, const KafkaImportOptions& options,
                                                   KafkaImport::Apply apply, Hooks hooks);

  // Applies the next message. Returns whether there was one within a tenth of a second. After an error, the
  // reader can only be destroyed; a new one starts with the message that failed.
  Result<bool> apply_next();
  // Fails unless the brokers answer for each partition, because librdkafka reports a lost broker like a topic
  // without new messages. Also begins to read added partitions. The reader stays usable after an error.
  Result<void> check();
  // Returns whether the reader has come to the end of each partition once.
  bool has_caught_up() const { return unfinished_.empty(); }

 private:
  TopicReader(Replica& replica, std::unique_ptr<Consumer> consumer, const KafkaImportOptions& options,
              KafkaImport::Apply apply, Hooks hooks);
  // Fails if the first import of the topic would replace keys of the keyspace, unless the options confirm it.
  Result<void> check_first_contact() const;
  // Begins to read those of the partitions that it doesn't read yet.
  Result<void> add(const std::vector<std::int32_t>& partitions);
  // Like add(), for all partitions that the topic has now.
  Result<void> add_all();
  // Returns the offset to start at in each partition.
  Result<Offsets> starts_of(const std::vector<std::int32_t>& partitions);
  // Fails unless the message before each of these offsets is the one that was applied. Binds those without a
  // record.
  Result<void> check_binding(const Offsets& places);
  // Erases the places, if the options confirm that. Otherwise fails with this code.
  Result<void> start_over(Errc code, const std::string& reason);
  Result<void> apply(const rd_kafka_message_t& raw);
  // Records what these new partitions have lost before their starts, and prepares their recorded keys.
  Result<void> resume(const Offsets& starts);
  Result<void> review_losses();
  Result<void> handle_end(std::int32_t partition, std::int64_t end);
  // Erases the recorded keys that compaction has removed from the topic.
  Result<void> compare_keys();
  Result<void> store_ends(const Offsets& ends, const std::map<std::int32_t, OffsetRange>& lost = {});

  const Replica& replica_;
  Keyspace target_;
  std::unique_ptr<Consumer> consumer_;
  KafkaImport::Apply apply_;
  Hooks hooks_;
  KafkaImportOptions options_;
  bridges::Binding binding_;  // Has the last message of each partition.
  // Has the cluster of each partition's recorded keys, and an offset up to which nothing is unread. That
  // offset lies behind the place if a transaction has ended there.
  bridges::Binding ends_;
  ImportedKeys keys_;  // Unused without the option `key_of`.
  UnreadLosses losses_;
  ReadProgress progress_;
  std::set<std::int32_t> partitions_;
  std::set<std::int32_t> unfinished_;  // Those whose end the reader hasn't seen yet.
};

}  // namespace syncline::kafka
