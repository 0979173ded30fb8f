// A connection to the brokers of a Kafka cluster.
//
// Internal to bridges/kafka/.
#pragma once

#include <librdkafka/rdkafka.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "bridges/kafka/secrets.h"
#include "crdt/error.h"
#include "store/replica.h"

namespace syncline::kafka {

using Settings = std::map<std::string, std::string>;

// Returns a setting of topics, whose name may have the prefix "topic.". Returns an empty text if it is
// absent.
std::string topic_setting(const Settings& settings, const std::string& name);

// Logs a warning for each setting that a bridge replaces by a value of its own, or has no use for.
void warn_of_ignored(const Replica& replica, const Settings& settings, rd_kafka_type_t type);

// The shortest time between two checks of the brokers, whatever the options say.
inline constexpr std::chrono::milliseconds pause_min{10};

// A message that the brokers refused for its size, or for that of its batch.
struct RefusedMessage {
  std::string key;
  std::int32_t partition = 0;
  std::size_t bytes = 0;  // Of the key and the value.
};

// One message. Before 2.3, librdkafka shows no ids of topics, so a bridge knows its topic by such a message.
struct Landmark {
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::string content;  // A hash of the key and the value.
  std::int64_t time = 0;

  static Landmark of(const rd_kafka_message_t& message);
};

// How long to wait for brokers. Waits end early once `stopping` returns true.
struct Patience {
  std::chrono::milliseconds timeout{0};
  std::function<bool()> stopping;
};

struct FreeError {
  void operator()(rd_kafka_error_t* error) const { rd_kafka_error_destroy(error); }
};
using ErrorPtr = std::unique_ptr<rd_kafka_error_t, FreeError>;
struct FreeTopic {
  void operator()(rd_kafka_topic_t* topic) const { rd_kafka_topic_destroy(topic); }
};
using TopicPtr = std::unique_ptr<rd_kafka_topic_t, FreeTopic>;
struct FreeList {
  void operator()(rd_kafka_topic_partition_list_t* list) const {
    rd_kafka_topic_partition_list_destroy(list);
  }
};

// Returns an error for Client::insist(), or null for no error.
rd_kafka_error_t* error_from(rd_kafka_resp_err_t code);

// Owns a handle of librdkafka, and keeps what it says about failures. Only one thread may use it.
class Client {
 public:
  // Fails with `invalid_argument` if a setting is wrong. Doesn't wait for brokers.
  static Result<std::unique_ptr<Client>> open(rd_kafka_type_t type, const Settings& settings,
                                              Patience patience);
  ~Client();
  Client(const Client&) = delete;

  rd_kafka_t* get() const { return handle_; }
  // Returns an error that names the brokers, what failed and why. It has no secret of the settings.
  Error failure(std::string_view what, std::string_view reason) const;
  // Calls `attempt` with a time limit in milliseconds until it succeeds, fails for good, or takes too long.
  Result<void> insist(std::string_view what, absl::FunctionRef<rd_kafka_error_t*(int)> attempt) const;
  TopicPtr topic(const std::string& name) const;
  // Returns the topic's partitions. Fails if it doesn't exist.
  Result<std::vector<std::int32_t>> partitions(const std::string& topic) const;
  // Returns the offset that RD_KAFKA_OFFSET_BEGINNING or RD_KAFKA_OFFSET_END means in a partition.
  Result<std::int64_t> offset(const std::string& topic, std::int32_t partition, std::int64_t which) const;
  // Returns the topic's configuration, which is empty if the brokers don't show it to this client.
  Result<Settings> configuration(const std::string& topic) const;
  const std::optional<Landmark>& last_delivered() const { return last_delivered_; }
  // Returns why a message wasn't delivered, or nothing if none failed.
  const std::string& undelivered() const { return undelivered_; }
  const std::vector<RefusedMessage>& refused_for_size() const { return refused_for_size_; }

 private:
  Client(const Settings& settings, Patience patience);
  void handle_delivery(const rd_kafka_message_t& message);

  Secrets secrets_;
  std::string servers_;
  Patience patience_;
  rd_kafka_t* handle_ = nullptr;
  // What librdkafka reported since the last success, such as a refused connection.
  mutable std::string last_reason_;
  std::string undelivered_;
  std::optional<Landmark> last_delivered_;
  std::vector<RefusedMessage> refused_for_size_;
};

}  // namespace syncline::kafka
