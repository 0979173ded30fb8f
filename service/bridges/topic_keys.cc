#include "service/bridges/topic_keys.h"

#include <fmt/core.h>

#include <utility>

namespace syncline::service {

Result<Replica> TopicKeys::open_trial() {
  ReplicaOptions options;
  options.engine.log_bytes_max = options.engine.log_unsent_bytes_max = std::size_t{1} << 20;
  return Replica::open(std::move(options));
}

TopicKeys::TopicKeys(const BridgeSettings& bridge, Replica trial)
    : prefix_(bridge.prefix.value_or("")),
      stores_text_(bridge.stores_text),
      skips_(bridge.skips_bad_messages),
      trial_(std::move(trial)) {}

std::string TopicKeys::key_of(const KafkaMessage& message) const {
  if (!message.key.empty()) return prefix_ + std::string(message.key);
  return fmt::format("{}{}/{:019}", prefix_, message.partition, message.offset);
}

// A removal spares the offsets of imports, which are in the same keyspace under keys that begin with
// "kafka/".
void TopicKeys::write(Update& tx, const std::string& key, const KafkaMessage& message) const {
  tx.leaves()
      .allow_several_types();  // A message may have the key of an offset, and must not stop the import.
  if (!message.value) {
    auto offset = tx.at<MaxRegister<std::int64_t>>(key);
    const auto next = offset.value();
    tx.erase(key);
    if (next) offset.set(*next);
  } else if (stores_text_) {
    tx.reg(key).set(std::string(*message.value));
  } else {
    tx.doc(key).put(*message.value);
  }
}

Result<void> TopicKeys::try_out(const std::string& key, const KafkaMessage& message) {
  Keyspace keyspace = trial_.keyspace("trial");
  const auto written = keyspace.update([&](Update& tx) { write(tx, key, message); });
  if (!written) return tl::unexpected(written.error());
  static_cast<void>(keyspace.update([&](Update& tx) { tx.erase(key); }));
  return {};
}

void TopicKeys::apply(Update& tx, const KafkaMessage& message) {
  const std::string key = key_of(message);
  const Result<void> fits = try_out(key, message);
  if (fits) write(tx, key, message);
  const std::lock_guard lock(mutex_);
  if (fits) {
    if (message.partition == blocked_partition_) obstacle_.reset();
  } else if (skips_) {
    ++skipped_;
  } else {
    blocked_partition_ = message.partition;
    obstacle_ =
        Error{Errc::malformed, fmt::format("the message at offset {} of partition {} can't be stored: {}",
                                           message.offset, message.partition, fits.error().detail)};
    tx.fail(fits.error());
  }
}

std::string TopicKeys::written_key(const KafkaMessage& message) {
  std::string key = key_of(message);
  if (skips_ && !try_out(key, message)) key.clear();
  return key;
}

std::optional<Error> TopicKeys::obstacle() const {
  const std::lock_guard lock(mutex_);
  return obstacle_;
}

std::uint64_t TopicKeys::skipped() const {
  const std::lock_guard lock(mutex_);
  return skipped_;
}

}  // namespace syncline::service
