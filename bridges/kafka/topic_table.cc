#include "bridges/kafka/topic_table.h"

#include <xxhash.h>

#include <cstdint>
#include <set>
#include <thread>
#include <utility>

#include "bridges/kafka/consumer.h"
#include "store/key_json.h"

namespace syncline::kafka {
namespace {

constexpr std::size_t transaction_messages_max = 10'000;

tl::unexpected<Error> stopped() { return failure(Errc::closed, "the export stops"); }

Settings settings_of(const KafkaExportOptions& options) {
  Settings settings = options.settings;
  settings["bootstrap.servers"] = options.servers;
  return settings;
}

std::string name_of(const KafkaExportOptions& options) { return options.keyspace + " to " + options.topic; }

// Hashes the live dots of all leaves, because a payload under a dot never changes.
class StateHash {
 public:
  StateHash() : state_(XXH3_createState()) { XXH3_128bits_reset(state_); }
  ~StateHash() { XXH3_freeState(state_); }
  StateHash(const StateHash&) = delete;

  void add(std::string_view leaf, std::span<const LiveDotView> live) {
    add_number(leaf.size());
    XXH3_128bits_update(state_, leaf.data(), leaf.size());
    add_number(live.size());
    for (const LiveDotView& each : live) {
      XXH3_128bits_update(state_, each.dot.actor.bytes.data(), each.dot.actor.bytes.size());
      add_number(each.dot.counter);
    }
  }
  // Returns 32 hexadecimal digits.
  std::string digits() const {
    XXH128_canonical_t bytes;
    XXH128_canonicalFromHash(&bytes, XXH3_128bits_digest(state_));
    std::string digits;
    for (const unsigned char byte : bytes.digest) {
      digits += "0123456789abcdef"[byte >> 4];
      digits += "0123456789abcdef"[byte & 15];
    }
    return digits;
  }

 private:
  void add_number(std::uint64_t number) {
    unsigned char bytes[8];
    for (unsigned char& byte : bytes) {
      byte = static_cast<unsigned char>(number);
      number >>= 8;
    }
    XXH3_128bits_update(state_, bytes, sizeof bytes);
  }

  XXH3_state_t* state_;
};

Result<KeyState> read_key(const Keyspace& source, std::string_view key) {
  KeyState state;
  const auto read = source.read([&](Reader& reader) {
    state.json = key_to_json(reader, key);
    StateHash hash;
    const std::string path = Place(key).path();
    reader.scan(path, [&hash](std::string_view leaf, std::span<const LiveDotView> live) {
      hash.add(leaf, live);
      return true;
    });
    state.digest = hash.digits();
  });
  if (!read) return tl::unexpected(read.error());
  return state;
}

}  // namespace

Result<std::optional<Version>> SavedVersion::load() const {
  std::vector<Version::Entry> entries;
  const auto read = places_.map(key_).for_each({}, [&entries](std::string_view field, const Value& counter) {
    const auto actor = ActorId::from(field);
    if (actor && counter.integer() != nullptr)
      entries.emplace_back(*actor, static_cast<std::uint64_t>(*counter.integer()));
    return true;
  });
  if (!read) return tl::unexpected(read.error());
  return entries.empty() ? std::nullopt : std::optional(Version::of(std::move(entries)));
}

Result<std::optional<Version>> SavedVersion::load(std::uint64_t repairs) const {
  const auto saved = places_.map(key_).find(repairs_field());
  if (!saved) return tl::unexpected(saved.error());
  if (saved->value_or(0) != Value(repairs)) return std::nullopt;
  return load();
}

Result<void> SavedVersion::save(const Version& version, std::uint64_t repairs) {
  const auto before = load();
  if (!before) return tl::unexpected(before.error());
  const Version old = before->value_or(Version());
  const auto written = places_.update([&](Update& tx) {
    auto counters = tx.map(key_);
    if (counters.find(repairs_field()).value_or(0) != Value(repairs)) counters.set(repairs_field(), repairs);
    // This replica may lack changes that another one exported. They must be exported again once they are
    // here, because messages of this replica don't show them.
    for (const auto& [actor, counter] : old.entries())
      if (version.counter(actor) == 0) counters.erase(actor.view());
    for (const auto& [actor, counter] : version.entries())
      if (old.counter(actor) != counter) counters.set(actor.view(), static_cast<std::int64_t>(counter));
  });
  return written ? Result<void>() : tl::unexpected(written.error());
}

TopicTable::TopicTable(Keyspace source, SavedVersion saved, KafkaExportOptions options, Hooks hooks)
    : source_(std::move(source)),
      saved_(std::move(saved)),
      options_(std::move(options)),
      hooks_(std::move(hooks)),
      patience_{options_.timeout, hooks_.stopping} {}

Result<std::unique_ptr<TopicTable>> TopicTable::open(Replica& replica, const KafkaExportOptions& options,
                                                     Hooks hooks) {
  std::unique_ptr<TopicTable> table(
      new TopicTable(replica.keyspace(options.keyspace),
                     SavedVersion(replica.keyspace(options.places), name_of(options), replica.member_id()),
                     options, std::move(hooks)));
  auto producer = Producer::open(
      {settings_of(options), options.topic, name_of(options), options.queue_bytes_max}, table->patience_);
  if (!producer) return tl::unexpected(producer.error());
  table->producer_ = std::move(*producer);
  return table;
}

Result<Version> TopicTable::write_changes() {
  // The version comes first. So a change that is made meanwhile is sent again, and never left out.
  const std::uint64_t repairs = source_.repairs();
  const Version now = source_.version();
  const auto saved = saved_.load(repairs);
  if (!saved) return tl::unexpected(saved.error());
  if (*saved == now) return now;

  auto keys = *saved ? source_.changes_since(**saved)
                     : failure(Errc::version_too_old, "no saved version tells what the topic lacks");
  if (!keys && keys.error().code != Errc::version_too_old) return tl::unexpected(keys.error());
  const Result<void> written = keys ? write(*keys, nullptr) : write_all();
  if (!written) return tl::unexpected(written.error());

  if (!hooks_.go_on(Step::save)) return stopped();
  if (const auto done = saved_.save(now, repairs); !done) return tl::unexpected(done.error());
  hooks_.count(&KafkaExportMetrics::rounds);
  return now;
}

// Only the topic still knows which keys were removed meanwhile.
Result<void> TopicTable::write_all() {
  hooks_.count(&KafkaExportMetrics::full_rounds);
  const auto in_topic = states_in_topic();
  if (!in_topic) return tl::unexpected(in_topic.error());
  std::set<std::string> keys;
  for (const auto& [key, state] : *in_topic) keys.insert(key);
  const auto listed = source_.for_each_key({}, [&keys](std::string_view key, Type) {
    keys.emplace(key);
    return true;
  });
  if (!listed) return listed;
  return write({keys.begin(), keys.end()}, &*in_topic);
}

Result<void> TopicTable::write(const std::vector<std::string>& keys, const States* in_topic) {
  std::size_t sent = 0;  // In the present transaction.
  for (const std::string& key : keys) {
    const auto state = read_key(source_, key);
    if (!state) return tl::unexpected(state.error());
    if (in_topic != nullptr) {
      const auto last = in_topic->find(key);
      if (last != in_topic->end() && last->second == state->digest) continue;
    }
    if (sent == 0) {
      if (const auto begun = producer_->begin(); !begun) return begun;
    }
    if (const auto queued = send(key, *state); !queued) return queued;
    if (++sent < transaction_messages_max) continue;
    if (const auto done = commit(); !done) return done;
    sent = 0;
  }
  return sent == 0 ? Result<void>() : commit();
}

Result<void> TopicTable::send(std::string_view key, const KeyState& state) {
  if (!hooks_.go_on(Step::send)) return stopped();
  Result<void> sent = producer_->send(key, state);
  while (!sent && sent.error().code == Errc::limit && !patience_.stopping())
    sent = producer_->send(key, state);
  if (!sent && sent.error().code == Errc::too_large) {
    hooks_.count(&KafkaExportMetrics::too_large);
    return {};
  }
  if (!sent) return sent;
  hooks_.count(&KafkaExportMetrics::messages);
  if (!state.json) hooks_.count(&KafkaExportMetrics::removals);
  return {};
}

Result<void> TopicTable::commit() {
  if (!hooks_.go_on(Step::commit)) return stopped();
  if (const auto on_disk = wait_for_disk(); !on_disk) return on_disk;
  return producer_->commit();
}

// With a commit window, messages may show changes that aren't on disk yet. A crash would undo them here, but
// not in the topic.
Result<void> TopicTable::wait_for_disk() const {
  const Version shown = source_.version();
  const auto end = std::chrono::steady_clock::now() + patience_.timeout;
  while (!source_.durable(shown)) {
    if (patience_.stopping()) return stopped();
    if (std::chrono::steady_clock::now() >= end)
      return failure(Errc::storage, "changes to export are still not on disk");
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return {};
}

Result<TopicTable::States> TopicTable::states_in_topic() const {
  Settings settings = settings_of(options_);
  settings["enable.partition.eof"] = "true";
  settings["fetch.wait.max.ms"] = "10";  // How long a broker waits for more messages before it says so.
  auto consumer = Consumer::open(std::move(settings), options_.topic, patience_);
  if (!consumer) return tl::unexpected(consumer.error());
  const auto partitions = (*consumer)->partitions();
  if (!partitions) return tl::unexpected(partitions.error());
  States states;
  if (partitions->empty()) return states;
  std::map<std::int32_t, std::int64_t> starts;
  for (const std::int32_t partition : *partitions) starts[partition] = RD_KAFKA_OFFSET_BEGINNING;
  if (const auto reads = (*consumer)->read_from(starts); !reads) return tl::unexpected(reads.error());

  auto end = std::chrono::steady_clock::now() + patience_.timeout;
  for (std::set<std::int32_t> left(partitions->begin(), partitions->end()); !left.empty();) {
    if (patience_.stopping()) return stopped();
    const auto message = (*consumer)->next(std::chrono::milliseconds(100));
    if (!message) return tl::unexpected(message.error());
    if (!*message && std::chrono::steady_clock::now() < end) continue;
    if (!*message) return tl::unexpected((*consumer)->silence());
    end = std::chrono::steady_clock::now() + patience_.timeout;
    if ((*message)->err != 0) {
      left.erase((*message)->partition);
      continue;
    }
    const std::string key(static_cast<const char*>((*message)->key), (*message)->key_len);
    rd_kafka_headers_t* headers = nullptr;
    const void* digest = nullptr;
    std::size_t size = 0;
    const bool found = rd_kafka_message_headers(message->get(), &headers) == 0 &&
                       rd_kafka_header_get_last(headers, state_header, &digest, &size) == 0;
    states[key] = found ? std::string(static_cast<const char*>(digest), size) : std::string();
  }
  return states;
}

}  // namespace syncline::kafka
