// Sends messages to a topic in transactions.
//
// Internal to bridges/kafka/.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bridges/kafka/client.h"

namespace syncline::kafka {

// What a message says about a key of a keyspace.
struct KeyState {
  std::optional<std::string> json;  // Empty if there is nothing under the key.
  std::string digest;               // Equal for equal states of the key, else different.
  // One of the key's live dots, as the text of a BindingRecord. A keyspace that has this dot and lacks the
  // key has erased it. Empty if the key has no dot.
  std::string dot;
};

// The headers of a message with KeyState::digest and KeyState::dot.
inline constexpr const char* state_header = "state";
inline constexpr const char* dot_header = "syncline-dot";

// After an error of begin() or commit(), or one of send() other than `too_large`, a producer takes no more
// messages.
class Producer {
 public:
  struct Options {
    Settings settings;
    std::string topic;
    std::string name;  // Kafka ends all older producers with this name, unless the settings have another.
    std::size_t queue_bytes_max = 0;
  };

  // Connects to the brokers, and ends all older producers with the same name.
  static Result<std::unique_ptr<Producer>> open(Options options, const Patience& patience);
  // Takes back the messages of an open transaction.
  ~Producer();
  Producer(const Producer&) = delete;

  Result<void> begin();
  // Queues a message, and waits while the queue is full. Fails with `too_large` beyond librdkafka's own
  // limit.
  Result<void> send(std::string_view key, const KeyState& state, std::int32_t partition);
  // Waits until the brokers have all messages since begin(). Only then do readers see them, all at once.
  Result<void> commit();

  // Returns the topic's partitions. Fails if it doesn't exist. The producer stays usable.
  Result<std::vector<std::int32_t>> partitions() const { return client_->partitions(name_); }
  // Like Client::configuration().
  Result<Settings> configuration() const { return client_->configuration(name_); }
  // Like Client::offset(). The end also counts the messages of open transactions.
  Result<std::int64_t> offset(std::int32_t partition, std::int64_t which) const {
    return client_->offset(name_, partition, which);
  }
  const std::optional<Landmark>& last_delivered() const { return client_->last_delivered(); }
  // Returns whether the brokers have ended this producer: for a newer one with its name, or because its
  // transaction timed out. Their answer is the same.
  bool is_fenced() const {
    return rd_kafka_fatal_error(client_->get(), nullptr, 0) == RD_KAFKA_RESP_ERR__FENCED;
  }
  // After an error, gives up the queued messages. Returns those that the brokers refused for their size.
  std::vector<RefusedMessage> give_up();
  // Returns how long brokers let a transaction last, if the export has this timeout.
  static std::chrono::milliseconds transaction_time(std::chrono::milliseconds timeout);

 private:
  Producer(std::unique_ptr<Client> client, std::string topic, Patience patience);

  std::unique_ptr<Client> client_;
  std::string name_;  // The topic's.
  TopicPtr topic_;
  Patience patience_;
  bool is_open_ = false;  // There is a transaction.
};

}  // namespace syncline::kafka
