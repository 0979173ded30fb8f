// What the daemon's Kafka import makes of a message: the value of a key.
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "bridges/kafka/kafka_import.h"
#include "service/bridges/settings.h"

namespace syncline::service {

// Each message is first tried on an empty replica in memory. An update that has failed can't skip its message
// any more, and some limits are checked only when it commits.
class TopicKeys {
 public:
  // Returns the replica for the trials.
  static Result<Replica> open_trial();
  TopicKeys(const BridgeSettings& bridge, Replica trial);

  // Writes the message. If it can't be stored, skips it or fails the update, as the settings say. Call it on
  // one thread.
  void apply(Update& tx, const KafkaMessage& message);
  // Returns the key that apply() writes, or an empty text if it skips the message. Call it on the same
  // thread.
  std::string written_key(const KafkaMessage& message);

  // Returns what is wrong with the message at which the import stands, or nothing. Any thread may call these.
  std::optional<Error> obstacle() const;
  std::uint64_t skipped() const;

 private:
  std::string key_of(const KafkaMessage& message) const;
  void write(Update& tx, const std::string& key, const KafkaMessage& message) const;
  Result<void> try_out(const std::string& key, const KafkaMessage& message);

  const std::string prefix_;
  const bool stores_text_;
  const bool skips_;
  Replica trial_;

  mutable std::mutex mutex_;  // Guards the next three.
  std::optional<Error> obstacle_;
  std::int32_t blocked_partition_ = 0;
  std::uint64_t skipped_ = 0;
};

}  // namespace syncline::service
