#include "bridges/kafka/topic_reader.h"

#include <algorithm>
#include <exception>
#include <map>
#include <utility>

namespace syncline::kafka {
namespace {

using bridges::Binding;
using bridges::BindingRecord;
using Offset = MaxRegister<std::int64_t>;

std::vector<std::pair<std::string_view, std::string_view>> headers_of(const rd_kafka_message_t& message) {
  std::vector<std::pair<std::string_view, std::string_view>> all;
  rd_kafka_headers_t* headers = nullptr;
  if (rd_kafka_message_headers(&message, &headers) != 0) return all;
  const char* name = nullptr;
  const void* value = nullptr;
  std::size_t size = 0;
  for (std::size_t i = 0; rd_kafka_header_get_all(headers, i, &name, &value, &size) == 0; ++i)
    all.emplace_back(name, std::string_view(static_cast<const char*>(value), size));
  return all;
}

KafkaMessage message_of(const rd_kafka_message_t& message) {
  KafkaMessage readable;
  readable.topic = rd_kafka_topic_name(message.rkt);
  readable.partition = message.partition;
  readable.offset = message.offset;
  readable.key = {static_cast<const char*>(message.key), message.key_len};
  if (message.payload != nullptr)
    readable.value = std::string_view(static_cast<const char*>(message.payload), message.len);
  readable.headers = headers_of(message);
  readable.time =
      std::chrono::milliseconds(std::max<std::int64_t>(0, rd_kafka_message_timestamp(&message, nullptr)));
  return readable;
}

Settings import_settings(const KafkaImportOptions& options) {
  Settings settings = options.settings;
  settings["bootstrap.servers"] = options.servers;
  settings["enable.partition.eof"] = "true";
  return settings;
}

BindingRecord record_of(const Landmark& message) {
  return {static_cast<std::uint64_t>(message.offset),
          Binding::tag(message.content + " " + std::to_string(message.time))};
}

// Returns the first key that begins with the prefix, or an empty text.
Result<std::string> first_key_in(const Keyspace& keyspace, std::string_view prefix) {
  std::string first;
  const auto listed = keyspace.for_each_key(prefix, [&first](std::string_view key, Type) {
    first = key;
    return false;
  });
  if (!listed) return tl::unexpected(listed.error());
  return first;
}

// Runs a function of the application. If it throws, the update fails.
template <class Fn>
void run_guarded(Update& tx, Fn&& fn) noexcept {
  try {
    fn();
  } catch (const std::exception& thrown) {
    tx.fail({Errc::aborted, std::string("the function threw: ") + thrown.what()});
  } catch (...) {
    tx.fail({Errc::aborted, "the function threw"});
  }
}

}  // namespace

TopicReader::TopicReader(Replica& replica, std::unique_ptr<Consumer> consumer,
                         const KafkaImportOptions& options, KafkaImport::Apply apply, Hooks hooks)
    : replica_(replica),
      target_(replica.keyspace(options.keyspace)),
      consumer_(std::move(consumer)),
      apply_(std::move(apply)),
      hooks_(std::move(hooks)),
      options_(options),
      binding_(target_, "kafka/" + options.topic),
      ends_(target_, "kafka/" + options.topic + ":ends"),
      keys_(target_, options),
      losses_(target_, options),
      progress_(std::max(options.timeout, pause_min)) {}

Result<std::unique_ptr<TopicReader>> TopicReader::open(Replica& replica, const KafkaImportOptions& options,
                                                       KafkaImport::Apply apply, Hooks hooks) {
  auto consumer = Consumer::open(import_settings(options), options.topic, {options.timeout, hooks.stopping});
  if (!consumer) return tl::unexpected(consumer.error());
  std::unique_ptr<TopicReader> reader(
      new TopicReader(replica, std::move(*consumer), options, std::move(apply), std::move(hooks)));
  // A confirmation must take effect before a further loss changes the word.
  if (const auto reviewed = reader->review_losses(); !reviewed) return tl::unexpected(reviewed.error());
  if (const auto harmless = reader->check_first_contact(); !harmless) return tl::unexpected(harmless.error());
  const auto added = options.partitions.empty() ? reader->add_all() : reader->add(options.partitions);
  if (!added) return tl::unexpected(added.error());
  return reader;
}

Result<void> TopicReader::check_first_contact() const {
  const std::string identity = options_.keyspace + " meets " + options_.topic;
  if (!options_.key_of || target_.version().empty() || Binding::allow({identity, {}, {}}, options_.confirm))
    return {};
  // An import of 0.5 has places but no records, and an operator may have erased the places of a later one.
  const auto place = first_key_in(target_, "kafka/" + options_.topic + "/");
  if (!place) return tl::unexpected(place.error());
  const auto records = binding_.records();
  if (!records) return tl::unexpected(records.error());
  if (!place->empty() || !records->empty()) return {};

  const auto partitions = options_.partitions.empty() ? consumer_->partitions() : options_.partitions;
  if (!partitions) return tl::unexpected(partitions.error());
  Offsets starts;
  for (const std::int32_t partition : *partitions) starts[partition] = RD_KAFKA_OFFSET_BEGINNING;
  std::map<std::string, bool> is_erased;  // Has the keys that both sides have.
  Result<void> read;
  const auto note = [&](const rd_kafka_message_t& raw) {
    const KafkaMessage message = message_of(raw);
    hooks_.count(&KafkaImportMetrics::compared, 1);
    const std::string key = options_.key_of(message);
    const auto found = first_key_in(target_, key);
    if (!found) read = tl::unexpected(found.error());
    if (found && !key.empty() && *found == key) is_erased[key] = !message.value;
    return found.has_value();
  };
  if (auto scanned = Consumer::scan(import_settings(options_), options_.topic,
                                    {options_.timeout, hooks_.stopping}, starts, note);
      !scanned)
    return scanned;
  if (!read || is_erased.empty()) return read;
  const auto erased = static_cast<std::size_t>(
      std::ranges::count_if(is_erased, [](const auto& each) { return each.second; }));
  return Binding::allow(
      {identity,
       "the keyspace " + bridges::quoted_key(options_.keyspace) + " already has keys that topic " +
           options_.topic + " names, such as " + bridges::quoted_key(is_erased.begin()->first),
       "erases " + bridges::counted(erased, "key") + " and overwrites " +
           std::to_string(is_erased.size() - erased)},
      options_.confirm);
}

Result<void> TopicReader::add_all() {
  const auto all = consumer_->partitions();
  return all ? add(*all) : tl::unexpected(all.error());
}

Result<void> TopicReader::add(const std::vector<std::int32_t>& partitions) {
  std::vector<std::int32_t> added = partitions;
  std::erase_if(added, [this](std::int32_t partition) { return partitions_.contains(partition); });
  if (added.empty()) return {};
  const auto starts = starts_of(added);
  if (!starts) return tl::unexpected(starts.error());
  if (auto resumed = resume(*starts); !resumed) return resumed;
  if (auto reads = consumer_->read_from(*starts); !reads) return reads;
  for (const auto& start : *starts) {
    partitions_.insert(start.first);
    unfinished_.insert(start.first);
  }
  return {};
}

Result<void> TopicReader::check() {
  if (auto reviewed = review_losses(); !reviewed) return reviewed;  // Another replica may have changed them.
  if (auto added = options_.partitions.empty() ? add_all() : Result<void>(); !added) return added;
  const auto asked_at = replica_.now().monotonic;
  const auto ends = consumer_->ends({partitions_.begin(), partitions_.end()});
  if (!ends) return tl::unexpected(ends.error());
  bool is_current = true;
  for (const auto& [partition, end] : *ends)
    is_current = progress_.handle_check(partition, end, asked_at) && is_current;
  if (is_current) hooks_.count(&KafkaImportMetrics::checks, 1);
  return {};
}

Result<Offsets> TopicReader::starts_of(const std::vector<std::int32_t>& partitions) {
  Offsets firsts, starts, places;
  std::string shortness;
  for (const std::int32_t partition : partitions) {
    const std::string key = KafkaImport::place_key(options_.topic, partition);
    const auto place = target_.at<Offset>(key).value();
    if (!place) return tl::unexpected(place.error());
    const auto range = consumer_->range(partition);
    if (!range) return tl::unexpected(range.error());
    const std::int64_t next = place->value_or(range->first);
    if (next > range->end) {
      shortness = "partition " + std::to_string(partition) + " of topic " + options_.topic +
                  " ends at offset " + std::to_string(range->end) + ", but " + std::to_string(next) +
                  " was next: if the topic was deleted and created again, erase the key " + key +
                  " to import it. For all partitions";
    }
    if (next > range->first) places[partition] = next;
    firsts[partition] = range->first;
    starts[partition] = std::max(next, range->first);
  }
  const Result<void> fits =
      shortness.empty() ? check_binding(places) : failure(Errc::wrong_cluster, shortness);
  if (fits) return starts;
  if (fits.error().code != Errc::wrong_cluster) return tl::unexpected(fits.error());
  // Programs know a topic that is too short by its code from earlier releases.
  const Errc code = shortness.empty() ? Errc::wrong_cluster : Errc::invalid_argument;
  if (const auto erased = start_over(code, fits.error().detail); !erased)
    return tl::unexpected(erased.error());
  return firsts;
}

Result<void> TopicReader::check_binding(const Offsets& places) {
  Offsets lasts;
  for (const auto& [partition, next] : places) lasts[partition] = next - 1;
  const auto messages = Consumer::look_up(import_settings(options_), options_.topic,
                                          {options_.timeout, hooks_.stopping}, lasts);
  if (!messages) return tl::unexpected(messages.error());
  Binding::Records unbound;
  for (const Landmark& message : *messages) {
    const std::string partition = std::to_string(message.partition);
    const BindingRecord found = record_of(message);
    const auto bound = binding_.find(partition);
    if (!bound) return tl::unexpected(bound.error());
    // An import of 0.5 moves the place without a record.
    if (!*bound || (*bound)->number != found.number) {
      unbound[partition] = found;
    } else if (**bound != found) {
      return failure(Errc::wrong_cluster,
                     "topic " + options_.topic + " was recreated or truncated, or is in " +
                         "another cluster, because partition " + partition +
                         " has another message at offset " + std::to_string(message.offset));
    }
  }
  const auto written = target_.update([&](Update& tx) {
    for (const auto& [partition, record] : unbound) binding_.write(tx, partition, record);
  });
  return written ? Result<void>() : tl::unexpected(written.error());
}

Result<void> TopicReader::start_over(Errc code, const std::string& reason) {
  const std::string prefix = "kafka/" + options_.topic + "/";
  std::vector<std::string> keys;
  for (const std::int32_t partition : options_.partitions)
    keys.push_back(KafkaImport::place_key(options_.topic, partition));
  auto listed = target_.for_each_key(prefix, [&](std::string_view key, Type type) {
    if (options_.partitions.empty() && type == Offset::type) keys.emplace_back(key);
    return true;
  });
  if (!listed) return listed;
  std::string identity = options_.keyspace;
  for (const std::string& key : keys) {
    const auto place = target_.at<Offset>(key).value();
    if (!place) return tl::unexpected(place.error());
    const auto bound = binding_.find(key.substr(prefix.size()));
    if (!bound) return tl::unexpected(bound.error());
    identity.append("\n").append(key).append(" ").append(std::to_string(place->value_or(0))).append(" ");
    identity.append(bound->value_or(BindingRecord()).source);
  }
  const std::string effect =
      "erases no data, and applies all messages of " + bridges::counted(keys.size(), "partition") + " as new";
  if (const auto allowed = Binding::allow({identity, reason, effect}, options_.confirm); !allowed)
    return failure(code, allowed.error().detail);
  const auto erased = target_.update([&](Update& tx) {
    for (const std::string& key : keys) {
      tx.erase(key);
      binding_.erase(tx, key.substr(prefix.size()));
      ends_.erase(tx, key.substr(prefix.size()));
    }
  });
  return erased ? Result<void>() : tl::unexpected(erased.error());
}

Result<bool> TopicReader::apply_next() {
  const auto message = consumer_->next(std::chrono::milliseconds(100));
  if (!message) return tl::unexpected(message.error());
  if (!*message) return false;
  if ((*message)->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
    if (const auto ended = handle_end((*message)->partition, (*message)->offset); !ended)
      return tl::unexpected(ended.error());
    return false;
  }
  if (const auto applied = apply(**message); !applied) return tl::unexpected(applied.error());
  progress_.handle_message((*message)->partition, (*message)->offset, replica_.now().monotonic);
  return true;
}

Result<void> TopicReader::apply(const rd_kafka_message_t& raw) {
  const KafkaMessage message = message_of(raw);
  const BindingRecord record = record_of(Landmark::of(raw));
  const std::string key = KafkaImport::place_key(message.topic, message.partition);
  bool is_new = false;
  const auto written = target_.update([&](Update& tx) {
    tx.leaves().show_expired();  // A late message must not stop the import.
    // Another replica may have applied this message meanwhile, and sent us its effect.
    auto next = tx.at<Offset>(key);
    is_new = next.value().value_or(0) <= message.offset;
    if (!is_new) return;
    run_guarded(tx, [&] { apply_(tx, message); });
    if (options_.key_of) keys_.note(tx, message);
    next.set(message.offset + 1);
    binding_.write(tx, std::to_string(message.partition), record);
  });
  if (written && is_new) hooks_.count(&KafkaImportMetrics::applied, 1);
  if (written) return {};
  const std::string place = std::string(message.topic) + "/" + std::to_string(message.partition) + "/" +
                            std::to_string(message.offset);
  return failure(written.error().code, "applying message " + place + ": " + written.error().detail);
}

// ---- messages and removals that Kafka has discarded ----

Result<void> TopicReader::resume(const Offsets& starts) {
  const std::string cluster = Binding::tag(consumer_->cluster());
  const auto ends = ends_.records();
  if (!ends) return tl::unexpected(ends.error());
  const auto lasts = binding_.records();
  if (!lasts) return tl::unexpected(lasts.error());
  // An import that has followed the whole topic owes an added partition from its offset 0 on.
  const bool has_followed =
      options_.partitions.empty() &&
      std::ranges::any_of(*ends, [&cluster](const auto& each) { return each.second.source == cluster; });
  std::set<std::int32_t> unrelated;
  Offsets changed;
  std::map<std::int32_t, OffsetRange> lost;
  bool must_compare = false;
  for (const auto& [partition, start] : starts) {
    const auto place = target_.at<Offset>(KafkaImport::place_key(options_.topic, partition)).value();
    if (!place) return tl::unexpected(place.error());
    const auto stored = ends->find(std::to_string(partition));
    const bool has_end = stored != ends->end() && stored->second.source == cluster;
    const std::int64_t end = has_end ? static_cast<std::int64_t>(stored->second.number) : 0;
    // Without a place, the partition has had no message yet, or an operator wants it to be read anew.
    const bool was_empty = !lasts->contains(std::to_string(partition)) && (has_end || has_followed);
    const std::int64_t next =
        place->has_value() ? std::max(**place, end) : std::min(was_empty ? end : start, start);
    if (next < start) lost[partition] = {next, start};
    // A topic that is read anew, or in another cluster, says nothing about the earlier keys.
    const bool goes_on = place->has_value() && has_end;
    if (!goes_on) unrelated.insert(partition);
    const bool needs_end = !goes_on && (options_.key_of || !place->has_value());
    if (next < start || (needs_end && (!has_end || end != start))) changed[partition] = start;
    must_compare = must_compare || (place->has_value() && !goes_on);
    progress_.begin(partition, std::max(next, start), goes_on, replica_.now().monotonic);
  }
  if (options_.key_of) {
    if (auto forgotten = keys_.forget(unrelated); !forgotten) return forgotten;
    if (auto compared = must_compare ? compare_keys() : Result<void>(); !compared) return compared;
  }
  if (changed.empty()) return {};
  if (auto written = store_ends(changed, lost); !written) return written;
  for (const auto& [partition, range] : lost)
    hooks_.count(&KafkaImportMetrics::expired, static_cast<std::uint64_t>(range.end - range.first));
  return review_losses();
}

Result<void> TopicReader::review_losses() {
  const auto loss = losses_.review();
  if (!loss) return tl::unexpected(loss.error());
  hooks_.show_loss(*loss);
  return {};
}

Result<void> TopicReader::handle_end(std::int32_t partition, std::int64_t end) {
  unfinished_.erase(partition);
  const bool has_gap = progress_.handle_end(partition, end, replica_.now().monotonic);
  if (auto stored = has_gap ? store_ends({{partition, end}}) : Result<void>(); !stored) return stored;
  if (!options_.key_of || !progress_.is_comparison_due()) return {};
  const auto began = replica_.now().monotonic;
  auto compared = compare_keys();
  if (compared) progress_.handle_compared(replica_.now().monotonic - began);
  return compared;
}

Result<void> TopicReader::compare_keys() {
  const Offsets nexts = progress_.nexts();
  const auto scan = [&](absl::FunctionRef<void(const KafkaMessage&)> see) -> Result<Offsets> {
    Offsets firsts;
    for (const auto& each : nexts) firsts[each.first] = RD_KAFKA_OFFSET_BEGINNING;
    const auto scanned = Consumer::scan(import_settings(options_), options_.topic,
                                        {options_.timeout, hooks_.stopping}, firsts, [&](const auto& raw) {
                                          see(message_of(raw));
                                          hooks_.count(&KafkaImportMetrics::compared, 1);
                                          return true;
                                        });
    if (!scanned) return tl::unexpected(scanned.error());
    // Asks only now, because retention goes on during the scan.
    for (auto& [partition, first] : firsts) {
      const auto range = consumer_->range(partition);
      if (!range) return tl::unexpected(range.error());
      first = range->first;
    }
    return firsts;
  };
  std::uint64_t erased = 0;
  auto compared = keys_.compare(nexts, scan, [&](Update& tx, const KafkaMessage& removal) {
    run_guarded(tx, [&] { apply_(tx, removal); });
    if (!tx.failed()) ++erased;
  });
  if (erased > 0)
    replica_.log(LogLevel::info, "a Kafka import erased keys that its topic no longer has",
                 {{"topic", options_.topic}, {"keys", std::to_string(erased)}});
  return compared;
}

Result<void> TopicReader::store_ends(const Offsets& ends, const std::map<std::int32_t, OffsetRange>& lost) {
  const std::string cluster = Binding::tag(consumer_->cluster());
  const auto written = target_.update([&](Update& tx) {
    tx.leaves().show_expired();
    tx.leaves().allow_several_types();  // A message may have this key.
    for (const auto& [partition, end] : ends)
      ends_.write(tx, std::to_string(partition), {static_cast<std::uint64_t>(end), cluster});
    for (const auto& [partition, range] : lost) losses_.note(tx, partition, range);
  });
  return written ? Result<void>() : tl::unexpected(written.error());
}

}  // namespace syncline::kafka
