#include "store/disk/journal/record_sum.h"

#include <utility>
#include <vector>

#include "store/disk/journal/record_bytes.h"

namespace syncline::journal {
namespace {

std::size_t bytes_of_log(const std::vector<LogRecord>& log) {
  constexpr std::size_t numbers_bytes = 6;
  std::size_t bytes = 0;
  for (const LogRecord& entry : log) bytes += numbers_bytes + entry.bytes.size();
  return bytes;
}

}  // namespace

std::size_t RecordSum::Stored::size_bytes() const {
  if (head.keyspaces.empty()) return 0;
  constexpr std::size_t numbers_bytes = 64;
  const KeyspaceHead& stored = head.keyspaces.front();
  return numbers_bytes + stored.name.size() + stored.actors.size() * (ActorId::size_bytes + 4) + log_bytes +
         leaves.size_bytes();
}

Result<void> RecordSum::add(std::string_view record, const SharedBytes& owner) {
  auto read = read_record(record);
  if (!read) return tl::unexpected(read.error());
  std::vector<KeyspaceRecord> parts = std::exchange(read->record.keyspaces, {});
  for (std::size_t i = 0; i < parts.size(); ++i) {
    if (parts[i].dropped) read->record.keyspaces.push_back(parts[i]);  // Its tokens go, too.
    if (auto added = add_keyspace(std::move(parts[i]), std::move(read->leaves[i]), owner); !added)
      return added;
  }
  apply(read->record, facts_);
  return {};
}

Result<void> RecordSum::add_keyspace(KeyspaceRecord part, LeafList leaves, const SharedBytes& owner) {
  Stored& stored = keyspaces_[part.name];
  size_bytes_ -= stored.size_bytes();
  if (part.dropped) {
    keyspaces_.erase(part.name);
    return {};
  }
  if (stored.head.keyspaces.empty()) stored.head.keyspaces.emplace_back().name = part.name;
  KeyspaceHead& head = stored.head.keyspaces.front();
  if (part.log_taken_back > head.log.size())
    return failure(Errc::damaged, "it takes back more than the log has");
  const bool shortens_log = part.log_taken_back > 0 || !part.log_cut.empty();
  std::vector<LogRecord> log = std::exchange(part.log, {});  // apply() would copy it.
  head.self = part.self;
  Record record;
  record.keyspaces.push_back(std::move(part));
  apply(record, stored.head);
  stored.log_bytes = (shortens_log ? bytes_of_log(head.log) : stored.log_bytes) + bytes_of_log(log);
  for (LogRecord& entry : log) head.log.push_back(std::move(entry));
  stored.leaves.write(std::move(leaves), owner);
  size_bytes_ += stored.size_bytes();
  return {};
}

void RecordSum::append_record(std::string& out) const {
  Record facts;
  facts.hlc = facts_.hlc;
  facts.cluster = facts_.cluster;
  facts.tokens = facts_.tokens;
  facts.addresses = facts_.addresses;
  facts.doubts = facts_.doubts;
  append_facts(out, facts);
  for (const auto& [name, stored] : keyspaces_) {
    const KeyspaceHead& head = stored.head.keyspaces.front();
    KeyspaceRecord part;
    part.name = name;
    part.actors = head.actors;
    part.version = head.version;
    part.digests = head.digests;
    part.self = head.self;
    part.frontier = head.frontier;
    part.unsent = head.unsent;
    part.writers = head.writers;
    part.prints = head.prints;
    part.leaf_count = head.leaf_count;
    part.repairs = head.repairs;
    part.log = head.log;
    begin_keyspace(out, part, stored.leaves.size_bytes());
    stored.leaves.append_to(out);
  }
}

void RecordSum::forget_writers() {
  for (auto& [name, stored] : keyspaces_) stored.head.keyspaces.front().self.reset();
}

Head RecordSum::head() const {
  Head all = facts_;
  for (const auto& [name, stored] : keyspaces_) all.keyspaces.push_back(stored.head.keyspaces.front());
  return all;
}

const KeyspaceHead* RecordSum::head_of(std::string_view keyspace) const {
  const auto found = keyspaces_.find(keyspace);
  return found == keyspaces_.end() ? nullptr : &found->second.head.keyspaces.front();
}

const PackedLeaves* RecordSum::leaves_of(std::string_view keyspace) const {
  const auto found = keyspaces_.find(keyspace);
  return found == keyspaces_.end() ? nullptr : &found->second.leaves;
}

}  // namespace syncline::journal
