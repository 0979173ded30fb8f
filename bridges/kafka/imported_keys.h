// Records which keys an import has written, so that it can erase those whose removal Kafka has discarded.
//
// Internal to bridges/kafka/.
//
// The keyspace has a register for each such key, under "kafka/TOPIC:keys/" and the key's Binding::tag(). Its
// bytes are the partition, the offset and the key of the last message, with spaces between them.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "bridges/kafka/kafka_import.h"
#include "bridges/kafka/read_progress.h"
#include "store/keyspace.h"

namespace syncline::kafka {

class ImportedKeys {
 public:
  // Shows all messages of the partitions. Returns for each partition the offset below which a missing message
  // says nothing, because retention deletes messages whose keys live on.
  using Scan = absl::FunctionRef<Result<Offsets>(absl::FunctionRef<void(const KafkaMessage&)>)>;

  // The options must have `key_of`.
  ImportedKeys(Keyspace target, const KafkaImportOptions& options);

  // Call it in the update that applies the message.
  void note(Update& tx, const KafkaMessage& message) const;
  // Takes the keys from these partitions as the app's own from now on.
  Result<void> forget(const std::set<std::int32_t>& partitions);
  // Calls `remove` with a removal for each recorded key that compaction has removed, each in an update of its
  // own. Also records the keys of the messages before `nexts`, which an import of 0.8 has applied without a
  // record. Leaves other partitions than those of `nexts` alone. Takes memory for all keys.
  Result<void> compare(const Offsets& nexts, Scan scan, const KafkaImport::Apply& remove);

 private:
  struct Record {
    std::string name;  // The key of its register.
    std::int32_t partition = 0;
    std::int64_t offset = 0;
    std::string message_key;

    Value value() const;
  };

  // Returns nothing if the message writes no key, or has no key by which a later one could remove that.
  std::optional<Record> record_of(const KafkaMessage& message) const;
  Result<std::vector<Record>> records() const;
  // Writes or erases the registers of these records.
  Result<void> store(const std::vector<Record>& records, bool erases);
  Result<void> settle(const Record& missing, bool is_removed, const KafkaImport::Apply& remove);

  Keyspace target_;
  std::string topic_;
  std::string prefix_;
  std::function<std::string(const KafkaMessage&)> key_of_;
};

}  // namespace syncline::kafka
