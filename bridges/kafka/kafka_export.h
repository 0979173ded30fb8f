// Writes what changes in a keyspace to a Kafka topic.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "../../crdt/error.h"
#include "../../crdt/export.h"
#include "../../crdt/version.h"
#include "../../store/pending.h"
#include "../../store/replica.h"

namespace syncline {

struct KafkaExportOptions {
  std::string servers{};   // Addresses to connect to first, such as "kafka1:9092,kafka2:9092".
  std::string topic{};     // An existing topic, unless the brokers create topics by themselves.
  std::string keyspace{};  // What to export.
  // The keyspace that keeps how far each export came. It must be another one than `keyspace`. If a second
  // replica has both, it can continue the export.
  std::string places = "kafka-places";
  // Further settings of librdkafka, such as "security.protocol".
  std::map<std::string, std::string> settings{};
  // Memory for messages that no broker has yet. If it is full, the export waits for the brokers. It has
  // room for one message at least.
  std::size_t queue_bytes_max = std::size_t{64} << 20;
  // How long brokers may take to acknowledge messages before the export sends them again. The export also
  // checks this often that they still answer.
  std::chrono::milliseconds timeout = std::chrono::seconds(30);
  // The longest rest between two attempts after failures. The first rest is a tenth of a second, or this.
  std::chrono::milliseconds retry_max = std::chrono::seconds(30);
  // The word that the error `wrong_cluster` has named. It lets the export erase what that error counts.
  std::string confirm{};
  // Allows `servers` beyond loopback without TLS, which otherwise fail with `invalid_argument`.
  bool insecure_plaintext = false;
  // Allows a topic that deletes old messages, and so loses keys. Otherwise error() has `invalid_argument`,
  // and the export writes nothing. It can only tell if it has the right DescribeConfigs.
  bool allows_expiry = false;
};

// Counts since the export started.
struct KafkaExportMetrics {
  std::uint64_t messages = 0;   // Sent, with those that were sent again.
  std::uint64_t removals = 0;   // Messages among them that say that a key is gone.
  std::uint64_t too_large = 0;  // Keys that were left out because the brokers take no message of their size.
  std::uint64_t rounds = 0;     // How often all changes so far reached the topic.
  std::uint64_t full_rounds = 0;  // Rounds that compared all keys with the topic, as the first one does.
  std::uint64_t failures = 0;
  std::uint64_t checks = 0;  // How often the brokers have answered the check that comes once per `timeout`.
};

// Keeps a topic equal to a keyspace while this object lives.
//
// Each message has a key of the keyspace and everything under it as JSON. A message without a value says that
// the key is gone. So the last message of each key is the present state, and the topic may be compacted. The
// header `state` has 32 digits that name the state: a reader can skip a message whose `state` it has already.
//
// The export removes only keys that its keyspace has erased. If a topic that is new to the keyspace has other
// values, the export sends nothing and reports `wrong_cluster`. It fills a recreated topic again.
//
// After a crash at any point, the next export continues. It may send some states again, but leaves none out.
// If a second export of the keyspace to the topic starts, Kafka ends the first one.
//
// It may move, and end anywhere. The end of its replica stops it. Then, after a move, and in a forked child,
// it reports `closed`.
class SYNCLINE_EXPORT KafkaExport {
 public:
  // Starts an export on a thread of its own. Doesn't wait for Kafka: until it can be reached, error() has the
  // reason. Fails with `invalid_argument` for wrong options.
  static Result<KafkaExport> start(Replica& replica, KafkaExportOptions options);
  KafkaExport(KafkaExport&&) noexcept;
  KafkaExport& operator=(KafkaExport&&) noexcept;
  // Stops, without waiting for messages on their way. The next export sends them again.
  ~KafkaExport();

  // Waits until the topic has all of `version`, which Keyspace::update() or Keyspace::version() returned.
  // Fails with `timeout`, which has the reason of error(), or with `closed` after the export has ended.
  Result<void> wait_for(const Version& version, std::chrono::milliseconds timeout) const;
  // Like wait_for(), but returns at once and gives the result to `done`.
  PendingCall wait_for_async(const Version& version, std::chrono::milliseconds timeout,
                             Completion<void> done) const;

  // Returns why the export doesn't work at present and what it does next, or nothing if it works. With
  // `closed`, it has ended, because another export took over.
  std::optional<Error> error() const;
  KafkaExportMetrics metrics() const;

 private:
  struct Impl;
  explicit KafkaExport(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace syncline
