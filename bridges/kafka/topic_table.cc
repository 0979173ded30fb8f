#include "bridges/kafka/topic_table.h"

#include <xxhash.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <set>
#include <thread>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "bridges/kafka/consumer.h"
#include "store/key_json.h"

namespace syncline::kafka {
namespace {

using bridges::Binding;
using bridges::BindingRecord;

constexpr std::size_t transaction_messages_max = 10'000;
// Fields of a saved version. Their names are longer than the id of an actor.
constexpr std::string_view partitions_field = "partitions that have the keys";
constexpr std::string_view hash_field = "hash function of the partitioner";
constexpr std::string_view landmark_field = "a message that the topic has";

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
    const XXH128_hash_t hash = XXH3_128bits_digest(state_);
    return absl::StrCat(absl::Hex(hash.high64, absl::kZeroPad16), absl::Hex(hash.low64, absl::kZeroPad16));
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
    reader.scan(path, [&](std::string_view leaf, std::span<const LiveDotView> live) {
      hash.add(leaf, live);
      if (state.dot.empty() && !live.empty())
        state.dot = BindingRecord{live.front().dot.counter, to_string(live.front().dot.actor)}.text();
      return true;
    });
    state.digest = hash.digits();
  });
  if (!read) return tl::unexpected(read.error());
  return state;
}

std::size_t size_of(std::string_view key, const KeyState& state) {
  return key.size() + (state.json ? state.json->size() : 0);
}

Result<void> sort_by_size(const Keyspace& source, std::span<std::string> keys) {
  std::vector<std::pair<std::size_t, std::string>> sized;
  for (const std::string& key : keys) {
    const auto state = read_key(source, key);
    if (!state) return tl::unexpected(state.error());
    sized.emplace_back(size_of(key, *state), key);
  }
  std::sort(sized.begin(), sized.end());
  for (std::size_t i = 0; i < keys.size(); ++i) keys[i] = std::move(sized[i].second);
  return {};
}

std::optional<std::string> header_of(const rd_kafka_message_t& message, const char* name) {
  rd_kafka_headers_t* headers = nullptr;
  const void* value = nullptr;
  std::size_t size = 0;
  if (rd_kafka_message_headers(&message, &headers) != 0 ||
      rd_kafka_header_get_last(headers, name, &value, &size) != 0)
    return std::nullopt;
  return std::string(std::string_view(static_cast<const char*>(value), size));
}

// Returns false if the keyspace has lost all that was exported, or is another one with the same name.
bool continues(const Version& now, const Version& saved) {
  return std::ranges::any_of(saved.entries(),
                             [&](const auto& entry) { return now.counter(entry.first) > 0; });
}

bool compresses(const Settings& settings) {
  const auto is_on = [&settings](const char* name) {
    const std::string codec = topic_setting(settings, name);
    return !codec.empty() && codec != "none";
  };
  return is_on("compression.codec") || is_on("compression.type");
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

Result<std::optional<Placement>> SavedVersion::placement() const {
  const auto partitions = places_.map(key_).find(partitions_field);
  if (!partitions) return tl::unexpected(partitions.error());
  const auto hash = places_.map(key_).find(hash_field);
  if (!hash) return tl::unexpected(hash.error());
  const Value count = partitions->value_or(Value()), name = hash->value_or(Value());
  const std::int64_t* const number = count.integer();
  const std::string* const text = name.text();
  if (number == nullptr || *number < 1 || *number > INT32_MAX || text == nullptr) return std::nullopt;
  return Placement(*text, static_cast<std::int32_t>(*number));
}

Result<std::optional<Landmark>> SavedVersion::landmark() const {
  const auto found = Binding(places_, key_).find(landmark_field);
  if (!found) return tl::unexpected(found.error());
  const BindingRecord record = found->value_or(BindingRecord());
  if (record.parts.size() != 1) return std::nullopt;
  const auto partition = static_cast<std::int32_t>(std::strtol(record.parts.begin()->c_str(), nullptr, 10));
  return Landmark{partition, static_cast<std::int64_t>(record.number), record.source};
}

Result<void> SavedVersion::save(const Version& version, std::uint64_t repairs, const Placement& placement,
                                const std::optional<Landmark>& landmark) {
  const auto before = load();
  if (!before) return tl::unexpected(before.error());
  const Version old = before->value_or(Version());
  const auto written = places_.update([&](Update& tx) {
    auto counters = tx.map(key_);
    if (counters.find(repairs_field()).value_or(0) != Value(repairs)) counters.set(repairs_field(), repairs);
    const Value partitions(std::int64_t{placement.is_regular() ? placement.partitions() : 0});
    const Value hash(placement.hash());
    if (counters.find(partitions_field).value_or(Value()) != partitions)
      counters.set(partitions_field, partitions);
    if (counters.find(hash_field).value_or(Value()) != hash) counters.set(hash_field, hash);
    if (const Binding binding(places_, key_); landmark) {
      const auto offset = static_cast<std::uint64_t>(landmark->offset);
      binding.write(tx, landmark_field, {offset, landmark->content, {std::to_string(landmark->partition)}});
    } else {
      binding.erase(tx, landmark_field);
    }
    // This replica may lack changes that another one exported. They must be exported again once they are
    // here, because messages of this replica don't show them.
    for (const auto& [actor, counter] : old.entries())
      if (version.counter(actor) == 0) counters.erase(actor.view());
    for (const auto& [actor, counter] : version.entries())
      if (old.counter(actor) != counter) counters.set(actor.view(), static_cast<std::int64_t>(counter));
  });
  return written ? Result<void>() : tl::unexpected(written.error());
}

TopicTable::TopicTable(Replica& replica, KafkaExportOptions options, Hooks hooks)
    : replica_(replica),
      source_(replica.keyspace(options.keyspace)),
      saved_(replica.keyspace(options.places), name_of(options), replica.member_id()),
      options_(std::move(options)),
      hooks_(std::move(hooks)),
      patience_{options_.timeout, hooks_.stopping},
      size_limit_(compresses(options_.settings)) {}

Result<std::unique_ptr<TopicTable>> TopicTable::open(Replica& replica, const KafkaExportOptions& options,
                                                     Hooks hooks) {
  std::unique_ptr<TopicTable> table(new TopicTable(replica, options, std::move(hooks)));
  if (const auto connected = table->connect(); !connected) return tl::unexpected(connected.error());
  auto placement = table->saved_.placement();
  if (!placement) return tl::unexpected(placement.error());
  table->placement_ = std::move(*placement);
  auto landmark = table->saved_.landmark();
  if (!landmark) return tl::unexpected(landmark.error());
  table->landmark_ = std::move(*landmark);
  if (const auto checked = table->check(); !checked) return tl::unexpected(checked.error());
  if (const auto checked = table->check_retention(); !checked) return tl::unexpected(checked.error());
  if (const auto checked = table->check_landmark(); !checked) return tl::unexpected(checked.error());
  if (table->placement_ && table->placement_->hash() != Placement::hash_in(options.settings) &&
      !topic_setting(options.settings, "partitioner").empty())
    replica.log(LogLevel::warning, "a Kafka bridge ignores a setting",
                {{"setting", "partitioner"},
                 {"reason", "the keys of this topic were placed by " + table->placement_->hash()}});
  return table;
}

Result<void> TopicTable::connect() {
  producer_.reset();
  Settings settings = settings_of(options_);
  if (const auto bytes = size_limit_.batch_bytes())
    settings["batch.size"] = std::to_string(std::max<std::size_t>(*bytes, 1));
  auto producer = Producer::open(
      {std::move(settings), options_.topic, name_of(options_), options_.queue_bytes_max}, patience_);
  if (!producer) return tl::unexpected(producer.error());
  producer_ = std::move(*producer);
  return {};
}

Result<void> TopicTable::check() {
  const auto partitions = producer_->partitions();
  if (!partitions) return tl::unexpected(partitions.error());
  // Only a topic that was recreated can have fewer partitions.
  if (placement_ && std::cmp_less(partitions->size(), placement_->partitions())) placement_.reset();
  if (landmark_ && std::ranges::count(*partitions, landmark_->partition) == 0) contents_ = Contents::lost;
  return check_length();
}

Result<void> TopicTable::check_retention() const {
  if (options_.allows_expiry) return {};
  auto topic = producer_->configuration();
  if (!topic) return tl::unexpected(topic.error());
  const std::string policy = (*topic)["cleanup.policy"];
  if (policy.empty())
    replica_.log(LogLevel::info, "a Kafka export can't check that its topic is compacted",
                 {{"topic", options_.topic}, {"reason", "it needs the right DescribeConfigs"}});
  const bool keeps_all =
      (*topic)["retention.ms"].starts_with('-') && (*topic)["retention.bytes"].starts_with('-');
  if (policy.find("delete") == std::string::npos || keeps_all) return {};
  return failure(Errc::invalid_argument, "topic " + options_.topic + " has cleanup.policy=" + policy +
                                             ", so Kafka would delete the keys that don't change: set "
                                             "cleanup.policy=compact there, or give the export allow-expiry");
}

Result<void> TopicTable::check_length() {
  if (!landmark_ || contents_ == Contents::lost) return {};
  const auto end = producer_->offset(landmark_->partition, RD_KAFKA_OFFSET_END);
  if (!end) return tl::unexpected(end.error());
  if (*end <= landmark_->offset) contents_ = Contents::lost;
  return {};
}

Result<void> TopicTable::check_landmark() {
  if (!landmark_ || contents_ == Contents::lost) return {};
  const auto first = producer_->offset(landmark_->partition, RD_KAFKA_OFFSET_BEGINNING);
  if (!first) return tl::unexpected(first.error());
  // If the message has expired, the topic is still the same, because a new one begins at offset 0.
  if (landmark_->offset < *first) return {};
  const auto found = Consumer::look_up(settings_of(options_), options_.topic, patience_,
                                       {{landmark_->partition, landmark_->offset}});
  if (!found) return tl::unexpected(found.error());
  contents_ = found->empty()                                 ? Contents::unknown
              : found->front().content == landmark_->content ? Contents::whole
                                                             : Contents::lost;
  return {};
}

Result<Version> TopicTable::write_changes() {
  // The version comes first. So a change that is made meanwhile is sent again, and never left out.
  const std::uint64_t repairs = source_.repairs();
  const Version now = source_.version();
  const auto saved = placement_ ? saved_.load(repairs) : std::optional<Version>();
  if (!saved) return tl::unexpected(saved.error());
  if (*saved == now && contents_ == Contents::whole) return now;
  if (const auto checked = check_length(); !checked) return tl::unexpected(checked.error());

  // The changes since the empty version may omit erased keys, which a broken round can have written.
  auto keys =
      *saved && !(*saved)->entries().empty() && continues(now, **saved) && contents_ == Contents::whole
          ? source_.logged_changes_since(**saved)
          : failure(Errc::version_too_old, "no saved version tells what the topic lacks");
  if (!keys && keys.error().code != Errc::version_too_old) return tl::unexpected(keys.error());
  const Result<void> written = keys ? write(std::move(*keys), nullptr) : write_all();
  if (!written) return tl::unexpected(written.error());

  if (!hooks_.go_on(Step::save)) return stopped();
  const auto done = saved_.save(now, repairs, *placement_, landmark_);
  if (!done) return tl::unexpected(done.error());
  contents_ = Contents::whole;
  hooks_.count(&KafkaExportMetrics::rounds);
  return now;
}

// Only the topic still knows which keys were removed meanwhile.
Result<void> TopicTable::write_all() {
  hooks_.count(&KafkaExportMetrics::full_rounds);
  const auto partitions = producer_->partitions();
  if (!partitions) return tl::unexpected(partitions.error());
  const auto in_topic = states_in_topic(*partitions);
  if (!in_topic) return tl::unexpected(in_topic.error());
  const auto foreign = foreign_keys(*in_topic);
  if (!foreign) return tl::unexpected(foreign.error());
  // Keys stay in the partitions that they began with, unless the topic is empty or was recreated.
  const auto count = static_cast<std::int32_t>(partitions->size());
  if (placement_ && !in_topic->empty()) {
    placement_ = Placement(placement_->hash(), std::min(count, placement_->partitions()));
  } else {
    placement_ = Placement(Placement::hash_in(options_.settings), count);
  }
  landmark_.reset();
  for (const auto& [key, messages] : *in_topic) {
    std::vector<std::int32_t> homes;
    for (const auto& [partition, last] : messages) {
      homes.push_back(partition);
      if (!landmark_ || last.place.time > landmark_->time) landmark_ = last.place;
    }
    placement_->keep(key, homes);
  }

  std::set<std::string> keys;
  for (const auto& [key, state] : *in_topic) keys.insert(key);
  for (const std::string& key : *foreign) keys.erase(key);
  const auto listed = source_.for_each_key({}, [&keys](std::string_view key, Type) {
    keys.emplace(key);
    return true;
  });
  if (!listed) return listed;
  return write({keys.begin(), keys.end()}, &*in_topic);
}

Result<std::set<std::string>> TopicTable::foreign_keys(const States& in_topic) const {
  const Version now = source_.version();
  const auto loaded = saved_.load();
  if (!loaded) return tl::unexpected(loaded.error());
  const Version saved = loaded->value_or(Version());
  const bool is_bound = contents_ != Contents::lost && continues(now, saved);
  const bool has_all_exported = is_bound && now.includes(saved);
  std::map<std::string, std::uint64_t> counters;
  for (const auto& [actor, counter] : now.entries()) counters[to_string(actor)] = counter;
  const auto is_own = [&](const LastMessage& last) {
    if (!last.dot) return last.digest && has_all_exported;
    const BindingRecord dot = BindingRecord::parse(*last.dot);
    const auto known = counters.find(dot.source);
    return known != counters.end() && dot.number <= known->second;
  };

  std::set<std::string> absent;
  std::size_t overwritten = 0;
  std::optional<std::tuple<std::int64_t, std::int32_t, std::int64_t, std::string>> oldest;
  for (const auto& [key, messages] : in_topic) {
    const auto other = std::ranges::find_if(
        messages, [&](const auto& each) { return each.second.has_value && !is_own(each.second); });
    if (other == messages.end()) continue;
    const auto state = read_key(source_, key);
    if (!state) return tl::unexpected(state.error());
    if (other->second.digest == state->digest) continue;
    if (state->json) {
      ++overwritten;
    } else {
      absent.insert(key);
    }
    const Landmark& place = other->second.place;
    const std::tuple age(place.time, place.partition, place.offset, key);
    if (!oldest || age < *oldest) oldest = age;
  }
  if (is_bound || !oldest) {
    if (!absent.empty()) {
      replica_.log(LogLevel::warning, "a Kafka export leaves keys alone that its keyspace never had",
                   {{"topic", options_.topic},
                    {"keys", std::to_string(absent.size())},
                    {"first", bridges::quoted_key(*absent.begin())}});
    }
    return absent;
  }
  // Other producers may go on meanwhile, so only the oldest message names the change.
  const auto& [time, partition, offset, key] = *oldest;
  const Binding::Change change{name_of(options_) + " " + std::to_string(time) + " " +
                                   std::to_string(partition) + " " + std::to_string(offset) + " " + key,
                               "topic " + options_.topic + " has values that the keyspace " +
                                   bridges::quoted_key(options_.keyspace) +
                                   " never had on this replica, such as that of " + bridges::quoted_key(key),
                               "erases " + bridges::counted(absent.size(), "key") +
                                   " of the topic and overwrites " + std::to_string(overwritten)};
  if (const auto allowed = Binding::allow(change, options_.confirm); !allowed)
    return tl::unexpected(allowed.error());
  return std::set<std::string>();
}

Result<void> TopicTable::write(std::vector<std::string> keys, const States* in_topic) {
  size_limit_.forget_messages();
  bool is_sorted = false;
  for (std::span<std::string> left = keys; !left.empty();) {
    const Time begun = replica_.now();
    const auto done = write_transaction(left, in_topic, begun);
    if (done) {
      left = left.subspan(*done);
      continue;
    }
    if (done.error().code != Errc::network) return tl::unexpected(done.error());
    if (producer_->is_fenced()) return tl::unexpected(fenced(done.error(), begun));
    const std::vector<RefusedMessage> refused = producer_->give_up();
    if (refused.empty()) return tl::unexpected(done.error());
    size_limit_.learn(refused);
    // If small messages go first, the next refusal excludes all larger ones at once.
    if (auto sorted = std::exchange(is_sorted, true) ? Result<void>() : sort_by_size(source_, left); !sorted)
      return sorted;
    if (auto connected = connect(); !connected) return connected;
  }
  return {};
}

Result<std::size_t> TopicTable::write_transaction(std::span<const std::string> keys, const States* in_topic,
                                                  Time begun) {
  const auto age_max = Producer::transaction_time(options_.timeout) / 2;
  std::size_t done = 0, sent = 0;
  std::vector<std::string_view> too_large;
  while (done < keys.size() && sent < transaction_messages_max && (done == 0 || age_of(begun) < age_max)) {
    const std::string& key = keys[done++];
    const auto state = read_key(source_, key);
    if (!state) return tl::unexpected(state.error());
    if (in_topic != nullptr) {
      const auto last = in_topic->find(key);
      const auto is_present = [&state](const auto& each) { return each.second.digest == state->digest; };
      if (last != in_topic->end() && std::ranges::all_of(last->second, is_present)) continue;
    }
    if (sent++ == 0) {
      if (const auto opened = producer_->begin(); !opened) return tl::unexpected(opened.error());
    }
    const auto fits = send(key, *state);
    if (!fits) return tl::unexpected(fits.error());
    if (*fits) continue;
    too_large.push_back(key);
    // Readers would take the key's older state for the present one.
    const auto removed = send(key, {.json = std::nullopt, .digest = StateHash().digits(), .dot = {}});
    if (!removed) return tl::unexpected(removed.error());
  }
  if (const auto committed = sent == 0 ? Result<void>() : commit(); !committed)
    return tl::unexpected(committed.error());
  for (std::size_t i = 0; i < too_large.size(); ++i) hooks_.count(&KafkaExportMetrics::too_large);
  if (!too_large.empty()) {
    replica_.log(LogLevel::warning, "a Kafka export left out keys that are too large",
                 {{"topic", options_.topic},
                  {"keys", std::to_string(too_large.size())},
                  {"first", std::string(too_large.front())}});
  }
  return done;
}

Result<bool> TopicTable::send(const std::string& key, const KeyState& state) {
  if (!hooks_.go_on(Step::send)) return stopped();
  if (size_limit_.excludes(key, size_of(key, state))) return false;
  for (const std::int32_t partition : placement_->partitions_of(key)) {
    const auto sent = producer_->send(key, state, partition);
    if (!sent && sent.error().code == Errc::too_large) return false;
    if (!sent) return tl::unexpected(sent.error());
    hooks_.count(&KafkaExportMetrics::messages);
    if (!state.json) hooks_.count(&KafkaExportMetrics::removals);
  }
  return true;
}

std::chrono::milliseconds TopicTable::age_of(Time begun) const {
  const Time now = replica_.now();
  return std::max(now.monotonic - begun.monotonic, now.wall - begun.wall);
}

// Only the transaction's age tells a timeout from a takeover.
Error TopicTable::fenced(Error answer, Time begun) const {
  if (age_of(begun) < Producer::transaction_time(options_.timeout))
    return {Errc::closed, "another export has taken over: " + std::move(answer.detail)};
  return {Errc::timeout,
          "the brokers ended a transaction that took longer than the timeout: " + std::move(answer.detail)};
}

Result<void> TopicTable::commit() {
  if (!hooks_.go_on(Step::commit)) return stopped();
  if (const auto on_disk = wait_for_disk(); !on_disk) return on_disk;
  auto committed = producer_->commit();
  if (committed && producer_->last_delivered()) landmark_ = producer_->last_delivered();
  return committed;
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

Result<TopicTable::States> TopicTable::states_in_topic(const std::vector<std::int32_t>& partitions) const {
  States states;
  std::map<std::int32_t, std::int64_t> starts;
  for (const std::int32_t partition : partitions) starts[partition] = RD_KAFKA_OFFSET_BEGINNING;
  const auto note = [&states](const rd_kafka_message_t& message) {
    if (message.key == nullptr) return true;  // No export has sent it.
    const std::string key(static_cast<const char*>(message.key), message.key_len);
    states[key][message.partition] = {Landmark::of(message), message.payload != nullptr,
                                      header_of(message, state_header), header_of(message, dot_header)};
    return true;
  };
  const auto read = Consumer::scan(settings_of(options_), options_.topic, patience_, starts, note);
  if (!read) return tl::unexpected(read.error());
  return states;
}

}  // namespace syncline::kafka
