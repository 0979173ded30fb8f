#include "sync/state/keyspace_queries.h"

#include <algorithm>
#include <compare>

#include "sync/names/name_quotas.h"
#include "sync/names/seed_id.h"
#include "sync/state/dot_ranges.h"

namespace syncline {

constexpr std::uint64_t golden_ratio = 0x9e3779b97f4a7c15;

Version to_version(const KeyspaceState& keyspace, const LocalVersion& counters) {
  std::vector<Version::Entry> entries;
  for (const std::uint32_t actor : keyspace.actors().in_order())
    if (counters[actor] != 0) entries.emplace_back(keyspace.actors()[actor], counters[actor]);
  return Version::of(std::move(entries));
}

bool is_due(const KeyspaceState& keyspace, const ChangeView& change) {
  return keyspace.version()[change.actor] + 1 == change.first &&
         std::all_of(change.dependencies.begin(), change.dependencies.end(),
                     [&](const IndexedDot& dot) { return keyspace.version().contains(dot); });
}

// The hash is equal on all replicas, because it takes ids of actors and not indices.
std::uint64_t content_hash(const KeyspaceState& keyspace, const ChangeView& change) {
  std::uint64_t hash = 0;
  std::uint64_t counter = change.first;
  for (const RowView& row : change.rows) {
    hash *= golden_ratio;
    hash += row.has_payload
                ? hash_live(row.leaf, keyspace.actors()[change.actor], counter, row.stamp, row.payload).low
                : hash_bytes(row.leaf, row.count - 1);
    for (const IndexedRange& range : row.removed)
      hash += hash_entry(keyspace.actors()[range.actor], range.counter).low * range.count;
    counter += row.count;
  }
  return hash;
}

ChangePrint print_of(const KeyspaceState& keyspace, const LogEntry& entry) {
  // Two stores may write the same at different times, so the time is part of the print.
  const std::uint64_t hash = content_hash(keyspace, keyspace.reader().read(entry)) ^ entry.hlc * golden_ratio;
  return {entry.last(), static_cast<std::uint32_t>(hash * 0xbf58476d1ce4e5b9 >> 32)};
}

bool is_named_elsewhere(const KeyspaceState& keyspace, std::string_view leaf, IndexedDot dot) {
  bool elsewhere = false;
  keyspace.log().for_each_name(dot.actor, dot.counter, dot.counter,
                               [&](const RowName& row) { elsewhere = row.leaf != leaf; });
  return elsewhere;
}

bool names_all_since(const KeyspaceState& keyspace, const LocalVersion& base) {
  const auto missing = keyspace.persisted_version().since(base);
  return std::all_of(missing.begin(), missing.end(), [&](const IndexedDot& last) {
    return keyspace.log().covers(last.actor, base[last.actor] + 1, last.counter);
  });
}

bool is_seed(const KeyspaceState& keyspace, const LogEntry& entry) {
  return entry.whole && entry.hlc == 0 && has_seed_mark(keyspace.actors()[entry.actor]);
}

bool has_seeded(const KeyspaceState& keyspace, std::uint32_t actor) {
  if (!has_seed_mark(keyspace.actors()[actor])) return false;
  const auto entry = keyspace.log().find(actor, 1);
  return entry && entry->is_own();
}

std::size_t seed_count(const KeyspaceState& keyspace) {
  std::size_t count = 0;
  for (std::uint32_t actor = 0; actor < keyspace.actors().size(); ++actor)
    if (has_seed_mark(keyspace.actors()[actor])) ++count;
  return count;
}

std::size_t actors_of(const KeyspaceState& keyspace, const ActorPrefix& writers) {
  const std::vector<std::uint32_t>& sorted = keyspace.actors().in_order();
  const auto compare = [&](std::uint32_t actor) {
    return std::lexicographical_compare_three_way(
        keyspace.actors()[actor].bytes.begin(), keyspace.actors()[actor].bytes.begin() + writers.bytes.size(),
        writers.bytes.begin(), writers.bytes.end());
  };
  const auto begin = std::partition_point(sorted.begin(), sorted.end(),
                                          [&](std::uint32_t actor) { return compare(actor) < 0; });
  const auto end =
      std::partition_point(begin, sorted.end(), [&](std::uint32_t actor) { return compare(actor) == 0; });
  const bool is_creator = begin != end && keyspace.actors()[0] == creator_mark(writers);
  return static_cast<std::size_t>(end - begin) - (is_creator ? 1 : 0);
}

Result<std::size_t> count_sound_leaves(const KeyspaceState& keyspace) {
  std::size_t count = 0;
  const auto scanned = keyspace.leaves().scan_sound({}, [&](std::string_view, std::string_view) {
    ++count;
    return true;
  });
  return scanned.map([&] { return count; });
}

std::vector<LeafRange> lost_ranges(const KeyspaceState& keyspace) {
  const LostLeaves& lost = keyspace.leaves().lost();
  std::vector<LeafRange> ranges;
  for (const std::string& leaf : lost.list()) ranges.push_back(lost.range_around(leaf));
  return ranges;
}

std::set<std::string> outdated_leaves(const KeyspaceState& keyspace) {
  std::set<std::string> outdated;
  ChangeReader reader;
  std::vector<IndexedRange> removed;
  for (std::uint64_t number = keyspace.log().begin(); number < keyspace.log().end(); ++number) {
    const LogEntry entry = keyspace.log()[number];
    if (!entry.whole) continue;
    for (const RowView& row : reader.read(entry).rows) {
      if (row.removed.empty() || keyspace.leaves().lost().waits(row.leaf)) continue;
      const auto value = keyspace.leaves().find(row.leaf);
      if (!value || !*value) continue;
      removed.assign(row.removed.begin(), row.removed.end());
      sort_and_join(removed);
      for_each_run_in(**value, [&](const IndexedLive& run) {
        if (has_any_of(removed, run.dot, run.count)) outdated.emplace(row.leaf);
      });
    }
  }
  return outdated;
}

}  // namespace syncline
