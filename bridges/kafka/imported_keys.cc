#include "bridges/kafka/imported_keys.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <sstream>
#include <utility>

#include "bridges/binding.h"

namespace syncline::kafka {
namespace {

constexpr std::size_t records_per_update = 256;

}  // namespace

Value ImportedKeys::Record::value() const {
  return Blob{std::to_string(partition) + " " + std::to_string(offset) + " " + message_key};
}

ImportedKeys::ImportedKeys(Keyspace target, const KafkaImportOptions& options)
    : target_(std::move(target)),
      topic_(options.topic),
      prefix_("kafka/" + options.topic + ":keys/"),
      key_of_(options.key_of) {}

std::optional<ImportedKeys::Record> ImportedKeys::record_of(const KafkaMessage& message) const {
  const std::string key = message.key.empty() ? std::string() : key_of_(message);
  if (key.empty()) return std::nullopt;
  return Record{prefix_ + bridges::Binding::tag(key), message.partition, message.offset,
                std::string(message.key)};
}

void ImportedKeys::note(Update& tx, const KafkaMessage& message) const {
  const std::optional<Record> record = record_of(message);
  if (!record) return;
  if (message.value) {
    tx.reg(record->name).set(record->value());
  } else {
    tx.erase(record->name);
  }
}

Result<std::vector<ImportedKeys::Record>> ImportedKeys::records() const {
  std::vector<std::string> names;
  const auto listed = target_.for_each_key(prefix_, [&names](std::string_view name, Type type) {
    if (type == LwwRegister<Value>::type) names.emplace_back(name);
    return true;
  });
  if (!listed) return tl::unexpected(listed.error());
  std::vector<Record> all;
  for (std::string& name : names) {
    const auto read = target_.reg(name).value();
    if (!read) return tl::unexpected(read.error());
    const Value value = read->value_or(Value());
    if (value.blob() == nullptr) continue;
    Record record{.name = std::move(name)};
    std::istringstream words(value.blob()->bytes);
    if (!(words >> record.partition >> record.offset) || words.get() != ' ') continue;
    record.message_key.assign(std::istreambuf_iterator<char>(words), {});
    all.push_back(std::move(record));
  }
  return all;
}

Result<void> ImportedKeys::store(const std::vector<Record>& records, bool erases) {
  for (std::size_t begin = 0; begin < records.size(); begin += records_per_update) {
    const auto written = target_.update([&](Update& tx) {
      tx.leaves().show_expired();
      for (std::size_t i = begin; i < std::min(records.size(), begin + records_per_update); ++i) {
        tx.erase(records[i].name);
        if (!erases) tx.reg(records[i].name).set(records[i].value());
      }
    });
    if (!written) return tl::unexpected(written.error());
  }
  return {};
}

Result<void> ImportedKeys::forget(const std::set<std::int32_t>& partitions) {
  if (partitions.empty()) return {};
  auto all = records();
  if (!all) return tl::unexpected(all.error());
  std::erase_if(*all, [&](const Record& record) { return !partitions.contains(record.partition); });
  return store(*all, true);
}

Result<void> ImportedKeys::compare(const Offsets& nexts, Scan scan, const KafkaImport::Apply& remove) {
  const auto known = records();
  if (!known) return tl::unexpected(known.error());
  std::map<std::string_view, bool> is_in_topic;  // Both are by the key of the message.
  std::map<std::string, Record> unknown;
  for (const Record& record : *known) is_in_topic[record.message_key] = false;
  const auto firsts = scan([&](const KafkaMessage& message) {
    if (const auto found = is_in_topic.find(message.key); found != is_in_topic.end()) {
      found->second = true;
    } else if (message.offset < nexts.at(message.partition)) {
      unknown.erase(std::string(message.key));
      if (auto record = message.value ? record_of(message) : std::nullopt)
        unknown.emplace(message.key, *std::move(record));
    }
  });
  if (!firsts) return tl::unexpected(firsts.error());
  for (const Record& record : *known) {
    if (!nexts.contains(record.partition) || is_in_topic[record.message_key]) continue;
    // Retention deletes only from the front. Behind that, a message vanishes only for a later one of its key.
    const bool is_removed = record.offset >= firsts->at(record.partition);
    if (auto settled = settle(record, is_removed, remove); !settled) return settled;
  }
  std::vector<Record> adopted;
  adopted.reserve(unknown.size());
  for (auto& [key, record] : unknown) adopted.push_back(std::move(record));
  return store(adopted, false);
}

// Handles a record whose key the topic lacks. The record stays only as long as its key does.
Result<void> ImportedKeys::settle(const Record& missing, bool is_removed, const KafkaImport::Apply& remove) {
  const KafkaMessage removal{
      .topic = topic_, .partition = missing.partition, .offset = -1, .key = missing.message_key};
  const std::string key = key_of_(removal);
  // After a change of `key_of`, the removal would erase a key that the import didn't write.
  const bool is_same_key = prefix_ + bridges::Binding::tag(key) == missing.name;
  const auto written = target_.update([&](Update& tx) {
    tx.leaves().show_expired();
    // Another replica may have applied a newer message meanwhile.
    if (tx.reg(missing.name).value() != missing.value()) return;
    if (is_same_key && is_removed) {
      remove(tx, removal);
    } else if (is_same_key) {
      for (const std::string& first : tx.keys({.prefix = key, .limit = 1}))
        if (first == key) return;
    }
    tx.erase(missing.name);
  });
  return written ? Result<void>() : tl::unexpected(written.error());
}

}  // namespace syncline::kafka
