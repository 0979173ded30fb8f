#include "sync/record.h"

#include <algorithm>
#include <map>
#include <set>

#include "crdt/error.h"

namespace syncline {
namespace {

void raise(std::vector<IndexedDot>& version, const std::vector<IndexedDot>& entries) {
  std::map<std::uint32_t, std::uint64_t> raised;
  for (const IndexedDot& entry : entries) raised[entry.actor] = std::max(raised[entry.actor], entry.counter);
  for (IndexedDot& known : version)
    if (const auto entry = raised.extract(known.actor))
      known.counter = std::max(known.counter, entry.mapped());
  for (const IndexedDot& entry : entries)
    if (const auto fresh = raised.extract(entry.actor)) version.push_back({entry.actor, fresh.mapped()});
}

// Deletes the named entries. They are usually the oldest ones.
void cut(std::vector<LogRecord>& log, const std::vector<std::pair<std::uint32_t, std::uint64_t>>& names) {
  if (names.empty()) return;
  std::set<std::pair<std::uint32_t, std::uint64_t>> left(names.begin(), names.end());
  std::erase_if(log, [&](const LogRecord& entry) { return left.erase({entry.actor, entry.first}) > 0; });
}

// Removes from the version and the log what the store took back.
void take_back(const KeyspaceRecord& keyspace, KeyspaceHead& stored) {
  for (const IndexedDot& entry : keyspace.lowered) {
    std::erase_if(stored.version, [&](const IndexedDot& known) { return known.actor == entry.actor; });
    if (entry.counter > 0) stored.version.push_back(entry);
  }
  // A store may keep less of the log than the engine has.
  const auto taken = std::min<std::uint64_t>(keyspace.log_taken_back, stored.log.size());
  stored.log.resize(stored.log.size() - static_cast<std::size_t>(taken));
}

void replace(std::vector<std::pair<std::uint32_t, std::string>>& prints,
             const std::pair<std::uint32_t, std::string>& fresh) {
  std::erase_if(prints, [&](const auto& known) { return known.first == fresh.first; });
  if (!fresh.second.empty()) prints.push_back(fresh);
}

}  // namespace

void apply(const Record& record, Head& head) {
  head.hlc = std::max(head.hlc, record.hlc);
  if (record.cluster) head.cluster = record.cluster;
  if (record.addresses) head.addresses = *record.addresses;
  if (record.doubts) head.doubts = *record.doubts;
  for (const KeyspaceRecord& keyspace : record.keyspaces) {
    const auto it = std::find_if(head.keyspaces.begin(), head.keyspaces.end(),
                                 [&](const KeyspaceHead& known) { return known.name == keyspace.name; });
    if (keyspace.dropped) {
      if (it != head.keyspaces.end()) head.keyspaces.erase(it);
      std::erase_if(head.tokens, [&](const TokenRecord& one) { return one.keyspace == keyspace.name; });
      continue;
    }
    KeyspaceHead& stored = it != head.keyspaces.end() ? *it : head.keyspaces.emplace_back();
    stored.name = keyspace.name;
    stored.actors.insert(stored.actors.end(), keyspace.actors.begin(), keyspace.actors.end());
    take_back(keyspace, stored);
    raise(stored.version, keyspace.version);
    stored.unsent = keyspace.unsent;
    stored.writers = keyspace.writers;
    for (const auto& prints : keyspace.prints) replace(stored.prints, prints);
    stored.digests = keyspace.digests;
    stored.frontier = keyspace.frontier;
    stored.leaf_count = keyspace.leaf_count;
    stored.repairs = keyspace.repairs.value_or(stored.repairs);
    if (keyspace.writes) stored.writes = *keyspace.writes;
    cut(stored.log, keyspace.log_cut);
    stored.log.insert(stored.log.end(), keyspace.log.begin(), keyspace.log.end());
    stored.shows_merged = keyspace.shows_merged.value_or(stored.shows_merged);
    if (keyspace.staged_cleared) stored.staged.clear();
    stored.staged.insert(stored.staged.end(), keyspace.staged.begin(), keyspace.staged.end());
  }
  head.tokens.insert(head.tokens.end(), record.tokens.begin(), record.tokens.end());
  if (head.tokens.size() > Record::tokens_max)
    head.tokens.erase(head.tokens.begin(), head.tokens.end() - std::ptrdiff_t{Record::tokens_max});
}

}  // namespace syncline
