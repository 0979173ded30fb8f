// Reads messages of a topic.
//
// Internal to bridges/kafka/.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "bridges/kafka/client.h"

namespace syncline::kafka {

struct FreeMessage {
  void operator()(rd_kafka_message_t* message) const { rd_kafka_message_destroy(message); }
};
using MessagePtr = std::unique_ptr<rd_kafka_message_t, FreeMessage>;

// The messages that a partition has at present: those from `first` on, and before `end`.
struct OffsetRange {
  std::int64_t first = 0;
  std::int64_t end = 0;
};

class Consumer {
 public:
  // Doesn't wait for brokers.
  static Result<std::unique_ptr<Consumer>> open(Settings settings, std::string topic,
                                                const Patience& patience);
  ~Consumer();
  Consumer(const Consumer&) = delete;

  // Returns the topic's partitions. Fails if it doesn't exist.
  Result<std::vector<std::int32_t>> partitions() const { return client_->partitions(topic_); }
  Result<OffsetRange> range(std::int32_t partition) const;
  // Returns the end of each of these partitions. Fails unless all their leaders answer.
  Result<std::map<std::int32_t, std::int64_t>> ends(const std::vector<std::int32_t>& partitions) const;
  // Returns the id of the cluster, or an empty text if it has none. Call it after the brokers have answered.
  std::string cluster() const;
  // Makes next() also read these partitions, from these offsets on.
  Result<void> read_from(const std::map<std::int32_t, std::int64_t>& offsets);
  // Returns the next message, or null if none came in time. At the end of a partition, returns one with the
  // error `PARTITION_EOF` if the settings ask for that.
  Result<MessagePtr> next(std::chrono::milliseconds time);

  // Reads partitions from these offsets on, with a consumer of its own. Leaves a partition at its end, or
  // when `visit` returns false.
  static Result<void> scan(Settings settings, std::string topic, const Patience& patience,
                           const std::map<std::int32_t, std::int64_t>& offsets,
                           absl::FunctionRef<bool(const rd_kafka_message_t&)> visit);
  // Like scan(), but returns the messages at just these offsets. Compaction may have removed some.
  static Result<std::vector<Landmark>> look_up(Settings settings, std::string topic, const Patience& patience,
                                               const std::map<std::int32_t, std::int64_t>& offsets);

 private:
  Consumer(std::unique_ptr<Client> client, std::string topic);

  std::unique_ptr<Client> client_;
  std::string topic_;
};

}  // namespace syncline::kafka
