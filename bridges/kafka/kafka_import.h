// Applies the messages of a Kafka topic to a keyspace.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "../../crdt/error.h"
#include "../../crdt/export.h"
#include "../../store/replica.h"

namespace syncline {

// A message. The texts live as long as the call that passes it.
struct KafkaMessage {
  std::string_view topic{};
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::string_view key{};
  std::optional<std::string_view> value{};  // Empty if the message says that its key is gone.
  std::vector<std::pair<std::string_view, std::string_view>> headers{};
  std::chrono::milliseconds time{0};  // Since 1970, or 0 if unknown.
};

struct KafkaImportOptions {
  std::string servers{};   // Addresses to connect to first, such as "kafka1:9092,kafka2:9092".
  std::string topic{};     // What to import.
  std::string keyspace{};  // Where `apply` writes.
  // The partitions to read; empty for all, including those that are added later. Only one import may read
  // each partition.
  std::vector<std::int32_t> partitions{};
  // Further settings of librdkafka, such as "security.protocol".
  std::map<std::string, std::string> settings{};
  // How long to wait for an answer of the brokers, and how often to check that they still answer.
  std::chrono::milliseconds timeout = std::chrono::seconds(30);
  // The longest rest between two attempts after failures. The first rest is a tenth of a second, or this.
  std::chrono::milliseconds retry_max = std::chrono::seconds(30);
  // The word that an error has named because the topic was recreated. It lets the import start again with the
  // first message of each partition. Another such word lets it replace earlier keys; see `key_of`.
  // The word that KafkaImport::loss() has named accepts that loss.
  std::string confirm{};
  // Returns the key that `apply` replaces or erases for a message, or an empty text if there is none. It runs
  // on the import's thread, also inside updates, so it must not call the replica. It must not throw. With it:
  // - An import that is new to its keyspace first reads the topic. It reports `wrong_cluster` if it would
  //   replace keys that were there before.
  // - The import records the keys that it writes. If compaction has discarded the unread removal of such a
  //   key, both functions get a message with the offset -1 and without a value instead.
  std::function<std::string(const KafkaMessage&)> key_of{};
  // Allows `servers` beyond loopback without TLS, which otherwise fail with `invalid_argument`.
  bool insecure_plaintext = false;
};

// Counts since the import started.
struct KafkaImportMetrics {
  std::uint64_t applied = 0;  // Messages.
  std::uint64_t expired = 0;  // Offsets that Kafka deleted before the import came to them.
  std::uint64_t failures = 0;
  std::uint64_t compared = 0;  // Messages that it has read to compare keys; see `key_of`.
  std::uint64_t checks = 0;    // How often the brokers have confirmed that no message is unread.
};

// Calls a function for each message, once in effect, while this object lives.
//
// What the function writes and the message's place in the topic are one change. So after a crash at any
// point, no message counts twice and none is left out, however long ago that was. If the topic has
// another message at the place of the last one, the import applies nothing and reports `wrong_cluster`.
//
// It may move, and end anywhere. The end of its replica stops it. Then, after a move, and in a forked child,
// it reports `closed`.
class SYNCLINE_EXPORT KafkaImport {
 public:
  // Writes what a message means. Runs inside Keyspace::update() on the import's thread, also with an
  // executor. If it throws or the update fails, the import stays at this message and tries again. So ignore
  // messages that can't be understood.
  using Apply = std::function<void(Update&, const KafkaMessage&)>;

  // Starts an import on a thread of its own. Doesn't wait for Kafka: until it can be reached, error() has the
  // reason. Fails with `invalid_argument` for wrong options.
  static Result<KafkaImport> start(Replica& replica, KafkaImportOptions options, Apply apply);
  KafkaImport(KafkaImport&&) noexcept;
  KafkaImport& operator=(KafkaImport&&) noexcept;
  ~KafkaImport();

  // Returns the key under which the keyspace has the next offset of a partition, as a
  // MaxRegister<std::int64_t>. Erase it to import the partition again from its start.
  static std::string place_key(std::string_view topic, std::int32_t partition);

  // Returns why the import doesn't work at present and what it does next, or nothing if it works.
  std::optional<Error> error() const;
  // Returns a text with a word for `confirm` if Kafka has deleted unread messages. The import goes on
  // meanwhile. The keyspace records the loss until an import starts with that word.
  std::optional<std::string> loss() const;
  KafkaImportMetrics metrics() const;

 private:
  struct Impl;
  explicit KafkaImport(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace syncline
