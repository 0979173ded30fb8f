// What an export has learnt about the topic's `max.message.bytes`.
//
// Internal to bridges/kafka/.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "bridges/kafka/client.h"

namespace syncline::kafka {

// Brokers apply the limit to a whole batch, after compression. Learning it from their refusals needs no right
// to read the topic's settings, and follows each change of them.
class SizeLimit {
 public:
  explicit SizeLimit(bool compresses) : compresses_(compresses) {}

  // Learns from the messages that brokers refused. Afterwards batches are smaller, or a message is excluded.
  void learn(const std::vector<RefusedMessage>& refused) {
    std::map<std::int32_t, std::vector<const RefusedMessage*>> by_partition;
    for (const RefusedMessage& message : refused) by_partition[message.partition].push_back(&message);
    const std::size_t batch_before = batch_bytes_.value_or(std::numeric_limits<std::size_t>::max());
    for (const auto& [partition, messages] : by_partition) {
      std::size_t shared_bytes = 0;
      for (const RefusedMessage* const message : messages) {
        if (messages.size() == 1 || message->bytes >= batch_before) {
          exclude(*message);  // It had a batch of its own.
        } else {
          shared_bytes += message->bytes + 1;
        }
      }
      if (shared_bytes == 0) continue;
      const std::size_t smaller = std::min(batch_before, shared_bytes) / 4;
      batch_bytes_ = std::min(smaller, batch_bytes_.value_or(smaller));
    }
  }
  // Gives large messages another chance, because the limit may be raised. Small batches do no harm.
  void forget_messages() {
    refused_bytes_ = std::numeric_limits<std::size_t>::max();
    refused_keys_.clear();
  }

  // Returns whether brokers would refuse this key's message. `bytes` counts its key and its value.
  bool excludes(const std::string& key, std::size_t bytes) const {
    const auto refused = refused_keys_.find(key);
    return bytes >= refused_bytes_ || (refused != refused_keys_.end() && bytes >= refused->second);
  }
  // Returns how large a batch of several messages may be, or nothing if brokers have refused none.
  std::optional<std::size_t> batch_bytes() const { return batch_bytes_; }

 private:
  void exclude(const RefusedMessage& message) {
    // With compression, a larger message may still fit.
    if (compresses_) {
      refused_keys_[message.key] = message.bytes;
    } else {
      refused_bytes_ = std::min(refused_bytes_, message.bytes);
    }
  }

  bool compresses_;
  std::optional<std::size_t> batch_bytes_;
  std::size_t refused_bytes_ = std::numeric_limits<std::size_t>::max();
  std::map<std::string, std::size_t> refused_keys_;  // The size of each one's refused message.
};

}  // namespace syncline::kafka
