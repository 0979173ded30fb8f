// Records that Kafka has deleted messages before an import read them, until an operator confirms that.
//
// Internal to bridges/kafka/.
//
// The keyspace has the map "kafka/TOPIC:lost", with a BindingRecord for each such partition. Its number
// counts the lost offsets, and its source is a tag of their ranges.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "bridges/binding.h"
#include "bridges/kafka/consumer.h"
#include "bridges/kafka/kafka_import.h"
#include "store/keyspace.h"

namespace syncline::kafka {

class UnreadLosses {
 public:
  UnreadLosses(Keyspace target, const KafkaImportOptions& options);

  // Call it in the update that moves the import past these offsets.
  void note(Update& tx, std::int32_t partition, OffsetRange lost) const;
  // Forgets the losses if the options confirm them. Otherwise returns their description, if there are any.
  Result<std::optional<std::string>> review();

 private:
  Keyspace target_;
  std::string key_;
  bridges::Binding records_;
  std::string topic_;
  std::string confirm_;
  std::set<std::string> partitions_;  // Empty for all.
};

}  // namespace syncline::kafka
